import Client
import Digest
import HTTP
import Providers

/// jambonz: JSON with an HMAC over the time and the body, and lists of verbs.
struct JambonzClient: PlatformClient {
    let name = JambonzProvider.name
    let needsURLToken = true
    private let key: HMACKey

    init(secret: String) { key = HMACKey(algorithm: .sha256, key: Array(secret.utf8)) }

    func request(for event: CallEvent, to link: CallLink, now: UInt64) -> PlatformRequest? {
        let request = PlatformRequest(link.url) { json in
            json.member("call_sid", event.call)
            json.member("direction", "outbound")
            json.member("from", TrialCarrier.callerID)
            json.member("to", TrialCarrier.handset)
            json.member("call_status", event.status == .initiated ? "trying" : event.twilioStatus)
            guard let digits = event.digits else { return }
            json.member("reason", digits.isEmpty ? "timeout" : "dtmfDetected")
            if !digits.isEmpty { json.member("digits", digits) }
        }
        let signature = key.authenticate(Array("\(now / 1000).".utf8) + request.body)
        return request.adding("Jambonz-Signature", "t=\(now / 1000),v1=\(Hex.string(signature))")
    }

    func document(_ body: [UInt8], from url: CallURL) throws(DocumentError) -> CallDocument {
        func speech(_ say: JSONNode) -> CallDocument.Speech {
            if let url = say["url"].text { return .recording(url) }
            return CallDocument.Speech(
                text: say["text"].text ?? "",
                language: say["synthesizer"]["language"].text
            )
        }
        var steps: [CallDocument.Step] = []
        for verb in try JSONNode.list(body) {
            let hook = verb["actionHook"].text
            switch verb["verb"].text {
            case "say", "play": steps.append(.say(speech(verb)))
            case "pause": steps.append(.pause(seconds: verb["length"].number ?? 1))
            case "redirect": steps.append(.redirect(CallLink(try url.absolute(hook))))
            case "dtmf": steps.append(.sendDigits(verb["dtmf"].text ?? ""))
            case "hangup": steps.append(.hangup)
            case "gather":
                let gather = CallDocument.Gather(
                    prompts: [verb["say"], verb["play"]].map(speech).filter { !$0.text.isEmpty },
                    maxDigits: verb["numDigits"].number ?? .max,
                    endsAtHash: verb["finishOnKey"].text == "#",
                    action: CallLink(try url.absolute(hook)),
                    postsSilence: true
                )
                steps.append(.gather(gather))
            default: throw DocumentError("a jambonz verb is not supported")
            }
        }
        return try CallDocument(steps: steps)
    }
}
