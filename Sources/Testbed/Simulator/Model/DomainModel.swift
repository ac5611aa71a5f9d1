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
        var dials: [Dial.Status]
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
        let isIgnored: Bool
        /// The attempt's, after this callback.
        let state: AttemptState
        let time: UInt64
    }

    struct Attempt {
        var open: OpenAttempt
        let flow: FlowDefinition
        let openedAt: UInt64
        let openIndex: UInt64
        /// What its ID carries, in milliseconds.
        let idTime: UInt64?
        let expiresAt: UInt64
        /// Of log time over the clocks, at the open.
        let lead: UInt64
        var state: AttemptState = .open
        var decidedIndex: UInt64 = 0
        /// Log time of the decision.
        var decidedAt = UInt64.max
        var erasedIndex = UInt64.max
        /// The attempt that its subject had before.
        var previous: AttemptID?
        var tries = 0
        /// Entries that cost no try.
        var incomplete = 0
        var keyPresses = 0
        var isFraud = false
        /// Callbacks whose response had the prompt, and those whose response had the code.
        var prompts: [Callback] = []
        var readings: [Callback] = []
        /// Keys that did not count and were asked for again.
        var askedAgain = 0
        var lateEntries: [[UInt8]?] = []
        var wasLocked = false
        /// Only in a `speak` flow; in `approve` they cost tries.
        var wrongDraws = 0
        /// Both are for flows with a checker.
        var reservations: [Reservation] = []
        var failedChecks = 0
        /// The calls that have reported fraud, in time or not.
        var reporters: [String?] = []
        /// A client has reported fraud, which changes no call's answers.
        var isReportedByClient = false
        /// Empty unless Verdict places its calls.
        var dials: [PlacedDial] = []
        var servedCall: String?
        var dialFailure: DialFailure?
        var passedCall: String?
        var holdsDigits = false
        var graceEnds: UInt64?
        var lastEnded = 0
        var calls: [Call] = []
        var lines: [Line] = []
        /// Oldest first.
        var history: [Snapshot] = []

        var deadline: UInt64? {
            state == .open
                ? min(expiresAt, graceEnds ?? dialDeadline ?? .max, checksDeadline ?? .max) : nil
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
        case dialled(isNew: Bool, dial: UInt8)
        case reserved
        case beingChecked
        case erased(count: UInt32)
        case refused(Refusal)
        case noted
    }

    /// Looked up only: its order differs from process to process.
    var attempts: [AttemptID: Attempt] = [:]
    private var flows: [FlowDigest: FlowDefinition] = [:]
    /// Attempts not decided yet, in the order they were opened.
    private(set) var open: [AttemptID] = []
    /// No deadline passes before, in log time.
    private var soonest = UInt64.max
    /// Attempts that a deadline decided at the newest entry.
    private(set) var passed: [AttemptID] = []
    /// Whether the newest entry opened an attempt whose ID carries a time, and was one's before.
    private(set) var runsAgain = false
    var activations: [(level: FeatureLevel, index: UInt64)] = []
    var level: FeatureLevel { activations.map(\.level).max() ?? .initial }
    /// What the feed and the alerts have to be.
    var decisions: [Decided] = []
    var alerts: [Decided] = []
    /// The newest open that named each call; looked up only.
    private var callOwners: [String: AttemptID] = [:]
    /// Every version of each subject, oldest first; looked up only.
    var subjects: [String: [Subject]] = [:]
    /// The first sequence that each webhook endpoint is owed.
    private(set) var webhookStarts: [String: UInt64] = [:]
    /// The calls that count towards the limits, oldest first.
    var askedCalls: [(number: [UInt8], time: UInt64)] = []
    /// What of the past is kept.
    var kept = Kept()
    private(set) var dates = Dates()
    /// The times that IDs carry, in milliseconds.
    private(set) var times: [AttemptID: UInt64] = [:]

    init(_ plan: WorldPlan) {
        for attempt in plan.attempts { times[attempt.id] = attempt.idTime }
        for attempt in plan.dials.attempts { times[attempt.id] = attempt.idTime }
        for attempt in plan.pins.attempts { times[attempt.id] = attempt.idTime }
        for attempt in plan.upkeep?.attempts ?? [] { times[attempt.id] = attempt.idTime }
    }

    mutating func apply(_ command: Command?, index: UInt64, time: UInt64) -> Expectation {
        runsAgain = false
        dates.pass(time, at: level)
        kept.pass(dates)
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
            kept.pass(dates)
            return .noted
        case .clock(let command):
            dates.apply(command, index: index)
            kept.pass(dates)
            return .noted
        case .dial(let command): return apply(command, index, time)
        case .erase(let erasure): return apply(erasure, index, time)
        case .unlock(let unlock):
            apply(unlock, index, time)
            return .noted
        case .webhook(let command):
            if command.action == .register, webhookStarts[command.name] == nil {
                webhookStarts[command.name] = UInt64(
                    items(of: FeedStream(ofWebhookState: command.name)).count
                )
            }
            return .noted
        case .repeats, .tick, .readmit, .checkDigest, .feedOrigin, .cosigner, nil: return .noted
        }
    }

    /// The first entry from which on a level is active.
    func activation(of level: FeatureLevel) -> UInt64 {
        activations.first { $0.level >= level }?.index ?? .max
    }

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

    // MARK: Opens and dials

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
            expiresAt: time + UInt64(opening.expiresInSeconds) * 1000,
            lead: dates.lead
        )
        if opening.isClientLimited,
            let owner = opening.call.flatMap({ callOwners[$0] }).flatMap({ attempts[$0] }),
            owner.state == .open, owner.open.call == opening.call, owner.flow.name != flow.name,
            owner.open.origin.client != opening.origin.client
        {
            return .refused(.callInUse)
        }
        if let dial = opening.dial,
            let refusal = refusal(ofCallTo: dial.destination, dial.terms, at: time)
                ?? queueRefusal(of: attempt, dial.terms, at: time)
        {
            return .refused(refusal)
        }
        attempt.previous = current(opening.subject)?.newest
        if let refusal = admit(attempt) { return .refused(refusal) }
        if let dial = opening.dial {
            askedCalls.append((dial.destination.digest, time))
            attempt.dials = [PlacedDial(terms: dial.terms, askedIndex: index, askedAt: time)]
        }
        if let call = opening.call { callOwners[call] = opening.attempt }
        attempt.note(index)
        runsAgain = attempt.idTime != nil && attempts[opening.attempt] != nil
        attempts[opening.attempt] = attempt
        soonest = min(soonest, attempt.deadline ?? .max)
        open.append(opening.attempt)
        return .opened(isNew: true)
    }

    private mutating func apply(_ command: DialCommand, _ index: UInt64, _ time: UInt64)
        -> Expectation
    {
        guard var attempt = attempts[command.attempt], !kept.isForgotten(attempt) else {
            return .refused(.unknownAttempt)
        }
        let before = attempt
        let expectation = apply(command, to: &attempt, index, time)
        attempt.note(index)
        attempts[command.attempt] = attempt
        noteChange(from: before, index, time)
        soonest = min(soonest, attempt.deadline ?? .max)
        return expectation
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
        guard var attempt = attempts[id], !kept.isForgotten(attempt) else {
            return .refused(isTooOld(id) ? .tooOld : .unknownAttempt)
        }
        if kept.isCompact(attempt) { return .decided(attempt.answerWithoutDetails(callback)) }
        var callback = callback
        if let expectation = reserve(for: &callback, in: &attempt, index, time) {
            attempts[id] = attempt
            soonest = min(soonest, attempt.deadline ?? .max)
            return expectation
        }
        let subject = limitingSubject(of: attempt, at: time)
        guard let decision = attempts[id]?.receive(callback, of: subject, index, time) else {
            return .refused(.unknownAttempt)
        }
        let hasGuessed = attempts[id]?.hasGuessed(callback, since: attempt, subject) == true
        noteChange(from: attempt, hasGuessed: hasGuessed, index, time)
        if callback.entry == .wrong, decision.disposition == .late {
            countGuess(in: attempt, isWrong: true, index, time)
        }
        soonest = min(soonest, attempts[id]?.deadline ?? .max)
        return .decided(decision)
    }
}
