import HTTP
internal import Verification

/// One entry of `checkers`, a service that judges digits; its secrets are in the secrets file.
package struct CheckerSettings: Equatable, Sendable {
    package let name: String
    /// The only part of the URL that may be shown.
    package let origin: WebOrigin
    /// Path and query.
    package let target: String
    package let tls: ServiceTLS
    package let timeout: Duration
    /// At each node.
    package let maxInFlight: Int

    /// Sorted by name.
    static func read(_ section: FieldReader) -> [CheckerSettings] {
        WebhookSettings.endpointNames(in: section).compactMap {
            CheckerSettings($0, reading: section.object($0))
        }
    }

    /// - Returns: nil after a report.
    private init?(_ name: String, reading fields: FieldReader) {
        defer { fields.close() }
        let url = WebhookSettings.url(in: fields)
        tls = ServiceTLS("checkers.\(name)", reading: fields, for: url?.origin)
        timeout = .milliseconds(fields.integer("timeout_ms", 1...10_000, default: 2000))
        maxInFlight = fields.integer("max_in_flight", 1...1024, default: 128)
        guard let url else { return nil }
        (self.name, origin, target) = (name, url.origin, url.target)
    }
}

extension FlowSettings {
    /// Reads who judges the digits; the flow's other keys have been read.
    mutating func readChecker(_ fields: FieldReader, among checkers: [String]?) {
        guard var call else { return }
        call.checker = fields.string("checker", default: "") { [kind] name in
            guard kind == .code else { return "needs a flow of kind code" }
            return checkers?.contains(name) ?? (nameProblem(name) == nil)
                ? nil : "is not the name of an entry in checkers"
        }
        let shortest = fields.integer("min_digits", 1...digits, default: digits)
        if fields.has("min_digits"), !fields.has("checker") {
            fields.report("min_digits", "needs checker; a challenge has one length")
        }
        call.minDigits = shortest < digits ? UInt8(shortest) : 0
        if fields.has("checker") { newerSettings.append("checker \(call.checker) \(shortest)") }
        self.call = call
    }
}
