@testable import TestSupport
import API
import Configuration
import HTTP
import Raft
import Replica
import Telemetry
import Testing
import Verification

/// Nodes in this process and in virtual time, with their configuration files in memory.
final class VirtualCluster: TestCluster {
    /// The configurations of the nodes' latest starts.
    private final class Started {
        var nodes: [NodeID: NodeConfiguration] = [:]
        var founders = Int.max
        var joining: Set<NodeID> = []
        var usesDataFiles = false
        var maxFlows = VerificationLimits().flows
        var level = Release.current.level
        var hasSlowHeartbeat = false
    }

    let directory = "/cluster"
    let document: ClusterDocument
    let replicas: Cluster
    private(set) lazy var checker = VirtualChecker(self)
    var carriers: [VirtualService] = []
    private(set) var nodes: [Int: VirtualNode] = [:]
    /// A dead process refuses probes; a dead host is `unreachable`.
    var healthOfDeadNodes = PeerHealth.notReady
    private let started = Started()
    private var services: [Int: VirtualService] = [:]
    private var files: [String: String] = [:]
    private var logs: [Int: String] = [:]

    /// Without `timers`, they and the placement of the leader are those of production.
    init(nodes count: Int, timers: String) throws {
        document = VirtualFiles.document(nodes: count)
        replicas = try Cluster(hasDirectories: true, size: count, starting: []) {
            [started] replica in
            guard let node = started.nodes[replica.raft.node] else { return }
            let isFounder = { (peer: NodeConfiguration.Peer) in
                peer.node.number <= started.founders
                    && (peer.node != node.node || !started.joining.contains(node.node))
            }
            replica.raft.membership = Membership(
                node.peers.filter { isFounder($0) || $0.node == node.node }
                    .map { Member($0, isVoter: isFounder($0)) }
            )
            (replica.release, replica.state.feedOrigin, replica.requestHold) = (
                .current, 76 + replica.incarnation, node.timers.requestHold
            )
            replica.release.level = started.level
            replica.identity?.isBootstrapManual = node.isBootstrapManual
            replica.limits.feedPage = 4
            replica.limits.flows = started.maxFlows
            if started.usesDataFiles {
                replica.state.checkpointAttempts = 10
                replica.state.cacheBytes = 0
            }
            replica.state.retention = node.state.retention
            // Its reports announce the release.
            replica.placement = PlacementSettings()
            replica.placement?.moves = timers.isEmpty
            replica.state.webhooks = node.webhooks.map(\.stateName)
            guard timers.isEmpty else { return }
            replica.timing = TimingSettings()
            replica.raft.electionTimeout = node.timers.electionTimeout
            replica.raft.heartbeatInterval = node.timers.heartbeat
            guard started.hasSlowHeartbeat else { return }
            replica.timing?.fixedHeartbeat = .seconds(1)
            replica.timing?.fixedElectionTimeout = .seconds(4)
        }
        files[secretsFile] = VirtualFiles.secrets(document)
        for node in document.nodes {
            files[configuration(of: node.node)] = VirtualFiles.configuration(
                node,
                document,
                timers: timers
            )
        }
    }

    /// Nodes with higher numbers start as with `--join`.
    var founders: Int {
        get { started.founders }
        set { started.founders = newValue }
    }

    /// Starts a founder as with `--join`.
    func join(_ node: Int) throws {
        started.joining = [NodeID(UInt32(node))]
        defer { started.joining = [] }
        try start(node)
    }

    /// Nodes that start from now on soon move decided attempts from memory to small data files.
    func useDataFiles() { started.usesDataFiles = true }

    /// Makes idle hours cheap, for tests in which a second does not matter; call it before the nodes start.
    func relaxTimers() {
        started.hasSlowHeartbeat = true
        replicas.timerSlack = .milliseconds(200)
    }

    /// The nodes that start from now on have room for so many flow definitions.
    func limitFlows(to count: Int) { started.maxFlows = count }

    /// The newest level of the nodes that start from now on.
    var supportedLevel: FeatureLevel {
        get { started.level }
        set { started.level = newValue }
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
    func start(_ node: Int) throws {
        kill(node)
        let settings = try settings(of: node)
        started.nodes[settings.node] = settings
        if settings.peers.contains(where: { $0.address.host != "127.0.0.1" }) {
            replicas.cutOff(node - 1)
            replicas.cannotConnect += numbers.map { (min($0, node) - 1, max($0, node) - 1) }
        }
        try replicas.start(node - 1)
        let log = Log(
            level: .info,
            format: .logfmt,
            clock: { [replicas] in replicas.wall(0) },
            sink: { [unowned self] in logs[node, default: ""] += String(decoding: $0, as: UTF8.self)
            }
        )
        nodes[node] = try VirtualNode(
            settings,
            #require(replicas.members[node - 1].process),
            in: self,
            log: log
        )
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

    func probe(_ node: NodeID, at address: SocketAddress) -> Result<PeerIdentity, ProbeFailure> {
        guard (try? member(Int(node.number)).peer) == "\(address)",
            let greeting = replicas.look(Int(node.number) - 1, { $0.greeting }) ?? nil
        else { return .failure(ProbeFailure(reason: "connection refused")) }
        return .success(greeting)
    }

    func kill(_ node: Int) {
        if nodes.removeValue(forKey: node) != nil { replicas.crash(node - 1) }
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
