private import Digest
internal import HTTP
internal import Verification

/// Places calls through the Vonage Voice API, whose fallback URL is the application's.
struct VonageCarrier: Carrier {
    static let kind = CarrierKind(
        provider: VonageProvider.name,
        origin: "https://api.nexmo.com",
        credentials: ["private_key"],
        optionalCredentials: ["account"],
        needsApplication: true,
        make: { VonageCarrier(options: $0, credentials: $1) }
    )
    private static let tokenSeconds: UInt64 = 300

    let options: CarrierOptions
    let credentials: CarrierCredentials

    func request(for call: OutboundCall) -> Request {
        func phone(_ number: String, digits: String? = nil, _ json: inout JSONText) {
            json.beginObject()
            json.member("type", "phone")
            json.member("number", String(number.dropFirst()))
            if let digits { json.member("dtmfAnswer", digits) }
            json.endObject()
        }
        return Request(post: "/v1/calls", authorization: "Bearer \(token(for: call))") { json in
            json.key("to")
            json.beginArray()
            phone(call.to, digits: call.digits(pause: "pp"), &json)
            json.endArray()
            json.key("from")
            phone(options.from, &json)
            json.member("answer_url", listOf: call.url)
            json.member("answer_method", "POST")
            json.member("event_url", listOf: call.url)
            json.member("event_method", "POST")
            json.member("ringing_timer", call.ringSeconds)
            json.member("length_timer", call.maxSeconds)
            if call.detectsMachine { json.member("machine_detection", "hangup") }
        }
    }

    func result(of response: Response) -> CarrierResult {
        CarrierResult(response, callField: "uuid", errors: .vonage)
    }

    /// The application's JWT for one request.
    private func token(for call: OutboundCall) -> String {
        let now = call.now.milliseconds / 1000
        var claims = JSONText()
        claims.beginObject()
        claims.member(
            "application_id",
            options.application.isEmpty ? credentials.account : options.application
        )
        claims.member("iat", now)
        claims.member("exp", now + Self.tokenSeconds)
        // Each dial has its own URL, and is sent once.
        claims.member("jti", Hex.string(Array(SHA256.hash(of: Array(call.url.utf8)).prefix(16))))
        claims.endObject()
        let header = Array(#"{"alg":"RS256","typ":"JWT"}"#.utf8)
        let text = "\(Base64.urlString(header)).\(Base64.urlString(claims.bytes))"
        return "\(text).\(Base64.urlString(credentials.privateKey?.sign(Array(text.utf8)) ?? []))"
    }
}
