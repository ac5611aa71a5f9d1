import Digest
import Foundation
import HTTP
import Providers
import Testing
import Verification

/// The sending side of a voice platform: its fields and its credentials.
enum Platform: String, CaseIterable, Sendable {
    case twilio, signalwire, telnyx, vonage, plivo, jambonz, bandwidth, vxml, asterisk

    static let signed = allCases.filter { $0 != .vxml }
    /// Those whose carrier is a vendor's API that takes callback URLs.
    static let hosted = signed.filter { $0 != .asterisk }
    static let withURLToken: [Platform] = [.telnyx, .vonage, .jambonz, .bandwidth, .vxml]
    static let secret = "the-platform-secret-0001"
    static let seconds: UInt64 = 1_767_225_600

    enum Message: Sendable {
        /// The call's first request.
        case answer
        /// A request to the target of a redirect.
        case proceed
        case keys(String)
        /// A status callback with the platform's own word.
        case status(String)
        case hangUp
        /// A request for a document after the caller has hung up.
        case afterHangUp
        /// A callback about a recording or a stream.
        case otherSubject
        case machine
        case fallback(failed: String)
    }

    func provider(secrets: [String] = [secret]) throws -> any Provider {
        let keys = secrets.map { Secret($0) }
        switch self {
        case .twilio: return try TwilioProvider(secrets: keys)
        case .signalwire: return SignalWireProvider(secrets: keys)
        case .telnyx:
            return TelnyxProvider(publicKeys: try secrets.map { try Self.key($0).publicKey })
        case .vonage: return VonageProvider(secrets: ["a1b2c3d": keys])
        case .plivo: return PlivoProvider(secrets: keys)
        case .jambonz: return JambonzProvider(secrets: keys)
        case .bandwidth: return BandwidthProvider(passwords: ["user": keys])
        case .vxml: return VoiceXMLProvider()
        case .asterisk: return AsteriskProvider(secrets: keys)
        }
    }

    /// The platform's status words and their meanings.
    var statuses: [String: CallStatus] {
        let twilio: [String: CallStatus] = [
            "initiated": .initiated, "ringing": .ringing, "in-progress": .answered,
            "completed": .ended(.completed), "busy": .ended(.busy), "failed": .ended(.failed),
            "no-answer": .ended(.noAnswer), "canceled": .ended(.canceled),
        ]
        switch self {
        case .twilio, .signalwire, .telnyx, .asterisk: return twilio
        case .vonage:
            return [
                "started": .initiated, "ringing": .ringing, "answered": .answered,
                "completed": .ended(.completed), "busy": .ended(.busy),
                "timeout": .ended(.noAnswer), "unanswered": .ended(.noAnswer),
                "failed": .ended(.failed), "rejected": .ended(.failed),
                "cancelled": .ended(.canceled),
            ]
        case .plivo:
            return [
                "ringing": .ringing, "completed": .ended(.completed), "busy": .ended(.busy),
                "no-answer": .ended(.noAnswer), "timeout": .ended(.noAnswer),
                "failed": .ended(.failed), "cancel": .ended(.canceled),
            ]
        case .jambonz:
            return [
                "trying": .initiated, "ringing": .ringing, "early-media": .ringing,
                "completed": .ended(.completed), "busy": .ended(.busy),
                "no-answer": .ended(.noAnswer), "failed": .ended(.failed),
            ]
        case .bandwidth:
            return [
                "hangup": .ended(.completed), "busy": .ended(.busy), "timeout": .ended(.noAnswer),
                "cancel": .ended(.canceled), "rejected": .ended(.busy), "error": .ended(.failed),
            ]
        case .vxml: return ["hangup": .ended(.completed)]
        }
    }

    func fields(_ message: Message, call: String) -> [String: Any] {
        var fields: [String: Any]
        switch self {
        case .twilio, .signalwire, .telnyx, .asterisk:
            fields = twilioFields(message)
            fields["AccountSid"] = Example.account
            fields["CallSid"] = call
        case .vonage:
            fields = vonageFields(message)
            fields["uuid"] = call
        case .plivo:
            fields = plivoFields(message)
            fields["CallUUID"] = call
        case .jambonz:
            fields = jambonzFields(message)
            fields["call_sid"] = call
            fields["direction"] = "outbound"
        case .bandwidth:
            fields = bandwidthFields(message)
            fields["callId"] = call
        case .vxml:
            switch message {
            case .answer: fields = ["call": call]
            case .keys(let keys): fields = ["digits": keys]
            case .proceed: fields = [:]
            default: fields = ["call": call, "event": "hangup"]
            }
        }
        // Platforms add fields without notice.
        fields["Novelty"] = "é & <more>"
        return fields
    }

    private func twilioFields(_ message: Message) -> [String: Any] {
        switch message {
        case .answer, .proceed: ["CallStatus": "in-progress"]
        case .keys(let keys): ["CallStatus": "in-progress", "Digits": keys]
        case .status(let word):
            ["CallStatus": word, "CallbackSource": "call-progress-events", "SequenceNumber": "3"]
        case .hangUp: twilioFields(.status("completed"))
        case .afterHangUp: ["CallStatus": "completed", "DialCallStatus": "completed"]
        case .otherSubject: ["StreamEvent": "stream-stopped", "StreamSid": "MZ1"]
        case .machine: ["AnsweredBy": "machine_start"]
        case .fallback(let url):
            ["CallStatus": "in-progress", "ErrorCode": "11200", "ErrorUrl": url]
        }
    }

    private func vonageFields(_ message: Message) -> [String: Any] {
        switch message {
        case .answer, .proceed: [:]
        case .keys(let keys): ["dtmf": ["digits": keys]]
        case .status(let word): ["status": word, "duration": "7"]
        case .hangUp, .afterHangUp: vonageFields(.status("completed"))
        case .otherSubject: ["recording_uuid": "r-1"]
        case .machine: ["status": "machine"]
        case .fallback(let url): ["reason": "Connection closed.", "original_request": ["url": url]]
        }
    }

    private func plivoFields(_ message: Message) -> [String: Any] {
        switch message {
        case .answer: ["Event": "StartApp", "CallStatus": "in-progress"]
        case .proceed, .fallback: ["Event": "Redirect", "CallStatus": "in-progress"]
        case .keys(let keys): ["Event": "Redirect", "CallStatus": "in-progress", "Digits": keys]
        case .status("ringing"): ["Event": "Ring", "CallStatus": "ringing"]
        case .status(let word) where statuses[word] == nil: ["CallStatus": word]
        case .status(let word): ["Event": "Hangup", "CallStatus": word]
        case .hangUp: plivoFields(.status("completed"))
        case .afterHangUp: ["Event": "Redirect", "CallStatus": "completed"]
        case .otherSubject: ["Event": "StopStream"]
        case .machine: ["Event": "MachineDetection", "Machine": "true"]
        }
    }

    private func jambonzFields(_ message: Message) -> [String: Any] {
        switch message {
        case .answer, .proceed, .fallback: ["call_status": "in-progress"]
        case .keys(let keys): ["call_status": "in-progress", "digits": keys]
        case .status(let word): ["call_status": word]
        case .hangUp: ["call_status": "completed"]
        case .afterHangUp: ["call_status": "completed", "dial_call_status": "completed"]
        case .otherSubject: ["type": "amd_stopped"]
        case .machine: ["type": "amd_machine_detected"]
        }
    }

    private func bandwidthFields(_ message: Message) -> [String: Any] {
        switch message {
        case .answer: ["eventType": "answer"]
        case .proceed, .fallback: ["eventType": "redirect"]
        case .keys(let keys): ["eventType": "gather", "digits": keys, "terminatingDigit": "#"]
        case .status(let word) where statuses[word] == nil: ["eventType": word]
        case .status(let word): ["eventType": "disconnect", "cause": word]
        case .hangUp, .afterHangUp: bandwidthFields(.status("hangup"))
        case .otherSubject: ["eventType": "recordingAvailable"]
        case .machine:
            [
                "eventType": "machineDetectionComplete",
                "machineDetectionResult": ["value": "answering-machine"],
            ]
        }
    }

    /// A signed `POST`; `login` is the `user:password` that a document gave for the URL.
    func request(
        _ fields: [String: Any],
        to url: String,
        secret: String = secret,
        login: String? = nil
    ) throws -> Request {
        let (origin, target) = try Example.split(url)
        let isJSON = [Platform.vonage, .jambonz, .bandwidth].contains(self)
        let form = fields.map { ($0.key, "\($0.value)") }.sorted { $0.0 < $1.0 }
        let body = try isJSON ? Self.json(fields) : Example.encode(form)
        var request = Request(method: .post, target: target, body: body)
        var headers = [
            "Content-Type": isJSON ? "application/json" : "application/x-www-form-urlencoded"
        ]
        let key = HMACKey(algorithm: .sha256, key: Array(secret.utf8))
        switch self {
        case .twilio, .signalwire, .asterisk:
            headers[self == .signalwire ? "X-signalwire-Signature" : "X-twilio-Signature"] =
                TwilioSignature.sign(
                    url: url,
                    form: form,
                    authToken: secret
                )
        case .telnyx:
            headers["Telnyx-Timestamp"] = "\(Self.seconds)"
            headers["Telnyx-Signature-Ed25519"] = Base64.string(
                try Self.key(secret).sign(Array("\(Self.seconds)|".utf8) + body)
            )
        case .vonage:
            let claims = try Self.json([
                "iss": "Vonage", "iat": Int(Self.seconds), "api_key": "a1b2c3d",
                "payload_hash": Hex.string(SHA256.hash(of: body)),
            ])
            let text = [Array(#"{"alg":"HS256"}"#.utf8), claims].map(Base64.urlString)
                .joined(separator: ".")
            let signature = Base64.urlString(key.authenticate(Array(text.utf8)))
            headers["Authorization"] = "Bearer \(text).\(signature)"
        case .plivo:
            let text = PlivoProvider.signedText(
                path: request.path,
                query: try Form(query: request.query),
                body: Form(pairs: form),
                nonce: ArraySlice("12345".utf8)
            )
            headers["X-Plivo-Signature-V3-Nonce"] = "12345"
            headers["X-Plivo-Signature-V3"] = Base64.string(
                key.authenticate(Array(origin.text.utf8) + text)
            )
        case .jambonz:
            let signature = Hex.string(key.authenticate(Array("\(Self.seconds).".utf8) + body))
            headers["Jambonz-Signature"] = "t=\(Self.seconds),v1=\(signature)"
        case .bandwidth:
            headers["Authorization"] =
                "Basic " + Base64.string(Array((login ?? "user:\(secret)").utf8))
        case .vxml: break
        }
        request.headers = Headers(headers.sorted { $0.key < $1.key }.map { ($0.key, $0.value) })
        return request
    }

    private static func json(_ fields: [String: Any]) throws -> [UInt8] {
        Array(try JSONSerialization.data(withJSONObject: fields, options: .sortedKeys))
    }

    private static func key(_ secret: String) throws -> Ed25519.PrivateKey {
        try #require(Ed25519.PrivateKey(seed: SHA256.hash(of: Array(secret.utf8))))
    }
}
