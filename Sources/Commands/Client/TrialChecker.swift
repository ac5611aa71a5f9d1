import Digest

/// Where a local cluster expects the example checker: `checker` in `cluster.json`.
package struct TrialChecker: Encodable, Sendable {
    /// Its flow's line in a node's configuration.
    package static func flow(agentURL: String?) -> String {
        let agent = agentURL.map { #", agent_key: "*", agent_url: "\#($0)""# } ?? ""
        let settings =
            #"kind: "code", checker: "trial", min_digits: 4, digits: 8, max_failures: 100"#
        return "pin: { \(settings)\(agent) }, // for real PINs use max_failures: 5"
    }

    var url: String
    var secret: String

    /// Draws the secret.
    package init(port: Int) {
        url = "http://127.0.0.1:\(port)/check"
        secret = "whsec_" + Base64.string((0..<32).map { _ in UInt8.random(in: .min ... .max) })
    }

    /// Its line in a node's configuration.
    package var settings: String { #"  checkers: { trial: { url: "\#(url)" } },"# }

    /// Its line in the secrets file.
    package var secrets: String { #"  checkers: { trial: { secrets: ["\#(secret)"] } },"# }
}
