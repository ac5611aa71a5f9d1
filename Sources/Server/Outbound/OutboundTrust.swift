import Configuration
internal import TLS

/// The authorities that each HTTPS webhook, carrier and checker is verified against, and the client certificate that it is shown.
final class OutboundTrust {
    private let endpoints: [(name: String, authority: String?, keyPair: TLSSettings.KeyPair?)]
    private var contexts: [String: TLSContext] = [:]
    /// Loaded once, because reading the system's bundle would stall the loop.
    private var system: TLSContext?

    init(_ configuration: NodeConfiguration) throws(ConfigurationError) {
        let carriers = (configuration.dialing?.carriers ?? []).filter(\.usesTLS)
        let checkers = configuration.checkers.filter(\.origin.isSecure)
        endpoints =
            configuration.webhooks.filter(\.origin.isSecure).map {
                ($0.name, $0.authority, $0.keyPair)
            }
            + carriers.map { ("carrier \($0.name)", $0.authority, nil) }
            + checkers.map { ("checker \($0.name)", $0.authority, nil) }
        try load()
    }

    /// Reads every file; if one is bad, nothing changes.
    func load() throws(ConfigurationError) {
        var fresh: [String: TLSContext] = [:]
        for endpoint in endpoints {
            let authorities = try endpoint.authority.map { path throws(ConfigurationError) in
                try PEMFiles.certificates(path)
            }
            if let files = endpoint.keyPair {
                let identity = try PEMFiles.identity(files)
                fresh[endpoint.name] = try PEMFiles.blaming(files.certificate) {
                    () throws(TLSError) in
                    try TLSContext.client(trusting: authorities, presenting: identity)
                }
            } else if let path = endpoint.authority {
                fresh[endpoint.name] = try Self.context(authorities, from: path)
            } else {
                if system == nil { system = try Self.context(nil, from: "the system's CA bundle") }
                fresh[endpoint.name] = system
            }
        }
        contexts = fresh
    }

    private static func context(_ authorities: [Certificate]?, from source: String)
        throws(ConfigurationError) -> TLSContext
    {
        try PEMFiles.blaming(source) { () throws(TLSError) in
            try TLSContext.client(trusting: authorities)
        }
    }

    /// Nil for an `http` URL.
    func context(for endpoint: WebhookSettings) -> TLSContext? { contexts[endpoint.name] }
    func context(for carrier: CarrierSettings, at origin: WebOrigin) -> TLSContext? {
        origin.isSecure ? contexts["carrier \(carrier.name)"] : nil
    }
    func context(for checker: CheckerSettings) -> TLSContext? {
        contexts["checker \(checker.name)"]
    }
}
