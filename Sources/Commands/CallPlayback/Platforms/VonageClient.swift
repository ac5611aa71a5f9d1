import Client
import Digest
import HTTP
import Providers
import Verification

/// Vonage: JSON with a JWT over the body's hash, and NCCOs.
struct VonageClient: PlatformClient {
    let name = VonageProvider.name
    let needsURLToken = true
    let hasFallbackURL = true
    let hasFixedFallbackURL = true
    private let apiKey: String
    private let key: HMACKey

    init(_ credentials: PlatformCredentials.Vonage) {
        apiKey = credentials.apiKey
        key = HMACKey(algorithm: .sha256, key: Array(credentials.secret.utf8))
    }

    func request(for event: CallEvent, to link: CallLink, now: UInt64) -> PlatformRequest? {
        let request = PlatformRequest(link.url) { json in
            json.member("conversation_uuid", "CON-\(event.call)")
            if event.kind == .redirect {
                // A notification has its action's payload, and need not name the call itself.
                json.nested("payload") { $0.member("call", event.call) }
            } else {
                json.member("uuid", event.call)
                json.member("from", String(TrialCarrier.callerID.dropFirst()))
                json.member("to", String(TrialCarrier.handset.dropFirst()))
            }
            if event.kind != .first { json.member("timestamp", milliseconds: event.time) }
            if let status = event.status { json.member("status", Self.word(for: status)) }
            if let digits = event.digits {
                json.nested("dtmf") {
                    $0.member("digits", digits)
                    $0.member("timed_out", digits.isEmpty)
                }
            }
            if let failed = event.failedURL {
                json.member("reason", "Connection closed.")
                json.nested("original_request") {
                    $0.member("url", failed.text)
                    $0.member("type", event.kind == .first ? "answer" : "event")
                }
            }
        }
        let claims = JSONText.bytes(ofObject: {
            $0.member("iat", now / 1000)
            $0.member("jti", "\(event.call)-\(now)")
            $0.member("iss", "Vonage")
            $0.member("payload_hash", Hex.string(SHA256.hash(of: request.body)))
            $0.member("api_key", apiKey)
        })
        let header = Array(#"{"alg":"HS256","typ":"JWT"}"#.utf8)
        let signed = "\(Base64.urlString(header)).\(Base64.urlString(claims))"
        let signature = Base64.urlString(key.authenticate(Array(signed.utf8)))
        return request.adding("Authorization", "Bearer \(signed).\(signature)")
    }

    private static func word(for status: CallStatus) -> String {
        switch status {
        case .initiated: "started"
        case .ringing: "ringing"
        case .answered: "answered"
        case .ended(.completed): "completed"
        case .ended(.busy): "busy"
        case .ended(.noAnswer): "unanswered"
        case .ended(.failed), .ended(.declined): "failed"
        case .ended(.canceled): "cancelled"
        }
    }

    func document(_ body: [UInt8], from url: CallURL) throws(DocumentError) -> CallDocument {
        var steps: [CallDocument.Step] = []
        // A talk action that a key can interrupt belongs to the input action after it.
        var prompts: [CallDocument.Speech] = []
        for action in try JSONNode.list(body) {
            let eventURL = action["eventUrl"].items.first?.text
            switch action["action"].text {
            case "talk", "stream":
                let text = action["text"].text ?? ""
                let speech: CallDocument.Speech =
                    action["action"].text == "stream"
                    ? .recording(action["streamUrl"].items.first?.text)
                    : .init(text: text, language: action["language"].text)
                if text.hasPrefix("<speak>") {
                    steps.append(try pause(ssml: text))
                } else if action["bargeIn"].isTrue {
                    prompts.append(speech)
                } else {
                    steps.append(.say(speech))
                }
            case "notify": steps.append(.redirect(CallLink(try url.absolute(eventURL))))
            case "input":
                let gather = CallDocument.Gather(
                    prompts: prompts,
                    maxDigits: action["dtmf"]["maxDigits"].number ?? 4,
                    endsAtHash: action["dtmf"]["submitOnHash"].isTrue,
                    action: CallLink(try url.absolute(eventURL)),
                    postsSilence: true
                )
                steps.append(.gather(gather))
                prompts = []
            default: throw DocumentError("an NCCO action is not supported")
            }
        }
        guard prompts.isEmpty else { throw DocumentError("bargeIn needs an input action") }
        return try CallDocument(steps: steps)
    }

    private func pause(ssml: String) throws(DocumentError) -> CallDocument.Step {
        let speak = try XMLElement.parse(Array(ssml.utf8), root: "speak")
        guard let time = speak.first("break")?["time"], let seconds = Int(time.dropLast()) else {
            throw DocumentError("SSML other than a break is not supported")
        }
        return .pause(seconds: seconds)
    }
}
