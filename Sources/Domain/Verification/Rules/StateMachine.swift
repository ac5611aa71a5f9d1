/// The replicated state machine: attempts, their calls and callbacks, and their outcomes.
///
/// Its state is a pure function of the entries applied: no clock, configuration or random value
/// takes part, so every replica that has applied the same log gives the same answers. The rules
/// stand in `docs/internals/state-machine.md`, and the events × states table in `EventTable`.
///
/// Open attempts are in memory. A decided one may be *settled*: its record lies in the state store, and
/// memory holds where. What names a settled attempt must have it loaded first (`StateMachine+Paging`).
package struct StateMachine: ~Copyable {
    package let limits: VerificationLimits
    /// The hash of the index of settled attempts.
    package let hash: AttemptHash
    /// The newest entry applied; 0 before the first.
    package internal(set) var appliedIndex = EntryIndex(0)
    /// The time of the newest entry applied.
    package internal(set) var time = LogTime(milliseconds: 0)
    package internal(set) var counters = Counters()
    /// What the state has come to, to be compared with the other replicas'.
    package internal(set) var digest = StateDigest()
    /// The first time that this replica's digest was not the one agreed.
    package internal(set) var mismatch: DigestMismatch?
    /// The directory that was last let in for each node, by node.
    package internal(set) var readmissions: [Admission] = []
    /// How long attempts are kept, and what is gone by now.
    package internal(set) var retention = Retention()
    package internal(set) var upkeep = Upkeep()
    package internal(set) var calendar = ClusterCalendar()
    /// Attempts opened so far, forgotten ones included.
    package internal(set) var openedCount: UInt64 = 0
    /// The highest level that was activated.
    package internal(set) var level = FeatureLevel.one
    package internal(set) var feed = Feed()
    /// Fraud reports and locks; it has the origin of `feed`.
    package internal(set) var alerts = Feed()
    var disputes = DisputeStream()
    /// In the order of their registration.
    package internal(set) var webhooks: [WebhookState] = []
    /// The nodes that have published keys, in the order of publication.
    package internal(set) var cosigners: [Cosigner] = []
    package internal(set) var dialLedger = DialLedger()
    package internal(set) var dialChanges = DialChanges()
    package internal(set) var dialQueue = DialQueue()
    package internal(set) var restores = RestoreLedger()
    /// The payload of the newest configuration entry, for checkpoints to carry; no part of the digest.
    package var membership: [UInt8] = []
    /// Collects the attempts that entries decide, unless it is `nil`; no part of the replicated state.
    package var newlyDecided: [AttemptID]?
    /// Collects what metrics count, unless it is `nil`; no part of the replicated state.
    package var observations: [Observation]?

    /// Some flow in the log has a checker.
    package private(set) var hasCheckers = false

    var flows: [FlowDigest: FlowReference] = [:]
    /// By their numbers.
    var flowList: [FlowReference] = []
    var attempts = AttemptSlab()
    var positions = AttemptIndex()
    var deadlines = DeadlineHeap()
    /// The entry that is about to be applied, if some deadlines that it brings were passed already.
    var deadlinesPassedFor: EntryIndex?
    var reporters = RepeatReporters()

    var settled = SettledIndex()
    var indexFile = IndexFileGuard()
    var paging = Paging()
    var index = IndexTable()
    /// Makes the type one that is passed by its address: without it, each call of a method that does not
    /// change the state copies all of it (Swift 6.3).
    private let place: (any Sendable)? = nil

    package init(limits: VerificationLimits = .init(), hash: AttemptHash = AttemptHash(key: 0)) {
        self.limits = limits
        self.hash = hash
    }

    /// When the earliest deadline of an open attempt passes.
    ///
    /// A leader whose clock is past it proposes a tick, so that it passes without traffic too.
    package var nextDeadline: LogTime? {
        deadlines.first.map { restores.expiresAll(of: openedCount) ? time : $0 }
    }

    /// When a leader proposes a tick, unless another entry comes first.
    package var nextTick: LogTime? {
        guard let due = upkeep.next else { return nextDeadline }
        return min(due, nextDeadline ?? due)
    }

    /// Some of the deadlines that the next entry brings have passed: the state is that of no entry.
    package var isBetweenEntries: Bool { deadlinesPassedFor != nil }

    // MARK: Entries

    /// Applies a command: deadlines that have passed at `time` first, then the command.
    ///
    /// - Precondition: `index` is beyond the last one, `time` is not before the last one, and no
    ///   settled attempt that the command names is unloaded.
    package mutating func apply(
        _ command: Command,
        at index: EntryIndex,
        time: LogTime
    ) -> Applied {
        let moment = begin(index, time)
        let applied: Applied
        switch command {
        case .open(let open): applied = apply(open, at: moment)
        case .callback(let callback): applied = apply(callback, at: moment)
        case .dial(let command): applied = apply(command, at: moment)
        case .erase(let erasure): applied = apply(erasure)
        case .defineFlow(let flow): applied = apply(flow)
        case .repeats(let batch):
            apply(batch)
            applied = .noted
        case .tick: applied = .noted
        case .readmit(let readmission):
            note(Admission(readmission, index: index))
            applied = .noted
        case .settings(let settings):
            retention.settings = settings
            retention.advance(to: time, calendar)
            applied = .noted
        case .clock(let command):
            calendar.apply(command, at: time)
            if case .confirm(let date, request: .some) = command { retention.acceptIDs(from: date) }
            retention.advance(to: time, calendar)
            digest.fold(calendar.encode)
            applied = .noted
        case .feedOrigin(let origin):
            feed.origin = feed.origin ?? origin
            applied = .noted
        case .unlock(let unlock):
            apply(unlock)
            applied = .noted
        case .webhook(let command):
            apply(command)
            applied = .noted
        case .cosigner(let cosigner):
            apply(cosigner)
            applied = .noted
        case .checkDigest(let mark):
            check(mark, at: index)
            return .noted
        }
        if case .refused(let refusal) = applied { counters.count(refusal) }
        digest.fold { applied.fold(into: &$0) }
        digest.endEntry(index)
        return applied
    }

    /// Applies an entry that carries no command, such as the one that begins a term: its time
    /// passes, and with it deadlines.
    package mutating func applyNothing(at index: EntryIndex, time: LogTime) {
        _ = begin(index, time)
    }

    /// Applies an activation entry; the level never decreases.
    package mutating func activate(_ wanted: FeatureLevel, at index: EntryIndex, time: LogTime) {
        _ = begin(index, time)
        if !clusterRules.hasFeed { feed.pageSize = limits.feedPage }
        if !clusterRules.hasAlerts, wanted.rules.hasAlerts { alerts.pageSize = limits.feedPage }
        if !clusterRules.hasDisputeStream, wanted.rules.hasDisputeStream {
            disputes = DisputeStream(since: index, pageSize: limits.feedPage)
        }
        if wanted.rules.hasUpkeep { upkeep.start(at: time, every: limits.upkeepSeconds) }
        // Older levels do not tell an erasure that has found nothing.
        let mayHaveErased = !clusterRules.limitsLogAfterErasure && retention.lastErasure != nil
        level = max(level, wanted)
        if mayHaveErased { noteErasedData() }
        let number = level.number
        digest.fold { $0.append(number) }
        digest.endEntry(index)
    }

    /// Applies an entry whose command this version cannot decode: counted, and only its time
    /// passes.
    package mutating func applyUndecodable(at index: EntryIndex, time: LogTime) {
        _ = begin(index, time)
        counters.undecodable += 1
    }

    /// Lets a directory in, in place of the one that the command names.
    ///
    /// Said twice, or so late that another one stands for the node, it changes nothing: else the node would have to
    /// catch up again, or be shut out.
    private mutating func note(_ admission: Admission) {
        var admission = admission
        let replaces = admission.readmission.replaces
        // Once let in it is as any other.
        admission.readmission.replaces = nil
        let node = admission.readmission.node
        if let standing = readmissions.first(where: { $0.readmission.node == node }) {
            let directory = standing.readmission.directory
            if directory == admission.readmission.directory { return }
            if let replaces, directory != replaces { return }
        }
        readmissions.removeAll { $0.readmission.node == admission.readmission.node }
        readmissions.append(admission)
        readmissions.sort { $0.readmission.node < $1.readmission.node }
    }

    /// Compares the digest that was agreed for an earlier entry with the own one, and marks this one.
    private mutating func check(_ agreed: DigestMark?, at index: EntryIndex) {
        if let agreed {
            if let own = digest.mark(at: agreed.index) {
                counters.checkedDigests += 1
                if own != agreed, mismatch == nil {
                    mismatch = DigestMismatch(at: index, agreed: agreed, own: own.digest)
                }
            } else {
                counters.uncheckedDigests += 1
            }
            digest.compared(agreed.index)
        }
        digest.mark(index)
    }

    private mutating func begin(_ index: EntryIndex, _ time: LogTime) -> Moment {
        invariant(
            index > appliedIndex,
            "entry \(index.number) applied after \(appliedIndex.number)"
        )
        invariant(
            time >= self.time,
            "log time ran back: \(self.time.milliseconds) -> \(time.milliseconds)"
        )
        appliedIndex = index
        if clusterRules.hasCalendar { calendar.advance(from: self.time, to: time) }
        self.time = time
        retention.advance(to: time, calendar)
        if clusterRules.hasUpkeep { upkeep.start(at: time, every: limits.upkeepSeconds) }
        upkeep.advance(to: time, every: limits.upkeepSeconds)
        _ = passDeadlines(before: index, time: time, atMost: .max)
        if isBetweenEntries { digest.endEntry(index) }
        deadlinesPassedFor = nil
        return Moment(index: index, time: time)
    }

    /// Passes deadlines that an entry brings, the first ones first, before it is applied.
    ///
    /// After an outage millions may have passed at the first entry that says so, and deciding them at once would take
    /// this node, and all others at the same moment, longer than an election does. What they are decided as does not
    /// depend on how many are decided at a time: the entry's moment is theirs, and their order is the same.
    ///
    /// - Parameters:
    ///   - index: the next entry to be applied, which is committed.
    ///   - time: its time.
    ///   - limit: attempts to decide, at most, but for those with the very same deadline.
    /// - Returns: whether all have passed, and the entry may be applied.
    package mutating func passDeadlines(
        before index: EntryIndex,
        time: LogTime,
        atMost limit: Int
    ) -> Bool {
        let isRestored = restores.expiresAll(of: openedCount)
        let horizon = isRestored ? LogTime(milliseconds: .max) : time
        guard let first = deadlines.first, first <= horizon else { return true }
        invariant(
            deadlinesPassedFor ?? index == index,
            "deadlines passed for entry \(index.number) before the one under way is applied"
        )
        deadlinesPassedFor = index
        let due = deadlines.removeDue(at: horizon, atMost: limit)
        decide(due, isRestored: isRestored, at: Moment(index: index, time: time))
        return deadlines.first.map { $0 > horizon } ?? true
    }

    /// Decides attempts whose deadlines have passed, in order of deadline and attempt ID.
    private mutating func decide(
        _ passed: [DeadlineHeap.Element],
        isRestored: Bool,
        at moment: Moment
    ) {
        var due = passed
        if due.count > 1 {
            due.sort {
                $0.deadline != $1.deadline
                    ? $0.deadline < $1.deadline
                    : attempts[$0.attempt].id < attempts[$1.attempt].id
            }
        }
        for element in due {
            willChange(element.attempt)
            if isRestored {
                attempts[element.attempt].expireAfterRestore(at: moment)
            } else {
                attempts[element.attempt].passDeadline(at: moment)
            }
            if attempts[element.attempt].dialFailure == .noCallback,
                var dial = attempts[element.attempt].dialing?.newest, dial.status == .placed
            {
                (dial.status, dial.detail) = (.unknown, DialLedger.noCallback)
                dialLedger.record(dial, at: moment.time)
            }
            noteDecision(of: element.attempt)
            digest.fold {
                $0.append(text: attempts[element.attempt].id.text)
                attempts[element.attempt].fold(into: &$0)
            }
        }
    }

    mutating func foldAttempt(at position: Int) {
        digest.fold { bytes in attempts.read(position) { $0.fold(into: &bytes) } }
    }

    mutating func noteDecision(of position: Int) {
        if let cause = attempts.read(position, OutcomeCause.of),
            var verdict = attempts[position].verdict
        {
            verdict.cause = cause
            attempts[position].verdict = verdict
        }
        attempts.openOrder.remove(ordinal: attempts[position].ordinal)
        trackDial(of: position)
        measure(position)
        counters.decide(attempts[position].state)
        newlyDecided?.append(attempts[position].id)
        observe(\.decidedEvent, of: position)
        appendToFeed(position)
    }

    // MARK: Commands

    private mutating func apply(_ flow: FlowDefinition) -> Applied {
        if flows[flow.digest] == nil {
            guard flows.count < limits.flows else {
                return .refused(.tooManyFlows(limit: limits.flows))
            }
            define(flow)
        }
        return .flowDefined(flow.digest)
    }

    mutating func define(_ flow: FlowDefinition) {
        let reference = FlowReference(flow, number: flowList.count)
        flows[flow.digest] = reference
        flowList.append(reference)
        if flow.checker != nil { hasCheckers = true }
    }

    private mutating func apply(_ open: OpenAttempt, at moment: Moment) -> Applied {
        guard let flow = flows[open.flow] else { return .refused(.unknownFlow) }
        if let position = find(open.attempt) {
            guard !attempts[position].isCompact else { return .refused(.detailsRemoved) }
            let differs = attempts[position].differences(from: open, flow: flow)
            guard differs.isEmpty else { return .refused(.openedDifferently(differs: differs)) }
            willChange(position)
            attempts[position].countRepeatedOpen(open.origin)
            return .opened(isNew: false, attempts[position].openedView)
        }
        guard !retention.refuses(open.attempt) else { return .refused(.tooOld) }
        // Each open attempt has a deadline, and no other has.
        guard deadlines.count < limits.attempts else {
            return .refused(.tooManyAttempts(limit: limits.attempts))
        }
        guard open.variableBytes <= limits.bytesPerAttempt else {
            return .refused(.tooManyBytes(limit: limits.bytesPerAttempt))
        }
        var record = AttemptRecord(open, ordinal: openedCount, flow: flow, at: moment)
        if open.rules.hasCalendar { record.leadAtOpen = calendar.lead }
        guard !isCallTaken(from: open, flow: flow) else { return .refused(.callInUse) }
        if let dial = open.dial,
            let refusal = refusal(ofCallTo: dial.destination, dial.terms)
                ?? dialQueue.refusal(
                    of: dial.terms,
                    in: flow.definition.name,
                    expiringAt: record.expiresAt,
                    at: time
                )
        {
            return .refused(refusal)
        }
        if let refusal = link(&record, as: open) { return .refused(refusal) }
        if let dial = open.dial { countCall(to: dial.destination, dial.terms) }
        let position = insert(consume record)
        trackDial(of: position)
        if let call = open.call {
            indexCall(call, of: position, takesOver: open.rules.letsOpensTakeCalls)
        }
        attempts.openOrder.insert(position, ordinal: openedCount)
        openedCount += 1
        willChange(position)
        deadlines.set(attempts.read(position) { $0.deadline }, of: position)
        counters.open()
        measure(position)
        foldAttempt(at: position)
        return .opened(isNew: true, attempts.read(position) { $0.openedView })
    }

    private mutating func apply(_ callback: Callback, at moment: Moment) -> Applied {
        guard callback.event != .poll else {
            counters.loggedPolls += 1
            // From level 5 on, a poll in the log reports a silence.
            if callback.rules.explainsOutcomes, let line = lineBeforeNewSilence(callback),
                let position = find(callback.attempt)
            {
                willChange(position)
                attempts[position].callbacks[line].isFollowedBySilence = true
            }
            return .noted
        }
        guard !retention.outlives(callback) else { return .refused(.tooOld) }
        guard let position = find(callback.attempt) else {
            return .refused(retention.refuses(callback.attempt) ? .tooOld : .unknownAttempt)
        }
        if let flow = callback.requiredFlow, flow != attempts[position].flow.definition.name {
            return .refused(.unknownAttempt)
        }
        if attempts.read(position, { $0.isFromOtherAccount(callback) }) {
            return .refused(.unknownAttempt)
        }
        guard !attempts[position].isCompact else {
            let decision = attempts[position].decisionWithoutDetails(callback)
            counters.count(decision.disposition)
            return .decided(decision)
        }
        willChange(position)
        guard callback.event == .digits, attempts[position].flow.definition.checker != nil else {
            return record(callback, in: position, at: moment)
        }
        var entry = callback
        return applyEntry(&entry, to: position, at: moment)
            ?? record(entry, in: position, at: moment)
    }

    private mutating func record(_ callback: Callback, in position: Int, at moment: Moment)
        -> Applied
    {
        let (state, deadline) = attempts.read(position) { ($0.state, $0.deadline) }
        let (tries, standing) = (
            attempts[position].triesUsed, standing(for: callback, at: position)
        )
        let dialStatus = attempts[position].dialing?.newest.status
        defer { noteCallback(at: position, afterDial: dialStatus) }
        let wasReported = attempts.read(position) { $0.fraudReportedAt != nil }
        let newLine = attempts.read(position) { $0.callbacks.count }
        let newCall = newCall(callback.call, of: position)
        switch attempts[position].receive(
            callback,
            at: moment,
            limits: limits,
            standing: standing
        ) {
        case .refused(let refusal):
            // It may still have shown a dial's call.
            if attempts[position].attemptRules.presumesCallEnds,
                attempts[position].deadline != deadline
            {
                deadlines.set(attempts[position].deadline, of: position)
            }
            return .refused(refusal)
        case .decided(let decision, let isCounted):
            if isCounted { counters.count(decision.disposition) }
            if attempts[position].state != state { noteDecision(of: position) }
            if attempts[position].state == .open { measure(position) }
            indexIfNamed(newCall, of: position)
            // The checker has judged the guess, even if the attempt was decided meanwhile.
            let isLateGuess = callback.entry == .wrong && decision.disposition == .late
            let isWrong =
                isLateGuess
                || decision.disposition == .accepted
                    && attempts.read(position) {
                        $0.isWrongGuess(usingTry: $0.triesUsed > tries, standing)
                    }
            if isWrong || state == .open && attempts[position].state == .verified {
                countGuess(of: position, isWrong: isWrong, at: moment)
            }
            if !wasReported, attempts.read(position, { $0.fraudReportedAt != nil }) {
                raise(.fraudReported, for: position, at: moment)
                lockAfterFraud(of: position, at: moment)
                observe({ _ in .fraudReported }, of: position)
            }
            if state.isTerminal, attempts[position].callbacks.count > newLine,
                let dispute = attempts.read(position, { Dispute(callback: newLine, of: $0) })
            {
                observe({ .disputed($0.id, outcome: state, dispute) }, of: position)
                raise(dispute, for: position)
            }
            let newDeadline = attempts.read(position) { $0.deadline }
            if newDeadline != deadline { deadlines.set(newDeadline, of: position) }
            foldAttempt(at: position)
            return .decided(decision)
        }
    }

    private mutating func apply(_ batch: RepeatBatch) {
        let isNew = reporters.accept(batch.request)
        for item in batch.items {
            guard isNew, let position = find(item.attempt), !attempts[position].isCompact,
                let line = attempts[position].position(of: item.key)
            else {
                counters.ignoredRepeats += UInt64(item.count)
                continue
            }
            willChange(position)
            attempts[position].countRepeats(item, of: line)
            counters.count(.repeated, by: UInt64(item.count))
            foldAttempt(at: position)
        }
    }

    // MARK: Reads

    /// The answer to a callback that is known here, without the log.
    ///
    /// - Returns: a `repeated` decision if this key was applied with this meaning, whose answer
    ///   is the same for ever on any node, or what any callback is answered once the attempt's
    ///   details are gone; `nil` if the callback must go through the log, as a mismatch must.
    package func knownAnswer(to callback: Callback) -> Decision? {
        var key = callback.key
        return knownAnswer(to: callback, recordedAs: &key)
    }

    /// Also gives the key under which the timeline has it: further digits at one step have a numbered one.
    package func knownAnswer(to callback: Callback, recordedAs key: inout CallbackKey) -> Decision?
    {
        look(callback.attempt) { record -> Decision? in
            if record.isCompact { return record.decisionWithoutDetails(callback) }
            guard let renamed = record.identified(callback, limits: limits) else {
                return record.repeatedDecision(on: callback)
            }
            key = renamed.key
            return record.repeatedDecision(on: renamed)
        } ?? nil
    }

    /// The answer to a callback that is new here, of an attempt that is decided here: every node gives it
    /// the same answer, whatever comes into the log before it.
    ///
    /// - Returns: `late` or `contradicted`; nil if only the log can say.
    package func lateDecision(on callback: Callback) -> Decision? {
        guard callback.event != .poll else { return nil }
        return look(callback.attempt) { record -> Decision? in
            record.isCompact ? nil : record.lateDecision(on: callback, limits: limits)
        } ?? nil
    }

    /// Whether a callback might leave its attempt open with more events than its open has reserved.
    ///
    /// Right and wrong digits get the same answer, or a refusal that rests on this would be a free guess.
    package func mayExceedReservation(_ callback: Callback) -> Bool {
        let claim = EventTable.claim(
            of: callback.event,
            outcome: callback.outcome,
            digitsAreRight: false
        )
        return look(callback.attempt) {
            $0.state == .open && !$0.hasReservedRoom
                && (claim == nil || $0.position(of: callback.key) != nil)
        } ?? false
    }

    /// The answer to an open that is known here with the same meaning, without the log.
    package func knownAnswer(to open: OpenAttempt) -> AttemptView? {
        look(open.attempt) { record in
            guard !record.isCompact, let flow = flows[open.flow],
                record.differences(from: open, flow: flow).isEmpty
            else { return nil }
            return record.openedView
        } ?? nil
    }

    /// The answer to a poll from this state; `nil` if the attempt is unknown here.
    package func pollAnswer(
        for attempt: AttemptID,
        call: String? = nil,
        isFallback: Bool = false,
        isEntry: Bool = false
    ) -> Answer? {
        look(attempt) {
            $0.currentAnswer(
                to: call,
                isFallback: isFallback,
                isEntry: isEntry,
                isFull: $0.isFull(limits),
                at: level
            )
        }
    }

    /// The callback that has last asked a poll's call for keys; `nil` if there is no silence to record after it.
    package func lineBeforeNewSilence(_ poll: Callback) -> Int? {
        look(poll.attempt) { record -> Int? in
            guard record.state == .open, record.attemptRules.explainsOutcomes,
                let line = record.callbacks.lastIndex(where: {
                    $0.call == poll.call && [.gather, .speak].contains($0.reply)
                })
            else { return nil }
            return record.callbacks[line].isFollowedBySilence
                || record.callbacks[line].reply == .speak ? nil : line
        } ?? nil
    }

    /// Whether a poll may be answered from this state, however far it is behind.
    ///
    /// An outcome is final, but the verified call can still report fraud at another node.
    package func hasFinalAnswer(for attempt: AttemptID, call: String?) -> Bool {
        look(attempt) {
            $0.state.isTerminal && !(call == $0.verifiedCall && $0.mayReportFraud(call))
        } ?? false
    }

    /// The flow definition that an attempt was opened with, whose level is the attempt's.
    package func flow(of attempt: AttemptID) -> FlowDefinition? {
        look(attempt) { $0.flow.definition }
    }

    /// The client that opened an attempt; level 1 records none, and retention removes it.
    package func opener(of attempt: AttemptID) -> String? {
        look(attempt) { $0.origin.client } ?? nil
    }

    /// The entry that opened an attempt; retention removes it.
    package func openIndex(of attempt: AttemptID) -> EntryIndex? {
        look(attempt) { $0.isCompact ? nil : $0.opened.index } ?? nil
    }

    package func codeShape(of attempt: AttemptID) -> DigitsShape? {
        look(attempt) { $0.codeShape } ?? nil
    }

    package func variables(of attempt: AttemptID) -> [Variable] {
        look(attempt) { $0.variables } ?? []
    }

    package func attempt(_ id: AttemptID) -> AttemptView? {
        look(id) { [restores] in restores.view(of: $0) }
    }

    /// Everything recorded for an attempt, in log order.
    package func timeline(_ id: AttemptID) -> [TimelineEntry]? {
        look(id) { $0.timeline }
    }

    package func state(of id: AttemptID) -> AttemptState? {
        look(id) { $0.state }
    }

    package func flow(_ digest: FlowDigest) -> FlowDefinition? { flows[digest]?.definition }

    package func hasFlow(_ digest: FlowDigest) -> Bool { flows[digest] != nil }

    package var flowCount: Int { flows.count }
}

extension AttemptRecord {
    /// What any callback gets once the retention time is over: the committed outcome.
    ///
    /// Nothing is recorded, and which keys came before is not known any more. Whether digits are
    /// right cannot be said: they claim nothing.
    func decisionWithoutDetails(_ callback: Callback) -> Decision {
        let claim = EventTable.claim(
            of: callback.event,
            outcome: callback.outcome,
            digitsAreRight: false
        )
        return Decision(
            disposition: EventTable.disposition(ofClaim: claim, decided: state),
            answer: currentAnswer(
                to: callback.call,
                isFallback: callback.isFallback,
                isEntry: attemptRules.marksTypedEntries && callback.event == .digits,
                at: callback.level
            )
        )
    }
}
