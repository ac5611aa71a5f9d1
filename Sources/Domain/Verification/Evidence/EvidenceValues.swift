/// The enum values of one callback, as evidence encodes them.
///
/// Released verifiers refuse a value that they do not know. No switch here has a `default`, so a new case does not
/// compile until it has a stand-in. Never add one to the cases that stand for themselves.
struct EvidenceValues {
    /// In the place of the key, which digits do not have, it tells the agent key from another key press.
    static let agentKeyMark = "agent_key"

    let event: EventKind
    let disposition: Disposition
    let status: EndStatus?
    let outcome: ClaimedOutcome?
    let check: DigitsCheck?
    let answeredBy: AnsweredBy?

    /// `committed` are the callbacks up to the decision: a later one must not change the evidence.
    init(_ line: CallbackRecord, among committed: ArraySlice<CallbackRecord>, _ rules: Rules) {
        let isFrozen = rules.freezesEvidenceValues
        event =
            switch line.event {
            case .initiated, .ringing, .answered, .digits, .poll, .ended, .outcome, .cancel:
                line.event
            // No poll is recorded, so this is unambiguous.
            case .agent: isFrozen ? .poll : .agent
            }
        disposition =
            switch line.disposition {
            case .accepted, .repeated, .mismatched, .late, .contradicted, .stale: line.disposition
            }
        status =
            switch line.status {
            case nil, .completed, .busy, .noAnswer, .failed, .canceled: line.status
            case .declined: isFrozen ? line.status(among: Array(committed)) : .declined
            }
        outcome =
            switch line.outcome {
            case nil, .verified, .rejected: line.outcome
            }
        check =
            switch line.check {
            case nil, .right, .wrong, .incomplete, .duplicate, .locked, .keyPress, .fraud:
                line.check
            case .ignored, .unchecked: nil
            case .wrongDraw: .wrong
            case .loneFraudKey: .incomplete
            case .agentKey: isFrozen ? .keyPress : .agentKey
            }
        answeredBy =
            switch line.answeredBy {
            case nil, .human, .machine, .fax: line.answeredBy
            }
    }
}
