@testable import TestSupport
import API
import Configuration
import HTTP
import NodeCore
import Raft
import Replica
import Store
import Telemetry
import Testing
import Verification

/// Nodes in this process and in virtual time, with their configuration files in memory.
final class VirtualCluster: TestCluster {
    let directory = "/cluster"
    /// It has every node that was ever made.
    private(set) var document: ClusterDocument
    var numbers: [Int]
    let replicas: Cluster
    private(set) lazy var checker = VirtualChecker(self)
    var carriers: [VirtualService] = []
    private(set) var nodes: [Int: VirtualNode] = [:]
    /// A dead process refuses probes; a dead host is `unreachable`.
    var healthOfDeadNodes = PeerHealth.notReady
    /// The newest level of the nodes that start from now on.
    var supportedLevel = Release.current.level
    /// How often each node has restarted within its process.
    private(set) var restarts: [Int: Int] = [:]
    /// When each node has last stopped or died.
    private(set) var endedAt: [Int: Instant] = [:]
    private var sizes = VirtualSizes()
    private var founders = Int.max
    /// The nodes whose regions no packet of another region reaches.
    private var isolated: Set<Int> = []
    private var random = SeededGenerator(seed: 1)
    private var services: [Int: VirtualService] = [:]
    private var files: [String: String] = [:]
    private var logs: [Int: String] = [:]

    /// Without `timers`, they are those of production.
    init(nodes count: Int, timers: String) throws {
        document = VirtualFiles.document(nodes: count)
        numbers = document.nodes.map(\.node)
        replicas = try Cluster(size: count, starting: [])
        files[secretsFile] = VirtualFiles.secrets(document)
        for node in document.nodes {
            files[configuration(of: node.node)] = VirtualFiles.configuration(
                node,
                document,
                timers: timers
            )
        }
    }

    /// Nodes with higher numbers start as with `--join`, and only their own files list them.
    func limitFounders(to count: Int) throws {
        founders = count
        for later in document.nodes.dropFirst(count) {
            for node in document.nodes where node.node != later.node {
                try edit(configuration(of: node.node)) {
                    $0.replacingFirst(VirtualFiles.peer(later), with: "")
                }
            }
        }
    }

    /// Writes the file of a further node, as `verdict member add` does; it will start as with `--join`.
    func makeJoiningNode() throws -> ClusterDocument.Node {
        founders = min(founders, document.nodes.count)
        let model = try member(numbers[0])
        let node = VirtualFiles.node(document.nodes.count + 1)
        files[configuration(of: node.node)] = try text(of: configuration(of: model.node))
            .replacingFirst(VirtualFiles.identity(model), with: VirtualFiles.identity(node))
            .replacingFirst("peers: [", with: "peers: [" + VirtualFiles.peer(node))
        document.nodes.append(node)
        replicas.addHost()
        return node
    }

    /// Nodes that start from now on soon move decided attempts from memory to small data files.
    func useDataFiles() { sizes.usesDataFiles = true }

    /// The nodes that start from now on have room for so many flow definitions.
    func limitFlows(to count: Int) { sizes.maxFlows = count }

    /// The nodes that start from now on have so many bytes for open attempts, and this margin for their callbacks.
    func limitOpenMemory(to bytes: Int, margin: Int = 1 << 28) {
        sizes.openMemory = (bytes, margin)
    }

    /// Founds the cluster at a level that is not served.
    func startBelowFloor(at level: FeatureLevel = .belowFloor) throws {
        supportedLevel = level
        for node in numbers { try start(node) }
        try awaitUnfinishedUpgrade()
    }

    var clock: TestClock {
        TestClock(
            elapsed: { .nanoseconds(self.replicas.now.nanoseconds) },
            pause: { self.replicas.run(for: .milliseconds(50)) }
        )
    }

    func edit(_ path: String, _ change: (String) -> String) throws {
        let new = files[path].map(change)
        try #require(new != files[path], "\(path) was not changed")
        files[path] = new
    }

    func text(of path: String) throws -> String { try #require(files[path]) }

    /// What nodes reach at that port.
    func service(port: Int) -> VirtualService {
        let service = services[port] ?? VirtualService(url: "http://127.0.0.1:\(port)")
        services[port] = service
        return service
    }

    func secrets() throws -> Secrets { try Secrets(reading: file(secretsFile)) }

    func settings(of node: Int) throws -> NodeConfiguration {
        try NodeConfiguration(reading: file(configuration(of: node)))
    }

    /// A node whose file has wrong peer addresses is cut off.
    func start(_ node: Int) throws { try start(node, joins: node > founders) }

    /// `joins` stands for `--join`.
    func start(_ node: Int, joins: Bool) throws {
        kill(node)
        let settings = try settings(of: node)
        if settings.peers.contains(where: { $0.address.host != "127.0.0.1" }) {
            disconnect(node)
        }
        let process = VirtualProcess(node - 1, in: replicas, joins: joins)
        try run(node, in: process, settings, secrets().matched(with: settings))
    }

    /// As `serve` does after a snapshot or a rebuild: with the settings in use, whatever the files say.
    func restart(
        _ node: Int,
        in process: VirtualProcess,
        _ settings: NodeConfiguration,
        _ secrets: Secrets
    ) {
        kill(node)
        restarts[node, default: 0] += 1
        do { try run(node, in: process, settings, secrets) } catch { Issue.record(error) }
    }

    /// The process has ended by itself.
    func exit(_ node: Int, _ ending: Ending) {
        kill(node)
        #expect(ending == .stopped, "node \(node) has failed: \(logs[node]?.suffix(1000) ?? "")")
    }

    private func run(
        _ node: Int,
        in host: VirtualProcess,
        _ settings: NodeConfiguration,
        _ secrets: Secrets
    ) throws {
        var configuration = replicaConfiguration(
            settings,
            secrets,
            joins: host.joins,
            place: replicas.members[node - 1].place
        ) { random.next() }
        configuration.release.level = supportedLevel
        sizes.apply(to: &configuration)
        let log = Log(
            level: .info,
            format: .logfmt,
            clock: { [replicas] in replicas.wall(0) },
            sink: { [unowned self] in logs[node, default: ""] += String(decoding: $0, as: UTF8.self)
            }
        )
        try replicas.start(node - 1, configuration, report: NoticeLog(log) { "\($0)" }.write) {
            let running = VirtualNode(settings, secrets, $0, host: host, in: self, log: log)
            nodes[node] = running
            return running
        }
    }

    // MARK: Cuts

    /// Nothing passes between a node's region and the others, not even a probe; clients still reach the node.
    func isolate(_ node: Int) {
        isolated.insert(node)
        disconnect(node)
    }

    /// Ends `isolate`; the nodes dial each other again.
    func endIsolation(of node: Int) {
        isolated.remove(node)
        for other in 1...replicas.members.count where other != node && !isolated.contains(other) {
            replicas.cannotConnect.removeAll { $0 == (min(other, node) - 1, max(other, node) - 1) }
            replicas.repairLink(node - 1, other - 1)
        }
    }

    func passesProbes(between one: Int, _ other: Int) -> Bool {
        isolated.isDisjoint(with: [one, other])
    }

    private func disconnect(_ node: Int) {
        replicas.cutOff(node - 1)
        replicas.cannotConnect += replicas.members.indices.map {
            (min($0, node - 1), max($0, node - 1))
        }
    }

    /// Stops all nodes, and starts them after so long.
    func restart(afterSeconds seconds: UInt64) throws {
        for node in numbers {
            kill(node)
            replicas.members[node - 1].skew += seconds * 1000
        }
        for node in numbers { try start(node) }
        try awaitReady()
        replicas.run(for: .seconds(2))
    }

    /// Whether the timeline names a call, once the queued callbacks have had time to reach it.
    func hasRecorded(_ call: String, in attempt: String) throws -> Bool {
        replicas.run(for: .seconds(1))
        return try timelineResponse(attempt, at: 1).text.contains("/call/\(call)/")
    }

    func reload(_ node: Int) throws {
        try nodes[node]?.reload(settings(of: node), secrets())
    }

    func probe(_ node: NodeID, at address: SocketAddress, from sender: Int)
        -> Result<PeerIdentity, ProbeFailure>
    {
        guard passesProbes(between: sender, Int(node.number)) else {
            return .failure(ProbeFailure(reason: "timed out"))
        }
        guard (try? member(Int(node.number)).peer) == "\(address)",
            let greeting = replicas.look(Int(node.number) - 1, { $0.greeting }) ?? nil
        else { return .failure(ProbeFailure(reason: "connection refused")) }
        return .success(greeting)
    }

    func kill(_ node: Int) {
        guard nodes[node] != nil else { return }
        replicas.crash(node - 1)
        endedAt[node] = replicas.now
        nodes[node] = nil
    }
    func isRunning(_ node: Int) -> Bool { nodes[node] != nil }
    func log(_ node: Int) throws -> String { logs[node] ?? "" }
    func leader() throws -> Int { try replicas.awaitLeader() + 1 }

    /// The nodes that believe that they lead; a deposed leader is among them until it notices.
    var leaders: [Int] {
        document.nodes.compactMap {
            nodes[$0.node]?.process.replica.isCurrentLeader == true ? $0.node : nil
        }
    }

    func leader(accordingTo some: [Int], besides other: Int) throws -> Int {
        try replicas.awaitLeader(otherThan: other - 1, knownTo: some.map { $0 - 1 }) + 1
    }

    func commitIndex(at node: Int) throws -> UInt64 {
        let index = replicas.look(node - 1) { $0.raft.commitIndex.number }
        return try #require(index)
    }

    func connect(_ node: Int) throws -> any TestConnection {
        guard let running = nodes[node], running.isListening else {
            throw ConnectionFailure(description: "node \(node) is down")
        }
        return VirtualConnection(to: running, replicas)
    }

    private func file(_ path: String) -> ConfigurationFile {
        ConfigurationFile(path: path, bytes: Array((files[path] ?? "").utf8))
    }
}

extension FeatureLevel {
    static let belowFloor = FeatureLevel(floor.number - 1)
}

func withCluster(
    nodes: Int = 3,
    timers: String = VirtualCluster.quickTimers,
    starts: Bool = true,
    _ scenario: (VirtualCluster) throws -> Void
) throws {
    let cluster = try VirtualCluster(nodes: nodes, timers: timers)
    if starts {
        for node in cluster.numbers { try cluster.start(node) }
        try cluster.awaitReady()
    }
    try scenario(cluster)
}
