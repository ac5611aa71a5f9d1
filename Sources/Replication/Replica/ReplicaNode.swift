package import Journal
package import Raft
package import Store
package import Verification

/// One replica: a Raft node, its log, the state machine and the components that maintain them.
///
/// It performs no I/O, so the server and the simulator run the same code. The owner passes in
/// messages, requests and finished disk work, calls `turn`, and then carries out `output`.
///
/// The components do not call each other. The node's extensions decide when each may run, and
/// route the results. Start reading at `turn` and `runPeriodicTasks`.
package struct ReplicaNode: ~Copyable {
    package internal(set) var configuration: ReplicaConfiguration
    package var output = ReplicaOutput()
    package var counters = ReplicaCounters()

    // MARK: Consensus and the state machine

    package internal(set) var raft: RaftNode
    package internal(set) var journal: LogJournal
    package internal(set) var machine: StateMachine
    /// Raft's actions that `settle` has yet to perform; empty between calls.
    var actions: [Action] = []
    /// The newest applied entry that is not a state comparison; at startup, the newest of all.
    ///
    /// It goes by the log alone, because a diverged state cannot say what has changed.
    var mayHaveChangedAt: LogIndex
    /// The next committed entry waits for a record load or a snapshot.
    var isApplyBlocked = false
    /// How far this node knows itself to be caught up with the leader.
    var learning = Learning()

    // MARK: Requests (Proposals, Intake, Evidence)

    var proposer: Proposer
    /// Linearizable reads, of this node's clients and of peers.
    var reads: ReadTable
    var peerReads = PeerReads()
    /// Callbacks that were acknowledged before their commit.
    var intake: Intake
    var notary: Notary
    var cannotCommitSince: Instant?
    /// During a shutdown, no request waits beyond this.
    var holdsEndAt = Instant.distantFuture

    // MARK: The cluster (Peers, Identity, Membership, Placement, Upgrade)

    var peers: PeerSet
    /// Each member's data directory; `nil` in tests that have none.
    var registry: MemberRegistry?
    var identityWrites: UInt64 = 0
    /// The log had the last write, so the registry goes next.
    private var isRegistrysTurn = true
    /// When the registry next saves what the peers have acknowledged.
    private var nextNotesAt: Instant
    /// This node's own removal.
    var departure = Departure()
    /// Where the leader should be.
    var placement: LeaderPlacement
    var electionTimers: ElectionTimers
    /// The switch to a new feature level.
    var activation: Activation

    // MARK: The disk (Storage)

    var store: StateStore
    var loader: RecordLoader
    var checkpointer: Checkpointer
    var compactor: Compactor
    var indexUpkeep = IndexUpkeep()
    var backups: Backups
    var diskReads = DiskReads()
    /// Log reads for followers that could not be planned yet.
    var deferredReads: [LogRead] = []
    var diskWatch = DiskWatch()
    /// The free space that the peers were last told of.
    var announcedRoom = DiskRoom.enough

    // MARK: Corruption and recovery (Storage, Health, Snapshot)

    var health = StateHealth()
    var comparison: StateComparison
    var scrubber: Scrubber
    var repairs = RecordRepairs()
    var copies = RecordCopies()
    var backfill = LogBackfill()
    var offers = SnapshotOffers()
    var installer: SnapshotInstaller

    // MARK: Time

    let startedAt: Instant
    private(set) var leaderSince: Instant
    /// Both clocks at the last `turn`.
    private(set) var lastTurnAt: Instant
    private(set) var lastWall = WallTime(milliseconds: 0)
    /// When the periodic tasks are next due.
    var nextHousekeepingAt: Instant
    var clock: LogClock

    /// Forces passing by address; see `RaftNode.place`.
    private let place: (any Sendable)? = nil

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
        output.notices += try MemberRegistry.checkVoteRecord(&disk, configuration)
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
                log: log,
                isSoleVoter: configuration.isSoleVoter(with: log.tail),
                level: max(
                    start.machine.level,
                    ReplicaNode.highestActivation(in: log.tail) ?? .initial
                )
            )
            registry = opened.registry
            for admitted in start.machine.readmissions {
                registry?.admit(logged: MemberTag(admitted))
            }
            let applied = LogIndex(start.machine.appliedIndex.number)
            _ = registry?.follow(log.tail.lazy.filter { $0.index > applied }, after: nil)
            output.notices += opened.notices
        }
        self.configuration = configuration
        startedAt = now
        leaderSince = now
        clock = LogClock(at: now)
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
        self.placement = LeaderPlacement(configuration)
        self.electionTimers = ElectionTimers(configuration)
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
        raft.founding.entry = registry?.identity.foundedAfter
        chooseRestoreEntry()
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
    /// The caller then carries out `output`.
    ///
    /// - Parameters:
    /// - wall: this node's clock; becomes log time if this node leads, unless that is ahead or most clocks
    ///   are far from it.
    /// - Returns: whether work is left, so that another turn is due at once.
    @discardableResult
    package mutating func turn(at now: Instant, wall: WallTime) -> Bool {
        lastWall = wall
        lastTurnAt = now
        noteRunning(at: now)
        if raft.nextDeadline <= now {
            raft.deadlineReached(at: now, into: &actions)
            settle(at: now)
        }
        driveActivation(at: now)
        if nextHousekeepingAt <= now { runPeriodicTasks(at: now) }
        // Not between an entry and its answer, which needs what the entry has looked up.
        let hasIndexWork = output.completions.isEmpty ? driveIndex(at: now) : indexUpkeep.isUnderWay
        let hasMore = applyCommitted(at: now)
        activation.complete(isActive: isFullyUpgraded, at: now, into: &output)
        proposer.applied(through: appliedIndex)
        proposeTickIfDue(at: now, wall: wall)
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
        let hasStoreWork = driveStore(at: now)
        return hasMore || proposer.canProposeMore(raft) || hasStoreWork || hasIndexWork
    }

    /// Gives each job on the state store a slice; returns whether more can be done at once.
    private mutating func driveStore(at now: Instant) -> Bool {
        prefetch()
        let hasCheckpointWork = driveCheckpoint(at: now)
        let hasCompactionWork = driveCompaction(at: now)
        if output.background == nil, installer.isActive, registry?.isFencePending != true {
            perform(installer.nextBatch(raft, &journal, store, health), at: now)
        }
        if output.background == nil, !installer.isWriting, !isRetired {
            output.background = nextBackground()
        }
        let hasEvictions = machine.evict(keeping: configuration.state.cacheBytes)
        loader.endIteration(&machine)
        return hasCheckpointWork || hasCompactionWork || hasEvictions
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

    /// Hands leadership to `target`, or to the voter that ranks best.
    ///
    /// - Returns: why it was not begun; `nil` if it was, and a notice tells how it ended.
    package mutating func transferLeadership(
        to target: NodeID?,
        at now: Instant
    ) -> TransferRefusal? {
        let refusal = raft.transferLeadership(
            to: target ?? successors(at: now).best(),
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
        // A leader may come and go between two rounds of the house-keeping.
        if cannotCommitSince != nil, canCommit { cannotCommitSince = nil }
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
                limitSegmentSpan()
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
        if change.role == .leader {
            leaderSince = now
            clock.startTerm()
        }
        output.notices.append(.roleChanged(change))
        proposer.roleChanged(&counters, into: &output)
        reads.requeueAll()
        comparison.roleChanged()
        leaderChanged(change.leader, at: now)
        learning.leaderChanged(at: now)
        // The node is not ready before its leader has answered a ping.
        if let leader = connectedLeader { output.send(.ping(sentAt: now, status), to: leader) }
    }

    /// Runs every 100 ms: timeouts and retries, then the cluster, then repair and recovery.
    private mutating func runPeriodicTasks(at now: Instant) {
        nextHousekeepingAt = now.advanced(by: ReplicaNode.housekeepingInterval)
        counters.sentAgain = proposer.requests.sentAgain
        // So that a leader stays ready when it becomes a follower.
        if raft.role == .leader { learning.leaderHad(committed: raft.commitIndex, askedAt: now) }
        learning.applied(through: appliedIndex)
        expireRequests(at: now)
        retryLoads(at: now)
        askAgain(at: now)
        watchDisk(at: now)
        watchIntake(at: now)
        keepTime(at: now)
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
        // Scarce disk space is kept for the entries that decide attempts.
        if clusterRoom(at: now) == .enough, !health.isStateUseless {
            let maxEvicted = checkpointer.isBehind(machine) ? 0 : configuration.maxEvictedRepeats
            proposer.reportRepeatsIfDue(maxEvicted: maxEvicted, machine, at: now)
        }
        maintainData(at: now)
    }

    /// The periodic tasks that find, repair and copy data: the log, the state, snapshots, backups.
    private mutating func maintainData(at now: Instant) {
        keepLog(at: now)
        pull(at: now)
        watchIndex(at: now)
        scrub(at: now)
        driveRepairs(at: now)
        keepInstalling(at: now)
        startAnewWithoutHelp(at: now)
        rebuildBeforeMemoryEnds(at: now)
        offers.expire(&store, at: now)
        watchBackups(at: now)
        let deferred = deferredReads
        deferredReads.removeAll()
        // Only a leader has anyone to read for.
        if raft.role == .leader { for ticket in deferred { planJournalRead(ticket) } }
    }
}
