import FoundationEssentials
import Synchronization
import Testing

/// One day for each incident in each setting, which the seed modulo 21 selects.
///
/// The large seeds have found a bug. Mutants name some of the small ones.
private let usualSeeds: [UInt64] = [
    1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 13_500_764, 16_120_137, 13, 15_400_007, 16_120_329, 16,
    14_300_072, 14_900_043, 19, 20, 21,
]
/// These have found a bug too, but their incidents repeat those above.
private let furtherSeeds: [UInt64] = [
    22, 14_400_005, 14_400_039, 15_400_122, 15_800_006, 15_900_111,
]

private func setting(_ name: String) -> UInt64? {
    ProcessInfo.processInfo.environment[name].flatMap { UInt64($0) }
}

/// `DAY_SEED` and `DAY_RUNS` select other seeds, and `Tests/run --deep` sets `DAY_DEEP`.
private func seeds() -> [UInt64] {
    guard setting("DAY_SEED") != nil || setting("DAY_RUNS") != nil else {
        return usualSeeds + (setting("DAY_DEEP") == nil ? [] : furtherSeeds)
    }
    let first = setting("DAY_SEED") ?? 1
    return Array(first..<first + (setting("DAY_RUNS") ?? UInt64(usualSeeds.count)))
}

@Suite("an ordinary day breaks nothing", .serialized)
struct OrdinaryDayTests {
    /// What the days of this process have not played yet.
    private static let missing = Mutex(everyDraw)

    private static var everyDraw: Set<String> {
        let kinds: [[Any]] = [
            Person.Habit.allCases, DayTraffic.Period.allCases, DayOperator.Chore.allCases,
            DayWorld.Event.allCases, Maintenance.Procedure.allCases, Interruption.allCases,
            [
                DayOperator.reread, DayWorld.overlap, DayPlan.paged, Maintenance.snapshot,
                IVRCall.draw, DisputeOracle.draw,
            ],
            Incident.allCases.flatMap { incident in
                Incident.Setting.allCases.map { "\(incident) \($0)" }
            },
        ]
        return Set(kinds.joined().map { "\($0)" })
    }

    @Test("whole nodes keep their promises to people, backends and operators", arguments: seeds())
    func day(seed: UInt64) throws {
        let day = try Day(seed: seed)
        let idles = seed == setting("DAY_IDLE_SEED")
        try day.play(idles: idles)
        Self.missing.withLock { $0.subtract(day.drawn) }
        print("Day \(seed) has drawn:", day.drawn.sorted().joined(separator: "; "))
        if seed == seeds().last, seeds().count >= usualSeeds.count {
            #expect(Self.missing.withLock { $0.sorted() } == [], "no day has drawn these")
        }
        guard !day.violations.isEmpty else { return }
        let replay =
            "Replay with DAY_SEED=\(seed) DAY_RUNS=1\(idles ? " DAY_IDLE_SEED=\(seed)" : "")."
        let story = try day.violations + [replay] + day.events + day.warningsInLogs()
        Issue.record("\(story.joined(separator: "\n"))")
    }
}
