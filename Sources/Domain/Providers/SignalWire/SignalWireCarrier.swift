internal import HTTP

/// Places calls through SignalWire's Compatibility API, which has no field for a call's length.
struct SignalWireCarrier: Carrier {
    static let kind = CarrierKind(
        provider: SignalWireProvider.name,
        origin: nil,
        credentials: ["account", "password"],
        optionalCredentials: ["username"],
        make: { SignalWireCarrier(options: $0, credentials: $1) }
    )

    let options: CarrierOptions
    let credentials: CarrierCredentials

    func request(for call: OutboundCall) -> Request {
        // Only `w` is documented for this field. `W` keeps many pauses within Twilio's 32 characters.
        let digits = call.digits(pause: "ww").flatMap {
            $0.count <= 32 ? $0 : call.digits(pause: "W")
        }
        return Request(
            post: "/api/laml/2010-04-01/Accounts/\(credentials.account)/Calls",
            authorization: credentials.basic,
            form: TwilioCarrier.form(for: call, from: options.from) + [("SendDigits", digits)]
        )
    }

    func result(of response: Response) -> CarrierResult {
        CarrierResult(response, callField: "sid", errors: .signalWire)
    }
}
