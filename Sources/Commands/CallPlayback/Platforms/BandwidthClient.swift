import Client
import Digest
import HTTP
import Providers
import Verification

/// Bandwidth: JSON with HTTP Basic credentials, and BXML whose verbs carry their own credentials.
struct BandwidthClient: PlatformClient {
    let name = BandwidthProvider.name
    let needsURLToken = true
    private let credentials: String

    init(_ account: PlatformCredentials.Bandwidth) {
        credentials = "\(account.username):\(account.password)"
    }

    func request(for event: CallEvent, to link: CallLink, now: UInt64) -> PlatformRequest? {
        let type: String
        var cause: String?
        switch event.kind {
        case .first: type = "answer"
        case .gathered: type = "gather"
        case .redirect: type = "redirect"
        case .status(.ended(let end)): (type, cause) = ("disconnect", Self.cause(of: end))
        case .status: return nil
        }
        let request = PlatformRequest(link.url) { json in
            json.member("eventType", type)
            json.member("eventTime", milliseconds: event.time)
            json.member("callId", event.call)
            json.member("direction", "outbound")
            json.member("from", TrialCarrier.callerID)
            json.member("to", TrialCarrier.handset)
            if let digits = event.digits {
                json.member("digits", digits)
                json.member("terminatingDigit", digits.isEmpty ? "" : "#")
            }
            if let cause { json.member("cause", cause) }
        }
        // The application's credentials are not sent to a verb's URL.
        let isFromVerb = event.kind != .first && event.status == nil
        guard let given = isFromVerb ? link.credentials : credentials else { return request }
        return request.adding("Authorization", "Basic \(Base64.string(Array(given.utf8)))")
    }

    private static func cause(of end: EndStatus) -> String {
        switch end {
        case .completed: "hangup"
        case .busy: "busy"
        case .noAnswer: "timeout"
        case .failed, .declined: "error"
        case .canceled: "cancel"
        }
    }

    func document(_ body: [UInt8], from url: CallURL) throws(DocumentError) -> CallDocument {
        func speech(_ speak: XMLElement) -> CallDocument.Speech {
            if speak.name == "PlayAudio" { return .recording(speak.text) }
            let language = speak["locale"].map { locale in
                String(locale.map { $0 == "_" ? "-" : $0 })
            }
            return CallDocument.Speech(text: speak.text, language: language)
        }
        func link(_ verb: XMLElement, _ prefix: String) throws(DocumentError) -> CallLink {
            var link = CallLink(
                try url.resolve(verb[prefix + "Url"]),
                credentials: verb["username"].map { "\($0):\(verb["password"] ?? "")" }
            )
            if let fallback = verb[prefix + "FallbackUrl"] {
                link.fallbackURL = try url.resolve(fallback)
                link.fallbackCredentials = verb["fallbackUsername"].map {
                    "\($0):\(verb["fallbackPassword"] ?? "")"
                }
            }
            return link
        }
        var steps: [CallDocument.Step] = []
        for verb in try XMLElement.parse(body, root: "Response").children {
            switch verb.name {
            case "SpeakSentence", "PlayAudio": steps.append(.say(speech(verb)))
            case "Pause": steps.append(.pause(seconds: verb.number("duration") ?? 1))
            case "Redirect": steps.append(.redirect(try link(verb, "redirect")))
            case "SendDtmf": steps.append(.sendDigits(verb.text))
            case "Hangup": steps.append(.hangup)
            case "Gather":
                let gather = CallDocument.Gather(
                    prompts: verb.all("SpeakSentence", "PlayAudio").map(speech),
                    maxDigits: verb.number("maxDigits") ?? 50,
                    endsAtHash: verb["terminatingDigits"] == "#",
                    action: try link(verb, "gather"),
                    postsSilence: true
                )
                steps.append(.gather(gather))
            default: throw verb.unsupported
            }
        }
        return try CallDocument(steps: steps)
    }
}
