import Raft

/// Repeats one step of a request until its result cannot be chance, and then keeps that result current.
struct ProbeSeries: Sendable {
    /// A service that fails half of all requests fails these 17 once in 131,072 times.
    private static let rounds = [1, 4, 12]
    static let roundInterval = Duration.milliseconds(200)
    private static let intervalWhileFailing = Duration.seconds(2)
    private static let intervalWhilePassing = Duration.seconds(10)

    /// `nil` until a probe has passed, or all rounds have failed.
    private(set) var passes: Bool?
    private var round = 0
    private var failures = 0
    private var interval = roundInterval
    private var dueAt = Instant.distantFuture

    init(passes: Bool? = nil) { self.passes = passes }

    /// Brings the next round forward, unless the rounds are under way.
    mutating func start(at time: Instant, interval: Duration = roundInterval) {
        guard round == 0 || passes == false else { return }
        self.interval = interval
        dueAt = min(dueAt, time)
    }

    mutating func passed(at now: Instant) {
        self = ProbeSeries(passes: true)
        dueAt = now.advanced(by: Self.intervalWhilePassing)
    }

    mutating func failed() {
        if round > 0 { failures += 1 }
        if failures >= Self.rounds.reduce(0, +) { passes = false }
    }

    /// Returns how many probes to send; the last round may stay unanswered for `maxWait`.
    mutating func take(maxWait: Duration, at now: Instant) -> Int {
        guard dueAt <= now else { return 0 }
        guard round < Self.rounds.count else {
            passes = false
            dueAt = now.advanced(by: Self.intervalWhileFailing)
            return 1
        }
        round += 1
        dueAt = now.advanced(by: round < Self.rounds.count ? interval : maxWait)
        return Self.rounds[round - 1]
    }
}
