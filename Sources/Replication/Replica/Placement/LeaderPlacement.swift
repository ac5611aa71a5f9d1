import Journal
package import Raft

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

/// Decides when a leader transfers leadership by itself, and to whom.
///
/// It has three reasons, in this order: another voter is preferred, reaches more nodes, or decides faster.
struct LeaderPlacement {
    struct Move {
        let target: NodeID
        let notice: PlacementNotice
    }

    /// What the owner knows of this node now.
    struct Facts {
        let own: LeaderRanking.Voter
        /// The node serves, and its disk has room and works.
        let isHealthy: Bool
        let links: Connectivity
    }

    private static let reviewInterval = Duration.seconds(1)
    /// Nanoseconds by which a report must be newer than a silence, beyond half a round trip.
    private static let reportMargin: UInt64 = 150_000_000

    private let settings: PlacementSettings?
    /// Only with derived timers are pings frequent enough to tell who hears whom.
    private let knowsReach: Bool
    /// The longest interval between two pings.
    private let pingInterval: Duration
    private var leaderChangedAt = Instant(nanoseconds: 0)
    private var policy: PlacementPolicy
    private var watch = PreferenceWatch()
    /// Keeps apart moves to a node that hears more of the others.
    private var reachBackoff = MoveBackoff(first: .seconds(10), longest: .seconds(300))
    private var nextReviewAt = Instant(nanoseconds: 0)
    /// A voter that lacks this entry at the next review is behind.
    private var committedAtLastReview = LogIndex.zero

    init(_ configuration: ReplicaConfiguration) {
        settings = configuration.placement
        knowsReach = configuration.timing != nil
        pingInterval = configuration.pingInterval
        policy = PlacementPolicy(configuration.placement ?? PlacementSettings())
    }

    var preference: LeaderPreference { watch.own }
    var isOutranked: Bool { watch.isOutranked }

    /// Returns whether the preference has changed.
    mutating func adopt(_ preference: LeaderPreference) -> Bool { watch.adopt(preference) }

    /// A new leader or new members void what was measured.
    mutating func forgetCandidate() { policy.interrupt() }

    mutating func leaderChanged(at now: Instant) {
        leaderChangedAt = now
        forgetCandidate()
    }

    /// Returns true once in each review interval, when the round trips are to be reviewed.
    mutating func startReviewIfDue(at now: Instant) -> Bool {
        guard nextReviewAt <= now else { return false }
        nextReviewAt = now.advanced(by: Self.reviewInterval)
        return true
    }

    /// Notes whether a voter that could lead is preferred to this node.
    mutating func comparePreferences(_ facts: Facts) {
        let own = facts.own
        let links = facts.links
        let isOutranked = links.peers.all.contains {
            $0.isVoter
                && $0.asVoter(assuming: own.preference).isPreferred(to: own)
                && $0.isReachable(at: links.now) && links.hearsMajority($0.node)
        }
        watch.observe(isOutranked: isOutranked, at: links.now)
    }

    func view(_ facts: Facts, _ raft: borrowing RaftNode) -> PlacementView {
        let trips = facts.links.roundTrips
        let voters = raft.membership.voters
        let infers = raft.configuration.commitInference
        func mean(_ leader: Int?) -> UInt64? {
            leader.flatMap { trips.meanDecision(leader: $0, infers: infers) }
        }
        let leader = raft.leader.flatMap { voters.firstIndex(of: $0) }
        var best = trips.isComplete ? facts.links.bestPlace(as: facts.own, infers: infers) : nil
        if let here = mean(leader), let there = mean(best),
            !(settings ?? PlacementSettings()).isWorthMoving(from: here, to: there)
        {
            best = leader
        }
        return PlacementView(
            best: best.map { voters[$0] },
            mean: mean(leader),
            bestMean: mean(best)
        )
    }

    /// The transfer that the owner has to start now, if any.
    mutating func nextMove(
        _ facts: Facts,
        isReview: Bool,
        _ raft: borrowing RaftNode,
        _ journal: borrowing LogJournal
    ) -> Move? {
        guard raft.role == .leader, !raft.isMembershipPending else { return nil }
        var move = moveToPreferred(facts, raft, journal)
        if move == nil, settings?.moves == true {
            move = moveToReach(facts, raft, journal)
            if move == nil, isReview { move = moveToFastest(facts, raft) }
        }
        if move != nil { policy.moved(at: facts.links.now) }
        return move
    }

    private static func canTransfer(_ raft: borrowing RaftNode) -> Bool {
        !raft.isTransferring && raft.term(at: raft.commitIndex) == raft.currentTerm
    }

    // MARK: Preference

    /// Unlike a move for latency, this does not wait for voters that are down.
    private mutating func moveToPreferred(
        _ facts: Facts,
        _ raft: borrowing RaftNode,
        _ journal: borrowing LogJournal
    ) -> Move? {
        let own = facts.own
        let links = facts.links
        guard watch.isTransferDue(at: links.now), Self.canTransfer(raft) else { return nil }
        let better = links.successors(of: own, raft, journal).voters.first {
            $0.isPreferred(to: own) && links.hearsMajority($0.node)
        }
        guard let target = better?.node else { return nil }
        watch.transferred(at: links.now)
        return Move(target: target, notice: .givesWay(target, own.preference))
    }

    // MARK: Reach

    /// Moves to a voter that is linked with all the others, while this leader has lost one of them.
    ///
    /// Both directions of a link count, because no leader helps a node that hears nobody.
    private mutating func moveToReach(
        _ facts: Facts,
        _ raft: borrowing RaftNode,
        _ journal: borrowing LogJournal
    ) -> Move? {
        let links = facts.links
        let now = links.now
        guard knowsReach, reachBackoff.allows(at: now), Self.canTransfer(raft) else { return nil }
        let timeout = raft.timing.replyTimeout
        let silentSince = { [leaderChangedAt, pingInterval] (voter: NodeID) in
            links.silentSince(
                voter,
                replyTimeout: timeout,
                leadsSince: leaderChangedAt,
                pingInterval: pingInterval
            )
        }
        let voters = raft.membership.voters.filter { $0 != links.node && links.isWithinReach($0) }
        let lost = voters.filter { silentSince($0) != nil }
        guard !lost.isEmpty, lost.count < voters.count else { return nil }
        let margin = links.roundTrips.longest / 2 + Self.reportMargin
        let recently =
            now.nanoseconds - min(now.nanoseconds, Connectivity.freshness.nanosecondCount)
        // A voter with a worse preference would only hand leadership back, unless no phone rings here.
        let own = preference
        for voter in links.successors(of: facts.own, raft, journal).voters
        where voter.health.isWell && (voter.preference.rank <= own.rank || own.carriers.areAllLost)
        {
            guard voters.contains(voter.node), !lost.contains(voter.node),
                let peer = links.peers[voter.node], peer.freshReport(at: now) != nil
            else { continue }
            let reachesAll = voters.allSatisfy { other in
                if other == voter.node { return true }
                let since = silentSince(other)
                let earliest = since.map { $0.nanoseconds + margin } ?? recently
                return links.areLinked(peer, other, after: earliest, isSilent: since != nil)
            }
            guard reachesAll else { continue }
            reachBackoff.moved(at: now)
            return Move(target: voter.node, notice: .movesToReach(voter.node, of: lost[0]))
        }
        return nil
    }

    // MARK: Latency

    private mutating func moveToFastest(_ facts: Facts, _ raft: borrowing RaftNode) -> Move? {
        let links = facts.links
        let voters = raft.membership.voters
        let isSettled = facts.isHealthy && Self.canTransfer(raft) && areAllVotersWell(links, raft)
        committedAtLastReview = raft.commitIndex
        guard let own = voters.firstIndex(of: links.node), isSettled else {
            policy.interrupt()
            return nil
        }
        let infers = raft.configuration.commitInference
        let best = policy.look(
            at: links.roundTrips,
            leader: own,
            best: links.bestPlace(as: facts.own, infers: infers),
            infers: infers,
            now: links.now
        )
        // Round trips show neither a slow disk nor a starved process.
        guard let target = best.map({ voters[$0] }),
            links.peers[target]?.isPrompt(within: raft.timing.replyTimeout / 2) == true
        else { return nil }
        return Move(target: target, notice: .movesToBest(target))
    }

    /// Whether every other voter is reachable, healthy and up to date, and hears all the others.
    private func areAllVotersWell(_ links: Connectivity, _ raft: borrowing RaftNode) -> Bool {
        for progress in raft.progress where progress.isVoter {
            guard let peer = links.peers[progress.node],
                progress.state == .replicate, !progress.isFull, progress.repair == 0,
                progress.matchIndex >= committedAtLastReview,
                peer.isReachable(at: links.now), peer.status?.isWell == true
            else { return false }
            for other in raft.membership.voters where other != peer.node && other != links.node {
                guard links.hears(peer.node, other) else { return false }
            }
        }
        return true
    }
}
