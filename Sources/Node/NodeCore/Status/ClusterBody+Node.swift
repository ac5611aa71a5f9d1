import API
import Configuration
import Journal
import Raft
import Replica
import Verification

extension ClusterBody {
    /// The cluster as a node sees it, for a reader of these flows.
    init(
        seenBy observer: NodeCore.Node,
        _ replica: borrowing ReplicaNode,
        _ process: ProcessFacts,
        for flows: FlowFilter
    ) {
        self.init(stateOf: observer, replica, process)
        configuration = observer.reporter.settings.fingerprints.merging(
            observer.secrets.fingerprints
        ) {
            $1
        }
        // After a change the lists are only seeds, and may differ.
        if replica.raft.membership.index > .zero { configuration["peers"] = nil }
        findings = observer.reporter.diagnose(self, process, of: observer, replica)
        if let allowed = flows.names { limit(to: allowed) }
    }

    /// What a diagnosis starts from; it has no fingerprints and no findings.
    init(stateOf observer: NodeCore.Node, _ replica: borrowing ReplicaNode, _ process: ProcessFacts)
    {
        let configuration = observer.configuration
        let clocks = observer.frontEnd.clocks
        let now = clocks.now
        let kept = replica.machine.retention.settings
        self.init(
            leader: replica.raft.leader?.number,
            term: replica.raft.currentTerm.number,
            node: configuration.node.number,
            retention: ClusterBody.Retention(
                detailsSeconds: kept.retentionSeconds,
                forgetAfterSeconds: kept.forgetAfterSeconds
            ),
            nodes: Self.members(configuration, replica, process, at: clocks)
        )
        let placement = replica.placementView
        func milliseconds(_ nanoseconds: UInt64) -> Double { Double(nanoseconds / 1000) / 1000 }
        dateLeadMilliseconds = replica.dateLead
        retentionDelaySeconds = replica.machine.calendar.retentionDelay(
            at: replica.machine.time
        )
        runningOut = process.runningOut
        restored = replica.machine.restores.newest
        snapshot = replica.snapshotProgress(at: now)
        refusedReload = process.refusedReload
        cluster = configuration.cluster
        links = Self.links(replica, at: now)
        for at in links.indices where links[at].from == node {
            links[at].tlsError = process.links.first { $0.peer.number == links[at].to }?.tlsFailure
        }
        level = replica.machine.level.number
        bestLeader = placement.best?.number
        decisionMilliseconds = placement.mean.map(milliseconds)
        bestDecisionMilliseconds = placement.bestMean.map(milliseconds)
        electionTimeoutMilliseconds = milliseconds(replica.raft.timing.electionTimeout)
        // The membership says who votes. A peer's own report lags behind its promotion.
        for at in nodes.indices {
            guard let member = replica.raft.membership[NodeID(nodes[at].node)] else {
                continue
            }
            if !member.isVoter {
                nodes[at].role = Role.learner.rawValue
            } else if nodes[at].role == Role.learner.rawValue {
                nodes[at].role = Role.follower.rawValue
            }
        }
    }

    private static func members(
        _ configuration: NodeConfiguration,
        _ replica: borrowing ReplicaNode,
        _ process: ProcessFacts,
        at clocks: Clocks
    ) -> [Node] {
        let now = clocks.now
        return replica.raft.committedMembership.peers.map { peer in
            let record = replica.directoryIdentity?[member: peer.node]
            guard peer.node != configuration.node else {
                var own = ClusterBody.Node(
                    node: peer.node.number,
                    region: peer.region,
                    role: replica.raft.role.rawValue,
                    disk: replica.status.disk,
                    commitIndex: replica.raft.commitIndex.number,
                    appliedIndex: replica.appliedIndex.number,
                    isReachable: true,
                    roundTripMilliseconds: 0,
                    http: "\(configuration.scheme)://\(peer.http)"
                )
                own.condition = replica.condition.name
                own.add(
                    NodeDetails(
                        intake: replica.intakeDepth(wall: clocks.wall),
                        certificates: process.certificateTerms.ownCertificates
                    )
                )
                own.add(replica.vitals(at: now))
                own.directory = record?.directory.description
                own.starts = replica.directoryIdentity?.starts
                own.refused = replica.exclusion
                own.clockCorrectionMilliseconds = replica.clockCorrection
                own.missingEntries = replica.missingEntries
                own.version = replica.configuration.release.version
                own.supportedLevel = replica.configuration.release.level.number
                return own
            }
            let state = replica.peerStates.first { $0.node == peer.node }
            let isReachable = state.map { replica.isReachable($0, at: now) } ?? false
            let current = state?.isCurrent(at: now) == true ? state : nil
            var node = ClusterBody.Node(
                node: peer.node.number,
                region: peer.region,
                role: current?.status?.role.rawValue ?? "unknown",
                disk: current?.status?.disk,
                commitIndex: state?.status?.commitIndex.number,
                appliedIndex: state?.status?.appliedIndex.number,
                isReachable: isReachable,
                roundTripMilliseconds: state?.roundTrip.map { Double($0 / 1000) / 1000 },
                http: "\(configuration.scheme)://\(peer.http)"
            )
            if let condition = current?.status?.condition {
                node.condition = condition.name
            }
            if let details = state?.details { node.add(details) }
            if let vitals = current?.vitals { node.add(vitals) }
            node.directory = record?.directory.description
            node.starts = record?.starts
            node.refused = state?.refusal?.description
            node.version = state?.release?.version
            node.supportedLevel = state?.release?.level.number
            return node
        }
    }

    private static func links(_ replica: borrowing ReplicaNode, at now: Instant) -> [Link] {
        let nodes = replica.raft.committedMembership.nodes
        return nodes.flatMap { from in
            nodes.filter { $0 != from }.map { to in
                let link = replica.link(from: from, to: to, at: now)
                return ClusterBody.Link(
                    from: from.number,
                    to: to.number,
                    isUp: link?.isUp,
                    roundTripMilliseconds: link?.roundTrip.map { Double($0 / 1000) / 1000 }
                )
            }
        }
    }
}

extension ClusterBody.Node {
    mutating func add(_ vitals: NodeVitals) {
        isCaughtUp = vitals.isCaughtUp
        reasonsNotToLead = vitals.preference.reasons.filter(\.applies).map(\.name)
        slowSyncMilliseconds = vitals.isDiskSlow ? vitals.syncTime / 1_000_000 : nil
    }

    /// An unreachable node keeps its last known certificates: their expiry may be the cause.
    mutating func add(_ details: NodeDetails) {
        certificates = details.certificates.map {
            ClusterBody.Certificate(use: $0.use.rawValue, expiresAt: $0.expiresAt.milliseconds)
        }
        guard isReachable else { return }
        intake = ClusterBody.Intake(
            records: details.intake.records,
            bytes: details.intake.bytes,
            oldestSeconds: details.intake.oldestMilliseconds / 1000
        )
    }
}

extension NodeStatus {
    /// The disk's state in one word, the worst first.
    fileprivate var disk: String {
        if isDiskStalled { return "stalled" }
        switch room {
        case .enough: return "good"
        case .reserve: return "reserve"
        case .none: return "full"
        }
    }
}
