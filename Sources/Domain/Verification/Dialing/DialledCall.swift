/// What an attempt's callbacks say about the call of one dial.
///
/// Carriers do not repeat a lost status callback, so a call that stays silent for too long is presumed to be over.
struct DialledCall {
    /// Not every silence is recorded: a call may play four prompts and wait four times between two callbacks.
    private static let silences: UInt32 = 4
    private static let promptSeconds: UInt32 = 15

    // Each entry makes several of these, so they keep no copy of the dial.
    private let call: String?
    private let isRefused: Bool
    private let ringSeconds: UInt32
    private let startedAt: LogTime
    private var lastHeardAt: LogTime?
    private var endedAt: LogTime?
    private var wasAnswered = false
    private let callbacks: [CallbackRecord]

    init(_ dial: borrowing Dial, in callbacks: [CallbackRecord]) {
        call = dial.call
        isRefused = dial.status == .refused
        ringSeconds = UInt32(dial.terms.ringSeconds)
        startedAt = dial.claim?.time ?? dial.asked.time
        self.callbacks = callbacks
        guard let call else { return }
        for line in callbacks where endedAt == nil {
            guard let own = line.call, own == call else { continue }
            guard line.event.isOfCall, line.disposition != .mismatched else { continue }
            lastHeardAt = line.at
            if line.event == .ended || line.status != nil || line.reply == .turnedAway {
                endedAt = line.at
            } else if line.event != .initiated, line.event != .ringing {
                wasAnswered = true
            }
        }
    }

    /// Deadlines, which every entry computes, do not need it.
    private var result: CallResult {
        call.map { CallResult(of: $0, in: callbacks) } ?? .unknown
    }
    var hasReported: Bool { lastHeardAt != nil }
    var mayBeOnTheLine: Bool { wasAnswered && endedAt == nil }

    /// Whether its carrier took the request, or may have, without getting through to the phone.
    var hasFailed: Bool { !isRefused && (!hasReported || result.isFailure) }

    /// A call that stays silent for too long has failed.
    func result(in flow: FlowDefinition, at time: LogTime) -> CallResult {
        let reported = result
        return reported == .unknown && time >= endsAt(in: flow) ? .failed : reported
    }

    /// When it has ended, or is presumed to.
    func endsAt(in flow: FlowDefinition) -> LogTime {
        if let endedAt { return endedAt }
        let since = lastHeardAt ?? startedAt
        guard !isRefused else { return since }
        let quiet = Self.silences * (Self.promptSeconds + UInt32(flow.call?.timeoutSeconds ?? 0))
        return since.advanced(
            bySeconds: wasAnswered ? quiet : ringSeconds + flow.rules.dialMarginSeconds
        )
    }
}
