/// Limits how long a run may go on after its planned end.
///
/// The time to drain the intakes depends on the outage before it and on the run's forwarding limit, so a shrinking
/// backlog extends the deadline. Only a new minimum counts, which keeps the run finite.
struct HealingDeadline {
    private static let grace = 10 * WorldPlan.second

    private var smallestBacklog = Int.max
    private var deadline: UInt64 = 0

    /// `backlog` counts the callbacks in all intakes, and the bytes in the data files of a node with a corrupt one.
    ///
    /// That file is compacted only after the expired ones before it, and a peer refuses the snapshot until then.
    mutating func hasPassed(at now: UInt64, backlog: Int) -> Bool {
        if backlog < smallestBacklog { (smallestBacklog, deadline) = (backlog, now + Self.grace) }
        return now >= deadline
    }
}
