import Raft
import Verification

/// The clock that a leader stamps entries with.
///
/// It follows its target, the agreed time, but never runs back. Slightly ahead of the target it waits. Further ahead it
/// keeps the target's pace, so that deadlines still pass. The monotonic clock alone never moves it.
struct LogClock {
    /// Two leaders can differ by this many milliseconds although most clocks are right.
    static let slack = 2 * AgreedTime.tolerance
    /// A running node has several turns in this time.
    private static let longestTurn = Duration.seconds(1)
    /// A starved node must still learn the time, so it takes pongs from shortly before a gap.
    private static let longestPong = Duration.seconds(5)

    var keeper: CalendarKeeper
    /// This node's wall clock is far from the majority's.
    var isDoubted = false
    private var base: (time: LogTime, target: LogTime, at: Instant)?
    private var runningAt: Instant
    /// When the last gap ended.
    private(set) var resumedAt: Instant

    init(at now: Instant) { (keeper, runningAt, resumedAt) = (CalendarKeeper(at: now), now, now) }

    /// `last` is the time of the log's last entry.
    func reading(target: LogTime, after last: LogTime, at now: Instant) -> LogTime {
        guard let base else { return max(target, last) }
        let isFarAhead = base.time.milliseconds(since: base.target) > Self.slack
        // Both clocks are read in whole milliseconds.
        let elapsed = now.nanoseconds(since: base.at) / 1_000_000 + 2
        let step = isFarAhead ? min(target.milliseconds(since: base.target), elapsed) : 0
        return max(max(target, last), base.time.advanced(byMilliseconds: step))
    }

    mutating func advance(to target: LogTime, after last: LogTime, at now: Instant) -> LogTime {
        let time = reading(target: target, after: last, at: now)
        base = (time, target, now)
        return time
    }

    mutating func startTerm() { base = nil }

    /// Whether the process was stopped until now, or its monotonic clock has leapt.
    func hasGap(at now: Instant) -> Bool { runningAt.advanced(by: Self.longestTurn) < now }

    /// Returns whether a gap ends now.
    mutating func noteRunning(at now: Instant) -> Bool {
        defer { runningAt = now }
        if hasGap(at: now) { resumedAt = now }
        return hasGap(at: now)
    }

    /// A pong that waited in its socket through a long gap shows an old time.
    func trustsPong(toPingAt sentAt: Instant) -> Bool {
        resumedAt <= sentAt.advanced(by: Self.longestPong)
    }
}
