@testable import TestSupport
import FoundationEssentials
import Glibc
import HTTP
import Providers

/// A cluster of real processes in a directory of its own; all of it goes with this value.
final class LocalCluster: TestCluster {
    let directory: String
    private(set) var document: ClusterDocument
    private let ports: PortReservation
    private var nodes: [Int: Child] = [:]
    private var commands = 0
    /// Small file systems that hold nodes' data directories.
    var fileSystems: [Int: SmallFileSystem] = [:]

    /// Writes the files of a cluster and, unless told otherwise, starts it and waits until every
    /// node can commit.
    init(
        nodes count: Int = 3,
        timers: String = quickTimers,
        starts: Bool = true,
        https: Bool = false
    ) throws {
        ports = try PortReservation()
        let manager = FileManager.default
        directory = manager.temporaryDirectory.path + "/verdict-cluster-\(UUID().uuidString)"
        try manager.createDirectory(atPath: directory, withIntermediateDirectories: true)
        document = ClusterDocument(
            nodes: [],
            tokens: .init(ingest: "", read: "", operate: ""),
            providers: .init(twilio: .init(secret: ""))
        )
        let made = try command(
            [
                "local", "init", "--dir", directory, "--nodes", "\(count)", "--base-port",
                "\(ports.base)",
            ]
                + (https ? ["--tls"] : [])
        )
        guard made.status == 0 else { throw Child.Failure(description: made.errors) }
        try reload()
        for node in numbers {
            try edit(configuration(of: node)) { text in
                text.replacingFirst(
                    "  allowed_targets:",
                    with: """
                          timers: { \(timers) },
                          journal: { segment_mib: 1 },
                          allowed_targets:
                        """
                )
            }
        }
        guard starts else { return }
        for node in numbers { try start(node) }
        try awaitReady()
    }

    deinit {
        for child in nodes.values { child.end() }
        fileSystems = [:]
        try? FileManager.default.removeItem(atPath: directory)
    }

    /// Reads `cluster.json` again.
    func reload() throws {
        document = try JSONDecoder().decode(
            ClusterDocument.self,
            from: Data(contentsOf: URL(filePath: clusterFile))
        )
    }

    var clock: TestClock { .real }
    var basePort: Int { ports.base }
    var clusterFile: String { directory + "/cluster.json" }
    func dataDirectory(of node: Int) -> String { "\(directory)/node-\(node)" }
    private func logFile(of node: Int) -> String { "\(directory)/node-\(node).log" }

    func httpPort(_ node: Int) throws -> UInt16 { try port(of: member(node).http) }
    func peerPort(_ node: Int) throws -> UInt16 { try port(of: member(node).peer) }
    private func port(of text: String) throws -> UInt16 {
        guard let port = text.split(separator: ":").last.flatMap({ UInt16($0) }) else {
            throw Child.Failure(description: "\(text) has no port")
        }
        return port
    }

    // MARK: Processes

    func start(
        _ node: Int,
        joining: Bool = false,
        descriptors: Int? = nil,
        variables: [String: String] = [:]
    ) throws {
        nodes[node]?.end()
        nodes[node] = try Child(
            ["serve", "--config", configuration(of: node)] + (joining ? ["--join"] : []),
            output: logFile(of: node),
            errors: logFile(of: node),
            descriptors: descriptors,
            variables: variables
        )
    }

    func start(_ node: Int) throws { try start(node, joining: false) }
    func connect(_ node: Int) throws -> any TestConnection { try Connection(port: httpPort(node)) }

    func child(_ node: Int) throws -> Child {
        guard let child = nodes[node] else {
            throw Child.Failure(description: "node \(node) was not started")
        }
        return child
    }
    func isRunning(_ node: Int) -> Bool { nodes[node]?.isRunning ?? false }
    func kill(_ node: Int) { nodes[node]?.end() }
    func signal(_ node: Int, _ signal: Int32) throws { try child(node).send(signal) }
    func log(_ node: Int) throws -> String { try child(node).errors }

    /// Runs a command to its end, all its outputs in hand.
    func command(_ words: [String], _ variables: [String: String] = [:]) throws -> (
        status: Int32, output: String, errors: String
    ) {
        commands += 1
        let path = "\(directory)/command-\(commands)"
        let child = try Child(
            words,
            output: path + ".out",
            errors: path + ".err",
            variables: variables
        )
        let status = try child.exitStatus(within: .seconds(isDebugBuild ? 180 : 60))
        return (status, child.output, child.errors)
    }

    func command(_ words: String...) throws -> (status: Int32, output: String, errors: String) {
        try command(words)
    }

    /// Gives everybody the right to read a file.
    func allowEverybody(_ path: String) throws {
        guard unsafe chmod(path, 0o644) == 0 else {
            throw Child.Failure(description: "\(path): errno \(errno)")
        }
    }

    func text(_ path: String) throws -> String {
        String(decoding: try Data(contentsOf: URL(filePath: path)), as: UTF8.self)
    }

    func edit(_ path: String, _ change: (String) -> String) throws {
        let old = try text(path)
        let new = change(old)
        guard new != old else { throw Child.Failure(description: "\(path) was not changed") }
        // In place: a file of secrets keeps its mode.
        let handle = unsafe Glibc.open(path, O_WRONLY | O_TRUNC | O_CLOEXEC)
        guard handle >= 0 else { throw Child.Failure(description: "\(path): errno \(errno)") }
        defer { close(handle) }
        let bytes = Array(new.utf8)
        let count = unsafe bytes.withUnsafeBytes { buffer in
            unsafe Glibc.write(handle, buffer.baseAddress, buffer.count)
        }
        guard count == bytes.count else {
            throw Child.Failure(description: "\(path) was not written whole")
        }
    }

    /// Gives all nodes these settings of the state, for their next start.
    func configure(state: String) throws {
        for node in numbers {
            try edit(configuration(of: node)) { text in
                text.replacingFirst("journal: {", with: "state: { \(state) }, journal: {")
            }
        }
    }

    /// Sets a node's `peer_tls` mode in its file; nil turns the setting into a comment.
    func setPeerTLS(_ mode: String?, at node: Int) throws {
        try edit(configuration(of: node)) { text in
            text.replacing(
                /(\/\/ )?peer_tls: \{ mode: "\w+"/,
                with: "\(mode == nil ? "// " : "")peer_tls: { mode: \"\(mode ?? "off")\""
            )
        }
    }

    /// Starts all nodes without TLS between them.
    func startInPlaintext() throws {
        for node in numbers {
            try setPeerTLS(nil, at: node)
            try start(node)
        }
        try awaitReady()
    }

    /// Names in a node's data directory.
    func files(of node: Int) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: dataDirectory(of: node))
    }

    func view(of node: Int) throws -> ClusterView {
        try decode(get("/v1/cluster", at: node, within: .seconds(2)))
    }

    /// The leader that all of the given nodes agree on, by default all that run.
    func leader(accordingTo some: [Int]? = nil, besides other: Int? = nil) throws -> Int {
        let asked = some ?? numbers.filter(isRunning)
        return try eventually("nodes \(asked) agree on a leader") {
            let views = try asked.map { try view(of: $0) }
            guard let leader = views[0].leader, leader != other,
                views.allSatisfy({ $0.leader == leader && $0.term == views[0].term })
            else { return nil }
            return leader
        }
    }

    func commitIndex(at node: Int) throws -> UInt64 {
        guard let index = try view(of: node).node(node)?.commit_index else {
            throw Child.Failure(description: "node \(node) does not know its commit index")
        }
        return index
    }

    /// Waits for a checkpoint that a start would go on from; its runs are on the disk before it is one.
    func awaitCheckpoint(beyond index: UInt64, at node: Int) throws {
        try eventually("node \(node) has a checkpoint beyond entry \(index)") {
            try gauge("verdict_checkpoint_index", at: node) > index
        }
    }

    func awaitCondition(_ condition: String, at node: Int) throws {
        try eventually("node \(node) is \(condition)") {
            try hasMetric("verdict_node_condition{condition=\"\(condition)\"} 1", at: node)
        }
    }

    static let longOpenBody = {
        // Long, so that few of them fill a segment.
        let url = "https://bank.example/ivr/" + String(repeating: "x", count: 1_900)
        let targets = ["verified", "rejected", "abandoned", "unreachable", "expired"]
            .map { #""\#($0)":"\#(url)""# }.joined(separator: ",")
        let challenge = #""challenge":{"digits":"\#(LocalCluster.digits)","max_tries":3}"#
        return #"{"flow":"login","subject":"user",\#(challenge),"targets":{\#(targets)}}"#
    }()

}
