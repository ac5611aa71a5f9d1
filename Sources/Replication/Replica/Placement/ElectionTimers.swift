import Raft

/// Derives the pace of heartbeats and elections from the measured round trips.
struct ElectionTimers {
    private let settings: TimingSettings?
    private let configuredTimeout: Duration
    /// The last known leader, which gets no turn in the election that follows its loss.
    private var leader: NodeID?

    init(_ configuration: ReplicaConfiguration) {
        settings = configuration.timing
        configuredTimeout = configuration.raft.electionTimeout
    }

    mutating func leaderChanged(_ newLeader: NodeID?) { leader = newLeader ?? leader }

    /// The timing that Raft should have now; a changed election timeout is noted in `output`.
    func timing(
        _ facts: LeaderPlacement.Facts,
        isOutranked: Bool,
        _ raft: borrowing RaftNode,
        into output: inout ReplicaOutput
    ) -> ElectionTiming {
        var timing = raft.timing
        let links = facts.links
        let node = links.node
        let survey = links.survey(as: facts.own)
        let others = raft.membership.voters.compactMap { links.peers[$0] }
        let quorum = raft.membership.quorum
        let fastest = DerivedTiming.fastestMajority(of: others, quorum: quorum, at: links.now)
        let peak = fastest.map(DerivedTiming.peak).max() ?? 0
        timing.voteSyncs = DerivedTiming.voteSyncs(of: fastest, quorum: quorum)
        let needed = survey.neededPeers(leader: raft.leader)
        timing.slowestReply = DerivedTiming.slowestReply(of: needed, peak: peak)
        timing.leaderTimeout = leader.flatMap { links.peers[$0]?.vitals?.electionTimeout } ?? .max
        let order = survey.succession(of: leader).voters.map(\.node)
        // A leader that hears nobody any more keeps the last one.
        timing.heir = order.first { $0 != node } ?? timing.heir
        if let settings {
            if links.roundTrips.isComplete, raft.membership.voters.count > 1,
                raft.membership.isVoter(node)
            {
                let longest = max(survey.longestRoundTrip(among: needed), peak)
                if DerivedTiming.follow(longest: longest, settings, in: &timing) {
                    let timeout = Duration.nanoseconds(Int64(timing.electionTimeout))
                    output.notices.append(.placement(.electionTimeout(timeout)))
                }
            } else if !timing.isStaggered {
                // A node that starts while a voter is down never learns the whole matrix.
                timing.electionTimeout = max(
                    configuredTimeout.nanosecondCount,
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
        return timing
    }
}
