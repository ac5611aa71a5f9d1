internal import HTTP

/// Places calls through the REST API of jambonz, which has no fallback URL.
///
/// It names no application, because an application's hooks would replace the call's.
struct JambonzCarrier: Carrier {
    static let kind = CarrierKind(
        provider: JambonzProvider.name,
        origin: nil,
        credentials: ["account", "token"],
        takesSpeech: true,
        make: { JambonzCarrier(options: $0, credentials: $1) }
    )
    /// It has no codes, and learns of a bad number only after its response.
    private static let errors = CarrierErrors(
        statuses: [403: .permission, 429: .capacity],
        blocksNumbers: false
    )

    let options: CarrierOptions
    let credentials: CarrierCredentials

    func request(for call: OutboundCall) -> Request {
        Request(
            post: "/v1/Accounts/\(credentials.account)/Calls",
            authorization: credentials.bearer
        ) {
            json in
            json.member("to") {
                $0.member("type", "phone")
                $0.member("number", call.to)
            }
            json.member("from", options.from)
            for hook in ["call_hook", "call_status_hook"] {
                json.member(hook) {
                    $0.member("url", call.url)
                    $0.member("method", "POST")
                }
            }
            json.member("timeout", call.ringSeconds)
            json.member("timeLimit", call.maxSeconds)
            json.member("speech_synthesis_vendor", options.speech.vendor)
            json.member("speech_synthesis_language", options.speech.language)
            json.member("speech_synthesis_voice", options.speech.voice)
            json.member("speech_recognizer_vendor", options.speech.vendor)
            json.member("speech_recognizer_language", options.speech.language)
            if call.detectsMachine { json.member("amd") { $0.member("actionHook", call.url) } }
        }
    }

    func result(of response: Response) -> CarrierResult {
        CarrierResult(response, callField: "sid", errors: Self.errors)
    }
}
