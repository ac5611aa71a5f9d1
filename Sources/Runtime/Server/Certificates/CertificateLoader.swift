import Configuration
internal import ConfigurationIO
internal import TLS

/// The files of one use of certificates.
enum CertificateSource: Hashable {
    case listener(TLSSettings.KeyPair)
    /// `names` are those by which this node may prove who it is.
    case peers(TLSSettings.Peer, names: [String])
    case service(ServiceTLS)

    var files: [String] {
        let (authority, keyPairs): (String?, [TLSSettings.KeyPair?]) =
            switch self {
            case .listener(let keyPair): (nil, [keyPair])
            case .peers(let peer, _): (peer.authority, [peer.keyPair, peer.clientKeyPair])
            case .service(let service): (service.authority, [service.keyPair])
            }
        return ([authority] + keyPairs.flatMap { [$0?.certificate, $0?.key] }).compactMap(\.self)
    }
}

/// What was made of those files.
struct LoadedCertificates {
    /// `nil` for a service.
    var accepting: TLSContext?
    /// The listener's is for asking other nodes whether they are ready; their certificates may be for other names.
    var dialing: TLSContext
    var authorities: Authorities?
    /// Of this node's own certificates.
    var terms: [CertificateTerm] = []
    /// The authorities that have verified those in the trial handshake.
    var anchors: [Certificate] = []
    /// The parts of the files that have no effect, or none for most clients.
    var skipped: [ConfigurationError.Finding] = []
    /// Set for a service's client certificate that has expired or is not valid yet, which concerns only that service.
    var dateError: ConfigurationError?

    /// Whether the dates of its own certificate allow it now.
    var isValidNow: Bool {
        terms.first.map { $0.start <= CertificateTerm.now && CertificateTerm.now < $0.end } ?? true
    }
}

/// Reads the files of one use, and has OpenSSL try this node's own in a handshake.
struct CertificateLoader {
    private let cache: AuthorityCache
    private var skipped: [ConfigurationError.Finding] = []

    static func load(_ source: CertificateSource, _ cache: AuthorityCache)
        throws(ConfigurationError)
        -> LoadedCertificates
    {
        var loader = CertificateLoader(cache: cache)
        do throws(ConfigurationError) {
            var loaded =
                switch source {
                case .listener(let files): try loader.listener(files)
                case .peers(let peer, let names): try loader.peers(peer, names: names)
                case .service(let service): try loader.service(service)
                }
            loaded.skipped = loader.skipped
            return loaded
        } catch {
            // What was skipped is the likely cause.
            var explained = ConfigurationError(error.findings + loader.skipped)
            explained.isTemporary = error.isTemporary
            throw explained
        }
    }

    private mutating func listener(_ files: TLSSettings.KeyPair) throws(ConfigurationError)
        -> LoadedCertificates
    {
        let identity = try identity(files)
        try PEMFiles.checkDates(of: identity.certificate, from: files.certificate)
        let (server, probe) = try PEMFiles.blaming(files.certificate) { () throws(TLSError) in
            try (TLSContext.server(identity), TLSContext.unverifiedClient())
        }
        do {
            _ = try handshake(server: (server, files), client: (probe, files))
        } catch {
            // Other clients may offer what this node does not, such as a Brainpool curve, so this only warns.
            skipped += error.findings
        }
        var loaded = LoadedCertificates(accepting: server, dialing: probe)
        loaded.terms = ([identity.certificate] + identity.intermediates).map {
            CertificateTerm($0, in: files.certificate, use: "http")
        }
        return loaded
    }

    private mutating func peers(_ peer: TLSSettings.Peer, names: [String])
        throws(ConfigurationError)
        -> LoadedCertificates
    {
        let authorities = try authorities(at: peer.authority)
        let server = try peerEnd(peer.keyPair, of: peer, names: names, authorities.store)
        var client = server
        if let files = peer.clientKeyPair {
            client = try peerEnd(files, of: peer, names: names, authorities.store)
        }
        let trial = try handshake(server: server, client: client)
        var loaded = LoadedCertificates(
            accepting: server.context,
            dialing: client.context,
            authorities: authorities
        )
        for (chain, end) in [(trial.serverChain, server), (trial.clientChain, client)] {
            // A certificate that is itself among the authorities is the whole chain.
            let own = chain.prefix(max(1, chain.count - 1))
            loaded.terms += own.map { CertificateTerm($0, in: end.files.certificate, use: "peer") }
            loaded.anchors += chain.suffix(1)
        }
        return loaded
    }

    private mutating func service(_ service: ServiceTLS) throws(ConfigurationError)
        -> LoadedCertificates
    {
        let authorities = try authorities(at: service.authority)
        var own: TLSIdentity?
        if let files = service.keyPair { own = try identity(files) }
        let blamed = service.keyPair?.certificate ?? service.setting
        let context = try PEMFiles.blaming(blamed) { () throws(TLSError) in
            try TLSContext.client(authorities.store, presenting: own)
        }
        var loaded = LoadedCertificates(dialing: context, authorities: authorities)
        guard let own, let files = service.keyPair else { return loaded }
        // Only the service knows which of the intermediates it needs.
        let use = "\(service.setting).certificate"
        loaded.terms = [CertificateTerm(own.certificate, in: files.certificate, use: use)]
        do {
            try PEMFiles.checkDates(of: own.certificate, from: files.certificate)
        } catch {
            loaded.dateError = error
        }
        return loaded
    }

    private typealias End = (context: TLSContext, files: TLSSettings.KeyPair)

    private mutating func peerEnd(
        _ files: TLSSettings.KeyPair,
        of peer: TLSSettings.Peer,
        names: [String],
        _ authorities: TrustStore
    ) throws(ConfigurationError) -> End {
        let identity = try identity(files)
        try PEMFiles.checkDates(of: identity.certificate, from: files.certificate)
        return try PEMFiles.blaming(files.certificate) { () throws(TLSError) in
            guard let mismatch = identity.certificate.mismatch(with: names) else {
                return (try .mutual(identity, trusting: authorities), files)
            }
            let remedy =
                peer.names.isEmpty
                ? "use verdict certificate issue, or set peer_tls.names"
                : "have it issued for that name, or correct peer_tls.names"
            throw TLSError("\(mismatch); \(remedy)")
        }
    }

    private func handshake(server: End, client: End) throws(ConfigurationError) -> TrialHandshake {
        do {
            return try TrialHandshake(server: server.context, client: client.context)
        } catch {
            let files = error.end == .server ? server.files : client.files
            throw PEMFiles.blame(files.certificate, for: error.error)
        }
    }

    private mutating func identity(_ files: TLSSettings.KeyPair) throws(ConfigurationError)
        -> TLSIdentity
    {
        let file = try ConfigurationFile(reading: files.certificate)
        let chain = try PEMFiles.certificates(in: file)
        skipped += PEMFiles.skippedParts(of: file)
        return try PEMFiles.identity(chain, from: files.certificate, key: files.key)
    }

    private mutating func authorities(at path: String?) throws(ConfigurationError)
        -> Authorities
    {
        let authorities = try cache.authorities(at: path)
        skipped += authorities.skipped
        return authorities
    }
}
