import Client
import Digest
import HTTP
import Providers

/// Twilio, and SignalWire, Telnyx and `verdict agi`, which use its forms and its XML.
package struct TwiMLClient: PlatformClient {
    private enum Signer: Sendable {
        case hmac(HMACKey, header: String)
        case ed25519(Ed25519.PrivateKey)
    }

    package let name: String
    private let signer: Signer
    private var parties = (from: TrialCarrier.callerID, to: TrialCarrier.handset)
    private var direction = "outbound-api"

    package var needsURLToken: Bool { name == TelnyxProvider.name }
    package var hasFallbackURL: Bool {
        ![TelnyxProvider.name, AsteriskProvider.name].contains(name)
    }

    private init(name: String, secret: String, header: String = "X-Twilio-Signature") {
        self.name = name
        signer = .hmac(HMACKey(algorithm: .sha1, key: Array(secret.utf8)), header: header)
    }

    package init(twilio secret: String) { self.init(name: TwilioProvider.name, secret: secret) }

    package init(asterisk secret: String) { self.init(name: AsteriskProvider.name, secret: secret) }

    package init(
        twilio secret: String,
        from: String,
        to: String,
        direction: String = "outbound-api"
    ) {
        self.init(twilio: secret)
        parties = (from, to)
        self.direction = direction
    }

    init(signalWire secret: String) {
        self.init(name: SignalWireProvider.name, secret: secret, header: "X-SignalWire-Signature")
    }

    init(telnyx key: Ed25519.PrivateKey) {
        name = TelnyxProvider.name
        signer = .ed25519(key)
    }

    package func request(for event: CallEvent, to link: CallLink, now: UInt64) -> PlatformRequest? {
        let form = form(of: event)
        let request = PlatformRequest(link.url, form: form)
        switch signer {
        case .hmac(let key, let header):
            return request.adding(
                header,
                TwilioSignature.sign(url: link.url.text, form: form, key: key)
            )
        case .ed25519(let key):
            let signature = key.sign(Array("\(now / 1000)|".utf8) + request.body)
            return request.adding("Telnyx-Timestamp", "\(now / 1000)")
                .adding("Telnyx-Signature-Ed25519", Base64.string(signature))
        }
    }

    private func form(of event: CallEvent) -> [(String, String)] {
        var form = [
            ("AccountSid", "AC" + String(repeating: "0", count: 32)), ("CallSid", event.call),
            ("CallStatus", event.twilioStatus), ("Direction", direction),
            ("From", parties.from), ("To", parties.to),
        ]
        // The others only make a simulated call look real.
        if name == AsteriskProvider.name { form.removeAll { !$0.0.hasPrefix("Call") } }
        if let digits = event.digits { form.append(("Digits", digits)) }
        if event.isAnsweredByMachine { form.append(("AnsweredBy", "machine_start")) }
        if event.hasTimedOut { form.append(("FinishedOnKey", "")) }
        if let failed = event.failedURL {
            form += [("ErrorCode", "11200"), ("ErrorUrl", failed.text)]
        }
        guard let status = event.status else { return form }
        let time =
            name == TelnyxProvider.name
            ? RFC3339.string(milliseconds: event.time)
            : "\(IMFFixdate.string(secondsSinceEpoch: event.time / 1000).dropLast(3))+0000"
        form += [("CallbackSource", "call-progress-events"), ("Timestamp", time)]
        if name != SignalWireProvider.name {
            let number = [CallStatus.initiated, .ringing, .answered].firstIndex(of: status) ?? 3
            form.append(("SequenceNumber", "\(number)"))
        }
        return form
    }

    package func document(_ body: [UInt8], from url: CallURL) throws(DocumentError) -> CallDocument
    {
        func speech(_ say: XMLElement) -> CallDocument.Speech {
            say.name == "Play"
                ? .recording(say.text)
                : .init(text: say.text, language: say["language"], voice: say["voice"])
        }
        var steps: [CallDocument.Step] = []
        for verb in try XMLElement.parse(body, root: "Response").children {
            switch verb.name {
            case "Play" where verb["digits"] != nil: steps.append(.sendDigits(verb["digits"] ?? ""))
            case "Say", "Play": steps.append(.say(speech(verb)))
            case "Pause": steps.append(.pause(seconds: verb.number("length") ?? 1))
            case "Redirect": steps.append(.redirect(CallLink(try url.resolve(verb.text))))
            case "Hangup": steps.append(.hangup)
            case "Gather":
                // Only Telnyx has a range.
                let limit = name == TelnyxProvider.name ? verb.number("maxDigits") : nil
                let gather = CallDocument.Gather(
                    prompts: verb.all("Say", "Play").map(speech),
                    maxDigits: verb.number("numDigits") ?? limit ?? .max,
                    endsAtHash: (verb["finishOnKey"] ?? "#") == "#",
                    action: CallLink(try url.resolve(verb["action"] ?? "")),
                    timeoutSeconds: verb.number("timeout")
                )
                steps.append(.gather(gather))
            default: throw verb.unsupported
            }
        }
        return try CallDocument(steps: steps)
    }
}
