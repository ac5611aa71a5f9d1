internal import HTTP
internal import Text
internal import Verification

/// Says what an authentic request in Twilio's form reports; SignalWire and Telnyx use that form too.
///
/// Twilio sends many kinds of request to one URL and names the kind only for call progress, so the others are told
/// by their fields.
struct TwilioRequest {
    let request: Request
    let form: Form

    /// A request to a step's URL wants a document, whatever other fields it has.
    ///
    /// This parses the query, so conditions ask it last.
    private var isStep: Bool { StepQuery.isHandedOut(request) }

    private var isFromCall: Bool {
        isAtFallbackURL || form.count("Digits") > 0 || isStep
    }

    /// Fields of callbacks about a recording, stream, transcription or conference; Twilio plays no response to them.
    private static let otherSubjects = [
        "RecordingStatus", "StreamEvent", "TranscriptionEvent", "TranscriptionStatus",
        "StatusCallbackEvent", "UnstableSpeechResult",
    ]
    private static let identifiersOfCall = [
        "AccountSid", "ApplicationSid", "CallSid", "ParentCallSid",
    ]

    /// `marksTimeouts` says that the platform sends an empty `FinishedOnKey` after every timeout.
    func read(signer: String, marksTimeouts: Bool = false) throws(CallbackError) -> CallReport {
        var report = CallReport(
            .other,
            call: try CallReport.call(form.single("CallSid"), field: "CallSid")
        )
        report.signer = signer
        if marksTimeouts { report.terminator = .given }
        report.answeredBy = answeredBy
        if let source = try form.text("CallbackSource"), !isStep {
            if source == "call-progress-events" { try readStatusCallback(into: &report) }
            return report
        }
        if isAtFallbackURL { report.failedURL = Array(form.first("ErrorUrl") ?? []) }
        do { try readUnnamed(into: &report) } catch {
            guard case .malformed(let field, _) = error else { throw error }
            report.kind = .request
            report.unreadableField = field
        }
        return report
    }

    private var isAtFallbackURL: Bool { form.count("ErrorCode") + form.count("ErrorUrl") > 0 }

    private var answeredBy: AnsweredBy? {
        guard let value = form.first("AnsweredBy") else { return nil }
        if value.starts(with: "machine".utf8) { return .machine }
        return value.elementsEqual("fax".utf8)
            ? .fax : value.starts(with: "human".utf8) ? .human : nil
    }

    private func readStatusCallback(into report: inout CallReport) throws(CallbackError) {
        guard let word = try form.text("CallStatus") else {
            throw .malformed(field: "CallStatus", detail: "missing")
        }
        guard let status = CallStatus(twilio: word) else { return }
        report.kind = .progress(status)
        report.isDeclined =
            status.end != nil
            && ["SipResponseCode", "SipHangupCause"].contains {
                form.first($0)?.elementsEqual("603".utf8) == true
            }
        report.sequence = try form.number("SequenceNumber", maxDigits: 18)
        report.occurredAt = WallTime(platform: try form.text("Timestamp"))
    }

    /// A request without `CallbackSource`.
    private func readUnnamed(into report: inout CallReport) throws(CallbackError) {
        let status = try form.text("CallStatus")
        if form.count("RecordingStatus") > 0, !isStep { return }
        if status == nil, form.count("AnsweredBy") > 0, !isFromCall {
            report.kind = .detection
            return
        }
        _ = try form.single("ErrorUrl")
        var digits = try form.single("Digits")
        if Self.otherSubjects.contains(where: { form.count($0) > 0 }), !isStep { return }
        // After a `<Record>`, `Digits` is the key that stopped the recording.
        if form.count("RecordingUrl") > 0, try StepQuery.parse(request).count("step") == 0 {
            digits = nil
        }
        if status == nil, digits?.isEmpty != false, !isAtFallbackURL, namesOtherResource,
            !isStep
        {
            return
        }
        report.kind = .request
        report.digits = digits.map { Secret(bytes: $0) }
        if digits != nil, let key = form.first("FinishedOnKey") {
            report.terminator = key.isEmpty ? .missing : .given
        }
        report.end = status.flatMap(CallStatus.init(twilio:))?.end
    }

    /// A callback about something else than the call names an event, or the ID of its subject.
    private var namesOtherResource: Bool {
        (0..<form.count).contains {
            let name = String(asciiOnly: form.name($0))
            return name.hasSuffix("Event") || name.hasSuffix("Status")
                || name.hasSuffix("Sid") && !Self.identifiersOfCall.contains(name)
        }
    }
}
