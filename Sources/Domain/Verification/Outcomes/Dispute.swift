/// A callback after the decision that claims another outcome.
///
/// It is derived from the attempt's callbacks; `DisputeStream` stores the first of each claim.
package struct Dispute: Hashable, Sendable {
    package let index: EntryIndex
    package var at: LogTime
    /// `outcome`, or `digits` for a right code.
    package let event: EventKind
    package let claimed: AttemptState
    /// The sender; level 1 records none.
    package let client: String?

    /// Many backends cancel whatever the state, and a fraud report raises an alert, so neither is a dispute.
    init?(callback position: Int, of attempt: AttemptRecord) {
        guard attempt.state(before: position).isTerminal else { return nil }
        let line = attempt.callbacks[position]
        let claim = line.check == .right ? .verified : line.outcome?.state
        guard let claim, claim != attempt.state, line.reason != .fraud else { return nil }
        index = line.index
        at = line.at
        event = line.event
        claimed = claim
        client = line.origin.client
    }
}
