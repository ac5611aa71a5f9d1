internal import Verification

/// A second, plain implementation of the rules of verification, to hold the real one against.
///
/// It follows `docs/internals/state-machine.md` and shares no code with the state machine. It is fed the
/// committed log once; what every replica says is compared with it.
struct DomainModel {
    /// What is known of an attempt after some entry.
    struct Snapshot: Hashable {
        var index: UInt64
        var state: AttemptState
        var triesLeft: UInt8
        var lines: Int
    }

    struct Call {
        let id: String?
        var rank = 0
        var wasAnswered = false
        var status: EndStatus?
        var sequence: UInt64?
        var isLive: Bool { rank > 0 && rank < 4 }
    }

    struct Line {
        let callback: Callback
        let disposition: Disposition
        let answer: Answer
    }

    struct Attempt {
        let open: OpenAttempt
        let flow: FlowDefinition
        let openedAt: UInt64
        let openIndex: UInt64
        /// What its ID carries, in milliseconds.
        let idTime: UInt64?
        let expiresAt: UInt64
        var state: AttemptState = .open
        var decidedIndex: UInt64 = 0
        /// Log time of the decision.
        var decidedAt = UInt64.max
        var tries = 0
        /// Entries that cost no try.
        var incomplete = 0
        var keyPresses = 0
        var isFraud = false
        var passedCall: String?
        var holdsDigits = false
        var graceEnds: UInt64?
        var lastEnded = 0
        var calls: [Call] = []
        var lines: [Line] = []
        /// Oldest first.
        var history: [Snapshot] = []

        var deadline: UInt64? {
            state == .open ? min(expiresAt, graceEnds ?? .max) : nil
        }
        var triesLeft: UInt8 {
            Int(open.maxTries) > tries ? open.maxTries - UInt8(tries) : 0
        }
        func first(_ key: CallbackKey) -> Line? {
            lines.first { $0.callback.key == key && $0.disposition != .mismatched }
        }
        /// What was known after the entry at `index`.
        func snapshot(at index: UInt64) -> Snapshot? { history.last { $0.index <= index } }
    }

    /// What the model expects a replica to answer to the entry just applied.
    enum Expectation: Hashable {
        case opened(isNew: Bool)
        case decided(Decision)
        case flowDefined
        case refused(Refusal)
        case noted
    }

    /// Looked up only: its order differs from process to process.
    private(set) var attempts: [AttemptID: Attempt] = [:]
    private var flows: [FlowDigest: FlowDefinition] = [:]
    /// Attempts not decided yet, in the order they were opened.
    private var open: [AttemptID] = []
    /// No deadline passes before, in log time.
    private var soonest = UInt64.max
    /// Attempts that a deadline decided at the newest entry.
    private(set) var passed: [AttemptID] = []
    /// Whether the newest entry opened an attempt whose ID carries a time, and was one's before.
    private(set) var runsAgain = false
    /// The entry that activated level 2.
    var activatedAt = UInt64.max
    var level: FeatureLevel { activatedAt == .max ? .one : .newest }
    /// What the feed has to be.
    var decisions: [Decided] = []
    /// Every version of each subject, oldest first; looked up only.
    var subjects: [String: [Subject]] = [:]
    /// The first sequence that each webhook endpoint is owed.
    private(set) var webhookStarts: [String: UInt64] = [:]
    /// What of the past is kept.
    var kept = Kept()
    /// The times that IDs carry, in milliseconds.
    private(set) var times: [AttemptID: UInt64] = [:]

    init(_ attempts: [AttemptPlan]) {
        for attempt in attempts { times[attempt.id] = attempt.idTime }
    }

    mutating func apply(_ command: Command?, index: UInt64, time: UInt64) -> Expectation {
        runsAgain = false
        kept.pass(time)
        defer { kept.note(index) }
        passDeadlines(index, time)
        switch command {
        case .open(let attempt): return apply(attempt, index, time)
        case .callback(let callback): return apply(callback, index, time)
        case .defineFlow(let flow):
            flows[flow.digest] = flows[flow.digest] ?? flow
            return .flowDefined
        case .settings(let settings):
            kept.settings = settings
            kept.pass(time)
            return .noted
        case .unlock(let unlock):
            apply(unlock, index, time)
            return .noted
        case .webhook(let command):
            if command.action == .register, webhookStarts[command.name] == nil {
                webhookStarts[command.name] = UInt64(decisions.count)
            }
            return .noted
        case .repeats, .tick, .readmit, .checkDigest, .feedOrigin, .cosigner, nil: return .noted
        }
    }

    func isFlowKnown(_ digest: FlowDigest) -> Bool { flows[digest] != nil }

    // MARK: Deadlines

    private mutating func passDeadlines(_ index: UInt64, _ time: UInt64) {
        passed.removeAll(keepingCapacity: true)
        guard soonest <= time else { return }
        soonest = .max
        var due: [(UInt64, String, AttemptID)] = []
        for id in open {
            guard let attempt = attempts[id], let deadline = attempt.deadline else { continue }
            guard deadline <= time else {
                soonest = min(soonest, deadline)
                continue
            }
            attempts[id]?.decide(attempt.stateAtDeadline, index, time)
            passed.append(id)
            due.append((deadline, id.text, id))
        }
        for (_, _, id) in due.sorted(by: { ($0.0, $0.1) < ($1.0, $1.1) }) { noteDecision(of: id) }
        open.removeAll { attempts[$0]?.state != .open }
    }

    // MARK: Opens

    private mutating func apply(_ opening: OpenAttempt, _ index: UInt64, _ time: UInt64)
        -> Expectation
    {
        guard let flow = flows[opening.flow] else { return .refused(.unknownFlow) }
        if let attempt = attempts[opening.attempt], !kept.isForgotten(attempt) {
            if kept.isCompact(attempt) { return .refused(.detailsRemoved) }
            let differs = attempt.differences(from: opening, flow)
            return differs.isEmpty
                ? .opened(isNew: false) : .refused(.openedDifferently(differs: differs))
        }
        if isTooOld(opening.attempt) { return .refused(.tooOld) }
        var attempt = Attempt(
            open: opening,
            flow: flow,
            openedAt: time,
            openIndex: index,
            idTime: times[opening.attempt],
            expiresAt: time + UInt64(opening.expiresInSeconds) * 1000
        )
        guard admits(attempt) else { return .refused(.subjectLocked) }
        attempt.note(index)
        runsAgain = attempt.idTime != nil && attempts[opening.attempt] != nil
        attempts[opening.attempt] = attempt
        soonest = min(soonest, attempt.expiresAt)
        open.append(opening.attempt)
        return .opened(isNew: true)
    }

    // MARK: Callbacks

    private mutating func apply(_ callback: Callback, _ index: UInt64, _ time: UInt64)
        -> Expectation
    {
        guard callback.event != .poll else { return .noted }
        let id = callback.attempt
        if let earliest = callback.notDecidedBefore, earliest.milliseconds < kept.marks.forget {
            return .refused(.tooOld)
        }
        guard let attempt = attempts[id], !kept.isForgotten(attempt) else {
            return .refused(isTooOld(id) ? .tooOld : .unknownAttempt)
        }
        if kept.isCompact(attempt) { return .decided(attempt.answerWithoutDetails(callback)) }
        let isLocked = isLockedOut(attempt, at: time)
        guard let decision = attempts[id]?.receive(callback, isLocked: isLocked, index, time) else {
            return .refused(.unknownAttempt)
        }
        noteChange(from: attempt, index, time)
        soonest = min(soonest, attempts[id]?.graceEnds ?? .max)
        return .decided(decision)
    }
}

extension DomainModel.Attempt {
    fileprivate mutating func note(_ index: UInt64) {
        history.append(
            .init(index: index, state: state, triesLeft: triesLeft, lines: lines.count)
        )
    }

    fileprivate var stateAtDeadline: AttemptState {
        guard let graceEnds, graceEnds < expiresAt else { return .expired }
        let call = calls[lastEnded]
        if isMachine(call.id) { return .unreachable }
        return call.wasAnswered || call.status == .completed ? .abandoned : .unreachable
    }

    fileprivate mutating func decide(_ terminal: AttemptState, _ index: UInt64, _ time: UInt64) {
        state = terminal
        decidedIndex = index
        decidedAt = time
        graceEnds = nil
        note(index)
    }

    fileprivate func differences(from other: OpenAttempt, _ otherFlow: FlowDefinition) -> [String] {
        var names: [String] = []
        if open.call != other.call { names.append("call") }
        if open.statedChallenge(in: flow) != other.statedChallenge(in: otherFlow) {
            names.append("challenge")
        }
        if open.expiresInSeconds != other.expiresInSeconds { names.append("expires_in") }
        if flow.name != otherFlow.name { names.append("flow") }
        if open.maxTries != other.maxTries { names.append("max_tries") }
        if open.subject != other.subject { names.append("subject") }
        if open.targets != other.targets { names.append("targets") }
        if open.variables != other.variables { names.append("variables") }
        return names
    }

    /// What a call on the line does next.
    var step: NextStep {
        flow.kind == .confirm || holdsDigits ? .wait(seconds: flow.waitSeconds) : gather
    }

    private var gather: NextStep {
        .gather(
            digits: flow.digits,
            triesLeft: triesLeft,
            step: UInt32(tries + incomplete + keyPresses) + 1
        )
    }

    private func answer(_ next: NextStep, _ index: UInt64) -> Answer {
        Answer(
            attempt: open.attempt,
            state: .open,
            index: EntryIndex(index),
            next: next,
            flow: flow.digest
        )
    }

    fileprivate mutating func receive(
        _ callback: Callback,
        isLocked: Bool,
        _ index: UInt64,
        _ time: UInt64
    )
        -> Decision
    {
        let callback = renamed(callback)
        if let first = first(callback.key) {
            let differs = DomainModel.differences(first.callback, callback)
            guard !differs.isEmpty else {
                return Decision(disposition: .repeated, answer: first.answer)
            }
            let isKnown = lines.contains {
                $0.callback.key == callback.key && $0.disposition == .mismatched
                    && DomainModel.differences($0.callback, callback).isEmpty
            }
            if !isKnown { record(callback, .mismatched, first.answer, index) }
            return Decision(disposition: .mismatched, answer: first.answer, differs: differs)
        }
        let isGuess =
            callback.event == .digits && flow.kind != .confirm && open.challenge != nil
            && !isKeyPress(callback)
        let claim: AttemptState? =
            isLocked && isGuess && !isRelayed(callback) ? .rejected : claim(of: callback)
        if state != .open {
            let disposition: Disposition =
                claim == nil || claim == state ? .late : .contradicted
            record(callback, disposition, terminalAnswer(to: callback), index)
            return Decision(disposition: disposition, answer: terminalAnswer(to: callback))
        }
        if claim == .verified { passedCall = callToPass(callback) }
        isFraud = isFraudKey(callback)
        let before = incomplete
        var (disposition, next) = move(callback, claim, index, time)
        let isMachine = callback.answeredBy == .machine && flow.call?.hangsUpOnMachine == true
        if callback.event == .answered, next != NextStep.none, isMachine || hangsUp(callback.call) {
            next = .hangup
        }
        var answer = next.map { self.answer($0, index) } ?? terminalAnswer(to: callback)
        if open.level > .one {
            answer.variables = open.variables
            if state == .open { answer.publicOrigin = callback.publicOrigin }
            switch answer.next {
            case .gather where isKeyPress(callback):
                answer.prompt = .code
                answer.spokenCode = GeneratedCode(salt: open.salt, length: flow.digits)
            case .gather where callback.event == .digits:
                answer.prompt = incomplete > before ? .incomplete : .retry
            case .gather: answer.prompt = .first
            case .wait: answer.prompt = flow.kind == .code ? .hold : .first
            case .redirect, .hangup, .none: break
            }
        }
        record(callback, disposition, answer, index)
        return Decision(disposition: disposition, answer: answer)
    }

    private mutating func record(
        _ callback: Callback,
        _ disposition: Disposition,
        _ answer: Answer,
        _ index: UInt64
    ) {
        lines.append(.init(callback: callback, disposition: disposition, answer: answer))
        note(index)
    }

    private func claim(of callback: Callback) -> AttemptState? {
        switch callback.event {
        case .outcome: callback.outcome.map { $0 == .verified ? .verified : .rejected }
        case .cancel: .cancelled
        case .digits where isKeyPress(callback): nil
        case .digits: isFraudKey(callback) ? .rejected : isRight(callback) ? .verified : nil
        default: nil
        }
    }

    private func isRight(_ callback: Callback) -> Bool {
        flow.kind != .confirm && callback.digits != nil && callback.digits == open.challenge
    }

    /// - Returns: the disposition and the next step; `nil` stands for the terminal answer.
    private mutating func move(
        _ callback: Callback,
        _ claim: AttemptState?,
        _ index: UInt64,
        _ time: UInt64
    ) -> (Disposition, NextStep?) {
        let known = calls.firstIndex { $0.id == callback.call }
        switch callback.event {
        case .outcome, .cancel:
            guard let claim else { return (.accepted, NextStep.none) }
            decide(claim, index, time)
            return (.accepted, nil)
        case .initiated, .ringing, .answered:
            return progress(callback, known)
        case .digits:
            let call = known ?? addCall(callback)
            calls[call].wasAnswered = true
            if calls[call].rank < 3 {
                calls[call].rank = 3
                graceEnds = nil
            }
            return judge(callback, claim, index, time)
        case .ended:
            let call = known ?? addCall(callback)
            guard calls[call].rank != 4 else { return (.stale, NextStep.none) }
            calls[call].rank = 4
            calls[call].status = callback.status
            lastEnded = call
            if !calls.contains(where: \.isLive), keyPresses == 0 {
                graceEnds = time + UInt64(flow.graceSeconds) * 1000
            }
            return (.accepted, NextStep.none)
        case .poll:
            return (.stale, NextStep.none)
        }
    }

    private mutating func addCall(_ callback: Callback) -> Int {
        calls.append(.init(id: callback.call))
        return calls.count - 1
    }

    private mutating func progress(_ callback: Callback, _ known: Int?)
        -> (Disposition, NextStep?)
    {
        let rank = callback.event == .initiated ? 1 : callback.event == .ringing ? 2 : 3
        let asks = callback.event == .answered
        if let known {
            let call = calls[known]
            var isStale = call.rank > rank || (call.rank == rank && !asks)
            if let sequence = callback.sequence, let highest = call.sequence,
                sequence < highest
            {
                isStale = true
            }
            if isStale { return (.stale, asks && call.isLive ? step : NextStep.none) }
            if call.rank == rank {
                calls[known].raise(callback.sequence)
                return (.accepted, step)
            }
        }
        let call = known ?? addCall(callback)
        calls[call].rank = rank
        if asks { calls[call].wasAnswered = true }
        graceEnds = nil
        calls[call].raise(callback.sequence)
        return (.accepted, asks ? step : NextStep.none)
    }

    private mutating func judge(
        _ callback: Callback,
        _ claim: AttemptState?,
        _ index: UInt64,
        _ time: UInt64
    )
        -> (Disposition, NextStep?)
    {
        if let claim {
            decide(claim, index, time)
            return (.accepted, nil)
        }
        if isKeyPress(callback) {
            keyPresses += 1
            graceEnds = nil
            return (.accepted, gather)
        }
        guard flow.kind != .confirm, open.challenge != nil else {
            if flow.kind == .code { holdsDigits = true }
            return (.accepted, .wait(seconds: flow.waitSeconds))
        }
        if isRelayed(callback) { return (.accepted, gather) }
        if isIncomplete(callback) {
            incomplete += 1
            return (.accepted, gather)
        }
        tries += 1
        if tries >= max(1, Int(open.maxTries)) {
            decide(.rejected, index, time)
            return (.accepted, nil)
        }
        return (.accepted, gather)
    }
}

extension DomainModel.Call {
    fileprivate mutating func raise(_ sequence: UInt64?) {
        guard let sequence else { return }
        self.sequence = max(sequence, self.sequence ?? 0)
    }
}

extension DomainModel {
    /// Fields in which two callbacks mean something else, as the API spells them, sorted.
    static func differences(_ a: Callback, _ b: Callback) -> [String] {
        var names: [String] = []
        if a.call != b.call { names.append("call") }
        if a.channel != b.channel { names.append("channel") }
        if a.digits != b.digits { names.append("digits") }
        if a.event != b.event { names.append("event") }
        if a.outcome != b.outcome { names.append("outcome") }
        if a.provider != b.provider { names.append("provider") }
        if a.sequence != b.sequence { names.append("sequence") }
        if a.status != b.status { names.append("status") }
        return names
    }
}
