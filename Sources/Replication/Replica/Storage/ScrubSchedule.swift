import Raft

/// When the next pass over one kind of file may start: after an interval, and late enough to rest most of the time.
struct ScrubSchedule {
    /// A pass starts this many times its reading time after the one before.
    private static let restFactor = 10

    private var start: Instant?
    private var bytes = 0

    mutating func count(_ read: Int) { bytes += read }

    mutating func startIfDue(every interval: Duration, bytesPerSecond: Int, at now: Instant) -> Bool
    {
        let period = max(interval, .seconds(Self.restFactor * bytes / max(1, bytesPerSecond)))
        guard start?.advanced(by: period) ?? now <= now else { return false }
        (start, bytes) = (now, 0)
        return true
    }
}
