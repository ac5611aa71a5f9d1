import Configuration
internal import ConfigurationIO
internal import Outbound
internal import TLS

/// The authorities that each HTTPS webhook, carrier and checker is verified against, and the client certificate that it is shown.
final class OutboundTrust {
    private typealias Endpoint = (name: String, authority: String?, keyPair: TLSSettings.KeyPair?)

    /// Carriers and checkers are named by their authority.
    private var services: [Endpoint]
    /// Never shrinks, since a request to a removed service may still be waiting.
    private var contexts: [String: TLSContext] = [:]
    /// Loaded once, because reading the system's bundle would stall the loop.
    private var system: TLSContext?

    init(_ configuration: NodeConfiguration, besides running: OutboundTrust? = nil)
        throws(ConfigurationError)
    {
        system = running?.system
        let carriers = (configuration.dialing?.carriers ?? []).filter(\.usesTLS)
        let checkers = configuration.checkers.filter(\.origin.isSecure)
        services =
            configuration.webhooks.filter(\.origin.isSecure).map {
                ($0.name, $0.authority, $0.keyPair)
            }
        services += (carriers.map(\.authority) + checkers.map(\.authority)).map {
            (Self.name(of: $0), $0, nil)
        }
        try load()
    }

    func takeServices(from newer: OutboundTrust) {
        (services, system) = (newer.services, newer.system)
        for service in services { contexts[service.name] = newer.contexts[service.name] }
    }

    private static func name(of authority: String?) -> String { "authority \(authority ?? "")" }

    /// Reads every file; if one is bad, nothing changes.
    func load() throws(ConfigurationError) {
        var fresh: [String: TLSContext] = [:]
        for endpoint in services {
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
        contexts.merge(fresh) { $1 }
    }

    private static func context(_ authorities: [Certificate]?, from source: String)
        throws(ConfigurationError) -> TLSContext
    {
        try PEMFiles.blaming(source) { () throws(TLSError) in
            try TLSContext.client(trusting: authorities)
        }
    }

    /// Nil for an `http` URL.
    func context(for service: Service) -> TLSContext? {
        switch service.trust {
        case .authority(let path): service.origin.isSecure ? contexts[Self.name(of: path)] : nil
        case .webhook(let name): contexts[name]
        }
    }
}
