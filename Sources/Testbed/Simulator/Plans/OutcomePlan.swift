internal import Verification

/// A run's feed pages, guess limits and webhook endpoints, drawn from a stream of their own.
struct OutcomePlan: Sendable {
    struct Endpoint: Sendable {
        var name: String
        var states: Set<AttemptState>
        /// Seconds before each retry.
        var schedule: [UInt32]
        /// Of the tries before the healing.
        var failingPercent: UInt64

        var stream: FeedStream { FeedStream(ofWebhookState: name) }
    }

    var limits = VerificationLimits()
    /// By node; nodes may be configured differently.
    private(set) var guessLimits: [GuessLimit] = []
    /// By the raw value of the flow's kind, less 1.
    private(set) var flowLimits: [FlowLimits] = []
    private(set) var endpoints: [Endpoint] = []
    /// Most attempts have one of these.
    private(set) var sharedSubjects: [String] = []
    private(set) var hasEvidence = false

    init() {}

    init(seed: UInt64, nodes: Int) {
        var random = SeededRandom(seed: seed, stream: "outcomes")
        limits.feedPage = random.pick([1, 3, 8, 256])
        sharedSubjects = (0..<random.pick([2, 5, 12])).map { "shared-\($0)" }
        for _ in 0..<nodes {
            let own = GuessLimit(
                failures: random.pick([0, 2, 3, 3, 5]),
                lockSeconds: random.pick([0, 0, 3, 30])
            )
            guessLimits.append(random.chance(percent: 85) ? guessLimits.first ?? own : own)
        }
        let filters: [Set<AttemptState>] = [
            Set(AttemptState.allCases.filter(\.isTerminal)), [.verified, .rejected],
        ]
        for number in 0..<random.pick([1, 1, 2]) {
            endpoints.append(
                Endpoint(
                    name: "hook-\(number)",
                    states: filters[number],
                    schedule: random.pick([[1], [1, 2, 4]]),
                    failingPercent: random.pick([5, 30, 70])
                )
            )
        }
        hasEvidence = random.chance(percent: 50)
        for _ in 0..<4 {
            var limits = FlowLimits()
            if random.chance(percent: 25) {
                limits.maxAttempts = .init(
                    count: random.pick([1, 2, 4]),
                    seconds: random.pick([2, 8])
                )
            }
            if random.chance(percent: 40) {
                limits.guessLimit = GuessLimit(
                    failures: random.pick([0, 2, 3]),
                    lockSeconds: random.pick([0, 3, 30])
                )
            }
            limits.fraudLockSeconds = random.pick([0, 3, 20])
            flowLimits.append(limits)
        }
        var ceilings = SeededRandom(seed: seed, stream: "ceilings")
        for at in guessLimits.indices { guessLimits[at].maxLocks = ceilings.pick([0, 2, 2, 3]) }
        for at in flowLimits.indices {
            flowLimits[at].guessLimit?.maxLocks = ceilings.pick([0, 1, 2])
        }
        guard random.chance(percent: 50) else { return }
        var alerts = endpoints[0]
        (alerts.name, alerts.states) = (
            FeedStream.alerts.webhookState(of: "hook"), Set(AttemptState.allCases)
        )
        endpoints.append(alerts)
    }

    /// With the default schedule, an item that fails twice is minutes late.
    mutating func useReliableReceivers() {
        for at in endpoints.indices {
            (endpoints[at].failingPercent, endpoints[at].schedule) = (0, WebhookDefaults.schedule)
        }
    }

    func shareSubjects(of attempts: inout [AttemptPlan]) {
        for at in attempts.indices {
            var random = SeededRandom(seed: attempts[at].seed, stream: "subject")
            if random.chance(percent: 60) { attempts[at].subject = random.pick(sharedSubjects) }
        }
    }
}
