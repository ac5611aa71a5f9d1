/// Whether a carrier has done its part for a call that it has accepted.
package enum DialProgress: Sendable {
    case waiting
    /// The phone has rung, or was busy.
    case reachedPhone
    /// The call has failed before that, or has stayed silent for too long.
    case failed
}

/// What an attempt's callbacks say about the call of one dial.
///
/// Carriers do not repeat a lost status callback, so a call that stays silent for too long is presumed to be over.
struct DialledCall {
    /// Not every silence is recorded: a call may play four prompts and wait four times between two callbacks.
    private static let silences: UInt32 = 4
    private static let promptSeconds: UInt32 = 15

    private let dial: Dial
    private var lastHeardAt: LogTime?
    private var end: (at: LogTime, status: EndStatus?)?
    private var wasAnswered = false
    private var hasRung = false

    init(_ dial: Dial, in callbacks: [CallbackRecord]) {
        self.dial = dial
        for line in callbacks where dial.call != nil && line.call == dial.call && end == nil {
            guard line.event.isOfCall, line.disposition != .mismatched else { continue }
            lastHeardAt = line.at
            if line.event == .ringing { hasRung = true }
            if line.event == .ended || line.status != nil || line.reply == .turnedAway {
                end = (line.at, line.status)
            } else if line.event != .initiated, line.event != .ringing {
                wasAnswered = true
            }
        }
    }

    var hasReported: Bool { lastHeardAt != nil }
    var mayBeOnTheLine: Bool { wasAnswered && end == nil }

    /// Whether its carrier took the request, or may have, without getting through to the phone.
    var hasFailed: Bool {
        dial.status != .refused && !wasAnswered && (!hasReported || end?.status == .failed)
    }

    func progress(in flow: FlowDefinition, at time: LogTime) -> DialProgress {
        if hasRung || wasAnswered { return .reachedPhone }
        // Plivo cancels the calls of an account without credit.
        if let end {
            return end.status == .failed || end.status == .canceled ? .failed : .reachedPhone
        }
        return time < endsAt(in: flow) ? .waiting : .failed
    }

    /// When it has ended, or is presumed to.
    func endsAt(in flow: FlowDefinition) -> LogTime {
        if let end { return end.at }
        let since = lastHeardAt ?? dial.claim?.time ?? dial.asked.time
        guard dial.status != .refused else { return since }
        let quiet = Self.silences * (Self.promptSeconds + UInt32(flow.call?.timeoutSeconds ?? 0))
        return since.advanced(
            bySeconds: wasAnswered
                ? quiet : UInt32(dial.terms.ringSeconds) + flow.rules.dialMarginSeconds
        )
    }
}
