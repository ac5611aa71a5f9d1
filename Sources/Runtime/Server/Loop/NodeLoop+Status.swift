import Findings
import NodeCore
import Outbound
import Providers
import API
import Configuration
import HTTP
import Journal
import Raft
import Reactor
import Replica
import Verification

/// What a node reports about itself: the cluster, readiness and metrics.
extension NodeLoop {
    func clusterBody(for flows: FlowFilter) -> ClusterBody {
        let nodes = replica.raft.committedMembership.peers.map { peer in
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
        body.dateLeadMilliseconds = replica.dateLead
        body.retentionDelaySeconds = replica.machine.calendar.retentionDelay(
            at: replica.machine.time
        )
        body.runningOut = runningOut
        body.restored = replica.machine.restores.newest
        body.snapshot = replica.snapshotProgress(at: now)
        body.refusedReload = refusedReload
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
        body.findings = Diagnosis.findings(of: ClusterFacts(body, of: self))
        if let allowed = flows.names { body.limit(to: allowed) }
        return body
    }

    var runningOut: [String] {
        tls.warnings.map { "certificate \($0)" }
            + Headroom.warnings(configuration, secrets, replica, at: clusterTime)
    }

    var carriers: [CarrierStatus] {
        let breakers = replica.isCurrentLeader ? node.dialer.failingCarriers : nil
        return node.dialer.carriers.map {
            CarrierStatus(
                $0,
                openBreakers: breakers,
                replica.machine,
                at: clusterTime,
                logTime: logTime
            )
        }
    }

    var logTime: LogTime { replica.logTime(at: now, wall: wall) ?? replica.machine.time }

    func carriersBody() -> [UInt8] {
        DialBody.carriers(carriers, replica.machine) { json in
            json.key("public")
            json.beginArray()
            for origin in configuration.publicOrigins { json.string(origin.text) }
            json.endArray()
            frontEnd.refusedCallbacks.write(at: clusterTime, to: &json)
        }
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
