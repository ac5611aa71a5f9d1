@testable import TestSupport

/// What makes a day harder than an ordinary one.
///
/// It is drawn from a random stream of its own, so that a seed keeps its flows, habits and ordinary events.
struct DayPlan {
    static let paged = "records are evicted"
    private static let streamOffset: UInt64 = 1 << 40
    /// These have found a bug on a day with none of this, so they keep such a day.
    private static let ordinarySeeds: Set<UInt64> = [
        13_500_764, 14_300_072, 14_400_005, 14_400_039, 14_900_043, 15_400_007, 15_400_122,
        15_800_006, 15_900_111, 16_120_137, 16_120_329,
    ]

    /// The nodes have no cache, and write small checkpoints and index files.
    private(set) var isPaged = false
    /// Half of the calls that are not dialled come through a team's own IVRs.
    private(set) var hasOwnIVRs = false
    private(set) var hardEvents: [DayWorld.Event] = []
    private(set) var procedure: Maintenance.Procedure?
    /// How many of the operator's chores come before the procedure, at most.
    private(set) var choresBeforeProcedure = 0

    init(seed: UInt64) {
        guard !Self.ordinarySeeds.contains(seed) else { return }
        var random = SeededGenerator(seed: seed &+ Self.streamOffset)
        isPaged = random.chance(percent: 50)
        hasOwnIVRs = random.chance(percent: 50)
        hardEvents = DayWorld.Event.hard.filter { _ in random.chance(percent: 40) }
        let procedures = Maintenance.Procedure.allCases
        procedure = random.chance(percent: 70) ? procedures[random.below(procedures.count)] : nil
        choresBeforeProcedure = random.below(4)
    }
}
