import Journal
package import Raft

/// Gives `LeaderPlacement` and `ElectionTimers` their facts, and carries out what they decide.
extension ReplicaNode {
    func connectivity(at now: Instant) -> Connectivity {
        Connectivity(
            node: node,
            peers: peers,
            membership: raft.membership,
            hasReports: sharesRoundTrips,
            startedAt: startedAt,
            now: now
        )
    }

    private var ownRank: LeaderRanking.Voter {
        var voter = LeaderRanking.Voter(node)
        voter.health = LeaderRanking.Health(status)
        voter.preference = leaderPreference
        voter.hasSlowDisk = vitals(at: lastTurnAt).isDiskSlow
        return voter
    }

    private func placementFacts(at now: Instant) -> LeaderPlacement.Facts {
        LeaderPlacement.Facts(
            own: ownRank,
            isHealthy: condition.serves && diskRoom == .enough && !isDiskStalled,
            links: connectivity(at: now)
        )
    }

    package var roundTrips: RoundTrips { connectivity(at: lastTurnAt).roundTrips }

    package var placementView: PlacementView {
        placement.view(placementFacts(at: lastTurnAt), raft)
    }

    func successors(at now: Instant) -> LeaderRanking {
        connectivity(at: now).successors(of: ownRank, raft, journal)
    }

    var sharesRoundTrips: Bool { configuration.placement != nil || configuration.timing != nil }

    /// What this node says of its ways to the others.
    func roundTripReport(at now: Instant) -> RoundTripReport {
        RoundTripReport(
            peers.all.map { peer in
                RoundTripReport.Item(
                    node: peer.node,
                    roundTrip: peer.meter.least.map { UInt32(clamping: max(1, $0 / 1000)) },
                    silence: peer.lastHeardAt.map {
                        UInt32(clamping: now.nanoseconds(since: $0) / 1_000_000)
                    } ?? .max
                )
            } + vitals(at: now).reportItems + configuration.release.announcement
        )
    }

    /// How often peers are pinged: often enough to notice within an election time-out who does not hear
    /// whom.
    var pingInterval: Duration {
        guard configuration.timing != nil else { return configuration.pingInterval }
        let quarter = Duration.nanoseconds(Int64(raft.timing.electionTimeout / 4))
        return min(max(quarter, ReplicaNode.housekeepingInterval), configuration.pingInterval)
    }

    mutating func leaderChanged(_ leader: NodeID?, at now: Instant) {
        placement.leaderChanged(at: now)
        electionTimers.leaderChanged(leader)
        followRoundTrips(at: now)
    }

    /// Looks at the ways between the nodes; part of the house-keeping.
    mutating func watchPlacement(at now: Instant) {
        let isReview = placement.startReviewIfDue(at: now)
        if isReview { followRoundTrips(at: now) }
        let facts = placementFacts(at: now)
        placement.comparePreferences(facts)
        guard let move = placement.nextMove(facts, isReview: isReview, raft, journal),
            raft.transferLeadership(to: move.target, at: now, into: &actions) == nil
        else { return }
        counters.placementMoves += 1
        output.notices.append(.placement(move.notice))
        settle(at: now)
    }

    private mutating func followRoundTrips(at now: Instant) {
        let facts = placementFacts(at: now)
        let isOutranked = placement.isOutranked
        let timing = electionTimers.timing(facts, isOutranked: isOutranked, raft, into: &output)
        if timing != raft.timing { raft.setTiming(timing, at: now) }
    }

    // MARK: Preference

    package var leaderPreference: LeaderPreference { placement.preference }

    /// Another voter is preferred to this one, and will take over if that lasts.
    package var isOutranked: Bool { placement.isOutranked }

    package mutating func setLeaderPreference(_ preference: LeaderPreference, at now: Instant) {
        guard placement.adopt(preference) else { return }
        placement.comparePreferences(placementFacts(at: now))
        for peer in peers.connected { output.send(.roundTrips(roundTripReport(at: now)), to: peer) }
    }
}
