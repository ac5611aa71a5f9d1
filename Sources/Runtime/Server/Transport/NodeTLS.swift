package import Configuration
internal import ConfigurationIO
internal import Raft
internal import Reactor
internal import TLS

/// A node's certificates in use, and the TLS sessions that its ports need.
package final class NodeTLS {
    /// A certificate in use: `http`, `peer` or `ca`, its file, and when it expires, in seconds since the Unix epoch.
    typealias Expiry = (use: String, file: String, seconds: Int)

    /// What was read from the files of one version of the settings.
    struct Credentials {
        fileprivate var settings = TLSSettings()
        fileprivate var expiries: [Expiry] = []
        fileprivate var http, probe, accepting, dialing: TLSContext?
    }

    private static let warningSeconds = 30 * 24 * 3600

    let outbound: OutboundTrust
    var watch: FileWatch
    private let cluster: String
    private let node: NodeID
    private var current = Credentials()

    var settings: TLSSettings { current.settings }
    var expiries: [Expiry] { current.expiries }
    /// For asking other nodes whether they are ready; their HTTPS certificates may be for other names.
    var probeContext: TLSContext? { current.probe }

    package init(_ configuration: NodeConfiguration) throws(ConfigurationError) {
        cluster = configuration.cluster
        node = configuration.node
        watch = FileWatch(configuration.pemFiles)
        outbound = try OutboundTrust(configuration)
        current = try read(configuration.tls)
    }

    /// Reads and checks all files, and changes nothing.
    func read(_ settings: TLSSettings) throws(ConfigurationError) -> Credentials {
        var new = Credentials(settings: settings)
        if let files = settings.http {
            let identity = try PEMFiles.identity(files)
            (new.http, new.probe) = try PEMFiles.blaming(files.certificate) { () throws(TLSError) in
                (try .server(identity), try .unverifiedClient())
            }
            new.expiries.append(("http", files.certificate, identity.validUntil))
        }
        guard let peer = settings.peer else { return new }
        let authorities = try PEMFiles.certificates(peer.authority)
        let names = settings.names(of: node, in: cluster)
        var earliest: Expiry = ("peer", peer.keyPair.certificate, .max)
        func context(_ files: TLSSettings.KeyPair, for ends: [TLSContext.End])
            throws(ConfigurationError) -> TLSContext
        {
            let identity = try PEMFiles.identity(files)
            if identity.validUntil < earliest.seconds {
                earliest = ("peer", files.certificate, identity.validUntil)
            }
            return try PEMFiles.blaming(files.certificate) { () throws(TLSError) in
                if let mismatch = identity.certificate.mismatch(with: names) {
                    throw TLSError(
                        "\(mismatch); use verdict certificate issue, or set peer_tls.names"
                    )
                }
                return try .mutual(identity, trusting: authorities, for: ends)
            }
        }
        if let client = peer.clientKeyPair {
            new.accepting = try context(peer.keyPair, for: [.server])
            new.dialing = try context(client, for: [.client])
        } else {
            new.accepting = try context(peer.keyPair, for: [.server, .client])
            new.dialing = new.accepting
        }
        new.expiries += [
            earliest, ("ca", peer.authority, authorities.map(\.validUntil).min() ?? 0),
        ]
        return new
    }

    /// Uses these from now on; only a restart switches the HTTP port to or from TLS.
    func use(_ credentials: Credentials) {
        var new = credentials
        if (new.http == nil) != (current.http == nil) {
            (new.settings.http, new.http, new.probe) = (settings.http, current.http, current.probe)
            new.expiries =
                expiries.filter { $0.use == "http" } + new.expiries.filter { $0.use != "http" }
        }
        current = new
    }

    /// Certificates that expire soon.
    package var warnings: [String] {
        let soon = Int(Clock.wallMilliseconds() / 1000) + NodeTLS.warningSeconds
        let lines = expiries.filter { $0.seconds < soon }.map {
            "\($0.file): expires at \(PEMFiles.time($0.seconds)); renew it"
        }
        return Set(lines).sorted()
    }

    func httpSession() -> TLSSession? { current.http.map { TLSSession($0, as: .server) } }

    /// For a connection to another node; nil for plaintext.
    func session(dialing node: NodeID) -> TLSSession? {
        dialsTLS ? current.dialing.map { TLSSession($0, as: .peer(names: names(of: node))) } : nil
    }

    /// For a connection to the peer port that began with this byte; nil for plaintext.
    func session(acceptingFirstByte byte: UInt8) throws(TLSError) -> TLSSession? {
        let handshakeRecord: UInt8 = 0x16
        guard byte == handshakeRecord else {
            if requiresTLS { throw TLSError("received plaintext, but peer_tls requires TLS") }
            return nil
        }
        guard let peer = current.accepting else {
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
        guard let peer = current.accepting, dialsTLS || !isOutbound else { return false }
        return session.isEstablished && session.isTrusted(by: peer)
            && node.flatMap { objection(to: session, speakingFor: $0) } == nil
    }

    private var dialsTLS: Bool { settings.peer.map { $0.mode != .accept } ?? false }
    private var requiresTLS: Bool { settings.peer?.mode == .require }
    private func names(of node: NodeID) -> [String] { settings.names(of: node, in: cluster) }
}

extension TLSIdentity {
    fileprivate var validUntil: Int {
        intermediates.reduce(certificate.validUntil) { min($0, $1.validUntil) }
    }
}
