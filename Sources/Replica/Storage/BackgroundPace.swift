import Raft

/// Limits the share of a busy node's time that background work takes; an idle node does it at full speed.
struct BackgroundPace {
    /// Copying one piece takes up to 3 ms.
    static let compaction = BackgroundPace(pause: .milliseconds(25), entries: 500)
    /// A slice of an index rewrite takes under 1 ms.
    static let index = BackgroundPace(pause: .milliseconds(10), entries: 200)

    private let pause: Duration
    /// These cause less than a slice of work, so it keeps up on a faster machine too.
    private let entries: UInt64
    private var last: (applied: LogIndex, at: Instant)?

    /// Whether the next slice may be done now.
    mutating func admits(applied: LogIndex, at now: Instant) -> Bool {
        if let last, applied != last.applied, applied.number < last.applied.number + entries,
            now < last.at.advanced(by: pause)
        {
            return false
        }
        last = (applied, now)
        return true
    }
}
