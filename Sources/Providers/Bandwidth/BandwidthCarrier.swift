internal import HTTP

/// Places calls through Bandwidth's Voice API, which has no field for a call's length.
///
/// It takes an OAuth access token, which the operator renews, or an API user of an account that still has those.
struct BandwidthCarrier: Carrier {
    static let kind = CarrierKind(
        provider: BandwidthProvider.name,
        origin: "https://voice.bandwidth.com",
        credentials: ["account", "token or password"],
        optionalCredentials: ["username"],
        needsApplication: true,
        make: { BandwidthCarrier(options: $0, credentials: $1) }
    )

    let options: CarrierOptions
    let credentials: CarrierCredentials

    /// Every URL's method is `POST` by default.
    func request(for call: OutboundCall) -> Request {
        Request(
            post: "/api/v2/accounts/\(credentials.account)/calls",
            authorization: credentials.token.bytes.isEmpty ? credentials.basic : credentials.bearer
        ) { json in
            if !options.application.isEmpty { json.member("applicationId", options.application) }
            json.member("to", call.to)
            json.member("from", options.from)
            json.member("answerUrl", call.url)
            json.member("disconnectUrl", call.url)
            // For both of those URLs.
            json.member("username", BandwidthProvider.stepUser)
            json.member("password", call.password)
            if let url = call.fallbackURL {
                json.member("answerFallbackUrl", url)
                json.member("fallbackUsername", BandwidthProvider.stepUser)
                json.member("fallbackPassword", call.password)
            }
            json.member("callTimeout", call.ringSeconds)
            // The answer event waits for the result, so a machine hears no prompt.
            if call.detectsMachine { json.member("machineDetection") { $0.member("mode", "sync") } }
        }
    }

    func result(of response: Response) -> CarrierResult {
        CarrierResult(response, callField: "callId")
    }
}
