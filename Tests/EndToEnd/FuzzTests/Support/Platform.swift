import Digest
import HTTP
import Providers

/// The sending side of a voice platform: its fields and its signature.
enum Platform: String, CaseIterable {
    case twilio, signalwire, telnyx, vonage, plivo, jambonz, bandwidth, vxml, asterisk

    static let origin = "https://voice.example.com"
    private static let user = "a1b2c3d"
    /// In a stamp, it stands for the body's hash.
    private static let hashMark = "HASH"

    func provider(secret: String) throws -> any Provider {
        let secrets = [Secret(secret)]
        switch self {
        case .twilio: return try TwilioProvider(secrets: secrets)
        case .signalwire: return SignalWireProvider(secrets: secrets)
        case .telnyx: return TelnyxProvider(publicKeys: [try Self.privateKey(secret).publicKey])
        case .vonage: return VonageProvider(secrets: [Self.user: secrets])
        case .plivo: return PlivoProvider(secrets: secrets)
        case .jambonz: return JambonzProvider(secrets: secrets)
        case .bandwidth: return BandwidthProvider(passwords: [Self.user: secrets])
        case .vxml: return VoiceXMLProvider()
        case .asterisk: return AsteriskProvider(secrets: secrets)
        }
    }

    var contentType: String {
        [.vonage, .jambonz, .bandwidth].contains(self)
            ? "application/json" : "application/x-www-form-urlencoded"
    }

    /// What the platform signs besides the request: a time, a nonce or a JWT's claims.
    var stamp: String {
        guard self == .vonage else { return "\(Example.seconds)" }
        return """
            {"iss":"Vonage","iat":\(Example.seconds),"api_key":"\(Self.user)",\
            "payload_hash":"\(Self.hashMark)"}
            """
    }

    /// An entry, the end of a call, a detected machine, and a request to the fallback URL.
    var bodies: [String] {
        let failed = "\(Self.origin)/v1/callbacks/\(rawValue)/va_1?step=1"
        switch self {
        case .twilio, .signalwire, .telnyx, .asterisk:
            return [
                "CallStatus=in-progress&Digits=482913&FinishedOnKey=%23",
                "CallStatus=completed&CallbackSource=call-progress-events&SequenceNumber=3"
                    + "&SipResponseCode=603&Timestamp=Thu,+01+Jan+2026+00:00:00+%2B0000",
                "AnsweredBy=machine_start",
                "CallStatus=in-progress&ErrorCode=11200&ErrorUrl=\(failed)",
            ].map { "AccountSid=AC1&CallSid=CA1&\($0)" }
        case .vonage:
            return [
                #""dtmf":{"digits":"482913","timed_out":false}"#,
                #""status":"completed","duration":"7","timestamp":"2026-01-01T00:00:00.000Z""#,
                #""status":"machine""#,
                #""reason":"closed","original_request":{"url":"\#(failed)"}"#,
            ].map { #"{"uuid":"CA1",\#($0)}"# }
        case .plivo:
            return [
                "Event=Redirect&CallStatus=in-progress&Digits=482913",
                "Event=Hangup&CallStatus=completed", "Event=MachineDetection&Machine=true",
            ].map { "CallUUID=CA1&\($0)" }
        case .jambonz:
            return [
                #""call_status":"in-progress","digits":"482913""#,
                #""call_status":"completed","sip_status":603"#, #""type":"amd_machine_detected""#,
            ].map { #"{"call_sid":"CA1","direction":"outbound",\#($0)}"# }
        case .bandwidth:
            return [
                #""gather","digits":"482913","terminatingDigit":"""#,
                #""disconnect","cause":"hangup","eventTime":"2026-01-01T00:00:00.000Z""#,
                #""machineDetectionComplete","machineDetectionResult":{"value":"human"}"#,
            ].map { #"{"callId":"CA1","eventType":\#($0)}"# }
        case .vxml: return ["call=CA1&digits=482913", "call=CA1&event=hangup"]
        }
    }

    /// The headers that authenticate a request.
    func credentials(for request: Request, stamp: String, secret: String) throws -> [(
        String, String
    )] {
        let key = HMACKey(algorithm: .sha256, key: secret.bytes)
        switch self {
        case .twilio, .signalwire, .asterisk:
            let signature = TwilioSignature.sign(
                url: Self.origin + request.target,
                form: (try? Form(request.body))?.pairs ?? [],
                authToken: secret
            )
            return [("X-\(self == .signalwire ? "SignalWire" : "Twilio")-Signature", signature)]
        case .telnyx:
            let signature = try Self.privateKey(secret).sign("\(stamp)|".bytes + request.body)
            return [
                ("Telnyx-Timestamp", stamp), ("Telnyx-Signature-Ed25519", Base64.string(signature)),
            ]
        case .vonage:
            let hash = Hex.string(SHA256.hash(of: request.body))
            let text = [#"{"alg":"HS256"}"#, stamp.replacing(Self.hashMark, with: hash)]
                .map { Base64.urlString($0.bytes) }.joined(separator: ".")
            let signature = Base64.urlString(key.authenticate(text.bytes))
            return [("Authorization", "Bearer \(text).\(signature)")]
        case .plivo:
            let text = PlivoProvider.signedText(
                path: request.path,
                query: (try? Form(queryOf: request)) ?? Form(pairs: []),
                body: (try? Form(request.body)) ?? Form(pairs: []),
                nonce: stamp.bytes[...]
            )
            let signature = Base64.string(key.authenticate(Self.origin.bytes + text))
            return [("X-Plivo-Signature-V3-Nonce", stamp), ("X-Plivo-Signature-V3", signature)]
        case .jambonz:
            let signature = Hex.string(key.authenticate("\(stamp).".bytes + request.body))
            return [("Jambonz-Signature", "t=\(stamp),v1=\(signature)")]
        case .bandwidth:
            return [("Authorization", "Basic " + Base64.string("\(Self.user):\(secret)".bytes))]
        case .vxml: return []
        }
    }

    private static func privateKey(_ secret: String) throws -> Ed25519.PrivateKey {
        try require(Ed25519.PrivateKey(seed: SHA256.hash(of: secret.bytes)), "a hash is a seed")
    }
}
