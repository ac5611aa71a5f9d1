import API
import Configuration
import Findings
import Outbound
import Raft
import Replica
import Verification

extension ClusterFacts {
    /// The cluster as this node sees it, with the reports of the peers that it hears.
    init(
        _ body: ClusterBody,
        of own: NodeCore.Node,
        _ replica: borrowing ReplicaNode,
        _ process: ProcessFacts
    ) {
        self.init()
        observer = Int(body.node)
        leader = body.leader.map { Int($0) }
        isElecting = !replica.isWithoutQuorum(at: own.frontEnd.clocks.now)
        level = Int(body.level)
        isBelowFloor = replica.isBelowFloor
        awaitsUpgradeFinish = replica.awaitsUpgradeFinish
        changing = own.changingNode(replica).map { Int($0.number) }
        logTimeLeadMilliseconds = body.dateLeadMilliseconds
        retentionDelaySeconds = body.retentionDelaySeconds
        links = body.links.compactMap { link in
            link.isUp.map { (Int(link.from), Int(link.to), $0) }
        }
        tlsErrors = body.links.compactMap { link in
            link.tlsError.map { (Int(link.from), Int(link.to), $0) }
        }
        nodes = body.nodes.map { member in
            var node = Node(member, seenBy: body.node, at: own.frontEnd.clocks.cluster)
            let peer = replica.peerStates.first { $0.node.number == member.node }
            node.peerAddress = replica.raft.committedMembership[NodeID(member.node)]?.peerAddress
            node.isSilentAboutWebhooks =
                peer?.isSilentAboutWebhooks(at: own.frontEnd.clocks.now) == true
            if member.node == body.node {
                node.report = own.reporter.report(process, of: own, replica)
            } else if member.isReachable, let bytes = peer?.diagnostics {
                node.report = NodeReport(bytes)
            }
            return node
        }
        let fingerprints = nodes.map {
            ($0.number, own.reporter.comparableFingerprints(of: $0.report))
        }
        let differences = ConfigurationDrift.differences(
            Dictionary(uniqueKeysWithValues: fingerprints).filter { !$0.value.isEmpty },
            optedOut: []
        )
        for at in nodes.indices {
            nodes[at].differingSettings = differences[nodes[at].number] ?? []
        }
        let voters = body.nodes.filter { $0.role != Role.learner.rawValue }
        regionWarnings = RegionLayout(voters: voters.map(\.region)).warnings
        webhooks = own.webhooks.endpoints.map {
            Webhook($0, replica, at: own.frontEnd.clocks)
        }
    }
}

extension ClusterFacts.Node {
    fileprivate init(_ member: ClusterBody.Node, seenBy observer: UInt32, at time: WallTime) {
        self.init(number: Int(member.node))
        isVoter = member.role != Role.learner.rawValue
        isReachable = member.isReachable
        region = member.region
        role = member.role
        condition = member.condition
        disk = member.disk
        isCaughtUp = member.isCaughtUp
        slowSyncMilliseconds = member.slowSyncMilliseconds
        intake = member.intake.map { ($0.records, $0.oldestSeconds) }
        reasonsNotToLead = member.reasonsNotToLead
        refusal = member.refused.map { ($0, member.node == observer ? nil : Int(observer)) }
        release = member.supportedLevel.map { (member.version ?? "", Int($0)) }
        hasExpiredCertificate =
            member.certificates?.contains { $0.expiresAt <= time.milliseconds } == true
    }
}

extension ClusterFacts.Webhook {
    fileprivate init(
        _ endpoint: WebhookEndpoint,
        _ replica: borrowing ReplicaNode,
        at clocks: Clocks
    ) {
        let status = WebhookStatus(endpoint.settings, replica, at: clocks)
        self.init(name: status.settings.name)
        isPaused = status.state?.isPaused == true
        lag = status.lag
        isCursorStopped = status.state?.isCursorStopped == true
        backlogAges = endpoint.backlogTimes.map {
            clocks.log.back(byMilliseconds: $0.milliseconds).milliseconds
        }
        for retry in status.state?.retries ?? [] {
            if retry.awaitsReload {
                // Nothing is judged during a pause, so a reload would not help.
                if !isPaused { awaitingReload += 1 }
            } else if retry.tries > 0 {
                retries += 1
            } else {
                // A reload or a replay has queued it, which is no failure.
                backlogAges.append(0)
            }
        }
        deadLetters = status.state?.deadLetters.count ?? 0
        lastError = status.state?.lastFailure?.reason
    }
}
