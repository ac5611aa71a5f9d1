import Client
import Findings
import Verification

/// `verdict status` asks every node, so it also judges those that are cut off.
extension ClusterFacts {
    /// `judge` is the leader's view, or else any.
    init(
        _ rows: [ClusterSummary.Node],
        of listed: [ClusterFile.Node],
        _ answers: [(node: Int, view: ClusterView)],
        judge: ClusterView?,
        _ details: ClusterSummary.Details
    ) {
        self.init()
        level = rows.compactMap(\.level).max() ?? 1
        awaitsUpgradeFinish = answers.flatMap { $0.view.findings ?? [] }.contains {
            $0.code == FindingCode.upgradeUnfinished.rawValue && $0.severity == .critical
        }
        // Only the nodes can tell, since an older release has a lower floor.
        isBelowFloor = awaitsUpgradeFinish
        changing = details.changing
        silentListedNodes = rows.filter { !$0.answers }.map(\.node)
        localSetup = details.remedies?.localSetup
        logTimeLeadMilliseconds = judge?.log_time_lead_ms ?? 0
        retentionDelaySeconds = judge?.retention_delay_seconds ?? 0
        links = answers.flatMap { node, view in
            (view.links ?? []).filter { $0.from == node }.compactMap { link in
                link.up.map { (link.from, link.to, $0) }
            }
        }
        tlsErrors = answers.flatMap { $0.view.links ?? [] }.compactMap { link in
            link.tls_error.map { (link.from, link.to, $0) }
        }
        let members = judge?.nodes ?? []
        let carriers = details.newestCarriers(leader: judge?.leader)
        for (row, entry) in zip(rows, listed) {
            let isMember = members.contains { $0.node == row.node }
            // The cluster file may still list a removed node.
            guard isMember || row.answers || judge == nil else { continue }
            var node = Node(row)
            node.isVoter = row.learner != true && isMember
            node.region = entry.region
            node.http = entry.http
            var local = LocalFacts(row, details.carriers.first { $0.node == row.node }?.list)
            if carriers?.node == row.node {
                local.carriers = carriers?.list.carriers.map(LocalFacts.Carrier.init) ?? []
            }
            node.report.findings = Diagnosis.findings(of: local)
            let own = answers.first { $0.node == row.node }?.view.findings
            if carriers?.node == row.node, let own {
                // The node's own account also says why the dials fail.
                let code = FindingCode.carrierFailing.rawValue
                node.report.findings =
                    own.filter { $0.code == code } + node.report.findings.filter { $0.code != code }
            }
            nodes.append(node)
        }
        for member in members where !rows.contains(where: { $0.node == member.node }) {
            var node = Node(number: member.node)
            node.region = member.region
            node.isVoter = member.role != "learner"
            node.isReachable = member.reachable == true
            node.release = member.supported_level.map { (member.version ?? "", $0) }
            nodes.append(node)
        }
        adoptFindings(of: answers, leader: judge?.leader)
    }

    /// Takes those that only nodes can make: each node's own, and the cluster's from one node.
    private mutating func adoptFindings(of answers: [(node: Int, view: ClusterView)], leader: Int?)
    {
        let reporting = answers.filter { $0.view.findings != nil }
        let speaker = reporting.first { $0.node == leader } ?? reporting.first
        for (number, view) in reporting {
            let adopted = view.findings?.filter { finding in
                let isUnanswered = !answers.contains { $0.node == finding.node }
                return finding.needsNodeState
                    && (finding.node == number || isUnanswered && number == speaker?.node)
            }
            guard let at = nodes.firstIndex(where: { $0.number == number }) else { continue }
            nodes[at].report.findings.insert(contentsOf: adopted ?? [], at: 0)
        }
    }
}

extension ClusterView {
    /// When this node first saw a finding that `verdict status` has made itself, perhaps in other words.
    func start(of finding: Finding) -> String? {
        let alike = findings?.filter { $0.code == finding.code && $0.node == finding.node } ?? []
        return alike.first { alike.count == 1 || $0.text == finding.text }?.since
    }
}

extension ClusterSummary.Details {
    func newestCarriers(leader: Int?) -> (node: Int, list: CarrierList)? {
        carriers.first { $0.node == leader } ?? carriers.first
    }
}

extension ClusterFacts.Node {
    fileprivate init(_ row: ClusterSummary.Node) {
        self.init(number: row.node)
        isReachable = row.answers || row.reachable == true
        role = row.role
        condition = row.condition
        disk = row.disk
        isCaughtUp = row.caught_up
        slowSyncMilliseconds = row.slow_sync_ms
        intake = row.intake.map { ($0.records, $0.oldest_seconds) }
        reasonsNotToLead = row.avoids_leading ?? []
        refusal = row.refused.map { ($0, row.refused_by) }
        release = row.supported_level.map { (row.version ?? "", $0) }
        differingSettings = row.configuration_differs ?? []
    }
}

extension ClusterFacts.Webhook {
    init(_ webhook: WebhookList.Webhook) {
        self.init(name: webhook.name)
        isPaused = webhook.paused
        lag = webhook.lag
        retries = webhook.retries
        deadLetters = webhook.dead_letter_sequences.count
        lastError = webhook.last_error
    }
}

extension LocalFacts {
    fileprivate init(_ row: ClusterSummary.Node, _ list: CarrierList?) {
        self.init(node: row.node)
        runningOut = row.running_out ?? []
        refusedReload = row.refused_reload
        clockCorrectionMilliseconds = row.clock_correction_ms ?? 0
        missingEntries = row.log_missing_entries ?? 0
        snapshot = row.snapshot
        refusedSignatures = (list?.refused_signatures ?? []).map {
            ($0.provider, $0.reason, $0.count, $0.last_at)
        }
    }
}

extension LocalFacts.Carrier {
    fileprivate init(_ carrier: CarrierList.Carrier) {
        self.init(name: carrier.name)
        hasOpenBreaker = carrier.failing == true
        dials = carrier.failed_dials.map { ($0, carrier.recent_dials ?? 0) }
        unreportedCalls = carrier.unreported_calls ?? 0
        if let seconds = carrier.wait_seconds, seconds > DialQueue.usualWaitSeconds {
            queue = (carrier.waiting_dials ?? 0, seconds)
        }
    }
}
