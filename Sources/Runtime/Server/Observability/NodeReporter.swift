import API
import Configuration
import Digest
import Findings
import HTTP
import NodeCore
import Outbound
import Raft
import Replica
import Verification

/// Keeps this node's recent results, and makes the report that it tells its peers.
///
/// Apart from outcomes, it samples the counters of the metrics, so it costs a request nothing.
final class NodeReporter {
    private static let interval = Duration.seconds(1)
    private static let disputeMilliseconds: Int64 = 3_600_000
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
    private var disputes: [String: (attempt: AttemptID, time: Int64)] = [:]
    private var fingerprints: [String: String] = [:]
    private var nextReportAt = Instant(nanoseconds: 0)

    init(_ configuration: NodeConfiguration, _ secrets: Secrets) { use(configuration, secrets) }

    func use(_ configuration: NodeConfiguration, _ secrets: Secrets) {
        let marks = secrets.fingerprints.map { "\($0) \($1)\n" }.sorted().joined()
        fingerprints = [
            "settings": "\(configuration.sharedSettingsHash)",
            "secrets": Hex.string(Array(SHA256.hash(of: Array(marks.utf8)).prefix(8))),
        ]
    }

    /// Takes what a loop iteration has applied, which is old while the node catches up.
    func note(_ observations: [Observation], at now: Instant, logTime: LogTime) {
        let offset = now.milliseconds - Int64(clamping: logTime.milliseconds)
        for observation in observations {
            let time = offset + Int64(clamping: observation.time.milliseconds)
            switch observation.event {
            case .decided(.verified, _, _):
                flows[observation.flow, default: RecentResults()].succeeded(at: time)
            case .decided:
                guard let cause = observation.cause, Self.failureCauses.contains(cause) else {
                    continue
                }
                flows[observation.flow, default: RecentResults()].failed(cause.name, at: time)
            case .disputed(let attempt, _, _): disputes[observation.flow] = (attempt, time)
            case .fraudReported, .openedWithWarning: break
            }
        }
    }

    /// The bytes for the peers, once a second.
    func takeDueReport(of loop: NodeLoop) -> [UInt8]? {
        guard nextReportAt <= loop.now else { return nil }
        nextReportAt = loop.now.advanced(by: Self.interval)
        var shared = report(of: loop)
        shared.findings = Array(shared.findings.prefix(Self.maxSharedFindings))
        return shared.bytes
    }

    func report(of loop: NodeLoop) -> NodeReport {
        let now = loop.now.milliseconds
        sample(loop.node, at: now)
        var report = NodeReport()
        report.findings = Diagnosis.findings(of: localFacts(of: loop, at: now))
        report.opens = opens.results.relative(to: now)
        report.checks = checks.mapValues { $0.results.relative(to: now) }
        report.deliveries = deliveries.mapValues { $0.results.relative(to: now) }
        // A tie-breaker has no services.
        if loop.configuration.prefersToLead { report.fingerprints = fingerprints }
        return report
    }

    private func sample(_ node: Node, at now: Int64) {
        var opened: UInt64 = 0
        var refused: [String: UInt64] = [:]
        for (status, count) in node.frontEnd.metrics.requests.counts(of: .openAttempt) {
            if let status, status < 400 {
                opened += count
            } else {
                refused[status.map(String.init) ?? "other"] = count
            }
        }
        opens.sample(successes: opened, failures: refused, at: now)
        let checked = exchange(&checks, with: [:])
        for name in node.checkers.current.map(\.name) {
            let counts = node.checkers.statistics[name]?.results ?? [:]
            checks[name] = checked[name] ?? SampledResults()
            checks[name]?.sample(
                successes: counts[.right, default: 0] + counts[.wrong, default: 0],
                failures: ["": counts[.failed, default: 0]],
                at: now
            )
        }
        let delivered = exchange(&deliveries, with: [:])
        for endpoint in node.webhooks.endpoints {
            let name = endpoint.settings.name
            deliveries[name] = delivered[name] ?? SampledResults()
            deliveries[name]?.sample(
                successes: endpoint.delivered,
                failures: ["": endpoint.failed],
                at: now
            )
        }
    }

    private func localFacts(of loop: NodeLoop, at now: Int64) -> LocalFacts {
        var facts = LocalFacts(node: Int(loop.configuration.node.number))
        facts.runningOut = loop.runningOut
        facts.refusedReload = loop.refusedReload
        facts.settingsAwaitingRestart = loop.metrics.history.settingsAwaitingRestart
        facts.mayMove = loop.configuration.dataMayMove
        facts.isDrained =
            !loop.configuration.prefersToLead && !loop.configuration.publicOrigins.isEmpty
        facts.clockCorrectionMilliseconds = loop.replica.clockCorrection
        facts.missingEntries = loop.replica.missingEntries
        facts.snapshot = loop.replica.snapshotProgress(at: loop.now).map {
            TransferProgress(bytes: $0.bytes, of: $0.totalBytes, secondsLeft: $0.secondsLeft)
        }
        facts.lacksChecker = loop.health.lacksChecker
        facts.refusedSignatures = loop.frontEnd.refusedCallbacks.recent(at: loop.clusterTime).map {
            ($0.provider, $0.reason, $0.count, RFC3339.string(milliseconds: $0.lastAt))
        }
        facts.carriers = loop.replica.isServing ? loop.carriers.map(LocalFacts.Carrier.init) : []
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
    private var failures: [String: UInt64] = [:]

    /// Takes the totals, those of failures by reason.
    mutating func sample(successes: UInt64, failures: [String: UInt64], at time: Int64) {
        func growth(from old: UInt64, to new: UInt64) -> Range<Int> {
            0..<Int(min(new - min(old, new), UInt64(RecentResults.length)))
        }
        for _ in growth(from: self.successes, to: successes) { results.succeeded(at: time) }
        for (reason, total) in failures {
            for _ in growth(from: self.failures[reason] ?? 0, to: total) {
                results.failed(reason, at: time)
            }
        }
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
        unreportedCalls = status.unreportedCalls
        if status.backlog.seconds > DialQueue.usualWaitSeconds { queue = status.backlog }
    }
}
