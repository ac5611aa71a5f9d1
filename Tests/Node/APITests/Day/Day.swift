@testable import TestSupport
@testable import VirtualNodes
import HTTP

/// One drawn day on three whole nodes with production's timers, shortened to about a quarter of an hour.
final class Day {
    private static let maxViolationsPerPromise = 3
    private static let shownLogLines = 30
    /// Far more than the draws need.
    private static let longestSeconds = 3600.0

    let cluster: VirtualCluster
    let agenda: Agenda
    let plan: DayPlan
    private(set) lazy var backend = Backend(self)
    private(set) lazy var traffic = DayTraffic(self)
    private(set) lazy var admin = DayOperator(self)
    private(set) lazy var findings = FindingOracle(self)
    private(set) lazy var webhooks = WebhookOracle(self)
    private(set) lazy var world = DayWorld(self)
    private lazy var consumer = FeedConsumer(self)
    private lazy var cutOffNodes = CutOffOracle(self, seed: seed)
    /// What the operator and the world did, for the reader of a failure.
    private(set) var events: [String] = []
    private(set) var violations: [String] = []
    /// The habits, chores, events and incidents that were played.
    private(set) var drawn: Set<String> = []
    private let seed: UInt64
    private var random: SeededGenerator

    init(seed: UInt64) throws {
        self.seed = seed
        random = SeededGenerator(seed: seed)
        plan = DayPlan(seed: seed)
        cluster = try VirtualCluster(nodes: 3, timers: "")
        agenda = Agenda(cluster)
    }

    /// A day that `idles` goes on until every warning must have ended.
    func play(idles: Bool = false) throws {
        cluster.replicas.latency = .milliseconds(pick([2, 35, 35, 80]))
        try admin.install()
        let secrets = try cluster.text(of: cluster.secretsFile)
        try agenda.run(for: 5)
        findings.start()
        webhooks.start()
        traffic.start()
        admin.start()
        world.start()
        try consumer.start()
        cutOffNodes.start()
        let isOver = { [self] in traffic.isOver && admin.isDone && world.isDone }
        try agenda.run(for: Self.longestSeconds, orUntil: isOver)
        expect(isOver(), .stepsEnd, "somebody still waits")
        guard isOver() else { return }
        try agenda.run(for: DayFlow.expirySeconds)
        try admin.tidyUp()
        try agenda.run(for: 2 * WebhookOracle.deliverySeconds)

        let outcomes = try backend.read(stream: "feed")
        let alerts = try backend.read(stream: "alerts")
        for person in traffic.people { person.judge(outcomes: outcomes, alerts: alerts) }
        consumer.judge(outcomes)
        cutOffNodes.judge(outcomes)
        webhooks.judge(outcomes)
        try webhooks.judgeDeadLetters(outcomes)
        try DisputeOracle(day: self).judge(attempts: outcomes.keys)
        if idles { try agenda.run(for: FindingOracle.memorySeconds + DayFlow.expirySeconds) }
        // Consecutive seeds play every incident in every setting.
        let (turn, incident) = seed.quotientAndRemainder(
            dividingBy: UInt64(Incident.allCases.count)
        )
        let settings = Incident.Setting.allCases
        try Incident.allCases[Int(incident)].play(on: self, settings[Int(turn) % settings.count])
        try judgeMetrics()
        try Night(after: self, secrets: secrets).play()
        try judgeLogs()
        try playInterruption()
    }

    private func playInterruption() throws {
        let interruption = pick(Interruption.allCases)
        count(interruption)
        let response = try interruption.play(
            latency: cluster.replicas.latency,
            severity: seconds(0...1)
        )
        expect(
            response.status == 201,
            .requestOutlastsElection,
            "\(interruption): \(response.text)"
        )
    }

    /// A trap ends the tests' process, and `VirtualCluster` reports a node that fails.
    private func judgeLogs() throws {
        for node in cluster.document.nodes.map(\.node) {
            let log = try cluster.log(node)
            if log.contains("snapshot installed") { count(Maintenance.snapshot) }
            for sign in ["has diverged", "no majority of the nodes has the same"] {
                expect(!log.contains(sign), .nodesRun, "node \(node): \(sign)")
            }
        }
    }

    /// Call it before the night, whose restarts reset the counters.
    private func judgeMetrics() throws {
        if try cluster.gauge("verdict_record_loads_total", at: 1) > 0 { count(DayPlan.paged) }
        let comparisons = try cluster.gauge("verdict_digest_checks_total", at: 1)
        expect(comparisons > 0, .nodesRun, "the states were never compared")
    }

    func note(_ event: String) { events.append("\(time): \(event)") }

    /// For the reader of a failure.
    func warningsInLogs() throws -> [String] {
        try cluster.document.nodes.map(\.node).flatMap { node in
            try cluster.log(node).split(separator: "\n").filter {
                !$0.contains("level=info") && !$0.contains("component=audit")
            }
            .suffix(Self.shownLogLines).map { "node \(node): \($0)" }
        }
    }

    /// Whether a client may be told to try elsewhere; any other failure breaks a promise.
    func mayRetry(after response: Response) -> Bool {
        response.status == 503 || response.status == 507 && world.storage.hasFullDisk
    }

    func count(_ draw: some Any) { drawn.insert("\(draw)") }

    func expect(_ holds: Bool, _ promise: DayPromise, _ detail: @autoclosure () -> String) {
        guard !holds else { return }
        let heading = "BROKEN \"\(promise.rawValue)\""
        guard violations.count(where: { $0.hasPrefix(heading) }) < Self.maxViolationsPerPromise
        else { return }
        violations.append("\(heading) at \(time): \(detail())")
    }

    var time: String { "\((agenda.now * 10).rounded() / 10) s" }

    // MARK: Draws

    func chance(percent: Int) -> Bool { random.chance(percent: percent) }
    func pick<Value>(_ values: [Value]) -> Value { values[random.below(values.count)] }
    func seconds(_ range: ClosedRange<Double>) -> Double { .random(in: range, using: &random) }
    func shuffled<Value>(_ values: [Value]) -> [Value] { values.shuffled(using: &random) }

    /// A day with few kinds of event has many of each, so that they meet.
    func some<Value>(of values: [Value]) -> [Value] {
        Array(shuffled(values).prefix(1 + random.below(values.count)))
    }
}

extension String {
    /// The text between the first `start` and the next `end`.
    func part(after start: String, before end: Character) -> String? {
        firstRange(of: start).map { String(self[$0.upperBound...].prefix { $0 != end }) }
    }
}
