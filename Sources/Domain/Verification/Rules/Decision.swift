/// What became of a callback; one of the six of the API, in `Verdict-Disposition`.
package enum Disposition: UInt8, Hashable, Sendable, CaseIterable {
    case accepted = 1
    /// The same key with the same meaning: the first answer again, nothing moves.
    case repeated = 2
    /// The same key with another meaning: nothing moves.
    case mismatched = 3
    /// New, but the attempt was decided before; agrees or says nothing about the outcome.
    case late = 4
    /// New, and claims another outcome than the committed one.
    case contradicted = 5
    /// Older than the progress its call has made.
    case stale = 6

    package var name: String {
        switch self {
        case .accepted: "accepted"
        case .repeated: "repeated"
        case .mismatched: "mismatched"
        case .late: "late"
        case .contradicted: "contradicted"
        case .stale: "stale"
        }
    }

    /// What the sender of an event may know.
    ///
    /// `contradicted` would tell that late digits are right, and late digits use no try.
    package func disclosed(to event: EventKind) -> Disposition {
        event == .digits && self == .contradicted ? .late : self
    }
}

/// What the call does next; follows from the decision alone (design rule 9).
package enum NextStep: Hashable, Sendable {
    case redirect(url: String)
    case hangup
    /// `step` numbers the gather: the URL for its digits carries it, so that the same digits keyed
    /// in twice are two tries and a retry of one of them is none.
    case gather(digits: UInt8, triesLeft: UInt8, step: UInt32)
    case wait(seconds: UInt8)
    case none
}

/// The answer to a callback.
///
/// Equal answers have equal bytes on every platform's wire.
package struct Answer: Hashable, Sendable {
    package var attempt: AttemptID
    package var state: AttemptState
    /// The entry the state comes from: the deciding one once terminal, else this callback's own.
    package var index: EntryIndex
    package var next: NextStep
    /// The flow the attempt was opened with, for the wording of prompts.
    package var flow: FlowDigest
    /// What the call hears with this step.
    ///
    /// Level 1 leaves gathers and waits to the platform's rendering.
    package var prompt: Prompt?
    /// The code has `*` or `#`, so no key may end the gather.
    package var gathersSymbols = false
    /// The checker has failed, so the caller is asked again or told to call later.
    package var isUnchecked = false
    /// Digits of the JSON API answered no prompt, and will never count.
    package var isIgnored = false
    /// Set if `#` may end the gather after this many digits.
    package var minDigits: UInt8?
    /// Whether the call, or the entry without one, has passed; `nil` means no, or not yet.
    package var isCallVerified: Bool?
    /// A fraud report has decided the attempt.
    package var isFraud = false
    /// This call has reported fraud, in time or not.
    package var acknowledgesFraud = false
    /// For a poll: after three silences the call goes to the agent.
    package var offersAgent = false
    /// To be signed and added to the redirect.
    package var proof: Proof?
    /// For the prompts.
    package var variables: [Variable] = []
    /// The call reads this code out.
    package var spokenCode: GeneratedCode?
    /// Set if the gather asks for the digits that are drawn for this call.
    package var drawsForCall: String?
    /// Set if the call has just been answered by a switchboard, and has to key this destination's extension.
    package var switchboard: DialingView?
    /// A dialled call has just been picked up, and hears its first words; needs level 8.
    package var followsPickup = false
    /// That of the callback's first delivery, if its platform needs absolute URLs.
    package var publicOrigin: String?

    package init(
        attempt: AttemptID,
        state: AttemptState,
        index: EntryIndex,
        next: NextStep,
        flow: FlowDigest
    ) {
        self.attempt = attempt
        self.state = state
        self.index = index
        self.next = next
        self.flow = flow
    }
}

package struct Decision: Hashable, Sendable {
    package var disposition: Disposition
    package var answer: Answer
    /// For `mismatched`: the names of the fields that differ, as the API spells them, sorted.
    package var differs: [String]
    /// For `mismatched`: the attempt's state when this content first came.
    package var state: AttemptState?
    package init(disposition: Disposition, answer: Answer, differs: [String] = []) {
        self.disposition = disposition
        self.answer = answer
        self.differs = differs
    }
}

/// Why a command was not carried out.
///
/// It stands in the log but moved nothing.
package enum Refusal: Hashable, Sendable {
    case unknownAttempt
    /// The open names a flow definition that the log does not have; propose it first.
    case unknownFlow
    /// The attempt exists with another meaning; the fields that differ, sorted.
    case openedDifferently(differs: [String])
    case tooManyAttempts(limit: Int)
    case tooManyCalls(limit: Int)
    case tooManyCallbacks(limit: Int)
    case tooManyBytes(limit: Int)
    case tooManyFlows(limit: Int)
    /// Decided so long ago that only its outcome is still known; it cannot be opened again.
    case detailsRemoved
    /// The ID carries a time before which all is forgotten.
    case tooOld
    case subjectLocked(SubjectLock)
    /// The subject has had as many attempts of the flow as it may have until this time.
    case attemptLimit(FlowLimits.Window, until: LogTime)
    /// An open attempt of another client and flow has named the call.
    case callInUse
    /// No further call may be asked for until this time.
    case dialLimit(DialLimit, until: LogTime)
    case dialConflict(DialConflict)
    /// Only a decided attempt can be erased.
    case attemptOpen
}

/// The result of applying one command.
package enum Applied: Hashable, Sendable {
    /// Opened, or opened before with the same meaning (`isNew` false).
    indirect case opened(isNew: Bool, AttemptView)
    indirect case decided(Decision)
    case flowDefined(FlowDigest)
    /// Another call was asked for, now or earlier under the same key.
    case dialled(isNew: Bool, dial: UInt8)
    /// The node that proposed these digits may ask the checker once.
    indirect case reserved(CheckPermit)
    /// Another request about these digits has no result yet.
    case beingChecked
    /// Attempts that had not been erased before.
    case erased(count: UInt32)
    case refused(Refusal)
    /// Ticks, batches of repeats, and settings.
    case noted
}

package struct Outcome: Hashable, Sendable {
    package var state: AttemptState
    package var index: EntryIndex
    package var decidedAt: LogTime
    /// `nil` when a deadline decided.
    package var channel: String?
    package var call: String?
    package var region: String?
    /// The client or platform key of the deciding callback; needs level 7.
    package var client: String?
    /// The one call that may go to the verified target; `nil` if there is none, and at level 1.
    package var verifiedCall: String?
    /// The caller reported fraud.
    package var isFraud = false
    package var dialFailure: DialFailure?
    package var cause: OutcomeCause?
    /// The attempt was open in restored data, so the old cluster may have decided it differently.
    package var isAfterRestore = false
    package init(
        state: AttemptState,
        index: EntryIndex,
        decidedAt: LogTime,
        channel: String?,
        call: String?,
        region: String?
    ) {
        self.state = state
        self.index = index
        self.decidedAt = decidedAt
        self.channel = channel
        self.call = call
        self.region = region
    }
}

/// An attempt as the API shows it.
package struct AttemptView: Hashable, Sendable {
    package struct Counts: Hashable, Sendable {
        package var callbacks: UInt64 = 0
        package var repeated: UInt64 = 0
        package var mismatched: UInt64 = 0
        package var late: UInt64 = 0
        package var contradicted: UInt64 = 0
        package var stale: UInt64 = 0
        package init() {}
    }
    package var attempt: AttemptID
    package var flow: String
    package var subject: String
    package var state: AttemptState
    package var openedAt: LogTime
    package var expiresAt: LogTime
    package var triesLeft: UInt8
    package var outcome: Outcome?
    package var counts: Counts
    /// The retention time is over: only state, outcome and flow are still known.
    package var isCompact = false
    package var isErased = false
    /// That of its open.
    package var level = FeatureLevel.one
    /// Set if the open asked for one.
    package var generatedCode: GeneratedCode?
    /// The states whose target came with an earlier proof.
    package var targetsWithProof: [AttemptState] = []
    /// Whether the open got the built-in flow although it probably meant a configured one.
    package var isFlowMissing = false
    /// The language that its calls hear, if the open asked for one.
    package var language: String?
    package var variables: [Variable] = []
    package var fraudReportedAt: LogTime?
    package var unconfirmedFraudAt: LogTime?
    package var disputes: [Dispute] = []
    /// `nil` unless Verdict places its calls; without dials in the answer to an open.
    package var dialing: DialingView?

    package init(
        attempt: AttemptID,
        flow: String,
        subject: String,
        state: AttemptState,
        openedAt: LogTime,
        expiresAt: LogTime,
        triesLeft: UInt8,
        outcome: Outcome?,
        counts: Counts
    ) {
        self.attempt = attempt
        self.flow = flow
        self.subject = subject
        self.state = state
        self.openedAt = openedAt
        self.expiresAt = expiresAt
        self.triesLeft = triesLeft
        self.counts = counts
        self.outcome = outcome
    }
}

/// One line of an attempt's timeline: a receipt, or a deadline that passed.
package struct TimelineEntry: Hashable, Sendable {
    package enum What: Hashable, Sendable {
        case opened
        case callback(EventKind)
        /// The expiry, or the grace time after the last call's end, passed.
        case deadline
        /// The decision, of which no more is kept: the attempt's retention time is over.
        case decided
        case dial(Dial)
        /// The decision that no carrier takes the call.
        case notPlaced
        /// A try was reserved, and a node may ask the checker.
        case check
    }
    package var index: EntryIndex
    package var at: LogTime
    package var what: What
    package var receivedAt: WallTime?
    package var occurredAt: WallTime?
    package var region: String?
    package var node: UInt32?
    /// The sender of the first delivery.
    package var client: String?
    package var provider: String?
    package var key: CallbackKey?
    package var call: String?
    package var sequence: UInt64?
    package var channel: String?
    package var status: EndStatus?
    package var claimed: ClaimedOutcome?
    package var check: DigitsCheck?
    /// Set if it was asked about these digits.
    package var checker: String?
    package var answeredBy: AnsweredBy?
    package var dialFailure: DialFailure?
    /// For `opened`, the words of the request.
    package var prompt: String?
    package var checkError: String?
    /// Digits for a `code` attempt that was opened without a challenge.
    package var hadNoCode = false
    package var isFollowedBySilence = false
    /// The attempt is meant or verified for another call.
    package var isTurnedAway = false
    /// The call was sent to the agent.
    package var isTransferred = false
    /// Digits that a node received before the expiry, and that were committed after it.
    package var wasReceivedInTime = false
    package var disposition: Disposition?
    package var differs: [String] = []
    /// The next step in the answer to the first delivery; `nil` for a mismatch, which is refused.
    package var answer: NextStep?
    package var stateBefore: AttemptState
    package var stateAfter: AttemptState
    package var repeats: UInt64 = 0
    package var lastRepeatAt: WallTime?

    package init(
        index: EntryIndex,
        at: LogTime,
        what: What,
        stateBefore: AttemptState,
        stateAfter: AttemptState
    ) {
        self.index = index
        self.at = at
        self.what = what
        self.stateBefore = stateBefore
        self.stateAfter = stateAfter
    }
}

/// Bounds of the state machine.
///
/// They are part of the log's meaning: all nodes of a cluster must run with the same ones, so they
/// are constants of a format version, not configuration.
package struct VerificationLimits: Hashable, Sendable {
    /// Attempts that are open at a time; decided ones are not counted.
    package var attempts = 4_000_000
    package var flows = 10_000
    package var callsPerAttempt = 32
    package var callbacksPerAttempt = 256
    package var bytesPerAttempt = 64 * 1024
    /// Items in a page of the feed; the state keeps the value that it was activated with.
    package var feedPage: UInt64 = 256
    package var upkeepSeconds: UInt32 = 86_400
    package init() {}
}
