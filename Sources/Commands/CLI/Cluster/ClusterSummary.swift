package import Client
import Configuration
package import Findings
import HTTP
import Verification

/// The nodes' views put together.
package struct ClusterSummary: Encodable, Sendable {
    package struct Node: Encodable, Sendable {
        package var node: Int
        var region: String
        /// Whether it answered just now.
        var answers: Bool
        /// It did not answer because it does not know the token, or the token may not read.
        var refuses_token = false
        var problem: String?
        package var role: String?
        /// Also known of a node that does not answer; `nil` for a voter.
        var learner: Bool?
        package var term: UInt64?
        var commit_index: UInt64?
        var applied_index: UInt64?
        var reachable: Bool?
        var round_trip_ms: Double?
        var disk: String?
        /// Set while its disk is slow.
        var slow_sync_ms: UInt64?
        var caught_up: Bool?
        var avoids_leading: [String]?
        var running_out: [String]?
        var refused_reload: String?
        var snapshot: TransferProgress?
        /// What it says of itself: `healthy`, or what keeps it from doing all that it is there for.
        var condition: String?
        /// The data directory that stands for it, as it says itself or else as the leader does.
        var directory: String?
        var starts: UInt64?
        /// Why it is not let in, and by whom, unless it says so itself.
        var refused: String?
        var refused_by: Int?
        /// As it says itself.
        var intake: ClusterView.Intake?
        /// How far its clock is behind most nodes'; 0 while no majority shows another time.
        var clock_correction_ms: Int64?
        /// Entries of the log that are not on its disk.
        var log_missing_entries: UInt64?
        /// Its release, the highest feature level of that, and the level that it has applied.
        var version: String?
        var supported_level: Int?
        var level: Int?
        /// The settings in which it differs from most nodes; `nil` if it reports none.
        package var configuration_differs: [String]?
    }
    /// Of the highest term that a node knows of.
    package var leader: Int?
    package var term: UInt64?
    package var nodes: [Node] = []
    /// As the leader sees it, or who answers.
    package var best_leader: Int?
    var decision_ms: Double?
    var best_decision_ms: Double?
    var retention: ClusterView.Retention?
    var restored: ClusterView.Restored?
    /// The node of a membership change in progress.
    var changing: Int?
    /// The cluster's members, if the cluster file lists others.
    var members: [Int]?
    var callback_trouble: CallbackTrouble?
    var clock_trouble: ClockTrouble?
    var faults: MaskedFaults
    package private(set) var findings: [Finding]
    private let answers: [(node: Int, view: ClusterView)]

    private enum CodingKeys: CodingKey {
        case leader, term, nodes, best_leader, decision_ms, best_decision_ms, retention, restored
        case changing, members, callback_trouble, clock_trouble, faults, findings
    }

    /// What other routes than `GET /v1/cluster` have said, and how they were asked.
    package struct Details {
        package var changing: Int?
        var carriers: [(node: Int, list: CarrierList)] = []
        package var webhooks: WebhookList?
        var remedies: RemedyContext?

        package init() {}
    }

    package init(
        _ members: [ClusterFile.Node],
        answers: [(node: Int, view: ClusterView)],
        failures: [Int: String],
        refusingToken: Set<Int> = [],
        details: Details = Details()
    ) {
        let leader = Self.leader(in: answers)
        self.answers = answers
        self.leader = leader
        term = answers.map(\.view.term).max()
        changing = details.changing
        // The leader exchanges heartbeats with all; another node only with the leader.
        let judge = answers.first { $0.node == leader } ?? answers.first
        var fingerprints: [Int: [String: String]] = [:]
        for (node, view) in answers { fingerprints[node] = view.configuration }
        let optedOut = answers.filter { node, view in
            view.nodes.contains {
                $0.node == node && $0.avoids_leading?.contains("configured") == true
            }
        }.map(\.node)
        let differences = ConfigurationDrift.differences(fingerprints, optedOut: optedOut)
        for member in members {
            var row = Node(node: member.node, region: member.region, answers: false)
            if let answer = answers.first(where: { $0.node == member.node }) {
                let own = answer.view.nodes.first { $0.node == member.node }
                row.answers = true
                row.role = own?.role
                row.term = answer.view.term
                row.commit_index = own?.commit_index
                row.applied_index = own?.applied_index
                row.disk = own?.disk
                row.slow_sync_ms = own?.slow_sync_ms
                row.avoids_leading = own?.avoids_leading
                row.running_out = answer.view.running_out
                row.refused_reload = answer.view.refused_reload
                row.snapshot = answer.view.snapshot
                row.caught_up = own?.caught_up
                row.condition = own?.condition
                row.directory = own?.directory
                row.starts = own?.starts
                row.refused = own?.refused
                row.intake = own?.intake
                row.clock_correction_ms = own?.clock_correction_ms
                row.log_missing_entries = own?.log_missing_entries
                row.version = own?.version
                row.supported_level = own?.supported_level
                row.level = answer.view.level
            }
            row.configuration_differs = differences[member.node]
            row.problem = failures[member.node]
            row.refuses_token = refusingToken.contains(member.node)
            let seen = judge?.view.nodes.first { $0.node == member.node }
            if (seen?.role ?? row.role) == "learner" { row.learner = true }
            row.reachable = seen?.reachable
            row.round_trip_ms = seen?.round_trip_ms
            row.directory = row.directory ?? seen?.directory
            row.starts = row.starts ?? seen?.starts
            if row.refused == nil {
                // Each may refuse the others, and which of them is right nobody here can tell.
                for answer in [judge].compactMap(\.self) + answers
                where answer.node != member.node {
                    let its = answer.view.nodes.first { $0.node == member.node }
                    guard let refused = its?.refused else { continue }
                    (row.refused, row.refused_by) = (refused, answer.node)
                    break
                }
            }
            nodes.append(row)
        }
        retention = judge?.view.retention
        restored = judge?.view.restored
        clock_trouble = judge.flatMap { ClockTrouble($0.view) }
        if let listed = judge?.view.nodes.map(\.node), Set(listed) != Set(members.map(\.node)) {
            self.members = listed
        }
        let voters = judge?.view.nodes.filter { $0.role != "learner" } ?? []
        let regions = RegionLayout(voters: voters.compactMap(\.region))
        var facts = ClusterFacts(nodes, of: members, answers, judge: judge?.view, details)
        facts.leader = leader
        facts.regionWarnings = regions.warnings
        let views = ([judge].compactMap(\.self) + answers).map(\.view)
        findings = Diagnosis.findings(of: facts).map { finding in
            var shown = details.remedies?.completing(finding) ?? finding
            shown.since = finding.since ?? views.compactMap { $0.start(of: finding) }.first
            return shown
        }
        faults = MaskedFaults(regions: regions, brokenLinks: facts.brokenLinks)
        faults.add(details.newestCarriers(leader: leader)?.list, details.webhooks)
        callback_trouble = CallbackTrouble(details.carriers, leader: leader)
        // What is known of the way to a node that is away is old, and it may itself be the best.
        guard away.isEmpty else { return }
        best_leader = judge?.view.best_leader
        decision_ms = judge?.view.decision_ms
        best_decision_ms = judge?.view.best_decision_ms
    }

    private static func leader(in answers: [(node: Int, view: ClusterView)]) -> Int? {
        let term = answers.map(\.view.term).max()
        return answers.first { $0.view.term == term && $0.view.leader != nil }?.view.leader
    }

    /// Asks every node.
    init(
        asking file: ClusterFile,
        within timeout: Duration,
        timeoutAdvice: String = "",
        withServices: Bool = false
    ) {
        var answers: [(node: Int, view: ClusterView)] = []
        var failures: [Int: String] = [:]
        var refusingToken: Set<Int> = []
        for node in file.nodes {
            do throws(HTTPClient.Failure) {
                let reply = try file.send(.cluster(), to: node, within: timeout)
                guard let view = reply.value else {
                    failures[node.node] = reply.response.problemText
                    if [401, 403].contains(reply.status) { refusingToken.insert(node.node) }
                    continue
                }
                answers.append((node.node, view))
            } catch {
                failures[node.node] = "\(error)" + (error.isTimeout ? timeoutAdvice : "")
            }
        }
        var details = Details()
        details.remedies = RemedyContext(file)
        let leader = Self.leader(in: answers)
        let answering = file.nodes.filter { failures[$0.node] == nil }
        if let leader = answering.first(where: { $0.node == leader }) {
            details.changing = try? file.send(.members, to: leader, within: timeout).value?.changing
            if withServices {
                details.webhooks = try? file.send(.webhooks(), to: leader, within: timeout).value
            }
        }
        if withServices { details.carriers = file.carrierLists(of: answering, within: timeout) }
        self.init(
            file.nodes,
            answers: answers,
            failures: failures,
            refusingToken: refusingToken,
            details: details
        )
    }

    func findings(with codes: [FindingCode]) -> [Finding] {
        findings.filter { codes.map(\.rawValue).contains($0.code) }
    }

    /// Empty if the other voters would go on deciding without the node.
    package func reasonsNotToStop(_ node: Int) -> [String] {
        guard let judge = answers.first(where: { $0.node == leader })?.view else {
            return [
                leader.map { "the leader, node \($0), \(StopCheck.silence(of: $0, asked: nodes))" }
                    ?? head
            ]
        }
        if let changing { return ["a change of members is in progress for node \(changing)"] }
        return StopCheck(leader: judge, answers, asked: nodes).reasonsNotToStop(node)
    }

    /// What a command ends with that needs a leader.
    package var status: ExitStatus {
        if nodes.contains(where: \.answers) { return leader == nil ? .no : .done }
        return nodes.contains(where: \.refuses_token) ? .no : .unreachable
    }

    /// Who leads, or why nobody is known to.
    package var head: String {
        if let leader, let term { return "leader: node \(leader), term \(term)" }
        if nodes.contains(where: \.answers) { return "no leader" }
        return nodes.contains(where: \.refuses_token)
            ? "the token is refused: set tokens.read in the cluster file to a read token of the nodes"
            : "no node responds"
    }

    /// Names the cluster, since a forgotten `--cluster` asks another one.
    func conclusion(file: String) -> String {
        let name = answers.compactMap(\.view.cluster).first
        let problems = findings.count { $0.severity != .note }
        let state =
            switch problems {
            case 0 where nodes.allSatisfy(\.answers): "all is well"
            case 0: "not every node has answered"
            case 1: "1 problem"
            default: "\(problems) problems"
            }
        return "cluster \(name.map { "\($0) " } ?? "")(\(file)): \(state)"
    }

    private var voters: [Node] {
        nodes.filter { $0.learner != true && members?.contains($0.node) != false }
    }

    /// Voters that the leader, or who answers, cannot reach.
    private var away: [Node] { voters.filter { $0.reachable == false } }

    package var table: String {
        let rows = nodes.map { node in
            [
                "\(node.node)", node.region, node.shownRole,
                node.term.shown, node.commit_index.shown, node.applied_index.shown,
                node.reachable.map { $0 ? "yes" : "no" } ?? "-",
                node.round_trip_ms.map(milliseconds) ?? "-",
                node.disk == "good" && node.slow_sync_ms != nil ? "slow" : node.disk ?? "-",
            ]
        }
        var text = head + "\n\n"
        text += Terminal.table(
            ["node", "region", "role", "term", "commit", "applied", "reachable", "rtt", "disk"],
            rows,
            right: [0, 3, 4, 5, 7]
        )
        if let best = nodes.first(where: { $0.node == best_leader }) {
            text += "\nbest leader: node \(best.node) (\(best.region))"
            if let decision_ms, let best_decision_ms {
                text += ", a decision takes \(milliseconds(best_decision_ms)) of round trips"
                text +=
                    best_leader == leader
                    ? "" : ", with the current leader \(milliseconds(decision_ms))"
            }
        } else if leader != nil, !away.isEmpty {
            let numbers = away.map { "\($0.node)" }.joined(separator: ", ")
            text += "\nbest leader: unknown while "
            text +=
                away.count == 1
                ? "node \(numbers) is unreachable" : "nodes \(numbers) are unreachable"
        }
        if let retention {
            let kept = RetentionSettings(
                retentionSeconds: retention.details_seconds,
                forgetAfterSeconds: retention.forget_after_seconds
            )
            text += "\ndecided attempts: \(kept)"
        }
        if let restored { text += "\n\(RestoreText.note(restored))" }
        if let members {
            text += "\nthe members are nodes \(members.map(String.init).joined(separator: ", ")); "
            text += "verdict member list updates the cluster file"
        }
        for node in nodes {
            if let problem = node.problem { text += "\nnode \(node.node): \(problem)" }
            // A tie-breaker is no finding.
            if node.avoids_leading?.contains("configured") == true,
                !findings.contains(where: {
                    $0.node == node.node && $0.code == FindingCode.avoidsLeading.rawValue
                })
            {
                text += "\nnode \(node.node) avoids leading: placement.lead is false"
            }
        }
        let headings: [(Finding.Severity, String)] = [
            (.critical, "critical"), (.warning, "warnings"), (.note, "notes"),
        ]
        for (severity, heading) in headings {
            let lines = findings.filter { $0.severity == severity }
                .map { "\($0.line) [\($0.code)]" + ($0.since.map { "\n  since \($0)" } ?? "") }
            if !lines.isEmpty { text += "\n\n\(heading):\n" + lines.joined(separator: "\n") }
        }
        return text
    }

    private func milliseconds(_ value: Double) -> String {
        let hundredths = (value * 100).rounded()
        guard hundredths.isFinite, abs(hundredths) < 1e12 else { return "-" }
        let whole = Int(hundredths)
        let fraction = whole % 100
        return "\(whole / 100).\(fraction < 10 ? "0" : "")\(fraction) ms"
    }
}

extension ClusterSummary.Node {
    /// What a node does that takes no part says less of it than why it takes none.
    fileprivate var shownRole: String {
        if refuses_token { return "token refused" }
        guard answers else { return learner == true ? "learner, no answer" : "no answer" }
        if let condition, ["excluded", "forming"].contains(condition) { return condition }
        return role ?? "?"
    }
}

extension UInt64? {
    var shown: String { map(String.init) ?? "-" }
}
