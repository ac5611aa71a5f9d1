import HTTP
package import Raft

/// Where a node's certificates are; relative paths were resolved against the configuration file's directory.
package struct TLSSettings: Hashable, Sendable {
    /// PEM files.
    package struct KeyPair: Hashable, Sendable {
        package var certificate: String
        package var key: String
    }

    package struct Peer: Hashable, Sendable {
        /// The steps of a rollout, in order.
        package enum Mode: String, Sendable {
            /// Accepts TLS and plaintext; dials plaintext.
            case accept
            /// Accepts both; dials TLS.
            case dial
            case require
        }
        package var mode: Mode
        package var authority: String
        package var keyPair: KeyPair
    }

    package var http: KeyPair?
    package var peer: Peer?

    /// The subject alternative name that binds a certificate to a cluster and a node.
    package static func uri(cluster: String, node: NodeID) -> String {
        "verdict://\(cluster)/node/\(node.number)"
    }
}

extension TLSSettings {
    /// Reads `tls` and `peer_tls`, and warns of a port that is open to the network without them.
    init(reading fields: FieldReader, http: SocketAddress?, peer: SocketAddress?) {
        let document = fields.document
        func path(_ name: String, in section: FieldReader) -> String {
            document.file.resolve(section.string(name, problem: pathProblem))
        }
        func keyPair(_ section: FieldReader) -> KeyPair {
            defer { section.close() }
            return KeyPair(
                certificate: path("certificate", in: section),
                key: path("key", in: section)
            )
        }
        self.http = fields.optionalObject("tls").map(keyPair)
        self.peer = fields.optionalObject("peer_tls").map { section in
            Peer(
                mode: section.choice(
                    "mode",
                    ["accept": .accept, "dial": .dial, "require": .require],
                    default: .require
                ),
                authority: path("ca", in: section),
                keyPair: keyPair(section)
            )
        }
        if self.http == nil, http?.isLoopback == false {
            document.warn(
                .root.appending("http"),
                "is not on loopback and has no TLS, so tokens and digits travel in the clear; set tls"
            )
        }
        if self.peer?.mode != .require, peer?.isLoopback == false {
            document.warn(
                .root.appending("peer"),
                "is not on loopback and accepts plaintext, so anyone who reaches it can write to the log; "
                    + "set peer_tls with the mode require"
            )
        }
    }
}

extension SocketAddress {
    /// For an address to listen on, which is numeric.
    fileprivate var isLoopback: Bool { host.hasPrefix("127.") || host == "::1" }
}
