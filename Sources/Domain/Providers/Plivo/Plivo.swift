internal import Digest
package import HTTP
internal import Verification

/// Plivo XML, with signature V3; V2 covers neither query nor body and is refused.
package struct PlivoProvider: Provider {
    package static let name = "plivo"

    /// Plivo waits 40 s, which is longer than a caller would.
    package let traits = ProviderTraits(
        maxHoldSeconds: 10,
        authentication: .signedURL,
        needsAbsoluteURLs: true,
        takesConnectionOverrides: true
    )
    private let keys: [SigningKey]

    package init(secrets: [Secret]) {
        keys = secrets.map { SigningKey(of: Self.name, .sha256, $0) }
    }

    package func read(_ request: Request, in context: CallbackContext) throws(CallbackError)
        -> CallReport
    {
        // The first is by the account that owns the call, the second by its main account.
        let lists = try ["x-plivo-signature-v3", "x-plivo-signature-ma-v3"]
            .filter { request.headers.count($0) > 0 }.map(request.headers.credential)
        guard !lists.isEmpty else { throw .unauthenticated(.missingHeader) }
        let nonce = try request.headers.credential("x-plivo-signature-v3-nonce")
        let signatures = lists.flatMap { $0.split(separator: UInt8(ascii: ",")) }
            .compactMap { Base64.decode($0.drop { $0 == UInt8(ascii: " ") }) }
        let query = try StepQuery.parse(request)
        let body = request.method == .get ? Form(pairs: []) : try Form(posted: request)
        let tail = Self.signedText(path: request.path, query: query, body: body, nonce: nonce)
        for origin in context.origins {
            guard let signer = keys.signer(of: signatures, over: Array(origin.text.utf8) + tail)
            else { continue }
            var report = try report(
                request.method == .get ? query : body,
                isStep: StepQuery.isHandedOut(query)
            )
            (report.signer, report.origin) = (signer, origin)
            return report
        }
        throw .unauthenticated(.signatureMismatch)
    }

    /// What signature V3 covers after the origin.
    package static func signedText(
        path: Substring,
        query: Form,
        body: Form,
        nonce: ArraySlice<UInt8>
    ) -> [UInt8] {
        func pairs(_ form: Form, between: String) -> [[UInt8]] {
            (0..<form.count).sorted {
                form.name($0) == form.name($1)
                    ? form.value($0).lexicographicallyPrecedes(form.value($1))
                    : form.name($0).lexicographicallyPrecedes(form.name($1))
            }.map { Array(form.name($0)) + between.utf8 + form.value($0) }
        }
        var text = Array(path.utf8)
        if query.count + body.count > 0 { text += "?".utf8 }
        text += pairs(query, between: "=").joined(separator: "&".utf8)
        if query.count > 0, body.count > 0 { text += ".".utf8 }
        text += pairs(body, between: "").joined()
        return text + ".".utf8 + nonce
    }

    private func report(_ form: Form, isStep: Bool) throws(CallbackError) -> CallReport {
        var report = CallReport(
            .other,
            call: try CallReport.call(form.single("CallUUID"), field: "CallUUID")
        )
        let word = try form.text("CallStatus")
        let status: CallStatus? =
            switch word {
            case "timeout": .ended(.noAnswer)
            case "cancel", "cancelled": .ended(.canceled)
            default: word.flatMap(CallStatus.init(twilio:))
            }
        let machine = try form.text("Machine")?.lowercased()
        report.answeredBy = machine == "true" ? .machine : machine == "false" ? .human : nil
        report.isDeclined = (try? form.text("HangupCause")) == "CALL_REJECTED"
        let event = try form.text("Event")
        // A request to a step's URL wants a document, whatever its event.
        switch isStep ? nil : event {
        case "Ring": report.kind = .progress(.ringing)
        case "Hangup": report.kind = .progress(.ended(status?.end ?? .completed))
        case "MachineDetection": report.kind = .detection
        case nil, "StartApp", "Redirect", "GetDigits", "GetInput":
            guard isStep || word == nil || status != nil else { break }
            report.kind = .request
            report.end = status?.end ?? (event == "Hangup" ? .completed : nil)
            // After a `<Record>`, `Digits` is the key that stopped the recording.
            if isStep || form.count("RecordUrl") == 0 {
                report.digits = try form.single("Digits").map { Secret(bytes: $0) }
            }
        default: break
        }
        return report
    }

    package func render(_ script: CallScript) -> Response {
        func speak(_ speech: Speech, _ xml: inout XMLText) {
            if let url = speech.recording { return xml.element("Play", text: url) }
            for text in speech.parts {
                xml.element(
                    "Speak",
                    ["language": speech.language, "voice": speech.voiceName],
                    text: text
                )
            }
        }
        return XMLText.response(script, type: "text/xml; charset=utf-8") { verb, xml in
            switch verb {
            case .say(let speech): speak(speech, &xml)
            case .pause(let seconds): xml.empty("Wait", ["length": "\(seconds)"])
            case .next(let url), .leave(let url):
                xml.element("Redirect", ["method": "POST"], text: url)
            // The create-call request has them.
            case .sendDigits: break
            case .hangup: xml.empty("Hangup")
            case .gather(let gather):
                let timeout = gather.timeout.map { "\($0)" }
                xml.element(
                    "GetDigits",
                    [
                        "action": gather.action, "method": "POST", "numDigits": "\(gather.digits)",
                        "timeout": timeout, "digitTimeout": timeout,
                        "finishOnKey": gather.takesSymbols ? "none" : nil,
                        // Plivo would write the digits to its logs.
                        "log": "false",
                    ]
                ) { if let prompt = gather.prompt { speak(prompt, &$0) } }
            }
        }
    }
}
