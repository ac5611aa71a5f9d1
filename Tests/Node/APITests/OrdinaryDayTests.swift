import FoundationEssentials
import Synchronization
import Testing

/// Seeds that have found a bug.
private let pinnedSeeds: [UInt64] = [
    22, 13_500_764, 14_300_072, 14_400_005, 14_400_039, 14_900_043, 15_400_007, 15_400_122,
    15_800_006, 15_900_111, 16_120_137, 16_120_329,
]
/// So many play every incident in every setting.
private let usualRuns: UInt64 = 21

private func setting(_ name: String) -> UInt64? {
    ProcessInfo.processInfo.environment[name].flatMap { UInt64($0) }
}

/// `DAY_SEED` and `DAY_RUNS` select other seeds.
private func seeds() -> [UInt64] {
    let first = setting("DAY_SEED") ?? 1
    let runs = setting("DAY_RUNS") ?? usualRuns
    return Array(first..<first + runs) + (setting("DAY_SEED") == nil ? pinnedSeeds : [])
}

@Suite("an ordinary day breaks nothing", .serialized)
struct OrdinaryDayTests {
    /// What the days of this process have not played yet.
    private static let missing = Mutex(everyDraw)

    private static var everyDraw: Set<String> {
        let kinds: [[Any]] = [
            Person.Habit.allCases, DayTraffic.Period.allCases, DayOperator.Chore.allCases,
            DayWorld.Event.allCases, Incident.allCases, Incident.Setting.allCases,
            [DayOperator.reread, DayWorld.overlap],
        ]
        return Set(kinds.joined().map { "\($0)" })
    }

    @Test("whole nodes keep their promises to people, backends and operators", arguments: seeds())
    func day(seed: UInt64) throws {
        let day = try Day(seed: seed)
        let idles = seed == setting("DAY_IDLE_SEED")
        try day.play(idles: idles)
        Self.missing.withLock { $0.subtract(day.drawn) }
        if seed == seeds().last, seeds().count >= usualRuns {
            #expect(Self.missing.withLock { $0.sorted() } == [], "no day has drawn these")
        }
        guard !day.violations.isEmpty else { return }
        let replay =
            "Replay with DAY_SEED=\(seed) DAY_RUNS=1\(idles ? " DAY_IDLE_SEED=\(seed)" : "")."
        Issue.record("\((day.violations + [replay] + day.events).joined(separator: "\n"))")
    }
}
