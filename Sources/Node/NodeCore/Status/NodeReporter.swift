import API
import Configuration
import Digest
import Findings
import HTTP
import Outbound
import Raft
import Replica
import Verification

/// Keeps this node's recent results, and makes the report that it tells its peers.
///
/// Apart from outcomes and refused opens, it samples the counters of the metrics, so it costs a request nothing.
final class NodeReporter {
    private static let interval = Duration.seconds(1)
    /// A finding's `since` must not depend on when somebody asks.
    private static let diagnosisInterval = Duration.seconds(5)
    private static let disputeMilliseconds: Int64 = 3_600_000
    private static let settingsKey = "settings"
    /// Keeps a report small for a thin link, however many flows fail.
    private static let maxSharedFindings = 64
    /// The others are a person's choice, or ordinary at any rate.
    private static let failureCauses: Set<OutcomeCause> = [
        .wrongCode, .checkFailed, .noInput, .callFailed, .notPlaced, .noCallback, .noCall, .outage,
        .notConfirmed, .codeNotEntered,
    ]

    private var opens = SampledResults()
    private var checks: [String: SampledResults] = [:]
    private var deliveries: [String: SampledResults] = [:]
    private var flows: [String: RecentResults] = [:]
    private var lastSuccesses: [String: LogTime] = [:]
    private let start: LogTime
    private var disputes: [String: (attempt: AttemptID, time: Int64)] = [:]
    private var fingerprints: [String: String] = [:]
    /// Those of the configuration, which are slow to compute for many flows, and their hash.
    private(set) var settings: (fingerprints: [String: String], hash: SettingsHash) = (
        [:], SettingsHash([:])
    )
    private var history = FindingHistory()
    private var nextDiagnosisAt = Instant(nanoseconds: 0)
    private var nextReportAt = Instant(nanoseconds: 0)

    /// It will be told of all outcomes after the log time `start`.
    init(_ configuration: NodeConfiguration, _ secrets: Secrets, since start: LogTime) {
        self.start = start
        use(configuration, secrets)
    }

    func use(_ configuration: NodeConfiguration, _ secrets: Secrets) {
        let marks = secrets.fingerprints.map { "\($0) \($1)\n" }.sorted().joined()
        let own = configuration.fingerprints
        settings = (own, SettingsHash(own))
        fingerprints = [
            Self.settingsKey: "\(settings.hash.own)",
            "secrets": Hex.string(Array(SHA256.hash(of: Array(marks.utf8)).prefix(8))),
        ]
    }

    /// A node's fingerprints, with this node's hash of the settings in place of an equivalent one.
    func comparableFingerprints(of report: NodeReport) -> [String: String] {
        var comparable = report.fingerprints
        if Self.settingsHash(in: report).map(settings.hash.matches) == true {
            comparable[Self.settingsKey] = "\(settings.hash.own)"
        }
        return comparable
    }

    /// The hash of the settings for the metrics, which is equal on all nodes whose files mean the same.
    func agreedSettingsHash(_ replica: borrowing ReplicaNode) -> UInt64 {
        let reports = replica.peerStates.compactMap(\.diagnostics).map(NodeReport.init)
        return settings.hash.agreed(with: reports.compactMap(Self.settingsHash))
    }

    private static func settingsHash(in report: NodeReport) -> UInt64? {
        report.fingerprints[settingsKey].flatMap { UInt64($0) }
    }

    /// Takes what a loop iteration has applied, which is old while the node catches up.
    func note(_ observations: [Observation], at now: Instant, logTime: LogTime) {
        let offset = now.milliseconds - Int64(clamping: logTime.milliseconds)
        for observation in observations {
            let time = offset + Int64(clamping: observation.time.milliseconds)
            switch observation.event {
            case .decided(.verified, _, _):
                flows[observation.flow, default: RecentResults()].succeeded(at: time)
                lastSuccesses[observation.flow] = observation.time
            case .decided:
                guard let cause = observation.cause, Self.failureCauses.contains(cause) else {
                    continue
                }
                // Failures take longer than successes, so those of any batch are decided after its last success.
                let lastSuccess = lastSuccesses[observation.flow] ?? start
                let beganLater = observation.callBeganAt.map { $0 >= lastSuccess } ?? false
                guard beganLater || cause == .notPlaced else { continue }
                flows[observation.flow, default: RecentResults()].failed(cause.name, at: time)
            case .disputed(let attempt, _, _): disputes[observation.flow] = (attempt, time)
            case .fraudReported: break
            }
        }
    }

    func isDue(at now: Instant) -> Bool { nextReportAt <= now }

    /// Sends the report to the peers.
    func share(_ process: ProcessFacts, of node: Node, _ replica: inout ReplicaNode) {
        nextReportAt = node.frontEnd.clocks.now.advanced(by: Self.interval)
        var shared = report(process, of: node, replica)
        shared.findings = Array(shared.findings.prefix(Self.maxSharedFindings))
        replica.broadcast(.diagnostics(shared.bytes))
        guard nextDiagnosisAt <= node.frontEnd.clocks.now else { return }
        _ = diagnose(ClusterBody(stateOf: node, replica, process), process, of: node, replica)
    }

    /// The whole cluster's findings, each with the time at which this node first saw it.
    func diagnose(
        _ body: ClusterBody,
        _ process: ProcessFacts,
        of node: Node,
        _ replica: borrowing ReplicaNode
    ) -> [Finding] {
        let clocks = node.frontEnd.clocks
        nextDiagnosisAt = clocks.now.advanced(by: Self.diagnosisInterval)
        let found = Diagnosis.findings(of: ClusterFacts(body, of: node, replica, process))
        return history.dated(found, now: RFC3339.string(milliseconds: clocks.cluster.milliseconds))
    }

    func report(_ process: ProcessFacts, of node: Node, _ replica: borrowing ReplicaNode)
        -> NodeReport
    {
        let now = node.frontEnd.clocks.now.milliseconds
        sample(node, at: now)
        var report = NodeReport()
        report.findings = Diagnosis.findings(of: localFacts(process, of: node, replica))
        let refusals = node.frontEnd.refusedOpens.newest.map {
            RecentResults.Failure(
                time: $0.time.milliseconds,
                reason: "\($0.status)",
                person: $0.person
            )
        }
        report.opens = RecentResults(successes: opens.results.successes, failures: refusals)
            .relative(to: now)
        report.checks = checks.mapValues { $0.results.relative(to: now) }
        report.deliveries = deliveries.mapValues { $0.results.relative(to: now) }
        // A tie-breaker has no services.
        if node.configuration.prefersToLead { report.fingerprints = fingerprints }
        return report
    }

    private func sample(_ node: Node, at now: Int64) {
        opens.sample(successes: node.frontEnd.metrics.requests.successes(of: .openAttempt), at: now)
        let checked = exchange(&checks, with: [:])
        for name in node.checkers.current.map(\.name) {
            let counts = node.checkers.statistics[name]?.results ?? [:]
            checks[name] = checked[name] ?? SampledResults()
            checks[name]?.sample(
                successes: counts[.right, default: 0] + counts[.wrong, default: 0],
                failures: counts[.failed, default: 0],
                at: now
            )
        }
        let delivered = exchange(&deliveries, with: [:])
        for endpoint in node.webhooks.endpoints {
            let name = endpoint.settings.name
            deliveries[name] = delivered[name] ?? SampledResults()
            deliveries[name]?.sample(
                successes: endpoint.delivered,
                failures: endpoint.failed,
                at: now
            )
        }
    }

    private func localFacts(
        _ process: ProcessFacts,
        of node: Node,
        _ replica: borrowing ReplicaNode
    ) -> LocalFacts {
        let clocks = node.frontEnd.clocks
        let now = clocks.now.milliseconds
        var facts = LocalFacts(node: Int(node.configuration.node.number))
        facts.bootstrapWait = BootstrapWait(of: replica).map { ($0.text, $0.remedy, $0.command) }
        facts.runningOut = process.runningOut
        facts.refusedReload = process.refusedReload
        facts.settingsAwaitingRestart = process.settingsAwaitingRestart
        facts.mayMove = node.configuration.dataMayMove
        facts.isDrained =
            !node.configuration.prefersToLead && !node.configuration.publicOrigins.isEmpty
        facts.clockCorrectionMilliseconds = replica.clockCorrection
        facts.missingEntries = replica.missingEntries
        facts.snapshot = replica.snapshotProgress(at: clocks.now).map {
            TransferProgress(bytes: $0.bytes, of: $0.totalBytes, secondsLeft: $0.secondsLeft)
        }
        facts.lacksChecker = node.frontEnd.health.lacksChecker
        facts.refusedSignatures = node.frontEnd.refusedCallbacks.recent(at: clocks.cluster).map {
            ($0.provider, $0.reason, $0.count, RFC3339.string(milliseconds: $0.lastAt))
        }
        facts.carriers =
            replica.isServing
            ? CarrierStatus.all(of: node, replica).map(LocalFacts.Carrier.init) : []
        facts.flows = flows.mapValues { $0.relative(to: now) }
        disputes = disputes.filter { now - $0.value.time < Self.disputeMilliseconds }
        facts.disputes = disputes.mapValues(\.attempt.text)
        return facts
    }
}

/// Turns the growth of counters into results.
private struct SampledResults {
    private(set) var results = RecentResults()
    private var successes: UInt64 = 0
    private var failures: UInt64 = 0

    /// Takes the totals.
    mutating func sample(successes: UInt64, failures: UInt64 = 0, at time: Int64) {
        func growth(from old: UInt64, to new: UInt64) -> Range<Int> {
            0..<Int(min(new - min(old, new), UInt64(RecentResults.length)))
        }
        for _ in growth(from: self.successes, to: successes) { results.succeeded(at: time) }
        for _ in growth(from: self.failures, to: failures) { results.failed("", at: time) }
        self.successes = successes
        self.failures = failures
    }
}

extension Instant {
    fileprivate var milliseconds: Int64 { Int64(nanoseconds / 1_000_000) }
}

extension LocalFacts.Carrier {
    fileprivate init(_ status: CarrierStatus) {
        self.init(name: status.settings.name)
        hasOpenBreaker = status.hasOpenBreaker == true
        dials = status.failingDials
        lastFailure = status.lastFailure
        unreportedCalls = status.unreportedCalls
        if status.backlog.seconds > DialQueue.usualWaitSeconds { queue = status.backlog }
    }
}
