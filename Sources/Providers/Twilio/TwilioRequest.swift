private import Digest
internal import HTTP
internal import Verification

/// Says what an authentic request of Twilio reports.
///
/// Twilio sends many kinds of request to one URL and names the kind only for call progress, so the others are told
/// by their fields.
struct TwilioRequest {
    private let request: Request
    private let form: Form
    private let call: String
    private let level: FeatureLevel
    private let attempt: AttemptID?

    /// Fields of callbacks about a recording, stream, transcription or conference; Twilio plays no response to them.
    private static let otherSubjects = [
        "RecordingStatus", "StreamEvent", "TranscriptionEvent", "TranscriptionStatus",
        "StatusCallbackEvent", "UnstableSpeechResult",
    ]
    private static let identifiersOfCall = [
        "AccountSid", "ApplicationSid", "CallSid", "ParentCallSid",
    ]

    init(_ request: Request, form: Form, level: FeatureLevel, attempt: AttemptID?)
        throws(CallbackError)
    {
        guard let call = try TwilioProvider.single(form, "CallSid") else {
            throw .malformed(field: "CallSid", detail: "missing")
        }
        guard Token.isValid(call) else {
            throw .malformed(field: "CallSid", detail: "not a call's name")
        }
        self.request = request
        self.form = form
        self.call = String(decoding: call, as: UTF8.self)
        self.level = level
        self.attempt = attempt
    }

    func read() throws(CallbackError) -> NormalizedCallback {
        var callback: NormalizedCallback
        if let source = try text("CallbackSource") {
            guard source == "call-progress-events" else {
                throw .malformed(field: "CallbackSource", detail: "not a kind that is taken")
            }
            callback = try statusCallback()
        } else {
            do {
                callback = try unnamedRequest()
            } catch {
                guard case .malformed(let field, _) = error else { throw error }
                // A caller is on the line: the call is told its current step.
                callback = NormalizedCallback(call: call, event: .poll, wantsDocument: true)
                callback.unreadableField = field
            }
            callback.isLastResort = callback.wantsDocument && isAtFallbackURL
        }
        callback.level = level
        if level > .one { callback.answeredBy = answeredBy }
        return callback
    }

    private var isAtFallbackURL: Bool { form.count("ErrorCode") + form.count("ErrorUrl") > 0 }

    private var answeredBy: AnsweredBy? {
        guard let value = form.first("AnsweredBy") else { return nil }
        if value.starts(with: "machine".utf8) { return .machine }
        return value.elementsEqual("fax".utf8)
            ? .fax : value.elementsEqual("human".utf8) ? .human : nil
    }

    private static func progress(_ status: String) -> (event: EventKind, end: EndStatus?)? {
        switch status {
        case "queued", "initiated": (.initiated, nil)
        case "ringing": (.ringing, nil)
        case "in-progress": (.answered, nil)
        case "completed": (.ended, .completed)
        case "busy": (.ended, .busy)
        case "no-answer": (.ended, .noAnswer)
        case "failed": (.ended, .failed)
        case "canceled": (.ended, .canceled)
        default: nil
        }
    }

    private func statusCallback() throws(CallbackError) -> NormalizedCallback {
        guard let status = try text("CallStatus") else {
            throw .malformed(field: "CallStatus", detail: "missing")
        }
        guard let (event, end) = Self.progress(status) else {
            throw .malformed(field: "CallStatus", detail: "not a status of a call")
        }
        var callback = NormalizedCallback(
            call: call,
            event: event,
            status: end,
            wantsDocument: false
        )
        callback.sequence = try Self.number(form, "SequenceNumber", maxDigits: 18)
        if let text = try text("Timestamp") {
            // RFC 2822 by Twilio's documents; their other products use RFC 3339.
            guard let time = InternetMessageDate.parse(text) ?? RFC3339.parse(text) else {
                throw .malformed(field: "Timestamp", detail: "not a date")
            }
            callback.occurredAt = WallTime(milliseconds: time)
        }
        return callback
    }

    /// A request without `CallbackSource`.
    private func unnamedRequest() throws(CallbackError) -> NormalizedCallback {
        let status = try text("CallStatus")
        var notice = NormalizedCallback(call: call, event: .answered, wantsDocument: false)
        notice.isIgnored = true
        if form.count("RecordingStatus") > 0 { return notice }
        if status == nil, form.count("AnsweredBy") > 0 {
            // Asynchronous machine detection.
            notice.label = "detection"
            notice.isIgnored = level == .one
            return notice
        }
        guard level > .one else { return try documentRequest(try ownQuery() ?? Form(pairs: [])) }
        if Self.otherSubjects.contains(where: { form.count($0) > 0 }) { return notice }
        if let end = status.flatMap(Self.progress)?.end { return lastRequest(end) }
        guard let query = try ownQuery() else {
            var callback = NormalizedCallback(call: call, event: .answered, wantsDocument: true)
            callback.isFallback = true
            let failed = SHA256.hash(of: Array(form.first("ErrorUrl") ?? []))
            callback.label = "fallback-" + Hex.string(Array(failed.prefix(4)))
            return callback
        }
        let callback = try documentRequest(query)
        return callback.event == .answered && status == nil && namesOtherResource
            ? notice : callback
    }

    /// A callback about something else than the call names an event, or the ID of its subject.
    private var namesOtherResource: Bool {
        (0..<form.count).contains {
            let name = String(asciiOnly: form.name($0))
            return name.hasSuffix("Event") || name.hasSuffix("Status")
                || name.hasSuffix("Sid") && !Self.identifiersOfCall.contains(name)
        }
    }

    /// The action of a verb during which the call has ended; a gather's digits still count.
    private func lastRequest(_ end: EndStatus) -> NormalizedCallback {
        guard let query = try? ownQuery(), var entry = try? documentRequest(query),
            entry.digits != nil
        else {
            return NormalizedCallback(call: call, event: .ended, status: end, wantsDocument: false)
        }
        entry.status = end
        return entry
    }

    /// The query of the URL that the call was sent to; `nil` if that URL has failed and is not this attempt's.
    ///
    /// The fallback URL is a fixed one: Twilio requests it where another URL gave it no document, and says which one. The
    /// call goes on from there; without that, the step's digits would be taken for those of the first one.
    private func ownQuery() throws(CallbackError) -> Form? {
        let own: Form
        do throws(FormError) { own = try Form(query: request.query) } catch {
            throw .malformed(field: "query", detail: error.description)
        }
        guard isAtFallbackURL, !["step", "poll", "digest"].contains(where: { own.count($0) > 0 })
        else { return own }
        let url = (try TwilioProvider.single(form, "ErrorUrl") ?? []).prefix {
            $0 != UInt8(ascii: "#")
        }
        let path = url.prefix { $0 != UInt8(ascii: "?") }
        guard ownPaths.contains(where: { path.suffix($0.utf8.count).elementsEqual($0.utf8) }) else {
            return nil
        }
        do throws(FormError) { return try Form(Array(url.dropFirst(path.count + 1))) } catch {
            throw .malformed(field: "ErrorUrl", detail: error.description)
        }
    }

    /// The paths at which the call may have reached this attempt.
    private var ownPaths: [String] {
        let own = String(request.path)
        guard level > .one, let attempt else { return [own] }
        let fixed = "/v1/callbacks/twilio"
        return [own, fixed, "\(fixed)/\(attempt.text)", "/v1/twilio/\(attempt.text)"]
    }

    private func documentRequest(_ query: Form) throws(CallbackError) -> NormalizedCallback {
        let step = try Self.number(query, "step")
        let poll = try Self.number(query, "poll")
        var callback = NormalizedCallback(
            call: call,
            event: .digits,
            sequence: step,
            wantsDocument: true
        )
        callback.hold = query.first("held").flatMap(HoldHistory.init)
        if let digest = try TwilioProvider.single(query, "digest") {
            // A call that was held asks again: the digits are those of its first request.
            guard digest.count == 2 * SHA256.byteCount, poll == nil, let bytes = Hex.decode(digest)
            else { throw .malformed(field: "digest", detail: "not one that was handed out") }
            callback.digitsDigest = bytes
            callback.shape = try Self.number(query, "shape").flatMap {
                DigitsShape(rawValue: UInt8(clamping: $0))
            }
            return callback
        }
        // After a `<Record>`, `Digits` is the key that stopped the recording.
        let isRecording = level > .one && step == nil && form.count("RecordingUrl") > 0
        if let digits = try TwilioProvider.single(form, "Digits"), !digits.isEmpty, poll == nil,
            !isRecording
        {
            guard let shape = DigitsShape(of: digits), digits.allSatisfy(Self.isKey) else {
                throw .malformed(field: "Digits", detail: "not 1 to 32 keys of a telephone")
            }
            callback.digits = Secret(bytes: digits)
            callback.shape = shape
            return callback
        }
        callback.event = poll != nil || step != nil ? .poll : .answered
        callback.sequence = nil
        callback.pollNumber = UInt32(poll ?? 0)
        return callback
    }

    private func text(_ name: String) throws(CallbackError) -> String? {
        try TwilioProvider.single(form, name).map(String.init(asciiOnly:))
    }

    private static func number(_ fields: Form, _ name: String, maxDigits: Int = 9)
        throws(CallbackError) -> UInt64?
    {
        guard let text = try TwilioProvider.single(fields, name) else { return nil }
        guard let number = decimal(text, maxDigits: maxDigits) else {
            throw .malformed(field: name, detail: "not a number")
        }
        return number
    }

    private static func decimal(_ text: ArraySlice<UInt8>, maxDigits: Int) -> UInt64? {
        guard (1...maxDigits).contains(text.count) else { return nil }
        var number: UInt64 = 0
        for byte in text {
            guard byte >= UInt8(ascii: "0"), byte <= UInt8(ascii: "9") else { return nil }
            number = number * 10 + UInt64(byte - UInt8(ascii: "0"))
        }
        return number
    }

    private static func isKey(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "A")...UInt8(ascii: "D"),
            UInt8(ascii: "*"), UInt8(ascii: "#"):
            true
        default: false
        }
    }
}
