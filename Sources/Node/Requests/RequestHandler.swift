package import Raft
package import Replica
package import Verification

/// The state machine of one request about an attempt, run by both the server and the simulator.
///
/// It chooses between the local state, ReadIndex, the log and the intake. The caller authenticates, calls `admit`, parses,
/// calls `start`, and renders the reply. It stores the handler while the request waits.
package struct RequestHandler {
    private enum Read { case attempt, timeline, existence, poll, level }

    private enum State {
        case idle
        /// The read, if any, is finished after the load.
        case loading(Read?)
        case loadingCall
        case reading(Read)
        case committing
        case checking
        case awaitingOtherCheck(until: Instant)
        /// If the intake fails, and `maySubmit`, the callback goes to the log under `id`.
        indirect case queueing(Decision?, id: RequestID?, maySubmit: Bool)
    }

    package private(set) var incoming: IncomingCallback?
    /// Whether a linearizable read has brought this node up to date for this request.
    private var hasCaughtUp = false
    private let attempt: AttemptID
    private let context: UInt64
    private let arrivedAt: Instant
    /// Ends all of the request's waits, if its client has set a limit.
    private let deadline: Instant?
    /// Those of the client, or of the platform's secret.
    private let flows: FlowFilter
    private let kind: Kind
    /// The longest that the sender waits.
    private var maxHold: Duration?
    private var isOpenerChecked = false
    private var hasLoadedCall = false
    private var state = State.idle

    package init(
        _ kind: Kind,
        of attempt: AttemptID,
        context: UInt64,
        arrivedAt: Instant,
        deadline: Instant? = nil,
        flows: FlowFilter = .all,
        maxHold: Duration? = nil
    ) {
        self.kind = kind
        self.flows = flows
        self.maxHold = maxHold
        self.deadline = deadline
        self.attempt = attempt
        self.context = context
        self.arrivedAt = arrivedAt
    }

    /// The callback as it was submitted or queued.
    package var callback: Callback? { incoming?.command }
    private var sender: IncomingCallback.Sender { incoming?.sender ?? .service }

    /// An attempt's flow, if the node can tell without waiting.
    package static func knownFlow(of attempt: AttemptID, in replica: inout ReplicaNode)
        -> FlowDefinition?
    {
        replica.isServing && replica.isAtHand(attempt) ? replica.machine.flow(of: attempt) : nil
    }

    /// Whether to start `catchUp` instead of acting on a doubt; a request does so once at most.
    package func mustCatchUp(_ doubt: Doubt, _ replica: borrowing ReplicaNode)
        -> Bool
    {
        guard !hasCaughtUp else { return false }
        return switch doubt {
        case .levelTooLow: !replica.isFullyUpgraded
        case .configuration: replica.machine.state(of: attempt) == nil
        case .noFeedOrigin: true
        }
    }

    /// Loads the attempt's record; call it only for an authenticated request, since it may read the disk.
    package mutating func admit(_ replica: inout ReplicaNode, at now: Instant) -> RequestStep {
        guard replica.isServing else {
            // Only an operator ends a quarantine, so the platform's next URL serves the call sooner.
            return .reply(
                .unavailable(
                    .notServing,
                    mayHold: replica.quarantine == nil || replica.isRebuilding
                )
            )
        }
        if kind != .read, replica.isBelowFloor {
            // A new or emptied node may only be behind.
            return hasCaughtUp ? .reply(.unavailable(.belowFloor)) : read(.level, &replica, now)
        }
        // An open is first checked for the flow that it asks for.
        return load(for: nil, &replica, now) ?? (kind == .open ? nil : refuseFlow(&replica))
            ?? .admitted
    }

    /// Loads the record that lists a call's attempts, once at most, since the attempt's own load may evict it again.
    ///
    /// - Returns: nil if the request can go on.
    package mutating func load(call: String, _ replica: inout ReplicaNode, at now: Instant)
        -> RequestStep?
    {
        guard !hasLoadedCall else { return nil }
        hasLoadedCall = true
        let limit = deadline?.timeLeft(at: now) ?? maxHold
        guard
            replica.makeAvailable(.call(call), context: context, maxHold: limit, at: now)
                == .loading
        else { return nil }
        state = .loadingCall
        return .waiting(.load)
    }

    /// Starts an admitted request; with `shouldMove`, a live call leaves for another node instead of waiting for a quorum.
    package mutating func start(
        _ operation: consuming Operation,
        shouldMove: Bool = false,
        _ replica: inout ReplicaNode,
        at now: Instant
    ) -> RequestStep {
        switch consume operation {
        case .open(let open):
            guard flows.allows(open.flow.name) else { return .reply(.forbiddenFlow) }
            if let refusal = refuseFlow(&replica) { return refusal }
            if replica.machine.state(of: attempt) != nil {
                if let view = replica.machine.knownAnswer(to: open.command) {
                    return .reply(.opened(view, isNew: false))
                }
                // The log would refuse it too, but keep its subject and variables.
                if replica.machine.attempt(attempt)?.isCompact == true {
                    return .reply(.notFound(.detailsRemoved))
                }
            } else if replica.machine.retention.refuses(attempt) {
                return .reply(.notFound(.tooOld))
            }
            guard replica.clusterRoom(at: now) == .enough else {
                return .reply(.unavailable(.diskFull))
            }
            if replica.openMemory != .enough, replica.machine.state(of: attempt) == nil {
                return refuseForMemory(after: .level, &replica, now)
            }
            // An attempt keeps the level of its open, and this node may not have applied the activation yet.
            if mustCatchUp(.levelTooLow, replica) { return read(.level, &replica, now) }
            // Nobody awaits a definition's result, and a full log never gets room again.
            if case let limit = replica.machine.limits.flows, replica.machine.flowCount >= limit,
                !replica.machine.hasFlow(open.flow.digest)
            {
                return .reply(.refused(.tooManyFlows(limit: limit)))
            }
            return submit(.open(open.command), definition: open.flow, &replica, now)
        case .catchUp: return read(.level, &replica, now)
        case .awaitAttempt: return hasCaughtUp ? notFound(replica) : read(.level, &replica, now)
        case .callback(let incoming):
            let isPoll = incoming.command.event == .poll
            maxHold = incoming.maxHold
            self.incoming = incoming
            if let refusal = refuseAccount(&replica) { return refusal }
            guard isPoll else { return take(shouldMove, &replica, now) }
            if replica.machine.hasFinalAnswer(for: attempt, call: callback?.call) {
                return finish(.poll, &replica, now)
            }
            return shouldMove ? .reply(.unavailable(.undecided)) : read(.poll, &replica, now)
        case .dial(let key, let terms, let origin):
            if let known = replica.machine.dial(of: attempt, key: key) {
                return .reply(.dialled(attempt, known, isNew: false))
            }
            guard let flow = replica.machine.flow(of: attempt) else {
                return hasCaughtUp
                    ? .reply(.notFound(.unknownAttempt)) : read(.level, &replica, now)
            }
            guard let again = DialCommand.Action.again(key: key, terms, in: flow) else {
                return .reply(.refused(.dialConflict(.notDialled)))
            }
            if replica.isErased(attempt) { return .reply(.refused(.dialConflict(.decided))) }
            guard replica.clusterRoom(at: now) == .enough else {
                return .reply(.unavailable(.diskFull))
            }
            return submit(.dial(DialCommand(again, of: attempt, origin: origin)), &replica, now)
        case .attempt(let isLocal):
            return isLocal || isTerminal(&replica)
                ? finish(.attempt, &replica, now) : read(.attempt, &replica, now)
        case .timeline(let isLocal):
            return isLocal ? finish(.timeline, &replica, now) : read(.timeline, &replica, now)
        }
    }

    /// Continues after a wait.
    ///
    /// - Returns: nil if the request is not waiting for this event.
    package mutating func resume(
        _ event: Event,
        shouldMove: Bool = false,
        _ replica: inout ReplicaNode,
        at now: Instant
    ) -> RequestStep? {
        switch (event, state) {
        // Without the call's record its digits are dropped as ambiguous, whereas a hold would carry them on.
        case (.loaded(isReady: true), .loading(nil)), (.loaded, .loadingCall): .restart
        case (.loaded(isReady: true), .loading(let read?)),
            (.read(isReady: true), .reading(let read)):
            finish(read, shouldMove: shouldMove, &replica, now)
        case (.loaded, .loading(let read)): giveUp(read, .recordUnread, &replica, now)
        case (.read, .reading(let read)): giveUp(read, .undecided, &replica, now)
        case (.completed(let result), .committing): committed(result, &replica, now)
        case (.completed(let result), .queueing(let decision, let id, let maySubmit)):
            queued(result, decision, as: id, maySubmit: maySubmit, &replica, now)
        case (.checked(let result, let error), .checking):
            submit(entry: result, error: error, &replica, now)
        case (.timePassed, .awaitingOtherCheck(let end)): awaitOtherCheck(until: end, &replica, now)
        default: nil
        }
    }

    /// Answers a poll again, after the caller has held it until its attempt became terminal.
    package mutating func pollAgain(_ replica: inout ReplicaNode, at now: Instant) -> RequestStep {
        finish(.poll, &replica, now)
    }

    /// Queues what a caller reported, when the connection closes before the reply.
    package mutating func abandon(_ replica: inout ReplicaNode, at now: Instant) {
        incoming?.giveUpAskingAgain()
        guard !redactPIN(&replica), let callback, isAuthorized,
            sender == .liveCall || callback.event == .digits
        else { return }
        switch state {
        case .committing:
            _ = replica.takeIn(callback, as: callback.origin.request, context: context, at: now)
        case .reading(.existence): _ = replica.takeIn(callback, context: context, at: now)
        default: break
        }
    }

    // MARK: Limited senders

    /// Refuses an attempt of another flow; needed after every wait, since the attempt may have arrived meanwhile.
    private func refuseFlow(_ replica: inout ReplicaNode) -> RequestStep? {
        guard flows.isLimited, let flow = Self.knownFlow(of: attempt, in: &replica),
            !flows.allows(flow.name)
        else { return nil }
        return .reply(
            kind == .open ? .refused(.openedDifferently(differs: ["flow"])) : .forbiddenFlow
        )
    }

    /// The state machine refuses such a callback too, but this node may answer it without the log.
    private func refuseAccount(_ replica: inout ReplicaNode) -> RequestStep? {
        guard replica.machine.hasLoadedDials(attempt), replica.isServing, let callback,
            replica.machine.isFromOtherAccount(callback)
        else { return nil }
        return .reply(.otherAccount)
    }

    /// Whether the callback may go to the log or the intake: a limited client's must wait until its attempt is known.
    private var isAuthorized: Bool {
        (!flows.isLimited || incoming?.command.requiredFlow != nil)
            && (incoming?.requiredOpener == nil || isOpenerChecked)
    }

    // MARK: Reads

    /// A terminal state is final, so it needs no ReadIndex.
    private func isTerminal(_ replica: inout ReplicaNode) -> Bool {
        replica.machine.state(of: attempt)?.isTerminal == true
    }

    private func notFound(_ replica: borrowing ReplicaNode) -> RequestStep {
        .reply(.notFound(replica.machine.retention.refuses(attempt) ? .tooOld : .unknownAttempt))
    }

    /// - Returns: nil if the record is in memory, or there is none.
    private mutating func load(for read: Read?, _ replica: inout ReplicaNode, _ now: Instant)
        -> RequestStep?
    {
        switch replica.makeAvailable(
            attempt,
            context: context,
            maxHold: deadline?.timeLeft(at: now),
            at: now
        ) {
        case .ready: return nil
        case .refused: return giveUp(read, .overloaded, &replica, now)
        case .loading:
            state = .loading(read)
            return .waiting(.load)
        }
    }

    private mutating func read(_ read: Read, _ replica: inout ReplicaNode, _ now: Instant)
        -> RequestStep
    {
        guard !replica.isCutOffByDisk else { return giveUp(read, .diskStalled, &replica, now) }
        state = .reading(read)
        // By the time the intake needs this, the attempt may count as unloaded again.
        if read == .existence {
            incoming?.command.notDecidedBefore = replica.decisionBound(of: attempt)
        }
        replica.beginRead(
            context: context,
            maxHold: deadline?.timeLeft(at: now) ?? maxHold,
            at: now
        )
        return .waiting(.read)
    }

    /// Catches up first, because a 507 promises that nothing was recorded, and another node may have taken the request.
    private mutating func refuseForMemory(
        after catchUp: Read,
        _ replica: inout ReplicaNode,
        _ now: Instant
    ) -> RequestStep {
        hasCaughtUp ? .reply(.unavailable(.memoryFull)) : read(catchUp, &replica, now)
    }

    private mutating func giveUp(
        _ read: Read?,
        _ reason: Unavailability,
        _ replica: inout ReplicaNode,
        _ now: Instant
    ) -> RequestStep {
        read == .existence
            ? undecided(reason, &replica, now)
            : refuseFlow(&replica) ?? refuseAccount(&replica) ?? .reply(.unavailable(reason))
    }

    private mutating func finish(
        _ read: Read,
        shouldMove: Bool = false,
        _ replica: inout ReplicaNode,
        _ now: Instant
    ) -> RequestStep {
        // A timeline may have been queued since its read was confirmed.
        if read == .timeline, !replica.isServing { return .reply(.unavailable(.notServing)) }
        if let step = load(for: read, &replica, now) { return step }
        state = .idle
        if let refusal = refuseFlow(&replica) ?? refuseAccount(&replica) { return refusal }
        switch read {
        case .attempt: return .reply(.attempt(replica.machine.attempt(attempt)))
        case .timeline: return .reply(.timeline(attempt, replica.machine.timeline(attempt)))
        case .level:
            hasCaughtUp = true
            return .restart
        case .existence:
            guard incoming != nil, replica.machine.state(of: attempt) != nil else {
                return notFound(replica)
            }
            hasCaughtUp = true
            return take(shouldMove, &replica, now)
        case .poll:
            if let silence = incoming?.silence(in: replica.machine),
                replica.clusterRoom(at: now) == .enough
            {
                // The caller does not wait for it; if it is lost, the next silence sends it again.
                _ = replica.submit(silence, context: .max, at: now)
            }
            let answer = incoming?.pollAnswer(in: replica.machine)
            return .reply(answer.map { .polled($0) } ?? .notFound(.unknownAttempt))
        }
    }

    // MARK: The log

    /// Answers the callback from the local state, or queues it, or submits it.
    private mutating func take(_ shouldMove: Bool, _ replica: inout ReplicaNode, _ now: Instant)
        -> RequestStep
    {
        let (state, flow) = (replica.machine.state(of: attempt), flowOfEntry(&replica))
        if flows.isLimited {
            incoming?.command.requiredFlow = replica.machine.flow(of: attempt)?.name
        }
        let mayBePIN = incoming?.prepare(in: replica.machine, flow: flow) ?? false
        guard let callback else { return .reply(.unavailable(.undecided)) }
        // An opener never changes. If the ID is forgotten and reused, `notDecidedBefore` stops the callback.
        if let opener = incoming?.requiredOpener, state != nil {
            guard replica.machine.opener(of: attempt) == opener else { return .reply(.notOpener) }
            isOpenerChecked = true
        }
        guard isAuthorized else {
            return shouldMove ? .reply(.unavailable(.undecided)) : read(.existence, &replica, now)
        }
        if let decision = replica.answerLocally(callback) { return .reply(.decided(decision)) }
        // A fraud report is committed first if it can be, so that whatever follows its acknowledgement sees it.
        if state?.isTerminal == true, let late = replica.lateDecision(on: callback),
            !late.answer.acknowledgesFraud || replica.isWithoutQuorum(at: now),
            let step = queue(callback, late, maySubmit: true, &replica, now)
        {
            return step
        }
        if sender == .notification, replica.isWithoutQuorum(at: now),
            let step = queue(callback, nil, &replica, now)
        {
            return step
        }
        if shouldMove { return undecided(.undecided, &replica, now) }
        if replica.openMemory == .exhausted, replica.machine.mayExceedReservation(callback) {
            return refuseForMemory(after: .existence, &replica, now)
        }
        // This node may be behind, but a callback for an attempt that does not exist must write no entry.
        if state == nil, replica.diskRoom != .none || mayBePIN {
            return read(.existence, &replica, now)
        }
        if mayBePIN, callback.entry == nil { return .reply(.unavailable(.notServing)) }
        if incoming?.lacksChecker(in: replica.machine) == true {
            return .reply(.unavailable(.noChecker))
        }
        if replica.clusterRoom(at: now) != .none {
            return submit(.callback(callback), &replica, now)
        }
        // If only this node's disk is full it learns of no decision: the platform's next URL serves the call sooner.
        if sender != .notification, replica.majorityRoom(at: now) != .none {
            return .reply(.unavailable(.diskFull, mayHold: false))
        }
        return undecided(.diskFull, &replica, now)
    }

    private mutating func submit(
        _ command: Command,
        definition: FlowDefinition? = nil,
        as known: RequestID? = nil,
        _ replica: inout ReplicaNode,
        _ now: Instant
    ) -> RequestStep {
        guard !replica.isCutOffByDisk else {
            return undecided(.diskStalled, as: known, &replica, now)
        }
        switch replica.submit(
            command,
            definition: definition,
            as: known,
            context: context,
            heldSince: arrivedAt,
            maxHold: deadline?.timeLeft(at: arrivedAt) ?? maxHold,
            at: now
        ) {
        case .taken(let id):
            incoming?.command.origin.request = id
            // The record may be evicted before the intake needs this.
            incoming?.command.notDecidedBefore = replica.decisionBound(of: attempt)
            state = .committing
            return .waiting(.commit(id))
        case .refused(.tooManyPending): return undecided(.overloaded, as: known, &replica, now)
        case .refused(.tooLarge(let limit)): return .reply(.tooLarge(limit: limit))
        }
    }

    private mutating func committed(
        _ result: Completion.Result,
        _ replica: inout ReplicaNode,
        _ now: Instant
    ) -> RequestStep {
        if let refusal = refuseFlow(&replica) { return refusal }
        switch result {
        case .applied(.refused(.openedDifferently(let differs)))
        where flows.isLimited && differs.contains("flow"):
            // The record may have left memory unchecked, and the other differences would confirm a guessed code.
            return .reply(.refused(.openedDifferently(differs: ["flow"])))
        case .timedOut: return undecided(.undecided, as: callback?.origin.request, &replica, now)
        case .applied(.opened(let isNew, let view)): return .reply(.opened(view, isNew: isNew))
        case .applied(.decided(let decision)): return .reply(.decided(decision))
        case .applied(.dialled(let isNew, let dial)):
            return .reply(.dialled(attempt, dial, isNew: isNew))
        case .applied(.reserved(let permit)):
            guard let callback, let keys = incoming?.keys else {
                return submit(entry: .failed, &replica, now)
            }
            state = .checking
            let deadline = schedule(replica).checkDeadline(at: now)
            return .check(
                CheckOrder(permit: permit, keys: keys, callback: callback, deadline: deadline)
            )
        case .applied(.beingChecked):
            state = .awaitingOtherCheck(until: schedule(replica).endOfWait(at: now))
            return .waiting(.otherCheck)
        case .applied(.refused(let refusal)):
            if let refusal = refuseAccount(&replica) { return refusal }
            // The attempt can record no more, but its calls still need their next step.
            let isFull = [.tooManyCalls, .tooManyCallbacks, .tooManyBytes].contains(refusal.kind)
            return isFull && sender == .liveCall
                ? finish(.poll, &replica, now) : .reply(.refused(refusal))
        case .applied(.flowDefined), .applied(.noted), .applied(.erased), .takenIn, .notTakenIn:
            fatalError("invariant broken: a request completed with \(result)")
        }
    }

    // MARK: Checkers

    private func flowOfEntry(_ replica: inout ReplicaNode) -> FlowDefinition? {
        incoming?.needsFlow(in: replica.machine) == true
            ? Self.knownFlow(of: attempt, in: &replica) : nil
    }

    private mutating func redactPIN(_ replica: inout ReplicaNode) -> Bool {
        let flow = flowOfEntry(&replica)
        return incoming?.redactPIN(in: replica.machine, flow: flow) ?? false
    }

    private func schedule(_ replica: borrowing ReplicaNode) -> CheckSchedule {
        let limit = deadline?.timeLeft(at: arrivedAt) ?? maxHold
        return CheckSchedule(
            arrivedAt: arrivedAt,
            endsAt: replica.holdEnd(of: limit, since: arrivedAt)
        )
    }

    private mutating func submit(
        entry: DigitsEntry,
        error: String = "",
        _ replica: inout ReplicaNode,
        _ now: Instant
    )
        -> RequestStep
    {
        incoming?.command.entry = entry
        incoming?.command.checkError = error
        guard let callback else { return .reply(.unavailable(.undecided)) }
        if replica.isErased(attempt), let decision = replica.answerLocally(callback) {
            return .reply(.decided(decision))
        }
        return submit(.callback(callback), &replica, now)
    }

    private mutating func awaitOtherCheck(
        until end: Instant,
        _ replica: inout ReplicaNode,
        _ now: Instant
    )
        -> RequestStep?
    {
        if let callback, replica.isAtHand(attempt), let decision = replica.answerLocally(callback) {
            return .reply(.decided(decision))
        }
        return now < end ? nil : submit(entry: .completeAgain, &replica, now)
    }

    // MARK: The intake

    /// Handles a request that the log has not decided; `id` is set if a callback was submitted and may still commit.
    private mutating func undecided(
        _ reason: Unavailability,
        as id: RequestID? = nil,
        _ replica: inout ReplicaNode,
        _ now: Instant
    ) -> RequestStep {
        let unavailable = RequestStep.reply(.unavailable(reason))
        if let refusal = refuseFlow(&replica) ?? refuseAccount(&replica) { return refusal }
        incoming?.giveUpAskingAgain()
        let mayBePIN = redactPIN(&replica)
        guard let callback, isAuthorized else { return unavailable }
        if replica.isServing, replica.isAtHand(attempt),
            let known = replica.machine.knownAnswer(to: callback)
        {
            return .reply(.decided(known))
        }
        if let late = replica.lateDecision(on: callback) {
            return queue(callback, late, as: id, &replica, now) ?? unavailable
        }
        if mayBePIN { return unavailable }
        if sender == .notification {
            return queue(callback, nil, as: id, &replica, now)
                ?? .reply(.unavailable(reason == .undecided ? .intakeFull : reason, mayHold: false))
        }
        // The caller may hang up before anybody sends this again.
        guard sender == .liveCall || callback.event == .digits && reason == .undecided else {
            return unavailable
        }
        return queue(callback, nil, as: id, &replica, now) ?? unavailable
    }

    /// - Returns: nil if the intake refuses the callback.
    private mutating func queue(
        _ callback: Callback,
        _ decision: Decision?,
        as id: RequestID? = nil,
        maySubmit: Bool = false,
        _ replica: inout ReplicaNode,
        _ now: Instant
    ) -> RequestStep? {
        let maxHold = deadline?.timeLeft(at: now)
        switch replica.takeIn(callback, as: id, context: context, maxHold: maxHold, at: now) {
        case .refused: return nil
        case .known(let isRepeat): return .reply(.queued(decision?.repeated(if: isRepeat)))
        case .taken(let taken, let isHeld):
            state = .queueing(
                decision?.repeated(if: isHeld),
                id: isHeld ? nil : taken,
                maySubmit: maySubmit
            )
            return .waiting(.intake(taken))
        }
    }

    private mutating func queued(
        _ result: Completion.Result,
        _ decision: Decision?,
        as id: RequestID?,
        maySubmit: Bool,
        _ replica: inout ReplicaNode,
        _ now: Instant
    ) -> RequestStep {
        switch result {
        case .takenIn where decision != nil && !replica.isServing:
            return .reply(.unavailable(.decisionWithdrawn, mayHold: false))
        case .takenIn(let isRepeat): return .reply(.queued(decision?.repeated(if: isRepeat)))
        case .applied: fatalError("invariant broken: the intake completed with \(result)")
        // The client's limit has passed, which says nothing about the disk.
        case .timedOut where deadline?.timeLeft(at: now) == .zero:
            return .reply(.unavailable(.undecided))
        case .notTakenIn, .timedOut:
            // If only this node's disk is in the way, the others can still commit the callback.
            guard let callback, maySubmit, !replica.isCutOffByDisk, !replica.isRetired,
                replica.clusterRoom(at: now) != .none
            else { return .reply(.unavailable(result == .timedOut ? .diskStalled : .intakeFull)) }
            return submit(.callback(callback), as: id, &replica, now)
        }
    }
}

extension Decision {
    fileprivate func repeated(if isRepeat: Bool) -> Decision {
        var decision = self
        if isRepeat { decision.disposition = .repeated }
        return decision
    }
}
