import HTTP
package import Raft

/// Where a node's certificates are; relative paths were resolved against the configuration file's directory.
package struct TLSSettings: Hashable, Sendable {
    /// PEM files.
    package struct KeyPair: Hashable, Sendable {
        package var certificate: String
        package var key: String
    }

    package init() {}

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
        /// For dialling, if `keyPair` is only for accepting.
        package var clientKeyPair: KeyPair?
        /// URIs or lower-case hosts, one of which a node's certificate must have instead of its default URI.
        package var names: [NodeID: [String]]
    }

    package var http: KeyPair?
    package var peer: Peer?

    /// The subject alternative name that binds a certificate to a cluster and a node.
    ///
    /// A cluster name that is no host name goes into the path: Go refuses a certificate with such a host.
    package static func uri(cluster: String, node: NodeID) -> String {
        let labels = cluster.split(separator: ".", omittingEmptySubsequences: false)
        let isHost = !cluster.contains(":") && !labels.contains("")
        return legacyURI(cluster: isHost ? cluster : "/\(cluster)", node: node)
    }

    /// The spelling in certificates that earlier releases have issued.
    private static func legacyURI(cluster: String, node: NodeID) -> String {
        "verdict://\(cluster)/node/\(node.number)"
    }

    /// The names by which a certificate may prove to be a node's.
    package func names(of node: NodeID, in cluster: String) -> [String] {
        if let names = peer?.names[node] { return names }
        let uri = Self.uri(cluster: cluster, node: node)
        let legacy = Self.legacyURI(cluster: cluster, node: node)
        return uri == legacy ? [uri] : [uri, legacy]
    }
}

extension TLSSettings {
    /// Reads `tls` and `peer_tls`, which a port beyond loopback must have, if only as `false`.
    init(reading fields: FieldReader, http: SocketAddress?, peer: SocketAddress?) {
        let document = fields.document
        func path(_ name: String, in section: FieldReader) -> String {
            document.file.resolve(section.string(name, problem: pathProblem))
        }
        func keyPair(_ section: FieldReader, prefix: String = "") -> KeyPair {
            KeyPair(
                certificate: path("\(prefix)certificate", in: section),
                key: path("\(prefix)key", in: section)
            )
        }
        func section(_ name: String) -> FieldReader? {
            fields.isFalse(name) ? nil : fields.optionalObject(name)
        }
        self.http = section("tls").map { section in
            defer { section.close() }
            return keyPair(section)
        }
        self.peer = section("peer_tls").map { section in
            defer { section.close() }
            let hasClient = section.has("client_certificate") || section.has("client_key")
            return Peer(
                mode: section.choice(
                    "mode",
                    ["accept": .accept, "dial": .dial, "require": .require],
                    default: .require
                ),
                authority: path("ca", in: section),
                keyPair: keyPair(section),
                clientKeyPair: hasClient ? keyPair(section, prefix: "client_") : nil,
                names: Self.readNames(section.object("names"))
            )
        }
        let advice =
            "Name a certificate in it; the following suits only a closed, encrypted network"
        if http?.isLoopback == false {
            fields.require(
                "tls",
                suggesting: "false",
                because:
                    "http is not on loopback, so tokens and digits would travel in the clear. \(advice)"
            )
        }
        guard peer?.isLoopback == false else { return }
        fields.require(
            "peer_tls",
            suggesting: "false",
            because:
                "peer is not on loopback, so anyone who reaches it could write to the log. \(advice)"
        )
        if let mode = self.peer?.mode, mode != .require {
            document.warn(
                .root.appending("peer"),
                "is not on loopback and accepts plaintext, so anyone who reaches it can write to the log; "
                    + "set peer_tls with the mode require"
            )
        }
    }

    private static func readNames(_ section: FieldReader) -> [NodeID: [String]] {
        func problem(_ text: String) -> String? {
            let isURI = text.contains("://") && text.utf8.allSatisfy { (0x21...0x7e).contains($0) }
            return text.utf8.count < 256 && (isURI || SocketAddress.isHostName(text[...]))
                ? nil : "must be a DNS name without a wildcard, or a URI"
        }
        var names: [NodeID: [String]] = [:]
        for key in section.names {
            guard let number = UInt16(key), number > 0, "\(number)" == key else {
                section.report(key, "must be a node number")
                continue
            }
            if section.count(of: key) == 0 { section.report(key, "must have a name") }
            let given =
                section.count(of: key) == nil
                ? [section.string(key, problem: problem)]
                : section.strings(key, problem: problem).map(\.text)
            let own = given.filter { !$0.isEmpty }.map { name in
                name.contains("://")
                    ? name : name.dropLast(name.hasSuffix(".") ? 1 : 0).lowercased()
            }
            if names.values.joined().contains(where: own.contains) {
                section.report(key, "must differ between nodes, or one could speak for another")
            }
            names[NodeID(UInt32(number))] = own
        }
        return names
    }
}

extension SocketAddress {
    /// For an address to listen on, which is numeric.
    fileprivate var isLoopback: Bool { host.hasPrefix("127.") || host == "::1" }
}
