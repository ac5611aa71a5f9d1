import Configuration
import HTTP
import Journal
import Raft
import Reactor
import Replica
import Requests
import Verification

/// What a node reports about itself: the cluster, readiness and metrics.
extension NodeLoop {
    func clusterBody() -> ClusterBody {
        let nodes = currentPeers.map { peer in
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
                own.add(ownDetails)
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
            var node = ClusterBody.Node(
                node: peer.node.number,
                region: peer.region,
                role: isReachable ? state?.status?.role.rawValue ?? "unknown" : "unknown",
                disk: isReachable ? state?.status?.disk : nil,
                commitIndex: state?.status?.commitIndex.number,
                appliedIndex: state?.status?.appliedIndex.number,
                isReachable: isReachable,
                roundTripMilliseconds: state?.roundTrip.map { Double($0 / 1000) / 1000 },
                http: "\(configuration.scheme)://\(peer.http)"
            )
            if isReachable, let condition = state?.status?.condition {
                node.condition = condition.name
            }
            if let details = state?.details { node.add(details) }
            if isReachable, let vitals = state?.vitals { node.add(vitals) }
            node.directory = record?.directory.description
            node.starts = record?.starts
            node.refused = state?.refusal?.description
            node.version = state?.release?.version
            node.supportedLevel = state?.release?.level.number
            return node
        }
        let kept = replica.machine.retention.settings
        var body = ClusterBody(
            leader: replica.raft.leader?.number,
            term: replica.raft.currentTerm.number,
            node: configuration.node.number,
            retention: ClusterBody.Retention(
                detailsSeconds: kept.retentionSeconds,
                forgetAfterSeconds: kept.forgetAfterSeconds
            ),
            nodes: nodes
        )
        let placement = replica.placementView
        func milliseconds(_ nanoseconds: UInt64) -> Double { Double(nanoseconds / 1000) / 1000 }
        body.cluster = configuration.cluster
        body.links = clusterLinks()
        body.level = replica.machine.level.number
        body.bestLeader = placement.best?.number
        body.decisionMilliseconds = placement.mean.map(milliseconds)
        body.bestDecisionMilliseconds = placement.bestMean.map(milliseconds)
        body.electionTimeoutMilliseconds = milliseconds(replica.raft.timing.electionTimeout)
        body.configuration = configuration.fingerprints.merging(secrets.fingerprints) { $1 }
        // After a change the lists are only seeds, and may differ.
        if replica.raft.membership.index > .zero { body.configuration["peers"] = nil }
        // The membership says who votes. A peer's own report lags behind its promotion.
        for at in body.nodes.indices {
            guard let member = replica.raft.membership[NodeID(body.nodes[at].node)] else {
                continue
            }
            if !member.isVoter {
                body.nodes[at].role = Role.learner.rawValue
            } else if body.nodes[at].role == Role.learner.rawValue {
                body.nodes[at].role = Role.follower.rawValue
            }
        }
        return body
    }

    /// Why nothing can be asked of the others from here, where the cluster does not count this node in.
    ///
    /// It may be well and have a majority. `nil` if it counts this node in.
    var admissionProblem: Problem? {
        switch replica.condition {
        case .excluded:
            .notAdmitted(
                replica.exclusion ?? "the cluster does not accept this node's data directory"
            )
        case .forming where !replica.raft.membership.isVoter(configuration.node):
            .notAdmitted("this node waits to be added; run verdict member add")
        case .forming: .notAdmitted("the cluster has not formed yet; start all its nodes")
        case .healthy, .damaged, .repairing, .quarantined, .rebuilding: nil
        }
    }

    /// Why no request should be sent here, with or without a quorum.
    private var outOfService: Problem? {
        if shutdown.isRequested { return .stopping(retryAfter: 1) }
        switch replica.condition {
        case .quarantined, .rebuilding: return .quarantined(isRebuilding: replica.isRebuilding)
        case .excluded, .forming, .healthy, .damaged, .repairing: return admissionProblem
        }
    }

    /// 200 while the node can answer repeats and queue status callbacks, which needs no quorum.
    func routability() -> Response {
        if let problem = outOfService { return problem.response }
        if replica.isDiskStalled { return Problem.diskStalled(retryAfter: 2).response }
        // A full disk does not count: all nodes may be full, and they still answer repeats.
        if replica.lag(at: now) == .behind, replica.clusterRoom(at: now) != .none {
            return Problem.behind(retryAfter: 2, leader: replica.raft.leader?.number).response
        }
        return plain(200, "serving\n")
    }

    func readiness() -> Response {
        if let problem = outOfService { return problem.response }
        let depth = replica.intakeDepth(wall: wall)
        let intakeLine = depth.records > 0 ? depth.words + "\n" : ""
        guard replica.canCommit else {
            var problem = Problem.noQuorum(retryAfter: 1, leader: replica.raft.leader?.number)
            if depth.records > 0 { problem.detail += "; \(depth.words)" }
            return problem.response
        }
        if replica.isActivating(at: now) {
            return Problem.notAdmitted("the new cluster is activating its feature level").response
        }
        // It says what it knows, but may not learn what the others decide.
        if replica.isDiskStalled { return Problem.diskStalled(retryAfter: 2).response }
        let room = replica.clusterRoom(at: now)
        // A node that repairs its log does not vote yet, so stopping another one could cost the majority.
        let isCaughtUp = replica.lag(at: now) == .caughtUp && replica.raft.role != .repairing
        if room != .none, !isCaughtUp {
            return Problem.behind(retryAfter: 2, leader: replica.raft.leader?.number).response
        }
        switch room {
        case .none: return problem(.diskFull).response
        case .reserve:
            return plain(200, "ready, but there is no room for new attempts\n" + intakeLine)
        case .enough: break
        }
        return plain(
            200,
            (replica.diskRoom == .enough ? "ready\n" : "ready, but this node's disk is full\n")
                + intakeLine
        )
    }

    func metricsPage() -> Response {
        Response(
            status: 200,
            contentType: PrometheusText.contentType,
            body: MetricsPage(of: self).text.bytes
        )
    }

    /// The totals that the next loop of this process continues from.
    func finalMetricsHistory() -> MetricsHistory {
        var history = metrics.history
        history.totals = MetricsPage(of: self, recordsTotals: true).text.totals
        return history
    }
}

extension IntakeDepth {
    fileprivate var words: String {
        "\(records) \(records == 1 ? "callback" : "callbacks") of \(bytes) bytes in the intake, the oldest for \(oldestMilliseconds / 1000) s"
    }
}
