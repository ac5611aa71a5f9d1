import Chaos
import Testing

@Suite("lasting faults")
struct ProgressTests {
    private func faults(_ seed: UInt64, _ kinds: [FaultKind] = FaultKind.allCases) -> [PlannedFault]
    {
        FaultSchedule(seed: seed, seconds: 600, nodes: 3, diskNode: 0, kinds: Set(kinds)).faults
    }

    @Test("no other fault overlaps them", arguments: 1...10 as ClosedRange<UInt64>)
    func alone(seed: UInt64) {
        let all = faults(seed)
        for lasting in all where lasting.kind.isLasting {
            #expect(all.filter { $0.at < lasting.ends && lasting.at < $0.ends } == [lasting])
        }
    }

    @Test(
        "decisions must resume before the fault ends, and go on",
        arguments: [([3000, 9000], true), ([16_000], false), ([1000, 16_000], false)]
            as [([UInt64], Bool)]
    )
    func check(opens: [UInt64], holds: Bool) {
        var story = Story { _ in true }
        for time in opens { story.opened(at: time) }
        let plan = faults(1, [.slowDiskKill])[0]
        story.facts.faults = [
            InjectedFault(plan: plan, began: 0, ended: 15_000_000_000, nodes: [1, 2])
        ]
        #expect(story.checks.contains("decides while faults last") != holds)
    }
}
