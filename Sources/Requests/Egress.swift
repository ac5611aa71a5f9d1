package import Raft
package import Replica

/// The kinds of outside service; it ties their `Reachability` to where the leader and the calls go.
package enum Egress: Sendable {
    case carriers, receivers, checkers

    /// Tells the cluster how many of these services this node reaches.
    package func report(_ all: [Reachability], to replica: inout ReplicaNode, at now: Instant) {
        var preference = replica.leaderPreference
        let reached = all.count { !$0.isUnreachable }
        let services = LeaderPreference.Services(reached: reached, of: all.count)
        switch self {
        case .carriers: preference.carriers = services
        case .receivers: preference.receivers = services
        case .checkers: return replica.share(checkers: services)
        }
        replica.setLeaderPreference(preference, at: now)
    }

    /// The unreachable services of this node and of its peers, as last reported.
    package func failures(knownTo replica: borrowing ReplicaNode) -> Int {
        let own = services(in: replica.leaderPreference)?.unreachable ?? 0
        return replica.peerStates.reduce(own) { $0 + (services(of: $1)?.unreachable ?? 0) }
    }

    package func peerReachesMore(
        than own: [Reachability],
        _ replica: borrowing ReplicaNode,
        at now: Instant
    ) -> Bool {
        let reached = own.count { !$0.isUnreachable }
        return replica.peerStates.contains {
            services(of: $0)?.reached ?? 0 > reached
                && replica.isReachable($0, at: now)
        }
    }

    private func services(of peer: PeerState) -> LeaderPreference.Services? {
        self == .checkers ? peer.vitals?.checkers : peer.vitals?.preference.flatMap(services(in:))
    }

    private func services(in preference: LeaderPreference) -> LeaderPreference.Services? {
        switch self {
        case .carriers: preference.carriers
        case .receivers: preference.receivers
        case .checkers: nil
        }
    }
}
