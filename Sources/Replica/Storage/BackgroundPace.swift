import Raft

/// Limits the share of a busy node's time that compaction takes; an idle node compacts at full speed.
struct CompactionPace {
    /// Copying one piece takes up to 3 ms.
    private static let pause = Duration.milliseconds(25)
    /// These add less than a piece to the data files, so compaction keeps up on a faster machine too.
    private static let entries: UInt64 = 500

    private var last: (applied: LogIndex, at: Instant)?

    /// Whether the next piece may be copied now.
    mutating func admits(applied: LogIndex, at now: Instant) -> Bool {
        if let last, applied != last.applied, applied.number < last.applied.number + Self.entries,
            now < last.at.advanced(by: Self.pause)
        {
            return false
        }
        last = (applied, now)
        return true
    }
}
