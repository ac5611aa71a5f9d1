internal import HTTP
internal import Verification

/// Places calls through Asterisk's REST interface, into the dialplan of `cluster/examples/asterisk`.
///
/// It originates to the trunk directly, since a Local channel would hide that the trunk is down.
struct AsteriskCarrier: Carrier {
    static let kind = CarrierKind(
        provider: AsteriskProvider.name,
        origin: nil,
        credentials: ["username", "password"],
        needsEndpoint: true,
        detectsMachines: false,
        make: { AsteriskCarrier(options: $0, credentials: $1) }
    )
    private static let context = "verdict-agi"
    private static let errors = CarrierErrors(statuses: [403: .permission], blocksNumbers: false)

    let options: CarrierOptions
    let credentials: CarrierCredentials

    func request(for call: OutboundCall) -> Request {
        Request(post: "/ari/channels", authorization: credentials.basic) { json in
            json.member(
                "endpoint",
                CarrierOptions.fill(endpoint: options.endpoint, with: call.to)
            )
            json.member("context", Self.context)
            json.member("extension", "dialled")
            json.member("priority", 1)
            json.member("callerId", options.from)
            json.member("timeout", call.ringSeconds)
            json.member("variables") {
                $0.member(AsteriskVariable.attempt, call.attempt.text)
                // `verdict agi` has its own list of nodes, and sends PINs to no others.
                $0.member(AsteriskVariable.dial, String(call.url.drop { $0 != "?" }.dropFirst()))
                if let digits = call.digits(pause: "ww") {
                    $0.member(AsteriskVariable.extension, digits)
                }
                // No dialplan has this context, so a trunk's redirect fails instead of entering as an inbound call.
                $0.member("FORWARD_CONTEXT", "verdict-no-forwarding")
                $0.member("TIMEOUT(absolute)", "\(call.maxSeconds)")
                $0.member(
                    "CHANNEL(hangup_handler_push)",
                    "\(Self.context),ended,1(\(call.attempt.text))"
                )
            }
        }
    }

    /// Asterisk blocks no numbers, so its refusals are about the setup and another carrier may try.
    func result(of response: Response) -> CarrierResult {
        let body = JSONFields(try? JSONParser.parse(response.body, as: .json).value)
        // It has made no channel: the endpoint is unknown, not registered or unreachable.
        if response.status == 500,
            (try? body?.bytes("error"))?.elementsEqual("Allocation failed".utf8) == true
        {
            return CarrierResult(.declined, detail: "status 500, the endpoint is unavailable")
        }
        // A proxy's own 503 leaves open whether Asterisk has got the request.
        if response.status == 503, response.body.contains("Asterisk not booted".utf8) {
            return CarrierResult(.declined, detail: "status 503, Asterisk is starting")
        }
        return CarrierResult(response, callField: "id", errors: Self.errors)
    }
}
