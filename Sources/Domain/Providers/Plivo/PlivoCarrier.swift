internal import HTTP

/// Places calls through Plivo's Call API, whose response names the request and not the call.
struct PlivoCarrier: Carrier {
    static let kind = CarrierKind(
        provider: PlivoProvider.name,
        origin: "https://api.plivo.com",
        credentials: ["account", "password"],
        optionalCredentials: ["username"],
        make: { PlivoCarrier(options: $0, credentials: $1) }
    )

    let options: CarrierOptions
    let credentials: CarrierCredentials

    /// Every URL's method is `POST` by default.
    func request(for call: OutboundCall) -> Request {
        Request(post: "/v1/Account/\(credentials.account)/Call/", authorization: credentials.basic)
        {
            json in
            json.member("to", call.to)
            json.member("from", options.from)
            for name in ["answer_url", "ring_url", "hangup_url"] { json.member(name, call.url) }
            if let url = call.fallbackURL { json.member("fallback_url", url) }
            json.member("ring_timeout", call.ringSeconds)
            json.member("time_limit", call.maxSeconds)
            if let digits = call.digits(pause: "W") { json.member("send_digits", digits) }
            // With a URL for the result, Plivo would play the prompt while it listens.
            if call.detectsMachine { json.member("machine_detection", "hangup") }
        }
    }

    func result(of response: Response) -> CarrierResult {
        CarrierResult(response, callField: nil, errors: .plivo)
    }
}
