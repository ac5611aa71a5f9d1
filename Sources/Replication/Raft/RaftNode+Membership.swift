/// Why a leader does not change the membership now.
package enum MembershipObstacle: Hashable, Sendable {
    case proposal(ProposalRefusal)
    /// The leader has not committed in its term, so another leader's change may still be in a log.
    case newLeader
    case changePending
    /// Too few of the new membership's voters respond.
    case noQuorum(reachable: Int, needed: Int)
}

/// Single-server membership changes (§4.1); docs/internals/raft.md has the rules and the argument.
extension RaftNode {
    /// The newest configuration entry is not known to be committed.
    package var isMembershipPending: Bool { membership.index > committedMembership.index }

    package func obstacle(toChanging new: Membership, at now: Instant) -> MembershipObstacle? {
        if let refusal = proposalRefusal { return .proposal(refusal) }
        guard hasCommittedInTerm else { return .newLeader }
        guard !isMembershipPending else { return .changePending }
        let others = peers.count {
            new.isVoter($0.node) && $0.repair == 0 && $0.matchIndex > .zero
                && now.nanoseconds(since: $0.lastReply) < electionNanoseconds
        }
        let reachable = others + (new.isVoter(id) ? 1 : 0)
        return reachable >= new.quorum ? nil : .noQuorum(reachable: reachable, needed: new.quorum)
    }

    /// Appends a membership that differs in one node, which must not take this leader's vote.
    package mutating func changeMembership(
        to new: Membership,
        at now: Instant,
        into actions: inout [Action]
    ) -> MembershipObstacle? {
        if let obstacle = obstacle(toChanging: new, at: now) { return obstacle }
        invariant(
            new.index == lastIndex.next && new.isVoter(id)
                && Set(new.voters).symmetricDifference(membership.voters).count <= 1,
            "voters would go from \(membership.voters) to \(new.voters) at \(new.index)"
        )
        return propose([new.encoded], kind: .configuration, wall: .zero, at: now, into: &actions)
            .map { .proposal($0) }
    }

    /// Takes a membership that a peer knows to be committed, though this log may lack its entry.
    ///
    /// Without it a node that lags could not follow a leader that was added meanwhile. It cannot win under that
    /// membership, since a majority of it has the entry.
    package mutating func learn(
        committed new: Membership,
        at now: Instant,
        into actions: inout [Action]
    ) {
        guard new.index > committedMembership.index else { return }
        committedMembership = new
        if new.index >= membership.index, new != membership {
            // Votes and acknowledgements so far were counted under another membership.
            if role == .leader || role == .candidate || role == .preCandidate {
                becomeFollower(term: currentTerm, leader: nil, at: now, into: &actions)
            }
            membership = new
        }
        membershipChanged(at: now)
        finish(at: now, into: &actions)
    }

    /// Call it once the cluster has confirmed this node as a member.
    ///
    /// Every member of the founding list votes, and no log entry says so to a founder that was started as a learner.
    package mutating func confirmMembership(at now: Instant, into actions: inout [Action]) {
        guard committedMembership.index == .zero, !committedMembership.isVoter(id) else { return }
        committedMembership = committedMembership.promoting(founder: id)
        membership = membership.promoting(founder: id)
        membershipChanged(at: now)
        finish(at: now, into: &actions)
    }

    /// Follows an entry that was appended to the log.
    mutating func noteAppended(_ entry: Entry, at now: Instant) {
        guard entry.index > committedMembership.index, let new = entry.membership else { return }
        // A leader appends a configuration only after the one before is committed.
        (committedMembership, membership) = (membership, new)
        membershipChanged(at: now)
    }

    mutating func noteTruncated(after index: LogIndex, at now: Instant) {
        guard isMembershipPending, membership.index > index else { return }
        membership = committedMembership
        membershipChanged(at: now)
    }

    mutating func noteCommitIndex() {
        guard isMembershipPending, commitIndex >= membership.index else { return }
        committedMembership = membership
        peers.removeAll { !$0.isMember }
        peerIDs = peers.map(\.node)
        membershipVersion += 1
    }

    /// A node whose removal is pending stays a peer: it may yet be elected, and the entry be truncated.
    mutating func membershipChanged(at now: Instant) {
        let nodes = Set(membership.nodes + committedMembership.nodes).subtracting([id]).sorted()
        peers = nodes.map { node in
            var progress = Progress(node: node, at: now)
            progress.reset(next: lastIndex.next, at: now)
            progress = peers.first { $0.node == node } ?? progress
            progress.isVoter = membership.isVoter(node)
            progress.isMember = membership[node] != nil
            return progress
        }
        peerIDs = nodes
        let wasVoter = isVoter
        isVoter = membership.isVoter(id)
        if role == .follower || role == .learner { role = restingRole }
        if isVoter, !wasVoter { resetElectionDeadline(at: now) }
        membershipVersion += 1
    }
}
