import HTTP

/// The service behind a simulated call: it opens attempts and reports to the JSON API.
struct CallBackend {
    /// What to open; `open` completes it, so that the next attempt of the flow needs one request.
    struct Plan: Sendable {
        var flow: String
        var language: String?
        var variables: [String: String] = [:]
        var generatesCode = true
        var subject: String?
        /// URLs by the name of an outcome.
        var targets: [String: String] = [:]
    }

    struct Opened {
        var urlToken: String
        /// `nil` in flows of the kinds `confirm` and `approve`.
        var code: String?
    }

    struct State {
        var flow: String?
        var state: String
        var isTerminal: Bool
        var reason: String?
        var verifiedCall: String?
    }

    private static let samples = ["amount": "250 EUR", "payee": "Example Shop"]

    let transport: CallTransport
    /// Limits how long a node holds a write while it has no majority.
    var maxHoldSeconds: Int?

    /// The API does not describe flows, so its refusals tell whether a flow has a code and which variables it needs.
    func open(_ attempt: String, _ plan: inout Plan) throws(CommandFailure) -> Opened {
        while true {
            let response = try send("open \(attempt)", "PUT", "/v1/attempts/\(attempt)") {
                [plan] json in
                json.member("flow", plan.flow)
                if let language = plan.language { json.member("language", language) }
                if let subject = plan.subject { json.member("subject", subject) }
                if !plan.targets.isEmpty {
                    json.nested("targets") {
                        for (state, url) in plan.targets.sorted(by: <) { $0.member(state, url) }
                    }
                }
                if plan.generatesCode { json.nested("challenge") { $0.member("generate", true) } }
                json.nested("variables") {
                    for (name, value) in plan.variables.sorted(by: <) { $0.member(name, value) }
                }
            }
            let body = Self.body(of: response)
            if response.status < 300 {
                return Opened(
                    urlToken: body["url_token"].text ?? "",
                    code: body["challenge"]["digits"].text
                )
            }
            let field = response.status == 409 ? "" : body["field"].text ?? ""
            let name = String(field.trimmingPrefix("variables."))
            if field == "challenge.generate", plan.generatesCode {
                plan.generatesCode = false
            } else if name != field, plan.variables[name] == nil, plan.variables.count < 64,
                body["detail"].text?.contains("required") == true
            {
                plan.variables[name] = Self.samples[name] ?? "example"
            } else {
                throw Self.refusal("open an attempt of the flow \(plan.flow)", response)
            }
        }
    }

    /// Reports that the person has confirmed in the app.
    func confirm(_ attempt: String) throws(CommandFailure) {
        try report("confirmed in the app", attempt, key: "app-confirmation") {
            $0.member("event", "outcome")
            $0.member("outcome", "verified")
            $0.member("channel", "app")
        }
    }

    /// Reports that a risk check has rejected the attempt.
    func reject(_ attempt: String) throws(CommandFailure) {
        try report("rejected by a risk check", attempt, key: "risk-check") {
            $0.member("event", "outcome")
            $0.member("outcome", "rejected")
            $0.member("channel", "risk")
        }
    }

    /// Reports a code that the person has typed into a web page.
    func submit(_ code: String, for attempt: String) throws(CommandFailure) {
        try report("typed \(code) on the web", attempt, key: "web-code") {
            $0.member("event", "digits")
            $0.member("digits", code)
            $0.member("channel", "web")
        }
    }

    func state(of attempt: String) throws(CommandFailure) -> State {
        let response = try transport.get("/v1/attempts/\(attempt)") ?? Response(status: 500)
        let body = Self.body(of: response)
        guard response.status == 200, let state = body["state"].text else {
            throw Self.refusal("read the attempt \(attempt)", response)
        }
        return State(
            flow: body["flow"].text,
            state: state,
            isTerminal: body["terminal"].isTrue,
            reason: body["outcome"]["reason"].text,
            verifiedCall: body["outcome"]["verified_call"].text
        )
    }

    private func report(
        _ text: String,
        _ attempt: String,
        key: String,
        members: (inout JSONText) -> Void
    ) throws(CommandFailure) {
        let target = "/v1/attempts/\(attempt)/callbacks"
        let response = try send(text, "POST", target, key: key, members: members)
        guard response.status == 200 else { throw Self.refusal("report to \(attempt)", response) }
    }

    private func send(
        _ text: String,
        _ method: String,
        _ target: String,
        key: String? = nil,
        members: (inout JSONText) -> Void
    ) throws(CommandFailure) -> Response {
        var request = PlatformRequest(CallURL(origin: "", target: target), json: members)
            .adding("Authorization", "Bearer \(try transport.file.tokens.ingest)")
        if let key { request = request.adding("Idempotency-Key", key) }
        if let maxHoldSeconds { request = request.adding("Prefer", "wait=\(maxHoldSeconds)") }
        let delivery = try transport.send(text, from: CallNote.backend, method: method) { _, _ in
            request
        }
        return delivery?.response ?? Response(status: 500)
    }

    private static func body(of response: Response) -> JSONNode {
        (try? JSONParser.parse(response.body, as: .json).value) ?? .null
    }

    private static func refusal(_ action: String, _ response: Response) -> CommandFailure {
        CommandFailure(.no, "cannot \(action): \(ClusterClient.problem(of: response))")
    }
}
