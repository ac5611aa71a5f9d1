internal import Raft

/// When one carrier may get its next claim and its next request: at its configured rate, or slower after 429.
struct DialPace {
    private static let maxRetryAfterSeconds: UInt64 = 30
    /// A pause may be longer than its dials can wait, and may have been meant for one number.
    private static let trialInterval = Duration.seconds(3)
    /// The backoff settles where 45 % of the requests are refused.
    private static let backoffGrowth = 1.5
    private static let backoffDecay = 0.72
    private static let maxBackoff = Duration.seconds(1)
    private static let backoffLifetime = Duration.seconds(10)
    /// A busy leader makes up for the turns that it has missed in this many nanoseconds.
    private static let maxCatchUp: UInt64 = 200_000_000

    private let interval: Duration
    /// Between claims while the carrier is full.
    private var backoff = Duration.zero
    private var backoffUntil = Instant(nanoseconds: 0)
    /// What `Retry-After` has asked for; one dial at a time tries whether it is over.
    private var pause: (since: Instant, until: Instant, trialAt: Instant)?
    private var nextTurnAt = Instant(nanoseconds: 0)
    /// Commits take varying times, so paced claims alone could bunch.
    private(set) var nextSendAt = Instant(nanoseconds: 0)

    init(interval: Duration) { self.interval = interval }

    var pausedUntil: Instant {
        pause.map { max(backoffUntil, min($0.until, $0.trialAt)) } ?? backoffUntil
    }

    func isPaused(at now: Instant) -> Bool { now < pause?.until ?? now }

    /// How many requests may be due at once.
    func maxSends(at now: Instant) -> Int {
        guard nextSendAt <= now else { return 0 }
        return 1
            + Int(
                Duration.nanoseconds(min(now.nanoseconds(since: nextSendAt), Self.maxCatchUp))
                    / interval
            )
    }

    /// A dial that can fail over does not wait for a full carrier.
    func nextClaimAt(canFailOver: Bool) -> Instant {
        canFailOver ? nextTurnAt : max(nextTurnAt, pausedUntil)
    }

    mutating func claimed(canFailOver: Bool, readySince: Instant, at now: Instant) {
        nextTurnAt = turn(after: max(nextClaimAt(canFailOver: canFailOver), readySince), at: now)
        guard !canFailOver else { return }
        if pausedUntil.advanced(by: Self.backoffLifetime) <= now { backoff = .zero }
        if backoff > interval { backoffUntil = now.advanced(by: backoff) }
        pause?.trialAt = now.advanced(by: Self.trialInterval)
    }

    mutating func sent(readySince: Instant, at now: Instant) {
        nextSendAt = turn(after: max(nextSendAt, readySince), at: now)
    }

    /// Counts from the time at which a dial was due, so that turns in which nothing waited are not made up for.
    private func turn(after due: Instant, at now: Instant) -> Instant {
        let earliest = Instant(nanoseconds: now.nanoseconds - min(now.nanoseconds, Self.maxCatchUp))
        return max(due, earliest).advanced(by: interval)
    }

    mutating func placed(sentAt: Instant, at now: Instant) {
        backoff = backoff * Self.backoffDecay
        guard let ended = pause, ended.since < sentAt else { return }
        pause = nil
        // The turns of the pause are not made up for.
        backoffUntil = max(backoffUntil, min(now, ended.until))
    }

    mutating func slowDown(retryAfterSeconds: UInt64, at now: Instant) {
        backoff = min(max(interval, backoff) * Self.backoffGrowth, Self.maxBackoff)
        backoffUntil = max(backoffUntil, now.advanced(by: backoff))
        guard retryAfterSeconds > 0 else { return }
        let end = now.advanced(by: .seconds(min(retryAfterSeconds, Self.maxRetryAfterSeconds)))
        pause = (since: now, until: end, trialAt: now.advanced(by: Self.trialInterval))
    }
}
