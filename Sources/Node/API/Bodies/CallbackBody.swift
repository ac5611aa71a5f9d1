import Configuration
internal import HTTP
internal import Providers
package import Verification

/// The body of `POST /v1/attempts/{attempt}/callbacks`.
///
/// | event | must have | may have |
/// |---|---|---|
/// | `initiated`, `ringing`, `answered`, `agent` | `call` | |
/// | `ended` | `call` | `status` (`completed`) |
/// | `digits` | `digits`, and a key or `call` and `sequence` | `call`, `sequence` |
/// | `outcome` | `outcome` | `call`; `reason` if it is `rejected` |
/// | `cancel`, `poll` | | `call` |
///
/// All may have `sequence`, `occurred_at` and `channel` (`voice`). A member that does not go with the
/// event is refused and not ignored: an outcome told in an `ended` would be lost without a word.
struct CallbackBody {
    var call: String?
    var event: EventKind
    var sequence: UInt64?
    var occurredAt: WallTime?
    var digits: String?
    var status: EndStatus?
    var outcome: ClaimedOutcome?
    var reason: RejectionReason?
    var channel: String
    let isEmptyEntry: Bool

    static let members = [
        "call", "event", "sequence", "occurred_at", "digits", "status", "outcome", "reason",
        "channel",
    ]
    /// Without its call a report could verify another one, and empty digits are a silence.
    private static let absentIfEmpty = members.filter { $0 != "call" && $0 != "digits" }

    init(_ body: JSONNode) throws(Problem) {
        let object = try StrictObject(
            body,
            members: Self.members,
            absentIfEmpty: Self.absentIfEmpty
        )
        guard let kind = try object.choice("event", named: \EventKind.name) else {
            throw .invalid(field: "event", "is required")
        }
        event = kind
        call = try object.string("call")
        sequence = try object.integer("sequence", expected: "a whole number from 0 to 2^64 - 1")
        digits = try object.string("digits")
        channel = try object.string("channel") ?? "voice"
        if let text = try object.string("occurred_at", expected: CallbackBody.timeForm) {
            guard let milliseconds = RFC3339.parse(text) else {
                throw .invalid(field: "occurred_at", "must be \(CallbackBody.timeForm)")
            }
            occurredAt = WallTime(milliseconds: milliseconds)
        }
        status = try object.choice("status", named: \EndStatus.name)
        outcome = try object.choice("outcome", named: \ClaimedOutcome.name)
        if outcome != .rejected, try object.string("reason") != nil {
            throw .invalid(field: "reason", "is only allowed with the outcome rejected")
        }
        reason = try object.choice("reason", named: \RejectionReason.name)
        // Silence uses no try, and is told the current step.
        isEmptyEntry = event == .digits && digits?.isEmpty == true
        if isEmptyEntry { event = .poll }
        if digits?.isEmpty == true { digits = nil }
    }

    private static let timeForm =
        "an RFC 3339 time with its offset, in the years 1970 to 9999, such as "
        + "2026-11-03T11:04:00+01:00 or 2026-11-03T10:04:00Z"

    /// Whether a call has entered a single key, with or without a final `#`.
    var mayReportFraud: Bool {
        guard call != nil, let digits = digits?.utf8 else { return false }
        return digits.count == 1 || digits.count == 2 && digits.last == UInt8(ascii: "#")
    }

    /// Checks each member by itself and against the event.
    func check(hasKey: Bool) throws(Problem) {
        if let call, !CallID.isValid(call.utf8) {
            throw .invalid(field: "call", "must be \(CallID.form)")
        }
        if let call, UnsetValue.matches(call) { throw .invalid(field: "call", UnsetValue.problem) }
        guard Token.isValid(channel.utf8), channel.utf8.count <= BodyLimits.channelLength else {
            throw .invalid(field: "channel", "must be 1 to 32 characters of A-Z a-z 0-9 . _ : -")
        }
        try checkCall(hasKey: hasKey)
        try checkMember("digits", isThere: digits != nil, goesWith: .digits)
        try checkMember("outcome", isThere: outcome != nil, goesWith: .outcome)
        if status != nil, event != .ended {
            throw .invalid(field: "status", "is only allowed with the event ended")
        }
        if let digits, !BodyLimits.isDigits(digits) {
            throw .invalid(field: "digits", "must be 1 to 32 characters of 0-9 * #")
        }
    }

    private func checkCall(hasKey: Bool) throws(Problem) {
        switch event {
        case .initiated, .ringing, .answered, .ended, .agent:
            guard call != nil else {
                throw .invalid(field: "call", "is required for call progress events")
            }
        case .digits:
            guard !hasKey else { return }
            guard call != nil else {
                throw .invalid(field: "call", BodyReader.withoutKey)
            }
            guard sequence != nil else {
                throw .invalid(
                    field: "sequence",
                    BodyReader.withoutKey + ", to tell one try from the next"
                )
            }
        case .outcome, .cancel, .poll: return
        }
    }

    private func checkMember(
        _ name: String,
        isThere: Bool,
        goesWith kind: EventKind
    ) throws(Problem) {
        if isThere && event != kind {
            throw .invalid(field: name, "is only allowed with the event \(kind.name)")
        }
        if !isThere && event == kind {
            throw .invalid(field: name, "is required for the event \(kind.name)")
        }
    }
}

extension CallbackKey {
    /// A key for a callback that names no call and has no key of its own: its channel stands in the
    /// call's place, so that what two channels claim stays two callbacks.
    ///
    /// Spelt `provider/channel/CHANNEL/EVENT/SEQUENCE`, which no other identity can be.
    ///
    /// - Precondition: `channel` is a valid `Token`.
    package init(provider: String, channel: String, event: EventKind, sequence: UInt64?) {
        let number = sequence.map(String.init) ?? "-"
        self.init(logged: "\(provider)/channel/\(channel)/\(event.name)/\(number)")
    }
}
