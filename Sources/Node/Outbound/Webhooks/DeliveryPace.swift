internal import Raft

/// The rate at which one endpoint is sent to, by congestion control with slow start.
///
/// A token bucket tells overload from scattered failures, as in gRPC's retry throttling. When it is empty, the rate
/// falls to what the receiver has just accepted, and each delivery raises it again.
struct DeliveryPace {
    /// The bucket empties if over two thirds of the tries fail, or over a fifth get 429.
    private static let tokensPerDelivery = 2
    private static let tokensPerFailure = 1
    private static let tokensPerStatedOverload = 8
    /// At a higher rate the bucket holds one token for each delivery of the last period.
    private static let minCapacity = 20
    /// Deliveries are counted for so long, and a rate is kept for so long.
    private static let period = Duration.seconds(1)
    private static let shareOfAccepted = 0.95
    /// Without deliveries, the rate falls to the first and then halves down to the second.
    private static let firstBackoffRate = 4.0
    private static let minRate = 1.0
    /// After a cut to less than this share, the limit is unknown, so slow start searches for it.
    private static let deepCut = 0.25
    /// Otherwise the increase takes so many seconds to grow to that of slow start: 1 for each delivery.
    private static let rampSeconds = 50.0
    /// A sender that is late may catch up with so many nanoseconds at once.
    private static let slack: UInt64 = 50_000_000
    private static let nanosecondsPerSecond = 1e9

    private struct Limit {
        /// Requests a second.
        var rate: Double
        let since: Instant
        let isSlowStart: Bool
        /// Nothing was accepted, and no limit was stated; so the first delivery ends it.
        var isOutage: Bool
    }

    /// The end of the pause that the receiver has asked for.
    private(set) var pausedUntil = Instant(nanoseconds: 0)
    /// The rate allows the next request from then on.
    private(set) var nextSendAt = Instant(nanoseconds: 0)
    private var limit: Limit?
    private var tokens = minCapacity
    /// Those of the period before the last result.
    private var deliveries: ArraySlice<Instant> = []

    var isAccepting: Bool { !deliveries.isEmpty }

    /// How many requests may start now.
    func allowance(at now: Instant) -> Int {
        guard nextSendAt <= now else { return 0 }
        guard let limit else { return .max }
        let late = min(now.nanoseconds(since: nextSendAt), Self.slack)
        return 1 + Int(Double(late) / Self.nanosecondsPerSecond * limit.rate)
    }

    mutating func sent(at now: Instant) {
        guard let limit else { return }
        let earliest = Instant(nanoseconds: now.nanoseconds - min(now.nanoseconds, Self.slack))
        nextSendAt = max(nextSendAt, earliest).advanced(
            nanoseconds: UInt64(Self.nanosecondsPerSecond / limit.rate)
        )
    }

    /// Records a response that shows no overload.
    mutating func answered(at now: Instant) {
        forgetOldDeliveries(at: now)
        deliveries.append(now)
        tokens = min(tokens + Self.tokensPerDelivery, max(Self.minCapacity, deliveries.count))
        guard let current = limit else { return }
        guard !current.isOutage else {
            limit = nil
            tokens = Self.minCapacity
            nextSendAt = pausedUntil
            return
        }
        let seconds = Double(now.nanoseconds(since: current.since)) / Self.nanosecondsPerSecond
        limit?.rate += current.isSlowStart ? 1 : min(1, seconds / Self.rampSeconds)
    }

    /// `isStated` means 429 or `Retry-After`; other failures need not depend on the rate.
    mutating func failed(isStated: Bool, pauseSeconds: UInt64?, at now: Instant) {
        forgetOldDeliveries(at: now)
        tokens = max(0, tokens - (isStated ? Self.tokensPerStatedOverload : Self.tokensPerFailure))
        if let pauseSeconds { pause(seconds: pauseSeconds, at: now) }
        guard tokens == 0 || pauseSeconds != nil else { return }
        if let limit, now < limit.since.advanced(by: Self.period) { return }
        let old = limit?.rate ?? .infinity
        let accepted = Self.shareOfAccepted * min(old, Double(deliveries.count))
        let rate = max(accepted, min(old / 2, Self.firstBackoffRate), Self.minRate)
        limit = Limit(
            rate: rate,
            since: now,
            isSlowStart: !isAccepting || rate < old * Self.deepCut,
            isOutage: !isAccepting && !isStated
        )
        nextSendAt = max(nextSendAt, now)
    }

    /// The probes show that the failures do not depend on the rate.
    mutating func noteOutage() { limit?.isOutage = true }

    mutating func pause(seconds: UInt64, at now: Instant) {
        pausedUntil = max(pausedUntil, now.advanced(by: .seconds(seconds)))
        nextSendAt = max(nextSendAt, pausedUntil)
    }

    private mutating func forgetOldDeliveries(at now: Instant) {
        while let first = deliveries.first, first.advanced(by: Self.period) <= now {
            deliveries.removeFirst()
        }
    }
}
