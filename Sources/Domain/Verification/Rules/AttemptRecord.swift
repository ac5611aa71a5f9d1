/// A flow's definition as attempts hold it: one object, however many attempts name it.
final class FlowReference: Sendable {
    let definition: FlowDefinition
    /// Counted from 0 in the order in which the log defined them: the same on every replica.
    let number: Int
    /// These three follow from the definition, and every decision needs them.
    let needsPromptBeforeKey: Bool
    let promptLanguage: String
    let plainWords: String

    init(_ definition: FlowDefinition, number: Int) {
        self.definition = definition
        self.number = number
        needsPromptBeforeKey = definition.needsPromptBeforeKey
        promptLanguage = definition.speech(.first).language
        plainWords = definition.provedWords(variables: [])
    }
}

/// What is known of one call of an open attempt.
struct CallRecord: Sendable {
    /// `nil` is a call too: the one of callbacks that name none.
    let id: String?
    var progress: CallProgress = .unseen
    /// It was answered, or digits came from it, whatever happened since.
    var wasAnswered = false
    /// How it ended.
    var status: EndStatus?
    /// The highest sequence number of its accepted progress events.
    var sequence: UInt64?
}

/// How an attempt came to its terminal state; all but the callback outlasts the retention time.
struct Verdict: Hashable, Sendable {
    let moment: Moment
    /// Position of the deciding callback; `nil` when a deadline decided.
    var callback: Int?
    /// The key that reports fraud has rejected it.
    var isFraud = false
    var dialFailure: DialFailure?
    /// The deciding guess has locked the subject; it is stored only through `cause`.
    var locksSubject = false
    /// Its deadline passed while callbacks could not be committed; stored likewise.
    var followsOutage = false
    var cause: OutcomeCause?
}

/// An attempt in memory.
struct AttemptRecord: Sendable {
    let id: AttemptID
    /// Counted from 0 in the order of opening: the same on every replica.
    let ordinal: UInt64
    let flow: FlowReference
    var subject: String
    let expiresInSeconds: UInt32
    var challenge: [UInt8]?
    let maxTries: UInt8
    var targets: [Target]
    let stated: OpenAttempt.Stated
    let opened: Moment
    let expiresAt: LogTime
    /// The calendar's, in milliseconds; 0 below level 6.
    var leadAtOpen: UInt64 = 0
    var origin: Origin
    var openRepeats = RepeatCount()

    var state: AttemptState = .open
    var triesUsed: UInt8 = 0
    /// Digits came that nobody here can judge, since there is no challenge.
    var holdsUnjudgedDigits = false
    /// The newest entry that opened the attempt or was accepted.
    var movedIndex: EntryIndex
    /// When the grace time after the last call's end is over.
    var graceEnds: LogTime?
    /// Position in `calls` of the call that ended last.
    var lastEnded = 0
    var verdict: Verdict?
    /// The calls of an open attempt; a decided one needs them no more.
    var calls: [CallRecord] = []
    /// In log order.
    var callbacks: [CallbackRecord] = []
    /// Bytes of variable length held, for the bound.
    var bytes: Int
    var counts = AttemptView.Counts()
    /// Its retention time is over: all that is left is its outcome, when and where it was decided,
    /// and the final answer.
    var isCompact = false
    /// It is compact, and has lost its verified call and its target too.
    var isErased = false

    /// That of its open; the fields below are `nil` at level 1.
    var level = FeatureLevel.one
    var namedCall: String?
    var codeShape: DigitsShape?
    var proofKey: String?
    /// Fixed by the verifying entry; outlasts the retention time.
    var verifiedCall: String?
    var salt = Salt.zero
    /// Links a subject's attempts, newest first; an erased one keeps it while older ones are not erased.
    var previousOfSubject: AttemptID?
    var keys = KeyState()
    var language: String?
    var variables: [Variable] = []
    /// Its outcome's place in the feed; outlasts the retention time.
    var feedSequence: UInt64?
    var sealedCode: [UInt8]?
    /// `nil` unless Verdict places its calls.
    var dialing: Dialing?
    var checks = Checks()
    /// Has the record passed by address; otherwise each call of a nonmutating method copies it (Swift 6.3).
    private var place: (any Sendable)?

    init(_ open: OpenAttempt, ordinal: UInt64, flow: FlowReference, at moment: Moment) {
        id = open.attempt
        self.ordinal = ordinal
        self.flow = flow
        subject = open.subject
        expiresInSeconds = open.expiresInSeconds
        challenge = open.challenge
        maxTries = open.maxTries
        targets = open.targets
        stated = open.stated
        opened = moment
        expiresAt = moment.time.advanced(bySeconds: open.expiresInSeconds)
        origin = open.origin
        movedIndex = moment.index
        bytes = open.variableBytes
        level = open.level
        namedCall = open.call
        codeShape = open.codeShape
        proofKey = open.proofKey
        salt = open.salt
        keys = KeyState(
            fraudKey: open.fraudKey,
            agentKey: open.agentKey,
            fraudLockSeconds: open.flowLimits.fraudLockSeconds
        )
        language = open.language
        variables = open.variables
        sealedCode = open.sealedCode
        dialing = open.dial.map { Dialing($0, by: open.origin, at: moment) }
    }

    /// For comparisons with a time of receipt.
    var expiryDate: LogTime { expiresAt.back(byMilliseconds: leadAtOpen) }
    var isFraud: Bool { verdict?.isFraud == true }
    var dialFailure: DialFailure? { verdict?.dialFailure }
    var canJudgeDigits: Bool { challenge != nil || flow.definition.checker != nil }
    var triesLeft: UInt8 { maxTries > triesUsed ? maxTries - triesUsed : 0 }

    /// The earlier of expiry and the end of grace, or of the wait for a dialled call; `nil` once decided.
    var deadline: LogTime? {
        guard state == .open else { return nil }
        return min(expiresAt, graceEnds ?? dialDeadline ?? expiresAt, checksDeadline ?? expiresAt)
    }

    /// Decides an open attempt whose deadline has passed.
    ///
    /// Where both deadlines have passed the earlier one decides; on a tie it is the expiry.
    mutating func passDeadline(at moment: Moment) {
        invariant(state == .open, "\(id): a deadline passed in state \(state.name)")
        // A working leader commits a deadline at once. After a call's end, its story is known anyway.
        let isLate =
            graceEnds == nil && moment.time.milliseconds(since: deadline ?? expiresAt) > 1000
        let followsOutage = isLate && attemptRules.explainsOutages
        defer { verdict?.followsOutage = followsOutage }
        if let checksDeadline, checksDeadline == deadline, checksDeadline < expiresAt {
            return decide(.abandoned, at: moment, by: nil)
        }
        if graceEnds == nil, let dialDeadline, dialDeadline < expiresAt {
            return giveUpDialing(at: moment)
        }
        var decided = AttemptState.expired
        if let graceEnds, graceEnds < expiresAt {
            let call = calls[lastEnded]
            decided =
                isMachine(call.id)
                ? .unreachable
                : EventTable.stateAfterGrace(wasAnswered: call.wasAnswered, status: call.status)
        }
        decide(decided, at: moment, by: nil)
    }

    /// Gives the attempt its terminal state, once and for ever.
    mutating func decide(_ terminal: AttemptState, at moment: Moment, by callback: Int?) {
        invariant(
            state == .open && terminal.isTerminal,
            "\(id): \(state.name) -> \(terminal.name) at \(moment.index.number)"
        )
        state = terminal
        verdict = Verdict(moment: moment, callback: callback)
        graceEnds = nil
        calls = []
        settlePendingDial()
    }

    /// Drops all that the retention time was for.
    ///
    /// Not a change of the state: an attempt decided before the mark is read as compact whether its
    /// bytes were dropped or not.
    mutating func dropDetails() {
        guard let verdict, !isCompact else { return }
        subject = ""
        challenge = nil
        namedCall = nil
        codeShape = nil
        salt = .zero
        previousOfSubject = nil
        keys = KeyState(firstFraudReport: keys.firstFraudReport)
        sealedCode = nil
        dialing = nil
        checks = Checks()
        leadAtOpen = 0
        language = nil
        variables = []
        targets = targets.filter { $0.state == state }
        origin = .none
        openRepeats = RepeatCount()
        triesUsed = 0
        holdsUnjudgedDigits = false
        movedIndex = verdict.moment.index
        self.verdict?.callback = nil
        lastEnded = 0
        callbacks = []
        counts = AttemptView.Counts()
        bytes = 0
        isCompact = true
    }

    /// Counts an open of the same meaning.
    mutating func countRepeatedOpen(_ origin: Origin) {
        _ = openRepeats.add(origin, after: self.origin.request)
    }

    /// Where an open of the same attempt means something else; the API's names, sorted.
    ///
    /// What the caller said is compared, not what a node's configuration put beside it: flows by
    /// name, and of the rest only what the caller stated. A definition or a default may have
    /// changed since, or be another one on another node, without the caller's doing.
    func differences(from other: OpenAttempt, flow otherFlow: FlowReference) -> [String] {
        // A comparison would let another client test guesses of the code.
        if attemptRules.comparesOpeners, origin.client != other.origin.client { return ["client"] }
        var names: [String] = []
        if namedCall != other.call { names.append("call") }
        if hasOtherChallenge(than: other, of: otherFlow.definition.kind) {
            names.append("challenge")
        }
        if dialing?.destination.digest != other.dial?.destination.digest { names.append("dial") }
        let changed = stated.symmetricDifference(other.stated)
        if changed.contains(.expiresIn)
            || stated.contains(.expiresIn) && expiresInSeconds != other.expiresInSeconds
        {
            names.append("expires_in")
        }
        if flow !== otherFlow, flow.definition.name != otherFlow.definition.name {
            names.append("flow")
        }
        if language != other.language { names.append("language") }
        if changed.contains(.maxTries) || stated.contains(.maxTries) && maxTries != other.maxTries {
            names.append("max_tries")
        }
        if changed.contains(.proof) { names.append("proof") }
        if subject != other.subject { names.append("subject") }
        if stated.targets(of: targets) != other.stated.targets(of: other.targets) {
            names.append("targets")
        }
        if !variables.elementsEqual(other.variables, by: { $0.hasSameBytes(as: $1) }) {
            names.append("variables")
        }
        return names
    }
}

extension Origin {
    static let none = Origin(
        node: 0,
        region: "",
        receivedAt: WallTime(milliseconds: 0),
        request: RequestID(node: 0, incarnation: 0, sequence: 0)
    )
}

extension OpenAttempt {
    /// What the attempt starts with of its bound on bytes: all that is of variable length.
    var variableBytes: Int {
        attempt.text.utf8.count + subject.utf8.count + (challenge?.count ?? 0)
            + origin.region.utf8.count + targets.reduce(0) { $0 + $1.url.utf8.count }
            + (call?.utf8.count ?? 0) + (fraudKey?.count ?? 0) + (agentKey?.count ?? 0)
            + (language?.utf8.count ?? 0)
            + variables.reduce(0) { $0 + $1.byteCount }
    }
}
