package import Raft
package import Verification

extension ReplicaNode {
    /// Answers a callback from this node's own state if its key is known here, and counts the
    /// repeat; `nil` if it has to go through the log.
    ///
    /// Needs neither a leader nor a quorum: what a key was answered never changes.
    package mutating func answerLocally(_ callback: Callback) -> Decision? {
        var key = callback.key
        guard isServing, let decision = machine.knownAnswer(to: callback, recordedAs: &key) else {
            return nil
        }
        counters.answeredLocally += 1
        // An attempt without details counts no repeats, and the key would put its call into the log again.
        guard decision.disposition == .repeated else { return decision }
        proposer.noteRepeat(callback, as: key)
        return decision
    }

    /// Takes a command to be committed; its result comes as a `Completion` with `context`.
    ///
    /// It is given its request ID here, so that requests are numbered in the order in which they
    /// wait, however long their callers took to get here.
    ///
    /// `definition` is, for an open, the flow it names; it is proposed first where the log lacks
    /// it.
    ///
    /// `known` is the ID that the intake gave the same delivery, and may yet bring it into the log under: however often it
    /// comes there, it counts once.
    ///
    /// `heldSince` is when its client began to wait, if that was before now: no request is held
    /// longer than `requestHold` in all, nor than `maxHold`.
    ///
    /// - Returns: the ID it was given, or why it was not taken.
    package mutating func submit(
        _ command: Command,
        definition: FlowDefinition? = nil,
        as known: RequestID? = nil,
        context: UInt64,
        heldSince: Instant? = nil,
        maxHold: Duration? = nil,
        at now: Instant
    ) -> Submission {
        let needsDefinition = definition.map { !machine.hasFlow($0.digest) } ?? false
        let submission = proposer.submit(
            command,
            definition: needsDefinition ? definition : nil,
            as: known,
            context: context,
            deadline: holdEnd(of: maxHold, since: heldSince ?? now),
            at: now
        )
        if case .taken = submission { counters.submitted += 1 }
        return submission
    }

    /// When a request is given up that waits since `start`, and whose client does not wait longer than `limit`.
    package func holdEnd(of limit: Duration? = nil, since start: Instant) -> Instant {
        let hold = min(configuration.requestHold, limit ?? configuration.requestHold)
        return min(start.advanced(by: hold), holdsEndAt)
    }

    /// Whoever waits, or comes from now on, is told what has come of it by `end`: for an orderly stop.
    package mutating func endHolds(by end: Instant) {
        holdsEndAt = min(holdsEndAt, end)
        endHolds(by: holdsEndAt) { _ in true }
        loader.limitWaits(to: holdsEndAt)
    }

    /// Lets the commits and reads of the chosen contexts time out by `end`.
    package mutating func endHolds(by end: Instant, of isChosen: (_ context: UInt64) -> Bool) {
        proposer.endHolds(by: end, of: isChosen)
        reads.endHolds(by: end, of: isChosen)
    }

    /// Times out the chosen contexts' waits for a majority at once; their results come with this turn's output.
    package mutating func endWaitsForMajority(
        at now: Instant,
        of isChosen: (_ context: UInt64) -> Bool
    ) {
        endHolds(by: now, of: isChosen)
        notary.endWaits(by: now, of: isChosen)
        expireRequests(at: now)
    }

    /// Reports the commits and reads whose time is over.
    mutating func expireRequests(at now: Instant) {
        let overdue = proposer.expire(at: now, learnedThrough: learning.through)
        counters.timedOut += UInt64(overdue.count)
        output.completions += overdue
        output.reads += reads.expire(at: now)
    }

    /// Requests of this node's own clients that wait for their entry.
    package var pendingRequests: Int { proposer.requests.awaitedCount }
    /// Whether some of them wait to be proposed or forwarded in the next turn.
    package var hasQueuedRequests: Bool { proposer.requests.hasQueued || reads.isCollecting }
    /// Commands of peers that wait to be proposed.
    package var forwardedCount: Int { proposer.forwarded.payloads.count }

    /// Proposes what waits, if this node leads, else forwards it to the leader, in one batch.
    mutating func sendRequests(at now: Instant, wall: WallTime) {
        guard raft.role == .leader else {
            return proposer.forward(to: connectedLeader, at: now, &counters, into: &output)
        }
        proposeSettingsIfDue(at: now, wall: wall)
        let time = proposer.isIdle ? nil : timestamp(at: now, wall: wall)
        var batch = proposer.takeBatch(raft, isTimeKnown: time != nil, &counters, into: &output)
        if raft.isMembershipPending {
            // A readmission must not overlap a change of the voters. It becomes a tick, and its request is repeated.
            batch = batch.map {
                Command.readmission(in: $0) == nil ? $0 : Command.forgettingAdmission($0)
            }
        }
        guard let time, !batch.isEmpty else { return }
        let refusal = raft.propose(batch, wall: time, at: now, into: &actions)
        invariant(
            refusal == nil,
            "proposal refused after it was asked for: \(String(describing: refusal))"
        )
    }

    /// The leader, if it is another node and the link to it is up.
    var connectedLeader: NodeID? { raft.leader.flatMap { peers.isConnected($0) ? $0 : nil } }

    /// An entry that carries only its time, when a deadline of the state machine or its upkeep is due.
    mutating func proposeTickIfDue(at now: Instant, wall: WallTime) {
        guard proposer.canTick(raft, applied: appliedIndex), let due = machine.nextTick,
            let time = logTime(at: now, wall: wall), due <= time
        else { return }
        proposer.proposeTick(after: raft.lastIndex)
    }

    /// How long attempts are kept, where the state has something else than this leader's
    /// configuration.
    private mutating func proposeSettingsIfDue(at now: Instant, wall: WallTime) {
        guard let wanted = configuration.state.retention, machine.retention.settings != wanted,
            isServing, let time = timestamp(at: now, wall: wall),
            proposer.takeRetentionTurn(raft, applied: appliedIndex)
        else { return }
        var bytes: [UInt8] = []
        Command.settings(wanted).encode(into: &bytes)
        // A longer period must apply before time passes, or a restore would first delete by the old one.
        let isLonger = wanted.keepsLonger(than: machine.retention.settings)
        _ = raft.propose([bytes], wall: isLonger ? .zero : time, at: now, into: &actions)
    }

    private func timestamp(at now: Instant, wall: WallTime) -> Timestamp? {
        logTime(at: now, wall: wall).map { Timestamp(milliseconds: $0.milliseconds) }
    }

    /// Reports the repeats counted so far at once rather than in time; for an orderly stop.
    ///
    /// Later reports are full too, because the counts that are left at the exit are lost.
    package mutating func reportRepeats(at now: Instant) {
        configuration.maxEvictedRepeats = RepeatLedger.maxItemsPerReport
        proposer.reportRepeats(maxEvicted: configuration.maxEvictedRepeats, machine, at: now)
    }

    /// Whether repeats counted here are not known to be in the log yet.
    package var hasUnreportedRepeats: Bool { proposer.hasUnreportedRepeats }
}

extension Command {
    /// The request that a client of some node waits for; `nil` if nobody does.
    package var request: RequestID? {
        get {
            switch self {
            case .open(let open): open.origin.request
            case .callback(let callback): callback.origin.request
            case .readmit(let readmission): readmission.request
            case .unlock(let unlock): unlock.request
            case .erase(let erasure): erasure.request
            case .dial(let command): command.origin.request
            case .webhook(let command): command.request
            case .clock(.confirm(_, let request)): request
            case .defineFlow, .repeats, .tick, .checkDigest, .settings, .feedOrigin, .cosigner,
                .clock:
                nil
            }
        }
        set {
            guard let newValue else { return }
            switch self {
            case .open(var open):
                open.origin.request = newValue
                self = .open(open)
            case .callback(var callback):
                callback.origin.request = newValue
                self = .callback(callback)
            case .readmit(var readmission):
                readmission.request = newValue
                self = .readmit(readmission)
            case .unlock(var unlock):
                unlock.request = newValue
                self = .unlock(unlock)
            case .erase(var erasure):
                erasure.request = newValue
                self = .erase(erasure)
            case .dial(var command):
                command.origin.request = newValue
                self = .dial(command)
            case .webhook(var command):
                command.request = newValue
                self = .webhook(command)
            case .clock(.confirm(let date, _)): self = .clock(.confirm(date, request: newValue))
            case .defineFlow, .repeats, .tick, .checkDigest, .settings, .feedOrigin, .cosigner,
                .clock:
                fatalError("invariant broken: nobody waits for \(self)")
            }
        }
    }
}
