internal import TLS

/// The authorities that each HTTPS endpoint is verified against.
final class WebhookTrust {
    private let endpoints: [WebhookSettings]
    private var contexts: [String: TLSContext] = [:]
    /// Loaded once, because reading the system's bundle would stall the loop.
    private var system: TLSContext?

    init(_ endpoints: [WebhookSettings]) throws(ConfigurationError) {
        self.endpoints = endpoints.filter(\.origin.isSecure)
        try load()
    }

    /// Reads every `ca` file; if one is bad, nothing changes.
    func load() throws(ConfigurationError) {
        var fresh: [String: TLSContext] = [:]
        for endpoint in endpoints {
            if let path = endpoint.authority {
                fresh[endpoint.name] = try Self.context(try PEMFiles.certificates(path), from: path)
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
    func session(for endpoint: WebhookSettings) -> TLSSession? {
        contexts[endpoint.name].map { TLSSession($0, as: .client(host: endpoint.origin.host)) }
    }
}
