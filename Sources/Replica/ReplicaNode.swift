package import Journal
package import Raft
package import Store
package import Verification

/// One copy of the system: a Raft node, its journal and the state machine, wired together.
///
/// Sans-I/O: messages, finished disk work, requests and the time go in; messages, disk work and
/// answers come out in `output`. The owner calls what happened, then `turn`, then carries `output`
/// out. The same code runs under the reactor and under the simulator.
package struct ReplicaNode: ~Copyable {
    package let configuration: ReplicaConfiguration
    package var output = ReplicaOutput()
    package internal(set) var raft: RaftNode
    package internal(set) var journal: LogJournal
    package internal(set) var machine: StateMachine

    /// Actions of the core not carried out yet; empty between calls.
    var actions: [Action] = []
    var proposer: Proposer
    var reads: ReadTable
    var peerReads = PeerReads()
    var peers: PeerSet
    /// The newest applied entry that may have changed the state, by the log and not by what the state made of it; after
    /// a start the newest one of all.
    var mayHaveChangedAt: LogIndex
    /// This node's wall clock at its last turn.
    var lastWall = WallTime(milliseconds: 0)
    var lastTurnAt: Instant
    var nextHousekeepingAt: Instant
    var diskReads = DiskReads()
    /// Journal reads that could not be planned yet.
    var deferredReads: [LogRead] = []
    var diskWatch = DiskWatch()
    var learning = Learning()
    /// What the peers were last told of `diskRoom`.
    var announcedRoom = DiskRoom.enough
    /// When this node took office last.
    var leaderSince: Instant
    /// This node's clock is far from most members'.
    var isClockDoubted = false
    /// Part of the log is missing on this disk.
    var isLogIncomplete = false
    /// Which directory stands for each member; `nil` where nobody asks.
    var registry: MemberRegistry?
    var identityWrites: UInt64 = 0
    /// The journal had the disk last.
    private var isRegistrysTurn = true
    /// What is known of the peers' promises is written down then.
    var nextNotesAt: Instant
    var health = StateHealth()
    var comparison: StateComparison
    var pulling = Pulling()
    var installer: SnapshotInstaller

    var store: StateStore
    var checkpointer: Checkpointer
    var compactor: Compactor
    var indexUpkeep = IndexUpkeep()
    var scrubber: Scrubber
    var repairs = RecordRepairs()
    var copies = RecordCopies()
    var loader: RecordLoader
    /// No request is held longer.
    var holdsEndAt = Instant.distantFuture
    /// The next entry to be applied waits for a load.
    var isApplyBlocked = false
    var intake: Intake
    /// A majority could not be reached since then.
    var cannotCommitSince: Instant?
    var placement: Placement
    var activation: Activation
    var notary: Notary
    var departure = Departure()
    var backups: Backups
    package var counters = ReplicaCounters()
    /// As in `RaftNode`: without it each call of a method that does not change the node copies all of it.
    private let place: (any Sendable)? = nil

    /// When this process began.
    let startedAt: Instant

    static let housekeepingInterval = Duration.milliseconds(100)
    static let notesInterval = Duration.seconds(30)

    /// Reads the journal, rebuilds the state through the last index known committed, and starts
    /// as a follower.
    ///
    /// `report` gets the progress of an index rebuild at once, since that can take minutes.
    ///
    /// - Throws: `JournalError` if the disk cannot be read, is damaged, or is another node's.
    package init(
        recovering disk: inout some Disk,
        configuration: ReplicaConfiguration,
        at now: Instant,
        report: (IndexNotice) -> Void = { _ in }
    ) throws(JournalError) {
        try RestoreMark.check(&disk)
        var configuration = configuration
        let seeds = configuration.raft.membership.nodes
        if let known = try MemberRegistry.check(&disk, configuration) {
            configuration.raft.membership = known
        }
        let foundIntake = try ReplicaNode.recoverIntake(from: &disk, configuration, at: now)
        output.notices += foundIntake.notices
        var intake = foundIntake.intake
        let start = try RecoveredState.recover(from: &disk, configuration, &intake, report: report)
        if let torn = start.tornTail { output.notices.append(.tornTailCut(torn)) }
        for damage in start.damage { output.notices.append(.logDamaged(damage)) }
        if let reason = start.setAside { output.notices.append(.checkpointSetAside(reason)) }
        let log = start.log
        if let logged = start.membership, logged.index > configuration.raft.membership.index {
            configuration.raft.membership = logged
        }
        var registry: MemberRegistry?
        if let identity = configuration.identity {
            let opened = try MemberRegistry.open(
                on: &disk,
                configuration,
                identity,
                seeds: seeds,
                hasLog: log.lastIndex > .zero || log.hardState.currentTerm > .zero,
                isSoleVoter: configuration.isSoleVoter(with: log.tail),
                level: max(start.machine.level, ReplicaNode.highestActivation(in: log.tail) ?? .one)
            )
            registry = opened.registry
            for admitted in start.machine.readmissions { registry?.admit(MemberTag(admitted)) }
            let applied = LogIndex(start.machine.appliedIndex.number)
            _ = registry?.follow(log.tail.lazy.filter { $0.index > applied }, after: nil)
            output.notices += opened.notices
        }
        self.configuration = configuration
        startedAt = now
        leaderSince = now
        self.registry = registry
        self.raft = RaftNode(
            configuration: configuration.raft,
            recovered: log,
            participation: registry?.participation ?? .full,
            at: now
        )
        self.store = start.store
        self.installer = SnapshotInstaller(configuration, resuming: start.store.fetched, at: now)
        self.counters = start.counters
        self.checkpointer = Checkpointer(configuration.state, appliedBytes: start.appliedBytes)
        self.compactor = Compactor(configuration.state)
        self.scrubber = Scrubber(
            bytesPerSecond: configuration.scrubBytesPerSecond,
            interval: configuration.scrubInterval
        )
        self.loader = RecordLoader(prefetchLimit: configuration.state.maxLoads)
        self.journal = start.journal
        self.machine = start.machine
        self.mayHaveChangedAt = LogIndex(self.machine.appliedIndex.number)
        self.intake = intake
        self.cannotCommitSince = now
        self.proposer = Proposer(configuration, at: now)
        self.reads = ReadTable(incarnation: configuration.incarnation)
        self.peers = PeerSet(raft, at: now)
        self.placement = Placement(policy: PlacementPolicy(configuration.placement ?? .init()))
        self.activation = Activation(
            isFounder: log.lastIndex == .zero
                && registry.map { $0.origin == .fresh || !$0.durable.isFormed } ?? true
        )
        self.notary = Notary(node: configuration.raft.node, cluster: configuration.journal.cluster)
        self.lastTurnAt = now
        self.nextHousekeepingAt = now
        self.nextNotesAt = now.advanced(by: ReplicaNode.notesInterval)
        self.comparison = StateComparison(configuration, at: now)
        self.backups = Backups(comparesStates: configuration.digestInterval != nil)
        self.registry?.adopt(raft.committedMembership)
        noteMismatch(isFromLogAlone: start.isFromLogAlone, at: now)
        let skipped = start.stateFault == nil ? nil : store.manifest?.entry.index
        raft.applied(through: max(appliedIndex, skipped ?? .zero))
        for damage in store.mended { output.notices.append(.runDamaged(damage, .madeAgain)) }
        let steps = health.recovered(
            fault: start.stateFault,
            wasAbandoned: start.isGivenUp,
            hasDiverged: start.hasDiffered,
            isBehindEvidence: isShortOfEvidence,
            healthFacts(at: now),
            at: now
        )
        perform(steps, at: now)
        if case .damaged(let file, let offset, _) = start.stateDamage {
            repairRecord(in: file, at: offset, at: now)
        }
        refreshRoom()
    }

    @inline(__always)
    package var node: NodeID { configuration.raft.node }
    @inline(__always)
    package var appliedIndex: LogIndex { LogIndex(machine.appliedIndex.number) }

    /// Does what the calls since the last turn made possible: proposals and forwards in one batch,
    /// the next batch for the disk, answers.
    ///
    /// Then reads `output`.
    ///
    /// - Parameters:
    /// - wall: this node's clock; becomes log time if this node leads, unless that is ahead or most clocks
    ///   are far from it.
    /// - Returns: whether committed entries are left to apply, or requests to propose, so that
    ///   another turn is due at once.
    @discardableResult
    package mutating func turn(at now: Instant, wall: WallTime) -> Bool {
        lastWall = wall
        lastTurnAt = now
        if raft.nextDeadline <= now {
            raft.deadlineReached(at: now, into: &actions)
            settle(at: now)
        }
        driveActivation(at: now)
        if nextHousekeepingAt <= now { keepHouse(at: now) }
        // Not between an entry and its answer, which needs what the entry has looked up.
        let hasIndexWork = output.completions.isEmpty ? driveIndex(at: now) : indexUpkeep.isUnderWay
        let hasMore = applyCommitted(at: now)
        activation.complete(isActive: isFullyUpgraded, at: now, into: &output)
        proposer.applied(through: appliedIndex)
        proposeTickIfDue(at: now, wall: wall)
        proposeSettingsIfDue()
        proposeFeedSetupIfDue()
        driveNotary(at: now, wall: wall)
        drainIntake(at: now)
        askForIntake(at: now)
        sendRequests(at: now, wall: wall)
        startReads(at: now)
        settle(at: now)
        takeIntakesAnswer()
        takeDiskWork(at: now)
        takeIntakeWork()
        prefetch()
        var hasCheckpointWork = driveCheckpoint(at: now)
        if driveCompaction(at: now) { hasCheckpointWork = true }
        if output.background == nil, installer.isActive, registry?.isFencePending != true {
            perform(installer.nextBatch(raft, &journal, store, health), at: now)
        }
        if output.background == nil, !installer.isWriting, !isRetired {
            output.background = nextBackground()
        }
        let hasEvictions = machine.evict(keeping: configuration.state.cacheBytes)
        loader.endIteration(&machine)
        return hasMore || proposer.canProposeMore(raft) || hasCheckpointWork || hasEvictions
            || hasIndexWork
    }

    /// The part of a turn that peers and the disk wait for; doing it first lets them work while entries are applied.
    package mutating func replicate(at now: Instant, wall: WallTime) {
        sendRequests(at: now, wall: wall)
        settle(at: now)
        takeDiskWork(at: now)
    }

    /// What came out since it was taken last.
    package mutating func takeOutput() -> ReplicaOutput {
        var taken = ReplicaOutput()
        swap(&taken, &output)
        return taken
    }

    /// At most one batch is under way, whether it is the journal's or the registry's.
    private mutating func takeDiskWork(at now: Instant) {
        if registry?.isWriting == true || journal.isBatchUnderWay { return }
        // They take turns: neither may keep the other waiting for ever on a slow disk. A vote goes first.
        let batch =
            isRegistrysTurn && raft.isTermDurable || registry?.isFencePending == true
            ? identityWrite() ?? journal.nextBatch() : journal.nextBatch() ?? identityWrite()
        guard let batch else { return }
        isRegistrysTurn = ReplicaNode.carriesLog(batch)
        output.batch = batch
        diskWatch.begun(at: now)
        diskWatch.syncs.began(batch)
        refreshRoom()
    }

    /// When `turn` has to be called, if nothing else happens before.
    @inline(__always)
    package func nextDeadline(at now: Instant, wall: WallTime) -> Instant {
        var deadline = min(raft.nextDeadline, nextHousekeepingAt)
        // While proposals are refused the house-keeping looks again: a deadline that has passed
        // would call for one turn after the other in vain.
        if proposer.canTick(raft, applied: appliedIndex),
            let due = machine.nextDeadline, let time = logTime(at: now, wall: wall)
        {
            let wait = due.milliseconds.subtractingReportingOverflow(time.milliseconds)
            // The house-keeping comes sooner than any long wait ends.
            let milliseconds = wait.overflow ? 0 : min(wait.partialValue, 60_000)
            deadline = min(deadline, now.advanced(nanoseconds: milliseconds * 1_000_000))
        }
        return deadline
    }

    /// The batch and all before it are on stable storage.
    ///
    /// `syncTime` is the nanoseconds spent in its syncs; without it, the whole wait counts.
    package mutating func batchCompleted(_ number: UInt64, syncTime: UInt64? = nil, at now: Instant)
    {
        diskWatch.syncs.completed(after: syncTime ?? diskWait(at: now))
        guard number < ReplicaNode.identityBatch else {
            identityWritten(at: now)
            diskGetsOn(at: now)
            return
        }
        let hadRoom = journal.hasRoom
        let write = journal.completed(number)
        diskGetsOn(at: now)
        if !hadRoom, journal.hasRoom { output.notices.append(.diskHasRoomAgain) }
        raft.persisted(write, at: now, into: &actions)
        settle(at: now)
        pull(at: now)
    }

    /// Hands leadership to `target`, or to the best caught-up voter.
    ///
    /// - Returns: why it was not begun; `nil` if it was, and a notice tells how it ended.
    package mutating func transferLeadership(
        to target: NodeID?,
        at now: Instant
    ) -> TransferRefusal? {
        let refusal = raft.transferLeadership(
            to: target ?? successor(at: now),
            at: now,
            into: &actions
        )
        settle(at: now)
        return refusal
    }

    /// Whether a command submitted now would likely be committed: a leader is known and has
    /// committed in its term.
    package var canCommit: Bool {
        guard isServing, let leader = raft.leader else { return false }
        if leader == node {
            return raft.hasQuorum && raft.term(at: raft.commitIndex) == raft.currentTerm
        }
        // What this node has on its disk counts for nothing while it repairs.
        return peers.isConnected(leader)
            && (raft.participation == .full || peers.connectedVoterCount >= raft.membership.quorum)
    }

    package func lag(at now: Instant) -> ReplicationLag {
        guard raft.role != .leader else { return .caughtUp }
        return learning.lag(
            behind: raft.leader.flatMap { peers[$0] },
            applied: appliedIndex,
            at: now
        )
    }

    /// Carries out what the core asked for.
    mutating func settle(at now: Instant) {
        var doMembersChange = peers.version != raft.membershipVersion
        guard !actions.isEmpty || doMembersChange else { return refreshRoom() }
        if doMembersChange { followMembership() }
        var i = 0
        while i < actions.count {
            switch actions[i] {
            case .send(let message):
                output.send(.raft(message), to: message.to)
            case .persist(let write):
                if registry?.follow(write.entries, after: write.truncateAfter) == true {
                    doMembersChange = true
                }
                if let level = ReplicaNode.highestActivation(in: write.entries) {
                    registry?.require(level)
                }
                journal.append(write)
            case .committed:
                break  // `applyCommitted` asks the core how far
            case .roleChanged(let change):
                roleChanged(change, at: now)
            case .readReady(let number, let index):
                readAnswered(number, index: index)
            case .readRefused(let number):
                readAnswered(number, index: nil)
            case .readEntries(let peer, let from, let maxBytes):
                planJournalRead(LogRead(peer: peer, from: from, maxBytes: maxBytes))
            case .repaired(let index):
                repairEnded(through: index)
            case .transferEnded(let target, let succeeded):
                output.notices.append(.transferEnded(to: target, succeeded: succeeded))
            }
            i += 1
        }
        actions.removeAll(keepingCapacity: true)
        refreshRoom()
        if doMembersChange { membersChanged(at: now) }
    }

    private mutating func roleChanged(_ change: RoleChange, at now: Instant) {
        counters.roleChanges += 1
        if change.role == .leader { leaderSince = now }
        output.notices.append(.roleChanged(change))
        proposer.roleChanged(&counters, into: &output)
        reads.requeueAll()
        comparison.roleChanged()
        leaderChanged(change.leader, at: now)
        learning.leaderChanged(at: now)
        // The node is not ready before its leader has answered a ping.
        if let leader = connectedLeader { output.send(.ping(sentAt: now, status), to: leader) }
    }

    /// What is due every 100 ms: time-outs, lost forwards, pings, the report of repeats.
    private mutating func keepHouse(at now: Instant) {
        nextHousekeepingAt = now.advanced(by: ReplicaNode.housekeepingInterval)
        counters.sentAgain = proposer.requests.sentAgain
        // So that a leader stays ready when it becomes a follower.
        if raft.role == .leader { learning.leaderHad(committed: raft.commitIndex, askedAt: now) }
        learning.applied(through: appliedIndex)
        let overdue = proposer.expire(at: now, learnedThrough: learning.through)
        counters.timedOut += UInt64(overdue.count)
        output.completions += overdue
        output.reads += reads.expire(at: now)
        retryLoads(at: now)
        askAgain(at: now)
        watchDisk(at: now)
        watchIntake(at: now)
        watchClock()
        watchGaps()
        driveDeparture(at: now)
        endFoundingDelay(at: now)
        pingPeers(at: now)
        watchPlacement(at: now)
        if nextNotesAt <= now {
            nextNotesAt = now.advanced(by: ReplicaNode.notesInterval)
            registry?.keepNotes()
        }
        handOverInQuarantine(at: now)
        compareStates(at: now)
        // What room there is, is for what decides.
        if clusterRoom(at: now) == .enough, !health.isStateUseless {
            proposer.reportRepeatsIfDue(at: now)
        }
        keepLog(at: now)
        pull(at: now)
        watchIndex(at: now)
        scrub(at: now)
        driveRepairs(at: now)
        keepInstalling(at: now)
        startAnewWithoutHelp(at: now)
        rebuildBeforeMemoryEnds(at: now)
        watchOffers(at: now)
        watchBackups(at: now)
        let deferred = deferredReads
        deferredReads.removeAll()
        // Only a leader has anyone to read for.
        if raft.role == .leader { for ticket in deferred { planJournalRead(ticket) } }
    }
}
