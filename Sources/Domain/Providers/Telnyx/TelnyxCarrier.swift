internal import HTTP

/// Places TeXML calls at Telnyx.
struct TelnyxCarrier: Carrier {
    static let kind = CarrierKind(
        provider: TelnyxProvider.name,
        origin: "https://api.telnyx.com",
        credentials: ["account", "token"],
        needsApplication: true,
        make: { TelnyxCarrier(options: $0, credentials: $1) }
    )

    let options: CarrierOptions
    let credentials: CarrierCredentials

    func request(for call: OutboundCall) -> Request {
        Request(
            post: "/v2/texml/Accounts/\(credentials.account)/Calls",
            authorization: credentials.bearer
        ) { json in
            if !options.application.isEmpty { json.member("ApplicationSid", options.application) }
            json.member("To", call.to)
            json.member("From", options.from)
            json.member("Url", call.url)
            // The application's methods would apply otherwise.
            json.member("UrlMethod", "POST")
            if let url = call.fallbackURL { json.member("FallbackUrl", url) }
            json.member("StatusCallback", call.url)
            json.member("StatusCallbackMethod", "POST")
            json.member("StatusCallbackEvent", TwilioCarrier.events.joined(separator: " "))
            json.member("Timeout", call.ringSeconds)
            json.member("TimeLimit", call.maxSeconds)
            if call.detectsMachine { json.member("MachineDetection", "Enable") }
        }
    }

    func result(of response: Response) -> CarrierResult {
        CarrierResult(response, callField: nil, errors: .telnyx)
    }
}
