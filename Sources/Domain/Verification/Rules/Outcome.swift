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
