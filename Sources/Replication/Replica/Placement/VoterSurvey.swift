import Raft

/// What one node knows of itself and the voters that it reaches, as the input of a `LeaderRanking`.
struct VoterSurvey {
    /// Nodes that measured a little differently must still agree on the order.
    private static let latencyStep: UInt64 = 10_000_000

    private let membership: Membership
    private let trips: RoundTrips
    private let own: LeaderRanking.Voter
    private let peers: [PeerState]
    private let now: Instant

    init(
        _ own: LeaderRanking.Voter,
        _ peers: PeerSet,
        _ membership: Membership,
        _ trips: RoundTrips,
        at now: Instant
    ) {
        (self.own, self.membership, self.trips, self.now) = (own, membership, trips, now)
        self.peers = peers.all.filter { membership.isVoter($0.node) && $0.isReachable(at: now) }
    }

    /// For a cluster that keeps all its nodes: the latency is the mean of a decision over all regions.
    func placement(infers: Bool) -> LeaderRanking {
        rank(besides: nil) { voter in
            voter.latency =
                place(of: voter.node).flatMap { trips.meanDecision(leader: $0, infers: infers) }
                ?? .max
        }
    }

    /// For a cluster that loses `leader`, from facts that all nodes share.
    func succession(of leader: NodeID?) -> LeaderRanking {
        rank(besides: leader) {
            $0.latency = majorityRoundTrip(of: $0.node, besides: leader) / Self.latencyStep
        }
    }

    /// For this node as the leader, which also knows the logs of those that it can bring up to date.
    func successors(among followers: [Progress], committed: LogIndex) -> LeaderRanking {
        let voters = succession(of: own.node).voters.compactMap { voter -> LeaderRanking.Voter? in
            guard let follower = followers.first(where: { $0.node == voter.node }) else {
                return nil
            }
            var voter = voter
            voter.lacksEntries = follower.matchIndex < committed
            let lags = peers.contains { $0.node == voter.node && $0.vitals?.isCaughtUp == false }
            if voter.lacksEntries, lags { voter.health = max(voter.health, .behind) }
            return voter
        }
        return LeaderRanking(voters)
    }

    /// The nanoseconds in which a voter hears from its nearest majority, as far as known.
    func majorityRoundTrip(of node: NodeID, besides lost: NodeID?) -> UInt64 {
        guard let from = place(of: node) else { return 0 }
        let others = nodes(besides: lost).filter { $0 != node }.compactMap(place)
        let known = others.compactMap { trips.between(from, $0) }.sorted()
        return known.prefix(membership.quorum - 1).last ?? 0
    }

    /// The peers that this node's timers must allow for: its leader, and the fastest majority.
    ///
    /// While all voters are up, one more counts, so that the timers already fit when one is lost.
    func neededPeers(leader: NodeID?) -> [PeerState] {
        func key(_ peer: PeerState) -> (Int, UInt64) {
            guard peer.status?.role != .repairing, let roundTrip = peer.roundTrip else {
                return (2, 0)
            }
            return peer.replyOrder(roundTrip: roundTrip)
        }
        let count = membership.quorum - (peers.count + 1 < membership.voters.count ? 1 : 0)
        let sorted = peers.sorted { key($0) < key($1) }
        return Array(sorted.prefix(count)) + sorted.dropFirst(count).filter { $0.node == leader }
    }

    /// The longest round trip between this node and these peers, or between two of them.
    func longestRoundTrip(among needed: [PeerState]) -> UInt64 {
        let places = ([own.node] + needed.map(\.node)).compactMap(place)
        let least = places.flatMap { a in places.compactMap { trips.between(a, $0) } }
        // The smoothed ones show sooner that a link has become slow.
        return (least + needed.compactMap(\.roundTrip)).max() ?? 0
    }

    private func place(of node: NodeID) -> Int? { membership.voters.firstIndex(of: node) }

    private func nodes(besides lost: NodeID?) -> [NodeID] {
        ([own.node] + peers.map(\.node)).filter { $0 != lost && membership.isVoter($0) }
    }

    private func rank(besides lost: NodeID?, measure: (inout LeaderRanking.Voter) -> Void)
        -> LeaderRanking
    {
        let nodes = nodes(besides: lost)
        let voters = nodes.map { node in
            var voter = own
            if let peer = peers.first(where: { $0.node == node }) {
                voter = peer.asVoter(assuming: own.preference)
                voter.unheardVoters = nodes.count { $0 != node && !peer.hears($0, at: now) }
            }
            measure(&voter)
            return voter
        }
        return LeaderRanking(voters)
    }
}
