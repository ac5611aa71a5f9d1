import Simulator
import Testing

/// A run of a few virtual minutes.
func run(_ seed: UInt64, minutes: Int = 3, _ change: (inout RunOptions) -> Void = { _ in })
    -> RunResult
{
    var options = RunOptions(seed: seed)
    options.minutes = minutes
    change(&options)
    return World(options).run()
}

@Suite("Determinism: the seed is the whole run")
struct DeterminismTests {
    @Test("one seed twice is the same run to the last step", arguments: [40, 61] as [UInt64])
    func sameSeed(seed: UInt64) {
        let first = run(seed)
        let second = run(seed)
        #expect(first.digest == second.digest)
        #expect(first.statistics == second.statistics)
    }

    @Test("another seed is another run")
    func otherSeed() {
        #expect(run(61).digest != run(64).digest)
    }

    @Test("a trace that is read does not change the run")
    func traceChangesNothing() {
        var options = RunOptions(seed: 61)
        options.minutes = 3
        var lines = 0
        let traced = World(options) { _ in lines += 1 }.run()
        #expect(traced.digest == run(61).digest)
        #expect(lines > 1000)
    }

    @Test("leaving a fault out changes neither the other faults nor the attempts")
    func streamsAreApart() {
        let whole = WorldPlan(RunOptions(seed: 4))
        var options = RunOptions(seed: 4)
        options.droppedFaults = [0]
        let part = WorldPlan(options)
        #expect(
            whole.faults.dropFirst().map(\.description)
                == part.faults.dropFirst().map(\.description)
        )
        #expect(whole.attemptCount == part.attemptCount)
    }
}

@Suite("Fresh worlds")
struct FreshWorldTests {
    @Test("nothing is broken, and what a test of a cluster needs does happen: no net without fish")
    func everythingHappens() {
        var dispositions = [Int](repeating: 0, count: 8)
        var outcomes = [Int](repeating: 0, count: 8)
        var total = RunStatistics()
        // Worlds that are simulated soon, also by a debug build; Tests/run has many more.
        for seed: UInt64 in [37, 40, 57, 58, 61, 335] {
            let result = run(seed, minutes: 4)
            #expect(result.violation == nil, "seed \(seed)")
            let statistics = result.statistics
            #expect(statistics.committed > 10, "seed \(seed) decides nothing")
            for at in 1...6 {
                dispositions[at] += statistics.dispositions[at]
                outcomes[at] += statistics.outcomes[at]
            }
            total.crashes += statistics.crashes
            total.powerCuts += statistics.powerCuts
            total.stopsByDisk += statistics.stopsByDisk
            total.elections += statistics.elections
            total.reads += statistics.reads
            total.localReads += statistics.localReads
            total.forbidden += statistics.forbidden
            total.answeredLocally += statistics.answeredLocally
            total.journalReads += statistics.journalReads
            total.losses += statistics.losses
            total.duplicates += statistics.duplicates
            total.queries += statistics.queries
            total.webhookTries += statistics.webhookTries
            total.dialRequests += statistics.dialRequests
            total.checkRequests += statistics.checkRequests
            total.indexRewrites += statistics.indexRewrites
        }
        #expect(dispositions[1...6].allSatisfy { $0 > 0 }, "\(dispositions)")
        #expect(outcomes[1...6].allSatisfy { $0 > 0 }, "\(outcomes)")
        #expect(total.crashes > 0 && total.powerCuts > 0 && total.stopsByDisk > 0)
        #expect(total.elections > 20 && total.reads > 0 && total.answeredLocally > 0)
        #expect(total.journalReads > 0 && total.localReads > 0 && total.forbidden > 0)
        #expect(total.losses > 0 && total.duplicates > 0)
        #expect(total.queries > 0 && total.webhookTries > 0 && total.dialRequests > 0)
        #expect(total.checkRequests > 0 && total.indexRewrites > 0)
    }

    @Test(
        "a scenario that is asked for is played, and breaks nothing",
        arguments: FaultStory.allCases
    )
    func scenario(story: FaultStory) {
        var options = RunOptions(seed: 61)
        (options.scenario, options.minutes) = (story, 4)
        #expect(WorldPlan(options).summary.contains("story \(story)"))
        #expect(options.arguments.suffix(2) == ["--scenario", story.rawValue])
        let result = World(options).run()
        #expect(result.violation == nil && result.statistics.committed > 10)
    }

    @Test("subjects are erased, and the disks are searched for them")
    func erases() {
        let result = run(281, minutes: 4)
        #expect(result.violation == nil)
        #expect(result.statistics.erased > 0 && result.statistics.searchedDisks > 0)
    }

    @Test("bits flip on the wire where the plan says so, and break nothing")
    func flipsOnTheWire() {
        // Few do, so that no single world is sure to have one.
        let seeds = (UInt64(1)...).lazy.filter { WorldPlan(RunOptions(seed: $0)).corruption >= 500 }
        let hasFlipped = seeds.prefix(10).contains { seed in
            let result = run(seed, minutes: 2) { $0.nodes = 3 }
            #expect(result.violation == nil, "seed \(seed)")
            return result.statistics.corruptions > 0
        }
        #expect(hasFlipped)
    }

    @Test("a run lasts as long as it is asked to, healed or not", arguments: [1, 3])
    func lasts(minutes: Int) {
        let result = run(61, minutes: minutes)
        #expect(result.violation == nil)
        #expect(result.virtualTime == UInt64(minutes) * 60_000_000_000)
    }

    @Test("a run whose faults are all left out is a calm one")
    func withoutFaults() {
        // Its plan has no upgrade, which restarts nodes without being a fault.
        let plan = WorldPlan(RunOptions(seed: 62))
        let result = run(62) { $0.droppedFaults = Set(0..<plan.faultCount) }
        #expect(result.violation == nil)
        #expect(result.statistics.crashes == 0 && result.statistics.powerCuts == 0)
        #expect(result.statistics.restarts == UInt64(plan.nodes))
    }
}

@Suite("Options of a run")
struct RunOptionsTests {
    @Test("lists of numbers are read as they are written")
    func lists() {
        #expect(RunOptions.list([7, 0, 1, 2, 9, 10]) == "0-2,7,9-10")
        #expect(RunOptions.numbers(in: "0-2,7,9-10") == [0, 1, 2, 7, 9, 10])
        #expect(RunOptions.numbers(in: "3") == [3])
        for text in ["", "a", "3-1", "1-2-3", "1,,2", "-1"] {
            #expect(RunOptions.numbers(in: text) == nil, "\(text)")
        }
    }

    @Test("the command that replays a run says all that differs from the default")
    func arguments() {
        var options = RunOptions(seed: 12)
        #expect(options.arguments == ["--seed", "12"])
        options.minutes = 3
        options.nodes = 5
        options.droppedFaults = [1, 2]
        options.without = [.loss, .jitter]
        #expect(
            options.arguments == [
                "--seed", "12", "--minutes", "3", "--nodes", "5", "--drop-faults", "1-2",
                "--without", "jitter,loss",
            ]
        )
    }
}
