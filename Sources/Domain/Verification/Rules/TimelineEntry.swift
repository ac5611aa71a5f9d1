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
