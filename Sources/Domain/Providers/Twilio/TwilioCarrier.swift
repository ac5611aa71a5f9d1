internal import HTTP

/// Places calls through Twilio's Calls resource.
struct TwilioCarrier: Carrier {
    static let kind = CarrierKind(
        provider: TwilioProvider.name,
        origin: "https://api.twilio.com",
        credentials: ["account", "password"],
        optionalCredentials: ["username"],
        make: { TwilioCarrier(options: $0, credentials: $1) }
    )
    /// Without them only the end of a call is reported.
    static let events = ["initiated", "ringing", "answered", "completed"]

    let options: CarrierOptions
    let credentials: CarrierCredentials

    func request(for call: OutboundCall) -> Request {
        Request(
            post: "/2010-04-01/Accounts/\(credentials.account)/Calls.json",
            authorization: credentials.basic,
            form: Self.form(for: call, from: options.from) + [
                ("TimeLimit", "\(call.maxSeconds)"), ("SendDigits", call.digits(pause: "W")),
            ]
        )
    }

    func result(of response: Response) -> CarrierResult {
        CarrierResult(response, callField: "sid", errors: .twilio)
    }

    /// The fields that SignalWire shares; every URL's method is `POST` by default.
    static func form(for call: OutboundCall, from: String) -> [(String, String?)] {
        [
            ("To", call.to), ("From", from), ("Url", call.url), ("FallbackUrl", call.fallbackURL),
            ("StatusCallback", call.url), ("Timeout", "\(call.ringSeconds)"),
            // The first request waits for the result, so a machine hears no prompt.
            ("MachineDetection", call.detectsMachine ? "Enable" : nil),
        ] + events.map { ("StatusCallbackEvent", $0) }
    }
}
