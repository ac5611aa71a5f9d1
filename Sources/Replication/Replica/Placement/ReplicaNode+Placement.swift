import Journal
package import Raft

/// What a node knows of the ways between all nodes, and what follows from it.
struct Placement {
    /// What was heard, or said, since then counts as being so now.
    static let recently = Duration.seconds(2)

    var policy: PlacementPolicy
    var preference = PreferenceWatch()
    /// Keeps apart moves to a node that hears more of the others.
    var reachBackoff = MoveBackoff(first: .seconds(10), longest: .seconds(300))
    /// When the leader looks at the matrix again.
    var nextLookAt = Instant(nanoseconds: 0)
    /// What was committed at the last look: everybody has to have it by the next one.
    var committedAtLastLook = LogIndex.zero
    /// The leader that was last known: its turn does not come when it is lost.
    var lastLeader: NodeID?
}

/// Where leadership should be, as one node sees it.
package struct PlacementView: Hashable, Sendable {
    /// The leader itself, unless another node is worth a move; `nil` until all round trips are known.
    package var best: NodeID?
    /// The mean of a decision over all regions, in nanoseconds of round trips: with the leader there
    /// is, and with the best one.
    package var mean: UInt64?
    package var bestMean: UInt64?
}

/// Leadership moves by itself.
package enum PlacementNotice: Hashable, Sendable {
    /// To where decisions take less time in the mean.
    case movesToBest(NodeID)
    /// To a node with fewer reasons not to lead than this one has.
    case givesWay(NodeID, LeaderPreference)
    /// To a node that hears another one that the leader does not, and all that the leader hears.
    case movesToReach(NodeID, of: NodeID)
    /// The election time-out follows the round trips, by more than a little.
    case electionTimeout(Duration)
}

extension ReplicaNode {
    private static var lookInterval: Duration { .seconds(1) }

    private var voters: [NodeID] { raft.membership.voters }

    /// Round trips between all voters, from own measurements and the others' reports.
    package var roundTrips: RoundTrips {
        var trips = RoundTrips(count: voters.count)
        for (place, voter) in voters.enumerated() {
            for (other, peer) in voters.enumerated() where other != place {
                trips[place, other] =
                    voter == node
                    ? peers[peer]?.meter.least
                    : peers[voter]?.report?[peer]?.roundTrip.map { UInt64($0) * 1000 }
            }
        }
        return trips
    }

    private var infers: Bool { raft.configuration.commitInference }

    private var ownRank: LeaderRanking.Voter {
        var voter = LeaderRanking.Voter(node)
        voter.health = LeaderRanking.Health(status)
        voter.preference = leaderPreference
        voter.hasSlowDisk = vitals(at: lastTurnAt).isDiskSlow
        return voter
    }

    private func survey(at now: Instant) -> VoterSurvey {
        VoterSurvey(ownRank, peers, raft.membership, roundTrips, at: now)
    }

    /// The voters that this leader could hand over to; not one that needs entries which are gone from its log.
    func successors(at now: Instant) -> LeaderRanking {
        let followers = raft.progress.filter { $0.counts && !journal.lacks($0.matchIndex.next) }
        return survey(at: now).successors(among: followers, committed: raft.commitIndex)
    }

    private func bestPlace(at now: Instant) -> Int? {
        survey(at: now).placement(infers: infers).best().flatMap { voters.firstIndex(of: $0) }
    }

    package var placementView: PlacementView {
        let trips = roundTrips
        func mean(_ leader: Int?) -> UInt64? {
            leader.flatMap { trips.meanDecision(leader: $0, infers: infers) }
        }
        let leader = raft.leader.flatMap { voters.firstIndex(of: $0) }
        var best = trips.isComplete ? bestPlace(at: lastTurnAt) : nil
        let settings = configuration.placement ?? PlacementSettings()
        if let here = mean(leader), let there = mean(best),
            !settings.isWorthMoving(from: here, to: there)
        {
            best = leader
        }
        return PlacementView(
            best: best.map { voters[$0] },
            mean: mean(leader),
            bestMean: mean(best)
        )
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

    /// A leader changes: what was seen while it led tells nothing of the next one.
    mutating func leaderChanged(_ leader: NodeID?, at now: Instant) {
        placement.policy.interrupt()
        if let leader { placement.lastLeader = leader }
        followRoundTrips(at: now)
    }

    /// Looks at the ways between the nodes; part of the house-keeping.
    mutating func watchPlacement(at now: Instant) {
        let isTimeToLook = placement.nextLookAt <= now
        if isTimeToLook {
            placement.nextLookAt = now.advanced(by: ReplicaNode.lookInterval)
            followRoundTrips(at: now)
        }
        comparePreferences(at: now)
        guard raft.role == .leader, !raft.isMembershipPending, !giveWay(at: now),
            configuration.placement?.moves == true
        else { return }
        if moveToReach(at: now) { return }
        guard isTimeToLook else { return }
        defer { placement.committedAtLastLook = raft.commitIndex }
        guard let own = voters.firstIndex(of: node), isAllWell(at: now) else {
            return placement.policy.interrupt()
        }
        let (trips, best) = (roundTrips, bestPlace(at: now))
        let target = placement.policy.look(
            at: trips,
            leader: own,
            best: best,
            infers: infers,
            now: now
        )
        guard let target else { return }
        // The matrix shows neither a slow disk nor a starved process.
        guard peers[voters[target]]?.isPrompt(within: raft.timing.replyTimeout / 2) == true else {
            return
        }
        handOver(to: voters[target], .movesToBest(voters[target]), at: now)
    }

    private mutating func handOver(to target: NodeID, _ notice: PlacementNotice, at now: Instant) {
        placement.policy.moved(at: now)
        guard raft.transferLeadership(to: target, at: now, into: &actions) == nil else { return }
        counters.placementMoves += 1
        output.notices.append(.placement(notice))
        settle(at: now)
    }

    /// Whether every voter is there, healthy and up to date, and hears every other one.
    private func isAllWell(at now: Instant) -> Bool {
        guard !raft.isTransferring, condition.serves, diskRoom == .enough, !isDiskStalled,
            raft.term(at: raft.commitIndex) == raft.currentTerm
        else { return false }
        for progress in raft.progress where progress.isVoter {
            guard let peer = peers[progress.node],
                progress.state == .replicate, !progress.isFull, progress.repair == 0,
                progress.matchIndex >= placement.committedAtLastLook,
                peer.isReachable(at: now), peer.status?.isWell == true
            else { return false }
            for other in voters where other != progress.node && other != node {
                guard hears(peer.node, other, at: now) else { return false }
            }
        }
        return true
    }

    /// Whether a peer says that it has heard another node lately; true where nobody says such things.
    func hears(_ peer: NodeID, _ other: NodeID, at now: Instant) -> Bool {
        !sharesRoundTrips || peers[peer]?.hears(other, at: now) == true
    }

    // MARK: Preference

    package var leaderPreference: LeaderPreference { placement.preference.own }

    /// Another voter is preferred to this one, and will take over if that lasts.
    package var isOutranked: Bool { placement.preference.isOutranked }

    package mutating func setLeaderPreference(_ preference: LeaderPreference, at now: Instant) {
        guard placement.preference.adopt(preference) else { return }
        comparePreferences(at: now)
        for peer in peers.connected { output.send(.roundTrips(roundTripReport(at: now)), to: peer) }
    }

    private mutating func comparePreferences(at now: Instant) {
        let own = ownRank
        let isOutranked = peers.all.contains {
            $0.isVoter
                && $0.asVoter(assuming: own.preference.assumedOfOlderPeer).isPreferred(to: own)
                && $0.isReachable(at: now) && hearsMajority($0.node, at: now)
        }
        placement.preference.observe(isOutranked: isOutranked, at: now)
    }

    private func hearsMajority(_ voter: NodeID, at now: Instant) -> Bool {
        voters.count { $0 == voter || hears(voter, $0, at: now) } >= raft.membership.quorum
    }

    /// Unlike a move for latency, this does not wait for voters that are down.
    ///
    /// - Returns: whether leadership is on its way.
    private mutating func giveWay(at now: Instant) -> Bool {
        guard placement.preference.isTransferDue(at: now), !raft.isTransferring,
            raft.term(at: raft.commitIndex) == raft.currentTerm
        else { return false }
        let own = ownRank
        let better = successors(at: now).voters.filter {
            $0.isPreferred(to: own) && hearsMajority($0.node, at: now)
        }
        // A node of an older release may share this one's fault, and would never give way.
        let reporting = better.first { peers[$0.node]?.vitals?.preference != nil }
        guard let target = (reporting ?? better.first)?.node else { return false }
        placement.preference.transferred(at: now)
        handOver(to: target, .givesWay(target, own.preference), at: now)
        return true
    }

    // MARK: Reach

    /// A voter cannot hear this leader, or be heard by it, while another one hears both and is not said
    /// to be unheard by that voter: that one leads better.
    ///
    /// Both ways count: a node that hears nothing is heard by everybody, and leads no better under one
    /// than under another.
    ///
    /// - Returns: whether leadership is on its way.
    private mutating func moveToReach(at now: Instant) -> Bool {
        guard configuration.timing != nil, !raft.isTransferring,
            placement.reachBackoff.allows(at: now),
            raft.term(at: raft.commitIndex) == raft.currentTerm
        else { return false }
        let voters = voters.filter { $0 != node && isWithinReach($0, at: now) }
        let lost = voters.filter { silentSince($0, at: now) != nil }
        guard !lost.isEmpty, lost.count < voters.count else { return false }
        let trips = roundTrips
        let margin = (trips.longest / 2) + 150_000_000
        // A voter with a worse preference would only hand leadership back, unless no phone rings here.
        let own = leaderPreference
        for voter in successors(at: now).voters
        where voter.health.isWell && (voter.preference.rank <= own.rank || own.carriers.areAllLost)
        {
            let candidate = voter.node
            guard voters.contains(candidate), !lost.contains(candidate),
                let peer = peers[candidate],
                peer.freshReport(at: now) != nil
            else { continue }
            let hearsAll = voters.allSatisfy { other in
                if other == candidate { return true }
                let since = silentSince(other, at: now)
                // A delayed report would make a dead node seem alive.
                let heard = since == nil ? peer.lastHeard(other) : peer.lastHeardAtEarliest(other)
                guard let heard else { return false }
                let earliest =
                    since.map { $0.nanoseconds + margin }
                    ?? now.nanoseconds - min(now.nanoseconds, Placement.recently.nanosecondCount)
                return heard > earliest
                    && peers[other]?.isDeaf(to: candidate, since: earliest, at: now) != true
            }
            guard hearsAll else { continue }
            placement.reachBackoff.moved(at: now)
            handOver(to: candidate, .movesToReach(candidate, of: lost[0]), at: now)
            return true
        }
        return false
    }

    /// Whether it may be of use to a voter that leadership moves: somebody hears it, and it does not say that it
    /// hears nobody.
    ///
    /// Who is down or deaf keeps no one from leading where all others hear each other.
    private func isWithinReach(_ voter: NodeID, at now: Instant) -> Bool {
        guard let peer = peers[voter] else { return false }
        let isHeard =
            peer.lastHeardAt.map { now < $0.advanced(by: Placement.recently) } ?? false
            || peers.all.contains { $0.node != voter && $0.hears(voter, at: now) }
        return isHeard && peer.freshReport(at: now)?.items.contains(where: \.isHeard) ?? true
    }

    /// Since when this leader and a voter do not hear each other, one or both; `nil` if they do, or not
    /// for long enough to tell.
    private func silentSince(_ voter: NodeID, at now: Instant) -> Instant? {
        guard let peer = peers[voter] else { return nil }
        // One that was never heard has been silent since this process began.
        let heard = peer.lastHeardAt ?? startedAt
        let patience = peers.cuts.silenceOfCut(timeout: raft.timing.replyTimeout, at: now)
        if now.nanoseconds(since: heard) >= patience { return heard }
        // It is heard, and says that it does not hear this node.
        guard let silence = peer.freshReport(at: now)?[node]?.silence else { return nil }
        let age = UInt64(silence) * 1_000_000
        let reported = peer.reportedAt.nanoseconds
        guard age >= patience, reported > age else { return nil }
        return Instant(nanoseconds: reported - age)
    }

    // MARK: Timers

    /// How often peers are pinged: often enough to notice within an election time-out who does not hear
    /// whom.
    var pingInterval: Duration {
        guard configuration.timing != nil else { return configuration.pingInterval }
        let quarter = Duration.nanoseconds(Int64(raft.timing.electionTimeout / 4))
        return min(max(quarter, ReplicaNode.housekeepingInterval), configuration.pingInterval)
    }

    /// Derives the pace of elections from the round trips.
    private mutating func followRoundTrips(at now: Instant) {
        var timing = raft.timing
        let (survey, leader) = (survey(at: now), placement.lastLeader)
        let others = voters.compactMap { peers[$0] }
        let quorum = raft.membership.quorum
        let fastest = DerivedTiming.fastestMajority(of: others, quorum: quorum, at: now)
        let peak = fastest.map(DerivedTiming.peak).max() ?? 0
        timing.voteSyncs = DerivedTiming.voteSyncs(of: fastest, quorum: quorum)
        let needed = survey.neededPeers(leader: raft.leader)
        timing.slowestReply = DerivedTiming.slowestReply(of: needed, peak: peak)
        timing.leaderTimeout = leader.flatMap { peers[$0]?.vitals?.electionTimeout } ?? .max
        let order = survey.succession(of: leader).voters.map(\.node)
        // A leader that hears nobody any more keeps the last one.
        timing.heir = order.first { $0 != node } ?? timing.heir
        if let settings = configuration.timing {
            if roundTrips.isComplete, voters.count > 1, voters.contains(node) {
                let longest = max(survey.longestRoundTrip(among: needed), peak)
                if DerivedTiming.follow(longest: longest, settings, in: &timing) {
                    let timeout = Duration.nanoseconds(Int64(timing.electionTimeout))
                    output.notices.append(.placement(.electionTimeout(timeout)))
                }
            } else if !timing.isStaggered {
                // A node that starts while a voter is down never learns the whole matrix.
                timing.electionTimeout = max(
                    configuration.raft.electionTimeout.nanosecondCount,
                    DerivedTiming.electionTimeout(longest: peak, settings)
                )
            }
        }
        if timing.isStaggered {
            let before = order.prefix(order.firstIndex(of: node) ?? 0)
            timing.turn = DerivedTiming.turn(
                after: before.map { survey.majorityRoundTrip(of: $0, besides: leader) }
            )
        } else {
            timing.turn = isOutranked ? timing.spread : 0
        }
        if timing != raft.timing { raft.setTiming(timing, at: now) }
    }
}

extension RoundTrips {
    /// The longest that is known, in nanoseconds.
    package var longest: UInt64 {
        var longest: UInt64 = 0
        for a in 0..<count { for b in 0..<a { longest = max(longest, between(a, b) ?? 0) } }
        return longest
    }
}
