internal import Verification

/// The attempts of a run whose calls Verdict places, drawn from a stream of their own.
struct DialPlan: Sendable {
    struct Attempt: Sendable {
        let id: AttemptID
        let idTime: UInt64?
        let opensAt: UInt64
        /// Stands for a phone number, and indexes `routes`.
        let number: Int
        let kind: FlowKind
        let expiresInSeconds: UInt32
        /// Its first dial has the terms of the cluster whose backup this one was restored from.
        let isFromBackup: Bool
    }

    static let carriers = [
        (name: "slow", callsPerSecond: 1), (name: "fast", callsPerSecond: 1000),
        (name: "spare", callsPerSecond: 5),
    ]
    /// The carriers that serve each number.
    static let routes = [[0, 1, 2], [1, 0], [2, 1, 0], [0], []]
    /// No node draws this one.
    static let formerFeedOrigin = UInt64.max
    static let code = [UInt8](repeating: 1, count: 32)

    private(set) var attempts: [Attempt] = []
    /// Shorter than a configuration allows, so that few dials fill it.
    private(set) var queue: DialQueue.Terms?
    private(set) var terms = DialTerms(
        ringSeconds: 30,
        callsPerNumber: .init(count: 5, seconds: 600),
        callsPerHour: 1000,
        feedOrigin: 0
    )

    init() {}

    /// A dial every few seconds, which no limit refuses.
    init(steadyAfter others: Int, until end: UInt64) {
        terms.callsPerNumber = .init(count: 5, seconds: 5)
        let times = stride(from: 10 * WorldPlan.second, to: end, by: 4_100_000_000)
        attempts = times.enumerated().map { number, at in
            Attempt(
                id: WorkloadPlan.id(others + number, nil),
                idTime: nil,
                opensAt: at,
                number: number % 4,
                kind: .code,
                expiresInSeconds: 60,
                isFromBackup: false
            )
        }
    }

    /// `others` is the number of the run's other attempts.
    init(seed: UInt64, others: Int, until end: UInt64, hasTime: Bool) {
        var random = SeededRandom(seed: seed, stream: "dial plan")
        guard random.chance(percent: 60) else { return }
        let count = max(4, others / 7)
        terms.ringSeconds = random.pick([5, 30, 30])
        terms.callsPerNumber = .init(count: random.pick([1, 2, 5]), seconds: random.pick([5, 60]))
        if random.chance(percent: 20) { terms.callsPerHour = UInt32(count) }
        var limits = SeededRandom(seed: seed, stream: "dial queue")
        queue = .init(
            carrier: "slow",
            callsPerSecond: 1,
            maxWaitSeconds: limits.pick([1, 2, 120, 120])
        )
        var at: UInt64 = 0
        for number in others..<others + count {
            // Some come together, so that they compete for limits and carriers.
            if at == 0 || random.chance(percent: 70) { at = random.below(end) }
            let idTime = hasTime ? UInt64(Host.epoch) + at / WorldPlan.millisecond : nil
            attempts.append(
                Attempt(
                    id: WorkloadPlan.id(number, idTime),
                    idTime: idTime,
                    opensAt: at,
                    number: random.pick([0, 0, 0, 0, 0, 1, 1, 1, 2, 2, 3, 4]),
                    kind: random.pick([.code, .approve]),
                    expiresInSeconds: random.pick([6, 60, 150, 150]),
                    isFromBackup: random.chance(percent: 6)
                )
            )
        }
    }
}
