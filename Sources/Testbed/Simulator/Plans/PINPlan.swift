internal import Digest
internal import Verification

/// The attempts of a run whose digits a checker judges, drawn from a stream of their own.
struct PINPlan: Sendable {
    struct Attempt: Sendable {
        let id: AttemptID
        let idTime: UInt64?
        let opensAt: UInt64
        let subject: String
        let limit: GuessLimit
        /// Otherwise the limit is the one that all flows share.
        let isLimitOfFlow: Bool
        let maxTries: UInt8
        let expiresInSeconds: UInt32
        /// How often the checker fails, in percent.
        let failureRate: UInt64
        /// Only for an attempt that is to be erased: what the IDs of its calls end in.
        var caller: String?
    }

    static let right = Array("4711".utf8)
    static let wrong = Array("081500".utf8)
    static let incomplete = Array("47".utf8)

    static func flow(at level: FeatureLevel) -> FlowDefinition {
        var flow = Flows.versions(of: .code, at: level)[0]
        flow.name = "pin"
        flow.call?.checker = "bank"
        flow.call?.minDigits = 4
        flow.digest = FlowDigest(bytes: SHA256.hash(of: flow.canonicalBytes))
        return flow
    }

    private(set) var attempts: [Attempt] = []

    init() {}

    /// `others` is the number of the run's other attempts.
    init(seed: UInt64, others: Int, until end: UInt64, hasTime: Bool) {
        var random = SeededRandom(seed: seed, stream: "PIN plan")
        guard random.chance(percent: 50) else { return }
        for subject in 0..<max(3, others / 40) {
            let start = random.below(end)
            let limit = GuessLimit(
                failures: random.pick([0, 1, 2, 3, 5]),
                lockSeconds: random.pick([0, 0, 5])
            )
            let isLimitOfFlow = random.chance(percent: 50)
            // A subject's attempts overlap, so that they compete for its guesses.
            for _ in 0..<random.between(1, 3) {
                let at = start + random.below(4 * WorldPlan.second)
                let idTime = hasTime ? UInt64(Host.epoch) + at / WorldPlan.millisecond : nil
                attempts.append(
                    Attempt(
                        id: WorkloadPlan.id(others + attempts.count, idTime),
                        idTime: idTime,
                        opensAt: at,
                        subject: "customer-\(subject)",
                        limit: limit,
                        isLimitOfFlow: isLimitOfFlow,
                        maxTries: random.pick([1, 2, 3, 3]),
                        expiresInSeconds: random.pick([6, 60, 60]),
                        failureRate: random.pick([10, 30, 90])
                    )
                )
            }
        }
    }
}
