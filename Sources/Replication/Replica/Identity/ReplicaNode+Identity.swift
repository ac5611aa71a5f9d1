package import Journal
package import Raft
internal import Verification

/// What a node's shell knows of its data directory.
package struct IdentityConfiguration: Sendable {
    /// Drawn anew at each start; becomes the directory's name if it has none of its own.
    package var fresh: DirectoryID
    /// Tells the directory from a copy of it elsewhere; 0 if the shell cannot tell.
    package var place: UInt64
    /// Another place than the stored one is a move, not a copy.
    package var mayMove = false
    /// A node with an empty log founds no cluster until an operator asks for that.
    package var isBootstrapManual = false
    /// Tells the key that digests are made with from others; the same on all nodes.
    package var digestKeyMark: UInt64
    package init(fresh: DirectoryID, place: UInt64, digestKeyMark: UInt64 = 0) {
        self.fresh = fresh
        self.place = place
        self.digestKeyMark = digestKeyMark
    }
}

/// What an operator may want to know of the directories that nodes keep their promises in.
package enum IdentityNotice: Hashable, Sendable {
    /// A node starts.
    case opened(DirectoryID, DirectoryOrigin, starts: UInt64, copiedFrom: DirectoryID?)
    /// `IDENTITY` was damaged; one of its slots was whole, or it was made anew.
    case damaged(String)
    /// `PROMISE` was missing or had no intact copy, so the directory has a new identity.
    case voteRecordLost
    /// All members have met, once and for all.
    case formed
    /// From this entry on, the log continues old data under a new feed origin.
    case restored(at: LogIndex, openAttempts: UInt64)
    /// The cluster does not count on this directory.
    case excluded(String)
    /// This node catches up before it counts again.
    case repairing(through: LogIndex)
    case repaired(through: LogIndex)
    /// From this entry on a directory stands for a node.
    case readmitted(NodeID, DirectoryID, at: LogIndex)
    /// The newest membership has changed, or has been committed.
    case membership(Membership, isCommitted: Bool)
    /// The leader asks this node to stop, so that it can remove it.
    case stopForRemoval
}

extension ReplicaNode {
    /// Numbers of batches that hold no log: those have the highest bit set.
    static var identityBatch: UInt64 { 1 << 63 }

    /// Whether a batch carries log; the simulator's checkers count on it.
    package static func carriesLog(_ batch: DiskBatch) -> Bool {
        batch.number < ReplicaNode.identityBatch
    }

    package var directoryIdentity: DirectoryIdentity? { registry?.identity }
    /// Why the cluster does not take this node, if it said so.
    package var exclusion: String? { registry?.exclusion }
    /// The directory that stands for a node, as this one knows.
    package func directory(of node: NodeID) -> DirectoryID? {
        registry?.identity[member: node].flatMap { $0.isMet ? $0.directory : nil }
    }
    /// The directory that knocked here for a node and was not let in.
    package func knock(of node: NodeID) -> DirectoryID? { registry?.knocks[node] }

    /// How many voters can let a directory in for a node: it takes a majority without that one.
    ///
    /// What is in the log and never committed excludes the old directory all the same. So it is not proposed where these
    /// are too few: should the old one come back, nobody could ever lead any more.
    package func votersThere(without node: NodeID, at now: Instant) -> Int {
        // A state that is of no use does not keep a node from voting, but a log that is not whole does, also beside one.
        func counts(_ status: NodeStatus) -> Bool {
            status.condition.counts && status.role != .repairing
        }
        var count = self.node != node && counts(status) ? 1 : 0
        for peer in peers.all where peer.node != node && peer.isVoter && peer.isReachable(at: now) {
            if let status = peer.status, counts(status) { count += 1 }
        }
        return count
    }

    /// Whether this node does all that it is there for.
    @inline(__always)
    package var condition: NodeCondition {
        if isRebuilding { return .rebuilding }
        if health.quarantine != nil || health.isBehindEvidence { return .quarantined }
        let whole = scrubber.ledger.unrepairedSince != nil ? NodeCondition.damaged : .healthy
        guard let registry else { return whole }
        if registry.exclusion != nil { return .excluded }
        switch raft.participation {
        case .full: return whole
        case .repairing: return .repairing
        case .barred: return .forming
        }
    }

    /// Whether only `bootstrap`, or a peer that has a log, can make this node part of a cluster.
    package var awaitsBootstrap: Bool { registry?.awaitsBootstrap ?? false }

    /// Applies a reloaded setting; a node that waits then founds the cluster by itself, or stops trying to.
    package mutating func setBootstrap(isManual: Bool) { registry?.isBootstrapManual = isManual }

    /// Founds the cluster at once, if every founder responds and is empty; a refused call leaves nothing behind.
    package mutating func bootstrap(at now: Instant) -> BootstrapResult {
        guard let wait = BootstrapWait(of: self, at: now) else {
            return condition == .forming && registry?.identity.isFormed == false
                ? .notWaiting : .alreadyFounded
        }
        guard wait.silentFounders.isEmpty, registry?.bootstrap() == true else {
            return .notReady(wait)
        }
        return .founded
    }

    /// What this node says of its directory when it greets a peer; `nil` where nobody asks.
    package var greeting: PeerIdentity? {
        guard let registry else { return nil }
        var greeting = PeerIdentity(
            directory: registry.identity.directory,
            starts: registry.identity.starts,
            term: raft.currentTerm,
            lastEntry: raft.lastEntry,
            isFormed: registry.durable.isFormed && registry.identity.isFormed,
            isRepairing: raft.participation != .full && !registry.delaysFounding,
            members: registry.tags,
            digestKeyMark: digestKeyMark
        )
        greeting.membership = registry.durable.membership
        return greeting
    }

    var digestKeyMark: UInt64 { configuration.identity?.digestKeyMark ?? 0 }

    /// Judges a peer by its greeting, before any message of it is taken.
    ///
    /// `greeting` is what the peer says of itself, in its hello or in its answer to one, `run` its
    /// incarnation; `isRunning` says that a connection of an earlier process of the peer is open, and
    /// not silent.
    ///
    /// - Returns: why it is not let in; nil if it is.
    package mutating func refusal(
        of greeting: PeerIdentity?,
        from peer: NodeID,
        run: UInt64,
        isRunning: Bool,
        at now: Instant
    ) -> IdentityRefusal? {
        guard registry != nil else { return nil }
        let isForeign =
            greeting.map { $0.isFormed && registry?.sharesDirectory(with: $0) == false } ?? false
        // In its own cluster that number may still be a member's.
        guard !raft.committedMembership.removed.contains(peer) else {
            return isForeign ? .otherCluster(peer) : .removed(peer)
        }
        if let greeting, greeting.digestKeyMark == digestKeyMark {
            registry?.checkFounding(
                against: greeting,
                from: peer,
                own: raft.membership,
                hasLog: raft.currentTerm > .zero
            )
            membersChanged(at: now)
        }
        guard registry?.isSecondCluster != true else { return .secondCluster(node) }
        if let greeting, let membership = greeting.membership,
            greeting.digestKeyMark == digestKeyMark, registry?.trusts(greeting) == true
        {
            learn(committed: membership, at: now)
        }
        guard peers[peer] != nil else { return .notAMember(peer) }
        var refusal: IdentityRefusal?
        if isForeign, registry?.identity.isFormed == true, greeting?.digestKeyMark == digestKeyMark
        {
            refusal = .otherCluster(peer)
        } else if let greeting, isOutdatedOnlyVoter(greeting, peer, run: run) {
            refusal = .onlyVoterLostData(peer)
        } else if let greeting {
            // Before anything is learned of it: nodes of different keys never form a cluster.
            refusal =
                greeting.digestKeyMark == digestKeyMark
                ? registry?.refusal(
                    of: greeting,
                    from: peer,
                    run: run,
                    isRunning: isRunning,
                    isCommitted: isPromiseCommitted(of: peer),
                    ownLastEntry: raft.lastEntry
                ) : .otherDigestKey(peer)
        } else {
            refusal = .noIdentity(peer)
        }
        switch refusal {
        case .otherDirectory, .olderCopy, .brokenPromise:
            if raft.membership.voters == [peer] { refusal = .onlyVoterLostData(peer) }
        default: break
        }
        if peers.greeted(by: peer, refusal: refusal, isRunning: isRunning) {
            output.disconnects.append(peer)
        }
        membersChanged(at: now)
        return refusal
    }

    /// Whether a new process of the only voter lacks committed entries, all of which were on its disk.
    private func isOutdatedOnlyVoter(_ greeting: PeerIdentity, _ peer: NodeID, run: UInt64) -> Bool
    {
        guard raft.committedMembership.voters == [peer], raft.membership.voters == [peer],
            let known = registry?.member(peer)
        else { return false }
        return known.directory == greeting.directory && known.run != run
            && greeting.lastEntry.index < raft.commitIndex
    }

    /// A peer did not let this node in.
    package mutating func refused(
        by peer: NodeID,
        _ reason: String,
        kind: RefusalKind,
        at now: Instant
    ) {
        guard kind != .other, registry != nil else { return }
        if kind == .removed { registry?.removed() }
        if kind == .notMember {
            registry?.refusedAsUnknown(by: peer, reason, own: raft.membership)
        } else {
            registry?.refused(reason, voidsPromises: kind == .lostPromises)
        }
        membersChanged(at: now)
    }

    /// A peer says which directory stands for which member.
    mutating func receiveMembers(
        _ tags: [MemberTag],
        isFormed: Bool,
        from peer: NodeID,
        at now: Instant
    ) {
        registry?.learn(tags, isFormed: isFormed, from: peer)
        membersChanged(at: now)
        // It may not have got what was said when this node knew.
        if !isFormed, registry?.durable.isFormed == true { sendMembers(to: peer) }
    }

    mutating func endFoundingDelay(at now: Instant) {
        guard registry?.delaysFounding == true else { return }
        let isAccepted = !peers.all.isEmpty && peers.all.allSatisfy(\.isConnected)
        guard isAccepted || startedAt.advanced(by: configuration.foundingDelay) <= now else {
            return
        }
        registry?.endFoundingDelay()
        // The wait was no outage, and must not make the first requests give up.
        cannotCommitSince = now
        membersChanged(at: now)
    }

    /// Carries out what follows from a change of the registry.
    mutating func membersChanged(at now: Instant) {
        guard let replaced = registry?.takeReplaced() else { return }
        for node in replaced {
            peers.replaced(node)
            raft.memberReplaced(node, at: now, into: &actions)
            output.disconnects.append(node)
        }
        if registry?.identity.isFormed == true { raft.confirmMembership(at: now, into: &actions) }
        settleParticipation(at: now)
        if registry?.isExclusionNews == true, let exclusion = registry?.exclusion {
            registry?.exclusionIsTold()
            // A removal is no fault, and has a message of its own.
            if !isRemoved { output.notices.append(.identity(.excluded(exclusion))) }
        }
        settle(at: now)
    }

    private mutating func settleParticipation(at now: Instant) {
        guard let wanted = registry?.participation, wanted != raft.participation else { return }
        let before = raft.participation
        // A repair of a damaged log ends by itself.
        if wanted == .full, before != .barred { return }
        if wanted == .full, let entry = registry?.identity.foundedAfter,
            entry != raft.founding.entry
        {
            raft.found(after: entry)
        }
        raft.participate(wanted, at: now, into: &actions)
        switch wanted {
        case .full where before == .barred: output.notices.append(.identity(.formed))
        case .repairing(let through):
            output.notices.append(.identity(.repairing(through: through)))
        case .full, .barred: break
        }
    }

    /// An entry of the log lets a directory stand for a node.
    ///
    /// `isAdmitted` is false if the command came too late, or once more.
    mutating func applyReadmission(
        _ readmission: Readmission,
        isAdmitted: Bool,
        at index: LogIndex,
        _ now: Instant
    ) {
        registry?.applied(through: index)
        if isAdmitted {
            let tag = MemberTag(readmission, at: index)
            output.notices.append(.identity(.readmitted(tag.node, tag.directory, at: index)))
            registry?.admit(logged: tag)
        }
        membersChanged(at: now)
    }

    /// This node's log makes up for all that it lost.
    mutating func repairEnded(through index: LogIndex) {
        registry?.repaired()
        output.notices.append(.identity(.repaired(through: index)))
    }

    /// Remembers what a peer promises with a message.
    mutating func notePromise(_ message: Message) {
        guard registry != nil else { return }
        var entry = EntryID.zero
        switch message.body {
        case .appendEntriesReply(let reply):
            if case .accepted(let durable, _) = reply.result, raft.role == .leader,
                message.term == raft.currentTerm, reply.repair == 0,
                let term = raft.term(at: durable), durable > .zero
            {
                entry = EntryID(term: term, index: durable)
            }
        case .requestVote, .requestVoteReply, .appendEntries: break
        // A pre-vote is of a term that nobody has begun.
        case .preVote, .preVoteReply, .timeoutNow: return
        }
        note(message.from, term: message.term, entry)
    }

    mutating func note(_ peer: NodeID, term: Term, _ entry: EntryID) {
        // Else the peer would be refused for good, for having fallen behind that term.
        guard raft.isPlausible(term) else { return }
        let isCommitted = isPromiseCommitted(of: peer)
        registry?.note(peer, term: term, entry: entry, isCommitted: isCommitted)
    }

    private func isPromiseCommitted(of peer: NodeID) -> Bool {
        registry?.member(peer).map { raft.isCommitted($0.promisedEntry) } ?? false
    }

    /// The next write of `IDENTITY`; only while the journal has none under way.
    mutating func identityWrite() -> DiskBatch? {
        guard let operations = registry?.nextWrite() else { return nil }
        identityWrites += 1
        return DiskBatch(
            number: ReplicaNode.identityBatch | identityWrites,
            operations: operations
        )
    }

    mutating func identityWritten(at now: Instant) {
        if registry?.written() == true {
            for peer in peers.connected { sendMembers(to: peer) }
        }
        membersChanged(at: now)
    }

    mutating func sendMembers(to peer: NodeID) {
        guard let registry else { return }
        if let membership = registry.durable.membership {
            output.send(.membership(membership), to: peer)
        }
        output.send(.members(registry.tags, isFormed: registry.durable.isFormed), to: peer)
    }
}
