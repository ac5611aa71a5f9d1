package import Configuration
import ConfigurationIO
import FoundationEssentials
import HTTP
import Reactor
package import TLS
import Text

/// A `cluster.json`: where the nodes of a cluster are, and what its callers need to be let in.
package struct ClusterFile: Encodable, Sendable {
    package struct Node: Encodable, Sendable {
        package var node: Int
        package var region: String
        package var http: String
        /// The origin that platforms sign for this node.
        package var `public`: String
        package var peer: String
        /// The process, while it runs.
        package var pid: Int32?
        /// The data directory, relative to the file's own.
        package var data: String

        package init(
            node: Int,
            region: String,
            http: String,
            public: String,
            peer: String,
            pid: Int32?,
            data: String
        ) {
            self.node = node
            self.region = region
            self.http = http
            self.public = `public`
            self.peer = peer
            self.pid = pid
            self.data = data
        }
    }
    package enum Role: String, Sendable { case ingest, read, operate }
    /// Each is optional, so that a person holds only the tokens that they need.
    package struct Tokens: Encodable, Sendable {
        private var byRole: [String: String]

        package init(_ byRole: [String: String]) { self.byRole = byRole }
        package func encode(to encoder: any Encoder) throws { try byRole.encode(to: encoder) }

        package var ingest: String { get throws(CommandFailure) { try token(.ingest) } }
        package var read: String { get throws(CommandFailure) { try token(.read) } }
        package var operate: String { get throws(CommandFailure) { try token(.operate) } }

        func token(_ role: Role) throws(CommandFailure) -> String {
            guard let token = byRole[role.rawValue] else {
                throw CommandFailure(
                    .usage,
                    "this command needs tokens.\(role) in the cluster file"
                )
            }
            guard token.utf8.allSatisfy({ (0x21...0x7e).contains($0) }) else {
                throw CommandFailure(
                    .usage,
                    "tokens.\(role) in the cluster file has a space, a line break or a non-ASCII character"
                )
            }
            return token
        }
    }
    package var nodes: [Node]
    /// A local node that `cluster/add` has not finished adding; clients ignore it.
    package var joining: Node?
    package var tokens: Tokens
    package var providers: PlatformCredentials?
    /// Only a local cluster has one.
    package var phone: TrialCarrier?
    /// Only a local cluster that was made with `--checker` has one.
    package var checker: TrialChecker?
    /// Only a local cluster that was made with `--regions` has them.
    package var relays: RelayPlan?
    /// The authority of the nodes' HTTPS certificates, relative to the file's own directory; else the system's are used.
    package var ca: String?
    /// Made from `ca` by `load`.
    package var trust: TLSContext?
    /// Where `load` has read it.
    package var path: String?

    package init(nodes: [Node], tokens: Tokens, providers: PlatformCredentials? = nil, ca: String?)
    {
        (self.nodes, self.tokens, self.providers, self.ca) = (nodes, tokens, providers, ca)
    }

    private enum CodingKeys: CodingKey {
        case nodes, joining, tokens, providers, phone, checker, relays, ca
    }

    /// The file of a command without `--cluster`.
    package static var defaultPath: String {
        let named = ProcessInfo.processInfo.environment["VERDICT_CLUSTER_FILE"] ?? ""
        return named.isEmpty ? localPath : named
    }
    package static let localPath = ".verdict/cluster.json"

    /// Whether a printed command can leave out `--cluster`.
    ///
    /// The shell that runs it may lack the variable.
    package static func isImplied(_ path: String) -> Bool {
        path == localPath && path == defaultPath
    }

    package static func access(_ path: String) -> Bool {
        FileManager.default.fileExists(atPath: path)
    }

    package static func load(_ path: String) throws(CommandFailure) -> ClusterFile {
        let inside = (path.hasSuffix("/") ? path : "\(path)/") + "cluster.json"
        guard !access(inside) else {
            throw CommandFailure(.usage, "\(path): is a directory; name the file \(inside)")
        }
        let source: ConfigurationFile
        var file: ClusterFile
        do throws(ConfigurationError) {
            source = try ConfigurationFile(readingText: path)
            file = try ClusterFile(reading: ClusterFileValue(parsing: source))
        } catch {
            throw CommandFailure(.usage, "\(error)")
        }
        guard !file.nodes.isEmpty else { throw CommandFailure(.usage, "\(path): has no nodes") }
        for node in file.nodes where WebOrigin(node.http) == nil {
            throw CommandFailure(.usage, "\(path): node \(node.node): http is not an origin")
        }
        try file.loadTrust(from: file.ca.map(source.resolve), setting: "\(path): ca")
        file.path = path
        return file
    }

    /// The cluster as a PBX knows it: the nodes' origins, numbered in their order, and no token.
    package init(_ settings: AGISettings) throws(CommandFailure) {
        let nodes = settings.nodes.enumerated().map {
            Node(node: $0 + 1, region: "", http: $1, public: $1, peer: "", pid: nil, data: "")
        }
        self.init(nodes: nodes, tokens: Tokens([:]), ca: settings.authority)
        try loadTrust(from: settings.authority, setting: "ca")
    }

    private mutating func loadTrust(from path: String?, setting: String) throws(CommandFailure) {
        guard nodes.contains(where: { $0.origin?.isSecure == true }) else { return }
        do {
            trust = try .client(trusting: try path.map { try PEMFiles.certificates($0) })
        } catch {
            throw CommandFailure(.usage, "\(setting): \(error)")
        }
    }

    /// The members, and the joining node if it is not among them yet.
    package var allNodes: [Node] {
        guard let joining, !nodes.contains(where: { $0.node == joining.node }) else { return nodes }
        return nodes + [joining]
    }

    package func node(_ number: Int) throws(CommandFailure) -> Node {
        guard let node = allNodes.first(where: { $0.node == number }) else {
            let all = nodes.map { "\($0.node)" }.joined(separator: ", ")
            throw CommandFailure(.usage, "there is no node \(number); the nodes are \(all)")
        }
        return node
    }

    package func twilioSecret() throws(CommandFailure) -> String {
        if let secret = providers?.twilio?.secret { return secret }
        throw CommandFailure(.usage, "the cluster file has no Twilio secret to sign with")
    }

    /// The file's text, as `load` reads it; a stopped node has `"pid": null`.
    package func text() throws(CommandFailure) -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        do {
            var text = String(bounded: try encoder.encode(self)) + "\n"
            // The manual's script finds Twilio's secret as the only line with `"secret" : `.
            let others = [
                providers?.signalwire?.secret, providers?.plivo?.secret, providers?.jambonz?.secret,
                providers?.vonage?.secret, providers?.asterisk?.secret,
            ]
            for case let secret? in others {
                text = text.replacing(
                    "\"secret\" : \"\(secret)\"",
                    with: "\"secret\": \"\(secret)\""
                )
            }
            return text
        } catch {
            throw CommandFailure(.no, "cannot write the cluster file: \(error)")
        }
    }
}

extension ClusterFile.Node {
    package var origin: WebOrigin? { WebOrigin(http) }
    /// The host and port of `http`.
    package var host: String { origin.map { $0.address.description } ?? "" }

    private enum CodingKeys: CodingKey { case node, region, http, `public`, peer, pid, data }

    // Written out so that a stopped node's `pid` is there as null rather than absent.
    package func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(node, forKey: .node)
        try container.encode(region, forKey: .region)
        try container.encode(http, forKey: .http)
        try container.encode(`public`, forKey: .public)
        try container.encode(peer, forKey: .peer)
        try container.encode(pid, forKey: .pid)
        try container.encode(data, forKey: .data)
    }
}
