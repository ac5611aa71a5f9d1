import Client
import Digest
import HTTP
import Providers

/// Plivo: forms with signature V3, and XML with absolute URLs.
struct PlivoClient: PlatformClient {
    let name = PlivoProvider.name
    let needsURLToken = false
    private let key: HMACKey

    init(secret: String) { key = HMACKey(algorithm: .sha256, key: Array(secret.utf8)) }

    func request(for event: CallEvent, to link: CallLink, now: UInt64) -> PlatformRequest? {
        var form = [
            ("CallUUID", event.call), ("CallStatus", event.twilioStatus), ("Direction", "outbound"),
            ("From", String(TrialCarrier.callerID.dropFirst())),
            ("To", String(TrialCarrier.handset.dropFirst())),
        ]
        switch event.kind {
        case .first: form.append(("Event", "StartApp"))
        case .gathered(let digits): form += [("Event", "Redirect"), ("Digits", digits)]
        case .redirect: form.append(("Event", "Redirect"))
        case .status(.ringing): form.append(("Event", "Ring"))
        case .status(.ended): form.append(("Event", "Hangup"))
        case .status: return nil
        }
        let nonce = "\(now)"
        let signed = PlivoProvider.signedText(
            path: link.url.path,
            query: (try? Form(query: link.url.query)) ?? Form(pairs: []),
            body: Form(pairs: form),
            nonce: ArraySlice(nonce.utf8)
        )
        let signature = key.authenticate(Array(link.url.origin.utf8) + signed)
        return PlatformRequest(link.url, form: form)
            .adding("X-Plivo-Signature-V3", Base64.string(signature))
            .adding("X-Plivo-Signature-V3-Nonce", nonce)
    }

    func document(_ body: [UInt8], from url: CallURL) throws(DocumentError) -> CallDocument {
        func speech(_ speak: XMLElement) -> CallDocument.Speech {
            speak.name == "Play"
                ? .recording(speak.text) : .init(text: speak.text, language: speak["language"])
        }
        var steps: [CallDocument.Step] = []
        for verb in try XMLElement.parse(body, root: "Response").children {
            switch verb.name {
            case "Speak", "Play": steps.append(.say(speech(verb)))
            case "Wait": steps.append(.pause(seconds: verb.number("length") ?? 1))
            case "Redirect": steps.append(.redirect(CallLink(try url.absolute(verb.text))))
            case "Hangup": steps.append(.hangup)
            case "GetDigits":
                let gather = CallDocument.Gather(
                    prompts: verb.all("Speak", "Play").map(speech),
                    maxDigits: verb.number("numDigits") ?? 99,
                    endsAtHash: (verb["finishOnKey"] ?? "#") == "#",
                    action: CallLink(try url.absolute(verb["action"]))
                )
                steps.append(.gather(gather))
            default: throw verb.unsupported
            }
        }
        return try CallDocument(steps: steps)
    }
}
