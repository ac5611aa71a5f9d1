@testable import TestSupport
@testable import VirtualNodes
import Findings
import HTTP

/// Reads each node's findings, and accepts a warning or a critical one only while it has a cause.
final class FindingOracle {
    private struct Allowance {
        let codes: [String]
        let severity: String
        /// `hasCause` gets the node that a finding names, instead of the one that lists it.
        var isAboutNode = false
        let hasCause: (_ node: Int) -> Bool
        /// By node.
        var until: [Int: Double] = [:]
    }

    /// A finding ends by itself so long after its cause.
    private static let lingerSeconds = 15.0
    /// The longest that a warning describes the past, with time for its cause to reach the log.
    static let memorySeconds = 3600 + DayFlow.expirySeconds

    /// By node.
    private(set) var latest: [Int: [Finding]] = [:]
    private unowned let day: Day
    private var allowances: [Allowance] = []
    /// By code.
    private var remembered: [String: Double] = [:]
    private var reported: Set<String> = []

    init(_ day: Day) { self.day = day }

    func allow(
        _ codes: [String],
        severity: String = "warning",
        while hasCause: @escaping (_ node: Int) -> Bool
    ) {
        allowances.append(Allowance(codes: codes, severity: severity, hasCause: hasCause))
    }

    /// For warnings that name a node, whoever lists them.
    func allowAboutNode(_ codes: [String], while hasCause: @escaping (_ node: Int) -> Bool) {
        allowances.append(
            Allowance(codes: codes, severity: "warning", isAboutNode: true, hasCause: hasCause)
        )
    }

    /// For a warning that describes the last hour.
    func allowForAnHour(_ code: String) { remembered[code] = day.agenda.now + Self.memorySeconds }

    /// Call it before a short cause ends.
    func noteCauses() {
        for at in allowances.indices {
            for node in 1...day.cluster.document.nodes.count where allowances[at].hasCause(node) {
                allowances[at].until[node] = day.agenda.now + Self.lingerSeconds
            }
        }
    }

    func start() {
        day.agenda.every(1) { [unowned self] in
            noteCauses()
            let node = day.pick(day.cluster.numbers)
            let request = Wire.request(
                "GET",
                "/v1/cluster",
                token: day.cluster.document.tokens.read
            )
            try day.agenda.send(request, to: node) { [unowned self] response in
                latest[node] = try response.map(day.cluster.findings(in:))
                for finding in latest[node] ?? [] where day.traffic.isOrdinary {
                    judge(finding, at: node)
                }
            }
        }
    }

    private func judge(_ finding: Finding, at node: Int) {
        let severity = finding.severity.rawValue
        let hasCause = allowances.contains {
            guard $0.codes.contains(finding.code), $0.severity == severity,
                let key = $0.isAboutNode ? finding.node : node
            else { return false }
            return $0.hasCause(key) || day.agenda.now < $0.until[key, default: 0]
        }
        let isRemembered =
            finding.severity == .warning && day.agenda.now < remembered[finding.code, default: 0]
        let isTrueDispute =
            finding.code == "outcomes_disputed" && finding.severity == .warning
            && day.traffic.people.contains {
                $0.hasTrueDispute && finding.text.hasSuffix(" " + $0.attempt)
            }
        guard finding.severity != .note, !hasCause, !isRemembered, !isTrueDispute,
            reported.insert(finding.code + severity).inserted
        else { return }
        let promise: DayPromise =
            finding.severity == .critical
            ? .criticalIsReal : .warningEnds
        day.expect(false, promise, "\(finding.code) at node \(node): \(finding.text)")
    }
}
