internal import Raft
internal import Verification

/// When one carrier may get its next claim and its next request: at its configured rate, or slower after 429.
struct DialPace {
    private static let maxRetryAfterSeconds: UInt64 = 30
    /// A busy leader makes up for the turns that it has missed in this many nanoseconds.
    private static let maxCatchUp: UInt64 = 200_000_000

    private let interval: Duration
    /// Between claims while the carrier is full; it settles where 45 % of the requests are refused.
    private var backoff = Duration.zero
    private(set) var pausedUntil = Instant(nanoseconds: 0)
    private var nextTurnAt = Instant(nanoseconds: 0)
    /// Commits take varying times, so paced claims alone could bunch.
    private(set) var nextSendAt = Instant(nanoseconds: 0)

    init(interval: Duration) { self.interval = interval }

    /// A dial that can fail over does not wait for a full carrier.
    func nextClaimAt(canFailOver: Bool) -> Instant {
        canFailOver ? nextTurnAt : max(nextTurnAt, pausedUntil)
    }

    mutating func claimed(canFailOver: Bool, readySince: Instant, at now: Instant) {
        nextTurnAt = turn(after: max(nextClaimAt(canFailOver: canFailOver), readySince), at: now)
        guard !canFailOver else { return }
        if pausedUntil.advanced(by: .seconds(10)) <= now { backoff = .zero }
        if backoff > interval { pausedUntil = now.advanced(by: backoff) }
    }

    mutating func sent(readySince: Instant, at now: Instant) {
        nextSendAt = turn(after: max(nextSendAt, readySince), at: now)
    }

    /// Counts from the time at which a dial was due, so that turns in which nothing waited are not made up for.
    private func turn(after due: Instant, at now: Instant) -> Instant {
        let earliest = Instant(nanoseconds: now.nanoseconds - min(now.nanoseconds, Self.maxCatchUp))
        return max(due, earliest).advanced(by: interval)
    }

    mutating func placed() { backoff = backoff * 18 / 25 }

    mutating func slowDown(retryAfterSeconds: UInt64, at now: Instant) {
        backoff = min(max(interval, backoff) * 3 / 2, .seconds(1))
        let pause = Duration.seconds(min(retryAfterSeconds, Self.maxRetryAfterSeconds))
        pausedUntil = max(pausedUntil, now.advanced(by: max(backoff, pause)))
    }
}

extension PendingDial {
    /// A further wait after a refusal, so that a dial which keeps failing leaves turns to newer ones.
    func retryDelay(at time: LogTime) -> Duration {
        .milliseconds(time.milliseconds(since: askedTime) / 4)
    }
}
