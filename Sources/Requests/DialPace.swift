internal import Raft

/// When one carrier may get its next claim and its next request: at its configured rate, or slower after 429.
struct DialPace {
    private static let maxRetryAfterSeconds: UInt64 = 30

    private let interval: Duration
    /// Between claims while the carrier is full. It settles where 45 % of the requests are refused.
    private var backoff = Duration.zero
    private(set) var nextClaimAt = Instant(nanoseconds: 0)
    /// Commits take varying times, so paced claims alone could bunch.
    private(set) var nextSendAt = Instant(nanoseconds: 0)

    init(interval: Duration) { self.interval = interval }

    mutating func claimed(at now: Instant) {
        if nextClaimAt.advanced(by: .seconds(10)) <= now { backoff = .zero }
        nextClaimAt = now.advanced(by: max(interval, backoff))
    }

    mutating func sent(at now: Instant) { nextSendAt = now.advanced(by: interval) }

    mutating func placed() { backoff = backoff * 18 / 25 }

    mutating func slowDown(retryAfterSeconds: UInt64, at now: Instant) {
        backoff = min(max(interval, backoff) * 3 / 2, .seconds(1))
        let pause = Duration.seconds(min(retryAfterSeconds, Self.maxRetryAfterSeconds))
        nextClaimAt = max(nextClaimAt, now.advanced(by: max(backoff, pause)))
    }
}
