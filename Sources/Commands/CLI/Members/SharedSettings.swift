import Configuration
import ConfigurationIO
import Providers
import Raft
import TLS

/// Tells what a new node takes over from the existing ones, and what belongs to one node alone.
struct SharedSettings {
    private let model: NodeConfiguration
    private let others: [NodeConfiguration]

    init(model: NodeConfiguration, others: [NodeConfiguration]) {
        self.model = model
        self.others = others
    }

    /// The new node's `public`: its own origin in the place of the model's, and all shared ones.
    func origins(with own: String) -> [String] {
        let shared = sharedOrigins
        let all = model.publicOrigins.map { shared.contains($0.text) ? $0.text : own }
        // Dials name the first, so a regional origin that all nodes list still comes first in its region.
        let first = shared.filter { $0 == own }
        return [first, all, shared, [own]].joined().reduce(into: []) {
            if !$0.contains($1) { $0.append($1) }
        }
    }

    /// The hosts that the new node's certificate needs besides its own, such as a load balancer's.
    var hosts: [String] {
        let lists = ([model] + others).map { Self.hosts(in: $0.tls.http) }
        let balancers = sharedOrigins.compactMap(Self.host)
        let shared = Self.repeated(in: lists) + lists[0].filter(balancers.contains)
        // One certificate may list all nodes.
        return shared.compactMap(parseHost).filter { !model.peers.map(\.http.host).contains($0) }
    }

    /// Whether the model's HTTPS certificate is from another CA and may serve the new node too.
    func sharesHTTPSCertificate(with hosts: [String]) -> Bool {
        guard let files = model.tls.http, files != model.tls.peer?.keyPair else { return false }
        // The file may exist only on the nodes' hosts.
        guard let chain = try? PEMFiles.certificates(files.certificate) else { return true }
        guard !chain.flatMap(\.uris).contains(where: { $0.hasPrefix("verdict:") }) else {
            return false
        }
        let names = chain.flatMap(\.hosts)
        return (hosts + sharedOrigins.compactMap(Self.host)).contains { host in
            names.contains(host) || names.contains("*" + host.drop { $0 != "." })
        }
    }

    /// Where the new node listens; behind NAT, the model's wildcard is the only address that works.
    static func listening(at address: SocketAddress, like model: SocketAddress) -> String {
        let keepsWildcard =
            model.host == "::" || model.host == "0.0.0.0" && !address.host.contains(":")
        let host = keepsWildcard ? model.host : address.isNumeric ? address.host : "0.0.0.0"
        return SocketAddress(host: host, port: address.port).description
    }

    static func host(of origin: String) -> String? {
        WebOrigin(origin.split(separator: "/").prefix(2).joined(separator: "//"))?.host
    }

    private var sharedOrigins: [String] {
        let lists = ([model] + others).map { $0.publicOrigins.map(\.text) }
        let repeated = Self.repeated(in: lists)
        guard repeated.isEmpty else { return repeated }
        // The operator may have edited only the model's file, or the cluster has one node.
        let own = model.peers.first { $0.node == model.node }
        let isOnlyOrigin = lists[0].count == 1
        return lists[0].filter { origin in
            Self.host(of: origin) != own?.http.host
                && (isOnlyOrigin ? others.isEmpty : origin != own?.publicOrigin?.text)
        }
    }

    private static func hosts(in files: TLSSettings.KeyPair?) -> [String] {
        files.flatMap { try? PEMFiles.certificates($0.certificate) }?.flatMap(\.hosts) ?? []
    }

    /// The values that several lists have, in their first order.
    private static func repeated(in lists: [[String]]) -> [String] {
        lists.joined().reduce(into: []) { found, value in
            if !found.contains(value), lists.count(where: { $0.contains(value) }) > 1 {
                found.append(value)
            }
        }
    }
}
