internal import Raft
internal import Reactor
internal import TLS

/// A node's certificates in use, and the TLS sessions that its ports need.
package final class NodeTLS {
    /// A certificate in use: `http`, `peer` or `ca`, its file, and when it expires, in seconds since the Unix epoch.
    typealias Expiry = (use: String, file: String, seconds: Int)

    private static let warningSeconds = 30 * 24 * 3600

    private(set) var settings = TLSSettings()
    private(set) var expiries: [Expiry] = []
    /// For asking other nodes whether they are ready; their HTTPS certificates may be for other names.
    private(set) var probeContext: TLSContext?
    let webhooks: WebhookTrust
    private let cluster: String
    private let node: NodeID
    private var http: TLSContext?
    private var peer: TLSContext?

    package init(_ configuration: NodeConfiguration) throws(ConfigurationError) {
        cluster = configuration.cluster
        node = configuration.node
        webhooks = try WebhookTrust(configuration.webhooks)
        try load(configuration.tls)
    }

    /// Reads all files; if one is bad, nothing changes.
    func load(_ settings: TLSSettings) throws(ConfigurationError) {
        var expiries: [Expiry] = []
        var (http, probe, peer): (TLSContext?, TLSContext?, TLSContext?)
        if let files = settings.http {
            let identity = try PEMFiles.identity(files)
            (http, probe) = try PEMFiles.blaming(files.certificate) { () throws(TLSError) in
                (try .server(identity), try .unverifiedClient())
            }
            expiries.append(("http", files.certificate, identity.validUntil))
        }
        if let settings = settings.peer {
            let identity = try PEMFiles.identity(settings.keyPair)
            let authorities = try PEMFiles.certificates(settings.authority)
            let (file, uri) = (settings.keyPair.certificate, uri(of: node))
            peer = try PEMFiles.blaming(file) { () throws(TLSError) in
                let uris = identity.certificate.uris
                guard uris.contains(uri) else {
                    throw TLSError(
                        "is for \(uris.first ?? "no node"), not \(uri); use verdict certificate issue"
                    )
                }
                return try .mutual(identity, trusting: authorities)
            }
            expiries.append(("peer", file, identity.validUntil))
            expiries.append(("ca", settings.authority, authorities.map(\.validUntil).min() ?? 0))
        }
        (self.settings, self.expiries) = (settings, expiries)
        (self.http, self.probeContext, self.peer) = (http, probe, peer)
    }

    /// Certificates that expire soon.
    package var warnings: [String] {
        let soon = Int(Clock.wallMilliseconds() / 1000) + NodeTLS.warningSeconds
        let lines = expiries.filter { $0.seconds < soon }.map {
            "\($0.file): expires at \(PEMFiles.time($0.seconds)); renew it"
        }
        return Set(lines).sorted()
    }

    func httpSession() -> TLSSession? { http.map { TLSSession($0, as: .server) } }

    /// For a connection to another node; nil for plaintext.
    func session(dialing node: NodeID) -> TLSSession? {
        dialsTLS ? peer.map { TLSSession($0, as: .peer(uri: uri(of: node))) } : nil
    }

    /// For a connection to the peer port that began with this byte; nil for plaintext.
    func session(acceptingFirstByte byte: UInt8) throws(TLSError) -> TLSSession? {
        let handshakeRecord: UInt8 = 0x16
        guard byte == handshakeRecord else {
            if requiresTLS { throw TLSError("received plaintext, but peer_tls requires TLS") }
            return nil
        }
        guard let peer else { throw TLSError("received TLS, but this node has no peer_tls") }
        return TLSSession(peer, as: .server)
    }

    /// Why a connection may not speak for a node; nil if it may.
    func objection(to session: TLSSession?, speakingFor node: NodeID) -> String? {
        guard let uris = session?.remoteURIs else {
            return requiresTLS ? "peer_tls requires TLS" : nil
        }
        let uri = uri(of: node)
        return uris.contains(uri)
            ? nil : "TLS: the certificate is for \(uris.first ?? "no node"), not \(uri)"
    }

    /// Whether an established connection between nodes may stay after a reload.
    func stillAllows(_ session: TLSSession?, isOutbound: Bool) -> Bool {
        guard let session else { return isOutbound ? !dialsTLS : !requiresTLS }
        guard let peer, dialsTLS || !isOutbound else { return false }
        return session.isEstablished && session.isTrusted(by: peer)
    }

    private var dialsTLS: Bool { settings.peer.map { $0.mode != .accept } ?? false }
    private var requiresTLS: Bool { settings.peer?.mode == .require }
    private func uri(of node: NodeID) -> String { TLSSettings.uri(cluster: cluster, node: node) }
}

extension TLSIdentity {
    fileprivate var validUntil: Int {
        intermediates.reduce(certificate.validUntil) { min($0, $1.validUntil) }
    }
}
