package import CLI
package import Client
import Configuration
import ConfigurationIO
import FoundationEssentials
package import Providers
package import Reactor
package import Relays

/// A cluster of real node processes on loopback, with a relay for each direction between two nodes.
///
/// Ports, relays, the process and the log file belong to a slot, which has its founder's number. A node that
/// replaces another takes over its slot.
package final class RelayedCluster {
    /// The founders.
    package let file: ClusterFile
    /// The node in each slot.
    package private(set) var members: [ClusterFile.Node]
    /// The nodes' HTTP addresses, in node order.
    package let addresses: [ResolvedAddress]
    package private(set) var relays: [Relay] = []
    /// In front of the HTTP ports, for the nodes' probes of each other; see `relayProbes`.
    package private(set) var probeRelays: [Relay] = []
    private let local: LocalCluster
    /// By slot, the configurations as the binary wrote them.
    private let originals: [SettingsText]
    private let binary: String
    /// By slot.
    private var settings: (Int) -> String = { _ in "" }
    private var processes: [Int: SupervisedProcess] = [:]

    /// Has the binary write the cluster's files, and opens the relays; starts no node.
    package init(
        _ loop: PollLoop,
        directory: String,
        count: Int,
        binary: String,
        secretLines: [String] = []
    ) throws(CommandFailure) {
        self.binary = binary
        let local = LocalCluster(directory: directory)
        self.local = local
        let base = try local.create(with: binary, nodes: count)
        originals = try (1...count).map { node throws(CommandFailure) in
            try SettingsText(local.configuration(of: node))
        }
        var secrets = try SettingsText(local.secretsFile, isSecret: true)
        try secrets.remove("carriers")
        try secrets.add(secretLines.joined(separator: "\n"))
        try [secrets.file(at: local.secretsFile)].replace()
        file = try local.load()
        members = file.nodes
        addresses = (1...count).compactMap { ResolvedAddress.numeric(loopback(base + $0)) }
        do throws(SystemError) {
            for from in 1...count {
                for to in 1...count where to != from {
                    let target = loopback(base + LocalCluster.peerPortOffset + to)
                    relays.append(try Relay(loop: loop, from: from, to: to, target: target))
                }
            }
        } catch {
            throw CommandFailure(.no, "\(error)")
        }
    }

    deinit { tearDown() }

    package var directory: String { local.directory }
    package var count: Int { file.nodes.count }

    package func attemptKeys() throws(CommandFailure) -> AttemptKeys {
        do { return AttemptKeys(try Secrets.load(local.secretsFile).digestKey) } catch {
            throw CommandFailure(wrapping: error)
        }
    }

    /// A base port below the ephemeral range whose HTTP and peer ports are all unused.
    package static func freeBasePort(nodes: Int) throws(CommandFailure) -> Int {
        try FreePorts.reserve(
            offsets: (1...nodes).flatMap { [$0, LocalCluster.peerPortOffset + $0] }
        )
    }

    /// The relays that carry a node's traffic, in both directions or in one.
    package func relays(of node: Int, incoming: Bool = true, outgoing: Bool = true) -> [Relay] {
        relays.filter { (incoming && $0.to == node) || (outgoing && $0.from == node) }
    }

    package func relays(between one: Int, and other: Int) -> [Relay] {
        relays(of: one).filter { $0.from == other || $0.to == other }
    }

    /// Lets a partition cut the nodes' probes too; call it before `configure`.
    package func relayProbes(_ loop: PollLoop) throws(SystemError) {
        for link in relays {
            let port = loopback(Int(members[link.to - 1].origin?.port ?? 0))
            probeRelays.append(try Relay(loop: loop, from: link.from, to: link.to, target: port))
        }
    }

    /// Configures each node to reach its peers through the relays.
    ///
    /// `settings` are extra configuration lines. `adjust` may change a node's region or data directory.
    package func configure(settings: String, adjust: (inout ClusterFile.Node) -> Void)
        throws(CommandFailure)
    {
        try configure(bySlot: { _ in settings }, adjust: adjust)
    }

    package func configure(
        bySlot settings: @escaping (Int) -> String,
        adjust: (inout ClusterFile.Node) -> Void
    ) throws(CommandFailure) {
        self.settings = settings
        for index in members.indices { adjust(&members[index]) }
        for slot in 1...count { try configure(slot: slot) }
    }

    /// Writes the configuration of a slot's node, with the current members as its peers.
    package func configure(slot: Int) throws(CommandFailure) {
        var nodes = members
        for relay in relays(of: slot, incoming: false) {
            nodes[relay.to - 1].peer = "127.0.0.1:\(relay.port)"
        }
        for relay in probeRelays where relay.from == slot {
            nodes[relay.to - 1].http = "http://127.0.0.1:\(relay.port)"
        }
        try configure(nodes[slot - 1], of: nodes, from: originals[slot - 1], adding: settings(slot))
    }

    /// Changes only what a run needs in a file that the binary wrote, so that the rest suits the binary's release.
    ///
    /// The run's own `settings` take the place of the sample flows and the sample carrier.
    private func configure(
        _ node: ClusterFile.Node,
        of nodes: [ClusterFile.Node],
        from original: SettingsText,
        adding settings: String
    ) throws(CommandFailure) {
        var text = original
        let values = [
            "region": node.region, "data": node.data, "http": node.host, "public": node.public,
            "peer": node.peer, "peer_tls.certificate": "node-\(node.node).pem",
            "peer_tls.key": "node-\(node.node).key",
        ]
        for (setting, value) in values { try text.set(setting, to: value.debugDescription) }
        try text.set("node", to: "\(node.node)")
        try text.set("peers", to: LocalCluster.peers(nodes))
        if node.public.isEmpty { try text.remove("public") }
        try text.remove("flows")
        try text.remove("dialing")
        try text.add(settings)
        try [text.file(at: local.configuration(of: node.node))].replace()
    }

    /// The number of the node in a slot; an extra node is addressed by its own number.
    package func number(in slot: Int) -> Int { slot > count ? slot : members[slot - 1].node }

    /// Gives the slot of a node that has exited to a new node with an empty directory; does not start it.
    package func replace(slot: Int, by number: Int) throws(CommandFailure) {
        let data = "\(directory)/\(members[slot - 1].data)"
        do { try FileManager.default.removeItem(atPath: data) } catch {
            throw CommandFailure(.no, "cannot remove \(data): \(error)")
        }
        members[slot - 1].node = number
        var secrets = try SettingsText(local.secretsFile, isSecret: true)
        try secrets.addEvidenceKey(for: number)
        try [secrets.file(at: local.secretsFile)].replace()
        try local.certify(number, by: ClusterAuthority(loadingFrom: directory))
        try configure(slot: slot)
    }

    /// The node's latest process, which may have exited.
    package func process(of node: Int) -> SupervisedProcess? { processes[node] }

    package func start(_ node: Int, environment: [String] = []) throws(CommandFailure) {
        let number = number(in: node)
        processes[node] = try SupervisedProcess(
            [binary, "serve", "--config", local.configuration(of: number)]
                + (number > count ? ["--join"] : []),
            environment: ["SWIFT_BACKTRACE=enable=no"] + environment,
            output: log(of: node)
        )
    }

    package func relay(from: Int, to slot: Int, _ loop: PollLoop) throws(CommandFailure) -> Relay {
        let target = loopback(Int(SocketAddress(members[slot - 1].peer)?.port ?? 0))
        do { return try Relay(loop: loop, from: from, to: slot, target: target) } catch {
            throw CommandFailure(.no, "\(error)")
        }
    }

    /// Starts a node that waits to be added.
    ///
    /// It reaches the members through relays; they reach it directly.
    package func startExtraNode(_ number: Int, _ loop: PollLoop) throws(CommandFailure)
        -> ClusterFile.Node
    {
        let port = try freeExtraPort()
        let node = ClusterFile.Node(
            node: number,
            region: "extra-\(number)",
            http: "http://127.0.0.1:\(port)",
            public: "http://127.0.0.1:\(port)",
            peer: "127.0.0.1:\(port + LocalCluster.peerPortOffset)",
            pid: nil,
            data: "node-\(number)"
        )
        var peers = members
        for slot in 1...count {
            let relay = try relay(from: number, to: slot, loop)
            relays.append(relay)
            peers[slot - 1].peer = "127.0.0.1:\(relay.port)"
        }
        try local.certify(number, by: ClusterAuthority(loadingFrom: directory))
        try configure(node, of: peers + [node], from: originals[0], adding: settings(number))
        try start(number)
        return node
    }

    /// A member that is down still owns its ports.
    private func freeExtraPort() throws(CommandFailure) -> Int {
        while true {
            let port = try RelayedCluster.freeBasePort(nodes: 1) + 1
            let distance = abs(port - Int(file.nodes[0].origin?.port ?? 0))
            if distance != 0, distance != LocalCluster.peerPortOffset { return port }
        }
    }

    package func endExtraNode(_ number: Int) {
        processes[number] = nil
        for relay in relays(of: number) { relay.close() }
        relays.removeAll { $0.from == number }
    }

    private func log(of node: Int) -> String { "\(directory)/node-\(node).log" }

    /// Counts in the logs of all slots.
    package func countLogLines(with text: String) -> Int {
        (1...count).compactMap { FileManager.default.contents(atPath: log(of: $0)) }
            .reduce(0) { $0 + String(decoding: $1, as: UTF8.self).ranges(of: text).count }
    }

    /// The end of a node's log, on one line.
    package func lastLines(of node: Int) -> String {
        guard let data = FileManager.default.contents(atPath: log(of: node)) else { return "" }
        let text = String(decoding: data.suffix(4000), as: UTF8.self)
        return text.split(separator: "\n").suffix(3).joined(separator: " | ")
    }

    /// The end of every node's log, one line per node.
    package var lastLines: String { (1...count).map { lastLines(of: $0) }.joined(separator: "\n") }

    /// Kills all processes and closes the relays; safe to call twice.
    package func tearDown() {
        for process in processes.values { process.end() }
        for relay in relays + probeRelays { relay.close() }
    }
}
