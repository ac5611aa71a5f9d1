internal import Raft

/// How fast one endpoint is sent to: a rate and a window of requests in flight, which follow what it accepts.
///
/// The rate falls to what the receiver has accepted in the last second if it says that it is overloaded, or if clearly
/// more than half of the tries fail. Fewer failures count only near a rate that was free of them. Each delivery raises
/// it again, slowly at first. The window halves after a timeout, unless a later request was answered.
struct DeliveryPace {
    /// A sender that is late may catch up with this many seconds at once.
    private static let slack = 0.05
    private static let minWindow = 4

    /// The end of the pause that the receiver has asked for.
    private(set) var pausedUntil = Instant(nanoseconds: 0)
    /// The rate allows the next request from then on.
    private(set) var nextSendAt = Instant(nanoseconds: 0)
    private(set) var window: Int
    private let maxWindow: Int
    private let timeout: Double
    /// Requests a second, at least 1.
    private var rate = Double.infinity
    private var slowedAt: Instant?
    /// After a deep cut the receiver's limit is unknown, so the rate rises exponentially.
    private var isSearching = false
    /// The results of the last second, by tenth.
    private var recent: [(tenth: UInt64, accepted: Int, failed: Int)] = []
    /// The shortest response time since the last timeout, in seconds.
    private var fastest = Double.infinity
    private var newestAnswered = Instant(nanoseconds: 0)
    /// Since the last cut: the failures beyond the successes while they lead, and the successes in a row.
    private var (surplus, streak) = ((failures: 0, tries: 0), (now: 0.0, longest: 0.0))

    init(maxInFlight: Int, timeoutSeconds: Int) {
        (maxWindow, timeout) = (maxInFlight, Double(timeoutSeconds))
        window = min(2 * Self.minWindow, maxInFlight)
    }

    /// Whether the receiver has accepted something in the second before the last result.
    var isAccepting: Bool { recent.contains { $0.accepted > 0 } }

    /// How many requests may start now.
    func allowance(inFlight: Int, at now: Instant) -> Int {
        guard nextSendAt <= now, inFlight < window else { return 0 }
        let late = min(Self.seconds(from: nextSendAt, to: now), Self.slack)
        return min(window - inFlight, rate.isFinite ? 1 + Int(late * rate) : window)
    }

    mutating func sent(at now: Instant) {
        let earliest = now.nanoseconds - min(now.nanoseconds, UInt64(Self.slack * 1e9))
        nextSendAt = max(nextSendAt, Instant(nanoseconds: earliest))
            .advanced(nanoseconds: UInt64(1e9 / rate))
    }

    /// Records a response that shows no overload; `inFlight` includes its request.
    mutating func answered(sentAt: Instant, inFlight: Int, at now: Instant) {
        count(accepted: 1, failed: 0, at: now)
        if let slowedAt {
            rate += isSearching ? 1 : min(1, Self.seconds(from: slowedAt, to: now) / 50)
        }
        // More requests at once help only while they do not queue at the receiver.
        let latency = Self.seconds(from: sentAt, to: now)
        (fastest, newestAnswered) = (min(fastest, latency), max(newestAnswered, sentAt))
        let isNeeded = 2 * inFlight > window || Double(window) * latency < timeout / 2
        if isNeeded, latency <= max(timeout / 4, 1.25 * fastest) {
            window = min(window + 1, maxWindow)
        }
    }

    mutating func timedOut(sentAt: Instant) {
        guard newestAnswered <= sentAt else { return }
        (window, fastest) = (max(window / 2, min(Self.minWindow, maxWindow)), .infinity)
    }

    /// `isStated` means 429 or `Retry-After`; other failures need not depend on the rate.
    mutating func failed(isStated: Bool, pauseSeconds: UInt64?, at now: Instant) {
        count(accepted: 0, failed: 1, at: now)
        if let pauseSeconds { pause(seconds: pauseSeconds, at: now) }
        let (accepted, failed) = recent.reduce((0, 0)) { ($0.0 + $1.accepted, $0.1 + $1.failed) }
        let atLimit = streak.longest >= min(20, 2 * rate) && Double(accepted + failed) > 0.7 * rate
        let isFrequent = failed >= 3 && 4 * failed >= accepted && (isStated || atLimit)
        // By 4.5 standard deviations of a fair coin.
        let mostFail = surplus.failures * surplus.failures >= 20 * surplus.tries
        // A rate is judged by a second of its own results, unless the receiver objects earlier.
        let isDue = slowedAt.map { $0.advanced(by: .seconds(pauseSeconds == nil ? 1 : 0)) <= now }
        guard isFrequent || mostFail || pauseSeconds != nil, isDue ?? true else { return }
        let slower = max(0.95 * min(rate, Double(accepted)), mostFail ? 1 : min(rate / 2, 10), 1)
        isSearching = accepted == 0 || isStated && slower < rate / 4
        (rate, nextSendAt) = (slower, max(nextSendAt, now))
        (slowedAt, surplus, streak) = (nextSendAt, (0, 0), (0, 0))
    }

    mutating func pause(seconds: UInt64, at now: Instant) {
        pausedUntil = max(pausedUntil, now.advanced(by: .seconds(seconds)))
        nextSendAt = max(nextSendAt, pausedUntil)
    }

    private mutating func count(accepted: Int, failed: Int, at now: Instant) {
        let tenth = now.nanoseconds / 100_000_000
        recent.removeAll { $0.tenth + 10 <= tenth }
        if recent.last?.tenth != tenth { recent.append((tenth, 0, 0)) }
        recent[recent.count - 1].accepted += accepted
        recent[recent.count - 1].failed += failed
        surplus = (surplus.failures + failed - accepted, surplus.tries + 1)
        if surplus.failures <= 0 { surplus = (0, 0) }
        streak.now = failed > 0 ? 0 : streak.now + 1
        streak.longest = max(streak.longest, streak.now)
    }

    private static func seconds(from start: Instant, to end: Instant) -> Double {
        Double(end.nanoseconds(since: start)) / 1e9
    }
}
