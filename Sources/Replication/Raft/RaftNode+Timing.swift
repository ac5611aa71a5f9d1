/// The pace of elections and heartbeats; whoever drives a node may follow measured round trips with it.
///
/// Nothing that must be right rests on these: reads ask a quorum in each round, and a lease only keeps
/// votes from being given. Members may have different ones.
package struct ElectionTiming: Hashable, Sendable {
    /// The least silence of a leader that starts an election, in nanoseconds.
    package var electionTimeout: UInt64
    /// Between two heartbeats of a leader, in nanoseconds.
    package var heartbeat: UInt64
    /// Added to that silence, and to the wait after the leader's connection broke: members whose turn
    /// comes before this one's then have the time to win, and votes are not split.
    package var turn: UInt64
    /// Bound of what is added at random.
    package var spread: UInt64
    /// A transfer of leadership that takes longer is given up.
    ///
    /// The successor may be a long way off, and so may its voters.
    package var transfer: UInt64
    /// Whose turn comes first when this node, as leader, hears from nobody any more.
    package var heir: NodeID?
    /// How long the voters that a majority needs may take to reply, in nanoseconds.
    package var slowestReply: UInt64 = 0
    /// What their disks add before they answer in a new term, in nanoseconds.
    package var voteSyncs: UInt64 = 0
    /// The last leader's own election timeout, within which its heartbeats come.
    package var leaderTimeout = UInt64.max
    /// The voters campaign in a fixed order.
    package var isStaggered = false

    /// A voter with a longer timeout than the leader's must not delay the others' elections.
    var lease: UInt64 { min(electionTimeout, leaderTimeout) }
    /// How long to wait for a reply, since the election timeout may be configured below a round trip.
    package var replyTimeout: UInt64 { max(electionTimeout, slowestReply) }
    /// How long to wait for a reply that needs a durable term.
    package var voteTimeout: UInt64 { replyTimeout + voteSyncs }
    package var transferTimeout: UInt64 { max(transfer, 2 * slowestReply) }

    package init(
        electionTimeout: UInt64,
        heartbeat: UInt64,
        turn: UInt64,
        spread: UInt64,
        transfer: UInt64,
        heir: NodeID?
    ) {
        self.electionTimeout = electionTimeout
        self.heartbeat = heartbeat
        self.turn = turn
        self.spread = spread
        self.transfer = transfer
        self.heir = heir
    }

    /// Without turns: a time-out is drawn from one to two times the least (dissertation §3.4).
    init(electionTimeout: UInt64, heartbeat: UInt64) {
        self.init(
            electionTimeout: electionTimeout,
            heartbeat: heartbeat,
            turn: 0,
            spread: electionTimeout,
            transfer: electionTimeout,
            heir: nil
        )
    }
}

extension RaftNode {
    var electionNanoseconds: UInt64 { timing.electionTimeout }
    var heartbeatNanoseconds: UInt64 { timing.heartbeat }

    /// Changes the pace from here on; a time-out that is drawn already stays.
    package mutating func setTiming(_ new: ElectionTiming, at now: Instant) {
        invariant(new.electionTimeout > 0, "no election time-out")
        invariant(new.heartbeat > 0, "no heartbeat interval")
        timing = new
        heartbeatDeadline = min(heartbeatDeadline, now.advanced(nanoseconds: new.heartbeat))
    }

    /// A member asks whether it could win, nobody leads, and this node's log is longer: it could win
    /// itself, and the other one cannot, so it does not sit out its time.
    mutating func takeTurn(instead request: VoteRequest, of asker: NodeID, at now: Instant) {
        // The asker still had its leader when this node asked. With that one gone no quorum of refusals ends the attempt.
        let askedTooEarly = role == .preCandidate && refused.contains(asker)
        let isIdle = role == .follower || askedTooEarly
        // Who was to avoid office in the middle of a campaign is not a follower again since; one that is under
        // way as the last resort goes on, unless it asked too early.
        guard isIdle || isReluctant && !isLastResort && role != .leader,
            isVoter, !isSilent, log.lastID > request.lastEntry, !hasLiveLeader(at: now)
        else { return }
        if isReluctant {
            guard now.nanoseconds(since: leaderHeard) >= 10 * timing.replyTimeout else { return }
            isLastResort = true
        }
        // Others may have heard the same question: who all stand at once split the votes, and whoever asked asks again in
        // the same beat.
        electionDeadline = min(
            electionDeadline,
            now.advanced(nanoseconds: random.below(max(timing.lease, timing.slowestReply) / 4))
        )
    }
}
