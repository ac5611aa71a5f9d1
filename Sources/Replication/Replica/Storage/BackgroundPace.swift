import Raft

/// Limits the share of a busy node's time that background work takes; an idle node does it at full speed.
struct BackgroundPace {
    /// Copying one piece takes up to 3 ms; even a node that is never idle compacts 100 GB a day.
    static let compaction = BackgroundPace(pause: .milliseconds(100), entries: 2000)
    /// A slice of an index rewrite takes under 1 ms.
    static let index = BackgroundPace(pause: .milliseconds(10), entries: 200)

    private let pause: Duration
    /// So many applied entries end the pause, so that a faster machine gives the same share.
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
