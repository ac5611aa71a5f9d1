import Journal
import Raft

/// Who hears whom at one moment, from this node's measurements and its peers' reports.
struct Connectivity {
    /// A message or a report counts as current for this long.
    static let freshness = Duration.seconds(2)

    let node: NodeID
    let peers: PeerSet
    let membership: Membership
    /// Whether the nodes report their round trips to each other.
    let hasReports: Bool
    let startedAt: Instant
    let now: Instant

    private var voters: [NodeID] { membership.voters }

    /// Round trips between all voters, from own measurements and the others' reports.
    var roundTrips: RoundTrips {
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

    func survey(as own: LeaderRanking.Voter) -> VoterSurvey {
        VoterSurvey(own, peers, membership, roundTrips, at: now)
    }

    /// The voters that this leader could hand over to; not one that needs entries which are gone from its log.
    func successors(
        of own: LeaderRanking.Voter,
        _ raft: borrowing RaftNode,
        _ journal: borrowing LogJournal
    ) -> LeaderRanking {
        let followers = raft.progress.filter { $0.counts && !journal.lacks($0.matchIndex.next) }
        return survey(as: own).successors(among: followers, committed: raft.commitIndex)
    }

    /// The position among the voters of the leader with which decisions take the least time.
    func bestPlace(as own: LeaderRanking.Voter, infers: Bool) -> Int? {
        survey(as: own).placement(infers: infers).best().flatMap { voters.firstIndex(of: $0) }
    }

    /// Whether a peer says that it has heard another node lately; true where nobody says such things.
    func hears(_ peer: NodeID, _ other: NodeID) -> Bool {
        !hasReports || peers[peer]?.hears(other, at: now) == true
    }

    func hearsMajority(_ voter: NodeID) -> Bool {
        voters.count { $0 == voter || hears(voter, $0) } >= membership.quorum
    }

    /// Whether it may be of use to a voter that leadership moves: somebody hears it, and it does not say that it
    /// hears nobody.
    ///
    /// Who is down or deaf keeps no one from leading where all others hear each other.
    func isWithinReach(_ voter: NodeID) -> Bool {
        guard let peer = peers[voter] else { return false }
        let isHeard =
            peer.lastHeardAt.map { now < $0.advanced(by: Self.freshness) } ?? false
            || peers.all.contains { $0.node != voter && $0.hears(voter, at: now) }
        return isHeard && peer.freshReport(at: now)?.items.contains(where: \.isHeard) ?? true
    }

    /// Since when this leader and a voter do not hear each other, one or both; `nil` if they do, or not
    /// for long enough to tell.
    ///
    /// The timeout suits a link that carries this leader's heartbeats. Before `leadsSince`, the link carried only
    /// pings, at a pace that followed other timeouts. So up to one `pingInterval` of the silence before then does not
    /// count. Otherwise a leader whose timeout has just fallen would take the pause between two pings for a cut.
    func silentSince(
        _ voter: NodeID,
        replyTimeout: UInt64,
        leadsSince: Instant,
        pingInterval: Duration
    ) -> Instant? {
        guard let peer = peers[voter] else { return nil }
        let patience = peers.cuts.silenceOfCut(timeout: replyTimeout, at: now)
        func isCut(from start: Instant, to end: Instant) -> Bool {
            let expected = max(start, min(leadsSince, start.advanced(by: pingInterval)))
            return end.nanoseconds(since: expected) >= patience
        }
        // One that was never heard has been silent since this process began.
        let heard = peer.lastHeardAt ?? startedAt
        if isCut(from: heard, to: now) { return heard }
        // It is heard, and says that it does not hear this node.
        guard let silence = peer.freshReport(at: now)?[node]?.silence else { return nil }
        let age = UInt64(silence) * 1_000_000
        let reported = peer.reportedAt.nanoseconds
        guard reported > age else { return nil }
        let start = Instant(nanoseconds: reported - age)
        return isCut(from: start, to: peer.reportedAt) ? start : nil
    }

    /// Whether a peer and another voter hear each other, by reports of messages after `earliest`, in nanoseconds.
    ///
    /// `isSilent` says that this node does not hear that voter.
    func areLinked(_ peer: PeerState, _ other: NodeID, after earliest: UInt64, isSilent: Bool)
        -> Bool
    {
        // A delayed report would make a dead node seem alive.
        guard let heard = isSilent ? peer.lastHeardAtEarliest(other) : peer.lastHeard(other) else {
            return false
        }
        return heard > earliest
            && peers[other]?.isDeaf(to: peer.node, since: earliest, at: now) != true
    }
}
