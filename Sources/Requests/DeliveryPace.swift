internal import Raft

/// How fast one endpoint is sent to: a rate and a window of requests in flight, which follow what it accepts.
///
/// The rate is unlimited until the receiver is overloaded. It then falls to what the receiver has accepted in the last
/// second, and rises again with each delivery, slowly at first.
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
    private var recent: [(tenth: UInt64, accepted: Int, overloaded: Int)] = []
    /// The shortest response time since the last timeout, in seconds.
    private var fastest = Double.infinity

    init(maxInFlight: Int, timeoutSeconds: Int) {
        maxWindow = maxInFlight
        window = min(2 * Self.minWindow, maxInFlight)
        timeout = Double(timeoutSeconds)
    }

    /// Whether the receiver has accepted something in the second before the last result.
    var isAccepting: Bool { recent.contains { $0.accepted > 0 } }

    /// How many requests may start now.
    func allowance(inFlight: Int, at now: Instant) -> Int {
        guard nextSendAt <= now, inFlight < window else { return 0 }
        guard rate.isFinite else { return window - inFlight }
        let late = min(Self.seconds(from: nextSendAt, to: now), Self.slack)
        return min(window - inFlight, 1 + Int(late * rate))
    }

    mutating func sent(at now: Instant) {
        let earliest = now.nanoseconds - min(now.nanoseconds, UInt64(Self.slack * 1e9))
        nextSendAt = max(nextSendAt, Instant(nanoseconds: earliest))
            .advanced(nanoseconds: UInt64(1e9 / rate))
    }

    /// Records a response that shows no overload; `inFlight` includes its request.
    mutating func answered(sentAt: Instant, inFlight: Int, at now: Instant) {
        count(accepted: 1, overloaded: 0, at: now)
        if let slowedAt {
            rate += isSearching ? 1 : min(1, Self.seconds(from: slowedAt, to: now) / 50)
        }
        // More requests at once help only while they do not queue at the receiver.
        let latency = Self.seconds(from: sentAt, to: now)
        fastest = min(fastest, latency)
        if 2 * inFlight > window, latency <= max(timeout / 4, 1.25 * fastest) {
            window = min(window + 1, maxWindow)
        }
    }

    mutating func timedOut() {
        window = max(window / 2, min(Self.minWindow, maxWindow))
        fastest = .infinity
    }

    mutating func overloaded(pauseSeconds: UInt64?, at now: Instant) {
        count(accepted: 0, overloaded: 1, at: now)
        let accepted = recent.reduce(0) { $0 + $1.accepted }
        let overloaded = recent.reduce(0) { $0 + $1.overloaded }
        // Occasional failures do not depend on the rate, and slowing down would only build a backlog.
        let isFrequent = overloaded >= 3 && 4 * overloaded >= accepted
        let isClear = isFrequent || pauseSeconds != nil || accepted == 0 && rate.isFinite
        if let pauseSeconds { pause(seconds: pauseSeconds, at: now) }
        // A rate is judged by a second of its own results, unless the receiver objects earlier.
        let patience = Duration.seconds(pauseSeconds == nil ? 1 : 0)
        let isDue = slowedAt.map { $0.advanced(by: patience) <= now } ?? true
        guard isClear, isDue else { return }
        let slower = max(0.95 * min(rate, Double(accepted)), min(rate / 2, 10), 1)
        isSearching = accepted == 0 || slower < rate / 4
        rate = slower
        nextSendAt = max(nextSendAt, now)
        slowedAt = nextSendAt
    }

    mutating func pause(seconds: UInt64, at now: Instant) {
        pausedUntil = max(pausedUntil, now.advanced(by: .seconds(seconds)))
        nextSendAt = max(nextSendAt, pausedUntil)
    }

    private mutating func count(accepted: Int, overloaded: Int, at now: Instant) {
        let tenth = now.nanoseconds / 100_000_000
        recent.removeAll { $0.tenth + 10 <= tenth }
        if recent.last?.tenth != tenth { recent.append((tenth, 0, 0)) }
        recent[recent.count - 1].accepted += accepted
        recent[recent.count - 1].overloaded += overloaded
    }

    private static func seconds(from start: Instant, to end: Instant) -> Double {
        Double(end.nanoseconds(since: start)) / 1e9
    }
}
