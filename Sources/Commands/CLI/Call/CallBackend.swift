package import CallPlayback
package import Client
import HTTP

/// The service behind a simulated call: it opens attempts and reports to the JSON API.
package struct CallBackend {
    /// What to open; `open` completes it, so that the next attempt of the flow needs one request.
    package struct Plan: Sendable {
        package var flow: String
        package var language: String?
        package var variables: [String: String] = [:]
        package var generatesCode = true
        /// The flow's checker judges the digits, so nobody here knows them.
        var hasChecker = false
        package var subject: String?
        /// The number that Verdict is to call.
        var dial: String?
        /// URLs by the name of an outcome.
        package var targets: [String: String] = [:]

        package init(flow: String, language: String? = nil) {
            (self.flow, self.language) = (flow, language)
        }
    }

    package struct Opened {
        package var urlToken: String
        /// `nil` in flows of the kinds `confirm` and `approve`, and in those with a checker.
        package var code: String?
        var warnings: [String]
    }

    private static let samples = ["amount": "250 EUR", "payee": "Example Shop"]

    package let transport: CallTransport
    /// Limits how long a node holds a write while it has no majority.
    package var maxHoldSeconds: Int?

    package init(transport: CallTransport, maxHoldSeconds: Int? = nil) {
        (self.transport, self.maxHoldSeconds) = (transport, maxHoldSeconds)
    }

    /// The API does not describe flows, so its refusals tell whether a flow has a code and which variables it needs.
    package func open(_ attempt: String, _ plan: inout Plan) throws(CommandFailure) -> Opened {
        while true {
            let body = OpenRequest(
                flow: plan.flow,
                subject: plan.subject,
                challenge: plan.generatesCode ? .init(generate: true) : nil,
                targets: plan.targets.isEmpty ? nil : plan.targets,
                language: plan.language,
                variables: plan.variables,
                dial: plan.dial.map { .init(to: $0) }
            )
            let reply = try send("open \(attempt)", .open(attempt, body))
            if let opened = reply.value {
                return Opened(
                    urlToken: opened.url_token ?? "",
                    code: opened.challenge?.digits,
                    warnings: (opened.warnings ?? []) + reply.response.headerWarnings
                )
            }
            let problem = reply.response.problem
            let field = reply.status == 409 ? "" : problem?.field ?? ""
            let name = String(field.trimmingPrefix("variables."))
            if field == "challenge.generate", plan.generatesCode {
                plan.generatesCode = false
            } else if field == "challenge", plan.generatesCode,
                problem?.detail?.contains("checker") == true
            {
                (plan.generatesCode, plan.hasChecker) = (false, true)
            } else if field == "subject", plan.subject == nil {
                throw CommandFailure(.usage, "the flow \(plan.flow) needs --subject")
            } else if name != field, plan.variables[name] == nil, plan.variables.count < 64,
                problem?.detail?.contains("required") == true
            {
                let isMoney = problem?.detail?.contains("it is money") == true
                plan.variables[name] = Self.samples[isMoney ? "amount" : name] ?? "example"
            } else {
                throw Self.refusal("open an attempt of the flow \(plan.flow)", reply.response)
            }
        }
    }

    /// Reports that the person has confirmed in the app.
    func confirm(_ attempt: String) throws(CommandFailure) {
        let event = ["event": "outcome", "outcome": "verified", "channel": "app"]
        try report("confirmed in the app", event, to: attempt, key: "app-confirmation")
    }

    /// Reports that a risk check has rejected the attempt.
    package func reject(_ attempt: String) throws(CommandFailure) {
        let event = ["event": "outcome", "outcome": "rejected", "channel": "risk"]
        try report("rejected by a risk check", event, to: attempt, key: "risk-check")
    }

    /// Reports a code that the person has typed into a web page.
    func submit(_ code: String, for attempt: String) throws(CommandFailure) {
        let event = ["event": "digits", "digits": code, "channel": "web"]
        try report("typed \(code) on the web", event, to: attempt, key: "web-code")
    }

    package func state(of attempt: String) throws(CommandFailure) -> Attempt {
        let reply = try transport.get(.attempt(attempt))
        guard let state = reply.value else {
            throw Self.refusal("read the attempt \(attempt)", reply.response)
        }
        return state
    }

    func report(_ text: String, _ event: [String: String], to attempt: String, key: String)
        throws(CommandFailure)
    {
        let reply = try send(text, .report(event, to: attempt, key: key))
        guard reply.status == 200 else {
            throw Self.refusal("report to \(attempt)", reply.response)
        }
    }

    private func send<Body>(_ text: String, _ endpoint: Endpoint<Body>) throws(CommandFailure)
        -> Reply<Body>
    {
        let endpoint = maxHoldSeconds.map { endpoint.adding("Prefer", "wait=\($0)") } ?? endpoint
        let request = PlatformRequest(try endpoint.request(transport.file.tokens))
        let delivery = try transport.send(text, from: CallNote.backend) { _, _ in request }
        return Reply(delivery?.response ?? Response(status: 500))
    }

    private static func refusal(_ action: String, _ response: Response) -> CommandFailure {
        CommandFailure(.no, "cannot \(action): \(response.problemText)")
    }
}
