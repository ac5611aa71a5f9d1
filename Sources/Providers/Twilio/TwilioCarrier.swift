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
    /// An inactive or unauthorised account, its limit on live calls, and an unusable URL or caller ID.
    private static let accountCodes: Set<UInt64> = [
        10001, 10004, 20003, 20005, 21205, 21210, 21212, 21213,
    ]

    let options: CarrierOptions
    let credentials: CarrierCredentials

    func request(for call: OutboundCall) -> Request {
        Request(
            post: "/2010-04-01/Accounts/\(credentials.account)/Calls.json",
            authorization: credentials.basic,
            form: Self.form(for: call, from: options.from) + [("TimeLimit", "\(call.maxSeconds)")]
        )
    }

    func result(of response: Response) -> CarrierResult { Self.result(of: response) }

    /// The fields that SignalWire shares; every URL's method is `POST` by default.
    static func form(for call: OutboundCall, from: String) -> [(String, String?)] {
        [
            ("To", call.to), ("From", from), ("Url", call.url), ("FallbackUrl", call.fallbackURL),
            ("StatusCallback", call.url), ("Timeout", "\(call.ringSeconds)"),
            // The first request waits for the result, so a machine hears no prompt.
            ("MachineDetection", call.detectsMachine ? "Enable" : nil),
        ] + events.map { ("StatusCallbackEvent", $0) }
    }

    static func result(of response: Response) -> CarrierResult {
        CarrierResult(response, callField: "sid", accountCodes: accountCodes) {
            try $0.bytes("code")
        }
    }
}
