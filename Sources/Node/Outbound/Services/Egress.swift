package import Raft
package import Replica
import Verification

/// Compares what this node reaches of one kind of service with its peers, by name.
package struct Egress: Sendable {
    package typealias Service = (name: String, reachability: Reachability)

    /// Makes good a lost report, and replaces that of an earlier process.
    private static let reportInterval = Duration.seconds(1)
    /// After so many failed requests in a row, a peer's real requests count like its probes.
    private static let conclusiveFailures = 5

    private var report: ServiceReport
    private var nextReportAt = Instant(nanoseconds: 0)

    package init(_ kind: ServiceReport.Kind) { report = ServiceReport(kind) }

    /// The steps at which peers fail to reach the service.
    package func asked(about name: String, _ replica: borrowing ReplicaNode, at now: Instant)
        -> Set<Reachability.Step>
    {
        Set(peers(replica, now).compactMap { $0.services[report.kind]?.findings[name]?.fault })
    }

    /// For an unreachable service: the peers that are known to reach it, and whether others are still probing.
    package func alternatives(
        for service: Service,
        _ replica: borrowing ReplicaNode,
        at now: Instant
    )
        -> (peers: [NodeID], isComplete: Bool)
    {
        guard let step = service.reachability.fault else { return ([], true) }
        let isConclusive = service.reachability.failedRequests >= Self.conclusiveFailures
        var reaching: [NodeID] = []
        var isComplete = true
        for peer in peers(replica, now) {
            let finding =
                peer.services[report.kind]?.findings[service.name] ?? ServiceReport.Finding()
            guard finding.fault == nil else { continue }
            guard let passes = finding.passes[step] else {
                isComplete = false
                continue
            }
            if passes || isConclusive && finding.isInUse { reaching.append(peer.node) }
        }
        return (reaching, isComplete)
    }

    /// Tells the cluster what this node reaches.
    package mutating func report(
        _ services: [Service],
        to replica: inout ReplicaNode,
        at now: Instant
    ) {
        var current = ServiceReport(report.kind)
        // Every node answers for the same names, so the leader's ranking can compare their counts.
        for peer in peers(replica, now) {
            for (name, finding) in peer.services[report.kind]?.findings ?? [:] {
                if let step = finding.fault {
                    current.findings[name, default: .init()].passes[step] = false
                }
            }
        }
        let lacking = current.findings.keys.count { name in !services.contains { $0.name == name } }
        var reached = 0
        for (name, reachability) in services {
            let finding = reachability.finding(at: now)
            current.findings[name] = finding.fault != nil || !finding.passes.isEmpty ? finding : nil
            if finding.fault == nil, finding.isInUse || !finding.passes.values.contains(false) {
                reached += 1
            }
        }
        share(
            .init(reached: reached, of: services.isEmpty ? 0 : services.count + lacking),
            &replica,
            now
        )
        guard current != report || nextReportAt <= now else { return }
        report = current
        nextReportAt = now.advanced(by: Self.reportInterval)
        replica.broadcast(.services(current))
    }

    private func share(
        _ counts: LeaderPreference.Services,
        _ replica: inout ReplicaNode,
        _ now: Instant
    ) {
        var preference = replica.leaderPreference
        switch report.kind {
        case .carriers: preference.carriers = counts
        case .receivers: preference.receivers = counts
        case .checkers: return
        }
        replica.setLeaderPreference(preference, at: now)
    }

    private func peers(_ replica: borrowing ReplicaNode, _ now: Instant) -> [PeerState] {
        replica.peerStates.filter { replica.isReachable($0, at: now) }
    }

}
