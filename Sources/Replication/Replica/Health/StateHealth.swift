package import Raft
package import Verification

/// Decides whether this replica may serve from its state, and how it recovers if not.
///
/// Only the state is in doubt, not the log: the node keeps voting and acknowledging.
package struct StateHealth {
    /// What the node must do, in order.
    package enum Action: Hashable {
        case notify(Notice)
        /// Withdraw the responses that the diverged state has produced in this turn.
        case retractResponses
        /// Time out all requests, whose entries may now be applied unanswered, and avoid leadership.
        case stopServing
        /// Send this node's status to the peers at once.
        case announce
        case transferLeadership
        /// Record durably whether the next start must ignore the checkpoint.
        case markCheckpoint(isAbandoned: Bool)
        /// Have the owner restart from the disk.
        case restart(Notice = .digest(.startsAnew))
    }

    /// What the decisions depend on.
    package struct Facts {
        package enum Checkpoint { case absent, usable, abandoned }

        let members: Membership
        /// The conditions of the other reachable voters.
        package var voters: [NodeCondition] = []
        /// As it is on the disk.
        package var checkpoint = Checkpoint.absent
        /// The state can be rebuilt from the log alone.
        package var isLogComplete = false
        /// A full scrub of the log has left no corruption.
        package var isLogScrubbed = false
        package var isBetweenEntries = false
        /// A peer with a corrupt record is still worth asking for a snapshot.
        package var acceptsCorruptSource = true
        /// A serving voter has a different state hash.
        package var hasDisagreeingVoter = false
        package var isLearner = false

        package init(members: Membership) { self.members = members }

        var isAlone: Bool { members.voters.count < 2 && !isLearner }
        var serving: Int { voters.count(where: \.serves) }
    }

    /// How long to wait for a chunk from peers that could send one.
    static let snapshotTimeout = Duration.seconds(60)
    private static let noSourceTimeout = Duration.seconds(10)
    /// A node that is silent for this long may be lost permanently.
    static let lostNodeTimeout = Duration.seconds(600)

    /// Set once the state is known to have diverged.
    package private(set) var quarantine: Quarantine?
    package private(set) var isRebuilding = false
    package private(set) var isRetired = false
    /// The state is unreadable, or was abandoned before this start.
    private var hasFault = false
    /// The diagnostic copy (evidence) of the diverged state has yet to be saved.
    ///
    /// Without it, nobody can tell which attempts differed once the state is replaced.
    package private(set) var isEvidenceDue = false
    /// The saved evidence includes unapplied entries, which may show that this state diverges too.
    private(set) var isBehindEvidence = false
    private var hadFaultAtStart = false
    /// The state on the disk has diverged, but was too large to keep in memory.
    private var hasDiverged = false
    /// An operator has asked for the checkpoint to be replaced.
    private var hasAbandonedCheckpoint = false
    /// No peer supplies a snapshot, so the log will be replayed.
    private var replaysLog = false
    private var hasSetAside = false
    private var isRepairedSinceFault = false
    private var noSourceSince: Instant?
    /// When recovery began, or a chunk was last written.
    private var progressAt = Instant(nanoseconds: 0)

    package init() {}

    @inline(__always)
    package var isServing: Bool { quarantine == nil && !isRebuilding && !isBehindEvidence }

    /// Applying is pointless: the state is unusable or will be replaced, and no evidence is due.
    @inline(__always)
    package var isStateUseless: Bool { hasFault || isRebuilding && !isEvidenceDue }

    // MARK: Faults

    /// Takes in what start-up found; `fault` says why there is no state.
    package mutating func recovered(
        fault: String?,
        wasAbandoned: Bool = false,
        hasDiverged: Bool = false,
        isBehindEvidence: Bool = false,
        _ facts: Facts,
        at now: Instant
    ) -> [Action] {
        hasAbandonedCheckpoint = wasAbandoned
        self.isBehindEvidence = isBehindEvidence
        guard let fault else { return [] }
        hadFaultAtStart = true
        self.hasDiverged = hasDiverged
        return stateLost(wasAbandoned ? nil : fault, facts, at: now)
    }

    package mutating func caughtUpWithEvidence() { isBehindEvidence = false }

    /// Quarantines the replica; `isFromLogAlone` if the state was just built without a checkpoint.
    package mutating func diverged(
        _ mismatch: DigestMismatch,
        isFromLogAlone: Bool = false,
        evidenceAt saved: LogIndex = .zero
    ) -> [Action] {
        guard quarantine == nil else { return [] }
        quarantine = Quarantine(mismatch: mismatch, isConfirmed: isFromLogAlone)
        // Every start finds the same mismatch until the rebuild; one copy is enough.
        isEvidenceDue = saved.number < mismatch.at.number
        let notice: DigestNotice =
            isFromLogAlone ? .rebuiltInVain(mismatch) : .quarantined(mismatch)
        return [.notify(.digest(notice)), .retractResponses, .stopServing, .transferLeadership]
    }

    /// Discards the state for the leader's snapshot; `damage` is `nil` if an operator asked for it.
    ///
    /// A single node replays its log if that is complete. Otherwise it restarts with what it has,
    /// since a read can fail transiently.
    package mutating func stateLost(_ damage: String?, _ facts: Facts, at now: Instant) -> [Action]
    {
        guard !hasFault else { return [] }
        hasFault = true
        isRebuilding = true
        progressAt = now
        // Nothing more is applied, so the state would never reach an entry boundary.
        if facts.isBetweenEntries { isEvidenceDue = false }
        let notice: Notice =
            damage.map { .stateDamaged($0, isAlone: facts.isAlone) } ?? .digest(.rebuilding)
        let actions: [Action] = [.notify(notice), .stopServing, .transferLeadership]
        return facts.isAlone && !facts.isLogComplete ? actions + restart() : actions
    }

    /// Retires this instance of the node.
    package mutating func restart(_ notice: Notice = .digest(.startsAnew)) -> [Action] {
        isRetired = true
        return [.restart(notice)]
    }

    // MARK: Rebuilding on request

    package mutating func rebuild(_ facts: Facts, at now: Instant) -> (
        answer: RebuildAnswer, actions: [Action]
    ) {
        guard !isRebuilding, !isRetired else { return (.underWay, []) }
        if let refusal = rebuildRefusal(facts) { return (.refused(refusal), []) }
        isRebuilding = true
        progressAt = now
        // The next node that is asked to rebuild must know of this one.
        let actions: [Action] = [
            .notify(.digest(.rebuilding)), .stopServing, .announce, .transferLeadership,
        ]
        return (.begun, actions + dropState(facts))
    }

    /// A rebuilding node does not serve, and only a serving node sends snapshots.
    ///
    /// Peer conditions are slightly stale, so two nodes can begin at once. If that leaves no source,
    /// `tick` returns them to their old states.
    private func rebuildRefusal(_ facts: Facts) -> RebuildRefusal? {
        if facts.isAlone { return facts.checkpoint == .absent ? nil : .isAlone }
        // A diverged state serves nobody.
        guard quarantine == nil else { return nil }
        let needed = min(facts.members.quorum, facts.members.voters.count - 1)
        // A third node gets no snapshot while two disagree, so only an operator can break the tie.
        let breaksTie = facts.hasDisagreeingVoter && facts.serving < facts.voters.count
        return facts.serving >= needed || breaksTie
            ? nil : .isNeeded(serving: facts.serving, needed: needed)
    }

    /// Abandons the checkpoint, so that a restart continues the rebuild; without one, replays the log.
    private mutating func dropState(_ facts: Facts) -> [Action] {
        // Evidence comes first: the next start would not find the mismatch again.
        guard isRebuilding, !isEvidenceDue else { return [] }
        guard facts.checkpoint != .absent else {
            // If a replay has already produced the same state, it takes a snapshot.
            return isRetired || quarantine?.isConfirmed == true ? [] : restart()
        }
        guard !hasFault else { return [] }
        hasAbandonedCheckpoint = true
        return [.markCheckpoint(isAbandoned: true)]
    }

    package mutating func evidenceSaved(_ facts: Facts) -> [Action] {
        isEvidenceDue = false
        return dropState(facts)
    }

    /// Saving is retried, unless that would delay a correct state.
    package mutating func evidenceFailed(isInstalling: Bool, _ facts: Facts) -> [Action] {
        isEvidenceDue && (isRebuilding || isInstalling) ? evidenceSaved(facts) : []
    }

    // MARK: Recovering without a snapshot

    /// The node awaits a snapshot and may fall back on its own disk; never to a diverged state.
    package var mayFallBack: Bool {
        isRebuilding && (hasFault || quarantine == nil) && !hasDiverged && !isRetired
    }

    package mutating func chunkWritten(at now: Instant) { progressAt = now }

    /// Falls back on the own disk when no peer supplies a snapshot.
    ///
    /// A read may have failed only briefly, and a state that lacks one record is better than none.
    /// Peers may also withhold a state until those who could confirm it are back. A state found
    /// corrupt at start-up is replayed from the log, or a cluster of such nodes would never recover.
    package mutating func tick(isWithheld: Bool = false, _ facts: Facts, at now: Instant)
        -> [Action]
    {
        guard mayFallBack else { return [] }
        // When two states disagree, only a third can decide between them.
        if isWithheld {
            if hasAbandonedCheckpoint, facts.checkpoint != .absent {
                return restoreCheckpoint(facts)
            }
            if hadFaultAtStart, facts.isLogComplete {
                guard facts.checkpoint != .absent else { return restart() }
                replaysLog = true
                return []
            }
        }
        let hasSource = facts.voters.contains {
            $0 == .healthy || $0 == .damaged && facts.acceptsCorruptSource
        }
        if hasSource, progressAt.advanced(by: StateHealth.snapshotTimeout) > now {
            noSourceSince = nil
            return [.markCheckpoint(isAbandoned: hasAbandonedCheckpoint)]
        }
        let since = noSourceSince ?? now
        noSourceSince = since
        guard since.advanced(by: StateHealth.noSourceTimeout) <= now else { return [] }
        // A quorum is reachable and none of it has a state.
        let isDeserted = facts.serving == 0 && facts.voters.count + 1 >= facts.members.quorum
        // A state that an operator rejected returns only if all nodes discarded theirs at once.
        guard hasFault || isDeserted else { return [] }
        if hadFaultAtStart {
            // A restart would meet the same fault, fetch from the beginning and miss votes. It
            // helps only if no state is left, or the others are lost and this log is the last.
            let isLast =
                facts.serving == 0 && facts.isLogScrubbed
                && since.advanced(by: StateHealth.lostNodeTimeout) <= now
            guard isDeserted || isLast else { return [] }
            if facts.checkpoint != .absent, facts.isLogComplete {
                replaysLog = true
                return []
            }
        }
        return restoreCheckpoint(facts)
    }

    /// Restarts only once the mark is durable, or the next start would ignore the checkpoint again.
    private mutating func restoreCheckpoint(_ facts: Facts) -> [Action] {
        [.markCheckpoint(isAbandoned: false)] + (facts.checkpoint == .abandoned ? [] : restart())
    }

    /// The checkpoint must be moved aside, so that the next start replays the log.
    package func needsReplay(isAlone: Bool) -> Bool { hasFault && (isAlone || replaysLog) }

    /// Returns true the first time only.
    package mutating func beginSetAside() -> Bool {
        defer { hasSetAside = true }
        return !hasSetAside
    }

    package mutating func recordRepaired() { isRepairedSinceFault = hasFault }

    /// A state that was discarded only for corruption is usable after a repair and a restart.
    package var isRepaired: Bool {
        isRepairedSinceFault && quarantine == nil && !hasDiverged && !hasAbandonedCheckpoint
            && !isRetired
    }
}
