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
    /// Set if the open asked for one.
    package var generatedCode: GeneratedCode?
    /// The states whose target came with an earlier proof.
    package var targetsWithProof: [AttemptState] = []
    package var targetsWithEncodedProof: [AttemptState] = []
    /// Verdict dials and asks for a code, but has neither a challenge nor a checker to judge it.
    package var dialsWithoutChallenge = false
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
