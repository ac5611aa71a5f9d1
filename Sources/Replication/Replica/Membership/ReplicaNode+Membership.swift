internal import Journal
package import Raft
internal import Verification

/// Changes of the membership, and what follows from them on every node.
extension ReplicaNode {
    /// The cluster has removed this node, which should stop.
    package var isRemoved: Bool { registry?.isRemoved ?? false }

    /// Takes a change one step further on the leader; call it again until it is done or refused.
    ///
    /// `probed` is what the node has said at its new address. A learner is promoted once it has the entry `caughtUpAt`.
    package mutating func changeMembers(
        _ change: MemberChange,
        probed: PeerIdentity? = nil,
        caughtUpAt: LogIndex,
        at now: Instant
    ) -> MemberChangeStep {
        guard raft.role == .leader else { return .refused(.notLeader(known: raft.leader)) }
        let step = advance(change, probed: probed, caughtUpAt: caughtUpAt, at: now)
        // A node that has been told to stop goes on asking for its removal, so that can only be late.
        guard case .remove(let member) = change, peers[member]?.departure != nil else {
            return step
        }
        switch step {
        case .refused, .blocked: return .needsStop
        default: return step
        }
    }

    private mutating func advance(
        _ change: MemberChange,
        probed: PeerIdentity?,
        caughtUpAt: LogIndex,
        at now: Instant
    ) -> MemberChangeStep {
        // A new leader may not have applied the activation or a readmission yet.
        guard raft.term(at: appliedIndex) == raft.currentTerm else { return .waiting }
        guard machine.level.storage.hasMembership else { return .refused(.needsUpgrade) }
        if change.isMade(in: raft.membership) {
            return change.isMade(in: raft.committedMembership) ? .done : .waiting
        }
        guard !raft.isMembershipPending, registry?.isReadmissionPending != true else {
            return .refused(.changePending)
        }
        var new: Membership
        do { new = try change.applied(to: raft.membership, at: raft.lastIndex.next) } catch {
            return .refused(error)
        }
        if case .promote(let learner) = change, !isCaughtUp(learner, through: caughtUpAt, at: now) {
            return .catchingUp
        }
        switch raft.obstacle(toChanging: new, at: now) {
        case nil: break
        case .noQuorum(let reachable, let needed):
            return .refused(.noQuorum(reachable: reachable, needed: needed))
        case .proposal, .newLeader, .changePending: return .waiting
        }
        switch change {
        case .add(let member):
            guard let probed else { return .needsProbe(address: member.peerAddress) }
            guard probed.digestKeyMark == digestKeyMark else { return .refused(.otherDigestKey) }
            guard !probed.isFormed, probed.term == .zero, var added = new[member.node] else {
                return .refused(.notEmpty)
            }
            added.directory = UInt128(probed.directory.high) << 64 | UInt128(probed.directory.low)
            new = new.replacing(member.node, with: added, at: new.index)
        case .setAddress(let member):
            if probed == nil, member.peerAddress != raft.membership[member.node]?.peerAddress {
                return .needsProbe(address: member.peerAddress)
            }
        case .remove(node): return .needsTransfer
        case .remove(let member):
            guard let peer = peers[member], peer.isReachable(at: now) || peer.mayStillDrain(at: now)
            else { break }
            // Late callbacks pass through the intake all the time; only old ones are stuck.
            if peer.departure == nil, peer.details?.intake.oldestMilliseconds ?? 0 >= 2000 {
                return .blocked(.hasQueuedCallbacks)
            }
            if isFetchingLog { return .blocked(.logIncomplete(missing: missingEntries)) }
            if peer.departure != .ready { return .needsStop }
        case .promote: break
        }
        _ = raft.changeMembership(to: new, at: now, into: &actions)
        settle(at: now)
        return .waiting
    }

    /// Asks a node that is about to be removed to finish its requests and its intake.
    package mutating func requestStop(of member: NodeID) {
        peers.note(.draining, of: member)
        output.send(.stopForRemoval(term: raft.currentTerm), to: member)
    }

    /// The leader has asked this node to stop for its removal.
    package var isLeaving: Bool { departure.isRequested }

    /// Tells a leaving node that its owner takes no more requests.
    package mutating func finishServing() { departure.finishServing() }

    /// Tells whichever node leads how far this one is, so that a new leader completes the removal too.
    mutating func driveDeparture(at now: Instant) {
        guard departure.isRequested, let leader = raft.leader else { return }
        if leader == node {
            if departure.isIdle { _ = transferLeadership(to: nil, at: now) }
        } else {
            output.send(.leaving(isReady: departure.isIdle && hasDrainedIntake), to: leader)
        }
    }

    mutating func receiveLeaving(isReady: Bool, from peer: NodeID, at now: Instant) {
        peers.note(isReady ? .ready : .draining, of: peer)
        if isReady { _ = changeMembers(.remove(peer), caughtUpAt: .zero, at: now) }
    }

    private func isCaughtUp(_ learner: NodeID, through index: LogIndex, at now: Instant) -> Bool {
        guard let progress = raft.progress.first(where: { $0.node == learner }),
            let peer = peers[learner], peer.isReachable(at: now), let status = peer.status
        else { return false }
        return progress.repair == 0 && progress.matchIndex >= index && status.isWell
    }

    /// Takes a peer's word on the committed membership, if that concerns this node.
    mutating func learn(committed membership: Membership, at now: Instant) {
        guard membership[node] != nil || membership.removed.contains(node) else { return }
        raft.learn(committed: membership, at: now, into: &actions)
        settle(at: now)
    }

    /// Brings the peers and the directory's identity in step with the core.
    mutating func followMembership() {
        let before = peers.all.map(\.node)
        peers.follow(raft)
        for gone in before where peers[gone] == nil {
            installer.disconnected(gone)
            output.disconnects.append(gone)
        }
        registry?.adopt(raft.committedMembership)
        placement.forgetCandidate()
        let notice = IdentityNotice.membership(
            raft.membership,
            isCommitted: !raft.isMembershipPending
        )
        output.notices.append(.identity(notice))
    }
}

extension ReplicaConfiguration {
    /// No other node votes, not even by an uncommitted entry of the log.
    func isSoleVoter(with tail: [Entry]) -> Bool {
        isAlone
            && tail.allSatisfy { entry in
                entry.index <= raft.membership.index || entry.membership?.voters.count ?? 1 == 1
            }
    }
}
