package import Raft
package import Replica

/// The kinds of service that only the leader calls; it ties their `Reachability` to the choice of that leader.
package enum Egress: Sendable {
    case carriers, receivers

    /// Tells the cluster how many of these services this node reaches.
    package func report(_ all: [Reachability], to replica: inout ReplicaNode, at now: Instant) {
        var preference = replica.leaderPreference
        let reached = all.count { !$0.isUnreachable }
        let services = LeaderPreference.Services(reached: reached, of: all.count)
        switch self {
        case .carriers: preference.carriers = services
        case .receivers: preference.receivers = services
        }
        replica.setLeaderPreference(preference, at: now)
    }

    /// The unreachable services of this node and of its peers, as last reported.
    package func failures(knownTo replica: borrowing ReplicaNode) -> Int {
        let all =
            replica.peerStates.compactMap { $0.vitals?.preference } + [replica.leaderPreference]
        return all.reduce(0) { $0 + services(in: $1).unreachable }
    }

    package func peerReachesMore(
        than own: [Reachability],
        _ replica: borrowing ReplicaNode,
        at now: Instant
    ) -> Bool {
        let reached = own.count { !$0.isUnreachable }
        return replica.peerStates.contains {
            $0.vitals?.preference.map(services)?.reached ?? 0 > reached
                && replica.isReachable($0, at: now)
        }
    }

    private func services(in preference: LeaderPreference) -> LeaderPreference.Services {
        self == .carriers ? preference.carriers : preference.receivers
    }
}
