import HTTP
package import Verification

/// One entry of `webhooks`; its secrets are in the secrets file.
package struct WebhookSettings: Equatable, Sendable {
    private static let maxEndpoints = 16
    private static let maxURLBytes = 2048
    private static let maxRetries = 100
    private static let maxDelaySeconds: Int64 = 7 * 86_400
    private static let outcomes = AttemptState.allCases.filter(\.isTerminal)

    package let name: String
    /// The only part of the URL that may be shown.
    package let origin: WebOrigin
    /// Path and query, either of which may hold a token.
    package let target: String
    package let stream: FeedStream
    package let states: Set<AttemptState>
    /// Seconds before each retry.
    package let retrySchedule: [UInt32]
    package let tls: ServiceTLS
    package let timeoutSeconds: Int
    package let maxInFlight: Int
    package let flows: FlowFilter

    /// The name under which the replicated state has its progress.
    package var stateName: String { stream.webhookState(of: name) }

    /// For the fingerprint: the settings that release 0.2.0 lacks, if they are set.
    var newerSettings: [String] {
        let limit = flows.names.map { ["flows \($0.sorted())"] } ?? []
        return (tls.keyPair == nil ? [] : ["certificate"]) + limit
            + (maxInFlight == WebhookDefaults.maxInFlight ? [] : ["max_in_flight \(maxInFlight)"])
    }

    /// Sorted by name.
    static func read(_ section: FieldReader) -> [WebhookSettings] {
        endpointNames(in: section).compactMap { WebhookSettings($0, reading: section.object($0)) }
    }

    /// Reports too many names, and bad ones.
    static func endpointNames(in section: FieldReader) -> [String] {
        if section.names.count > maxEndpoints {
            section.document.report(
                section.path,
                "must have at most \(maxEndpoints) endpoints, has \(section.names.count)"
            )
        }
        for name in section.names {
            if name.utf8.count > 64 || !Token.isValid(name.utf8) || name.first == "." {
                section.report(
                    name,
                    "must be named with 1–64 characters of A-Z a-z 0-9 . _ : -, not starting with a dot"
                )
            }
        }
        return section.names
    }

    /// - Returns: nil after a report.
    private init?(_ name: String, reading fields: FieldReader) {
        defer { fields.close() }
        let url = Self.url(in: fields)
        let given = fields.strings("states") { text in
            Self.outcomes.contains { $0.name == text }
                ? nil : "must be one of \(Self.outcomes.map(\.name).joined(separator: ", "))"
        }.map(\.text)
        if fields.count(of: "states") == 0 {
            fields.report("states", "must name a state; leave it out to send all outcomes")
        }
        stream = fields.choice(
            "stream",
            ["outcomes": .outcomes, "alerts": .alerts, "disputes": .disputes],
            default: FeedStream.outcomes
        )
        if stream != .outcomes, fields.has("states") {
            fields.report(
                "states",
                "selects outcomes, so it cannot be combined with the stream \(stream.rawValue)"
            )
        }
        flows = fields.flowFilter()
        let schedule = Self.schedule(in: fields)
        tls = ServiceTLS("webhooks.\(name)", reading: fields, for: url?.origin)
        let timeout = fields.integer("timeout_seconds", 1...300, default: 15)
        maxInFlight = fields.integer(
            "max_in_flight",
            1...1024,
            default: WebhookDefaults.maxInFlight
        )
        guard let url else { return nil }
        self.name = name
        origin = url.origin
        target = url.target
        states = Set(Self.outcomes.filter { given.isEmpty || given.contains($0.name) })
        retrySchedule = schedule
        timeoutSeconds = timeout
    }

    /// Reports without quoting the URL.
    static func url(in fields: FieldReader) -> (origin: WebOrigin, target: String)? {
        var isString = false
        let text = fields.string("url") { _ in
            isString = true
            return nil
        }
        guard isString else { return nil }
        if let problem = problem(withURL: text) {
            fields.report("url", problem)
            return nil
        }
        return WebOrigin.split(text).map { origin, rest in
            (origin, rest.hasPrefix("/") ? String(rest) : "/\(rest)")
        }
    }

    /// Does not quote the URL, which may hold a token.
    package static func problem(withURL text: String) -> String? {
        guard text.utf8.count <= maxURLBytes else {
            return "must have at most \(maxURLBytes) characters"
        }
        if let problem = SecretText.characterProblem(text) { return problem }
        guard let (origin, rest) = WebOrigin.split(text), !rest.contains("#") else {
            return
                "must be a URL such as https://bank.example/hooks, without user information or a fragment"
        }
        return origin.isSecure || origin.isLoopback
            ? nil : "must use https; http is allowed only for a loopback address"
    }

    private static func schedule(in fields: FieldReader) -> [UInt32] {
        let items = fields.list("retry_schedule")
        guard fields.has("retry_schedule") else { return WebhookDefaults.schedule }
        if items.count > maxRetries {
            fields.report(
                "retry_schedule",
                "must have at most \(maxRetries) delays, has \(items.count)"
            )
        }
        return items.compactMap { item in
            if case .integer(let seconds) = item.node, seconds >= 0, seconds <= maxDelaySeconds {
                return UInt32(seconds)
            }
            fields.document.report(item.path, "must be whole seconds, 0…\(maxDelaySeconds)")
            return nil
        }
    }
}
