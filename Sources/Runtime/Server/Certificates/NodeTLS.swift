package import Configuration
internal import Raft
internal import TLS

/// A node's certificates in use, and the TLS sessions that its ports and services need.
package final class NodeTLS {
    private let cluster: String
    private let node: NodeID
    private let cache = AuthorityCache()
    private var listener, peers: CertificateUse?
    private var services: [ServiceTLS: CertificateUse] = [:]
    /// Those of services that a reload has removed or changed, to which a request may still be waiting.
    private var formerContexts: [ServiceTLS: TLSContext] = [:]
    private(set) var settings: TLSSettings

    package init(_ configuration: NodeConfiguration) throws(ConfigurationError) {
        cluster = configuration.cluster
        node = configuration.node
        settings = configuration.tls
        (listener, peers, services) = try uses(in: configuration)
    }

    /// Takes the files of all uses, or of none; only a restart switches the HTTP port to or from TLS.
    func reload(_ configuration: NodeConfiguration) throws(ConfigurationError) {
        try cache.rereadSystem()
        let newer = try uses(in: configuration)
        if (newer.listener == nil) == (listener == nil) {
            listener = newer.listener
            settings.http = configuration.tls.http
        }
        peers = newer.peers
        settings.peer = configuration.tls.peer
        formerContexts.merge(services.mapValues(\.loaded.dialing)) { $1 }
        formerContexts = formerContexts.filter { newer.services[$0.key] == nil }
        services = newer.services
        cache.keep(only: services.keys.map(\.authority) + [settings.peer?.authority])
    }

    private func uses(in configuration: NodeConfiguration) throws(ConfigurationError) -> (
        listener: CertificateUse?, peers: CertificateUse?, services: [ServiceTLS: CertificateUse]
    ) {
        func use(_ source: CertificateSource?, after current: CertificateUse?)
            throws(ConfigurationError) -> CertificateUse?
        {
            guard let source else { return nil }
            guard let current else { return try .init(source, cache) }
            return try current.reloaded(from: source, cache)
        }
        var newer: [ServiceTLS: CertificateUse] = [:]
        for service in configuration.serviceTLS {
            let current = services.first { $0.key.setting == service.setting }?.value
            newer[service] = try use(.service(service), after: current)
        }
        let names = configuration.tls.names(of: node, in: cluster)
        return try (
            use(configuration.tls.http.map(CertificateSource.listener), after: listener),
            use(configuration.tls.peer.map { .peers($0, names: names) }, after: peers), newer
        )
    }

    /// Lets each use take its renewed files, and returns those that have read theirs.
    func renew(at now: Instant) -> [CertificateUse] {
        var read: [CertificateUse?] = []
        if listener?.renewIfDue(cache, at: now) == true { read.append(listener) }
        if peers?.renewIfDue(cache, at: now) == true { read.append(peers) }
        for at in services.values.indices where services.values[at].renewIfDue(cache, at: now) {
            read.append(services.values[at])
        }
        return read.compactMap(\.self)
    }

    // MARK: Warnings

    private var all: [CertificateUse] { [listener, peers].compactMap(\.self) + services.values }

    /// Whether some files on the disk are not the ones in use.
    var hasFailure: Bool { all.contains { $0.failure != nil } }

    /// For each label of the metrics, the certificate that expires first.
    var earliestTerms: [CertificateTerm] {
        let terms = all.flatMap(\.terms)
        var earliest: [CertificateTerm] = []
        for term in terms.sorted(by: { $0.end < $1.end })
        where !earliest.contains(where: { $0.use == term.use }) {
            earliest.append(term)
        }
        let ownUses = ["http", "peer", "ca"]
        return ownUses.compactMap { use in earliest.first { $0.use == use } }
            + earliest.filter { !ownUses.contains($0.use) }.sorted { $0.use < $1.use }
    }

    /// Certificates in use that have expired, or soon will.
    var expiryWarnings: [String] {
        let now = CertificateTerm.now
        return Set(all.flatMap(\.terms).compactMap { $0.warning(at: now) }).sorted()
    }

    /// All that an operator should correct, although the node runs with it.
    package var warnings: [String] {
        let faults = all.flatMap { use in
            let ofDates = use.loaded.isValidNow ? nil : use.loaded.dateError
            return use.loaded.skipped.map(\.description)
                + (ofDates?.findings.map(\.description) ?? [])
                + (use.failure?.findings.map { "certificates not reloaded: \($0)" } ?? [])
        }
        return Set(expiryWarnings + faults + [cache.systemWarning].compactMap(\.self)).sorted()
    }

    // MARK: Sessions

    func httpSession() -> TLSSession? {
        listener?.loaded.accepting.map { TLSSession($0, as: .server) }
    }

    /// For asking other nodes whether they are ready.
    var probeContext: TLSContext? { listener?.loaded.dialing }

    func context(for service: ServiceTLS) -> TLSContext? {
        services[service]?.loaded.dialing ?? formerContexts[service]
    }

    /// `context` is the one that the session began with, which a renewal may have replaced since.
    func noteRequest(_ session: TLSSession, of context: TLSContext, with service: ServiceTLS) {
        guard services[service]?.loaded.dialing === context else { return }
        services[service]?.noteRequest(session)
    }

    func noteHandshake(_ session: TLSSession?, with node: NodeID) {
        if let session { peers?.noteHandshake(session, with: node) }
    }

    /// For a connection to another node; nil for plaintext.
    func session(dialing node: NodeID) -> TLSSession? {
        guard dialsTLS, let peers else { return nil }
        return TLSSession(peers.loaded.dialing, as: .peer(names: names(of: node)))
    }

    /// For a connection to the peer port that began with this byte; nil for plaintext.
    func session(acceptingFirstByte byte: UInt8) throws(TLSError) -> TLSSession? {
        let handshakeRecord: UInt8 = 0x16
        guard byte == handshakeRecord else {
            if requiresTLS { throw TLSError("received plaintext, but peer_tls requires TLS") }
            return nil
        }
        guard let peer = peers?.loaded.accepting else {
            throw TLSError("received TLS, but this node has no peer_tls")
        }
        return TLSSession(peer, as: .server)
    }

    /// Why a connection may not speak for a node; nil if it may.
    func objection(to session: TLSSession?, speakingFor node: NodeID) -> String? {
        guard let session else { return requiresTLS ? "peer_tls requires TLS" : nil }
        return session.mismatch(with: names(of: node)).map { "TLS: \($0)" }
    }

    /// Whether a connection with a node, if that is known yet, may stay after a reload.
    func stillAllows(_ session: TLSSession?, with node: NodeID?, isOutbound: Bool) -> Bool {
        guard let session else { return isOutbound ? !dialsTLS : !requiresTLS }
        guard let peer = peers?.loaded.accepting, dialsTLS || !isOutbound else { return false }
        return session.isEstablished && session.isTrusted(by: peer)
            && node.flatMap { objection(to: session, speakingFor: $0) } == nil
    }

    private var dialsTLS: Bool { settings.peer.map { $0.mode != .accept } ?? false }
    private var requiresTLS: Bool { settings.peer?.mode == .require }
    private func names(of node: NodeID) -> [String] { settings.names(of: node, in: cluster) }
}
