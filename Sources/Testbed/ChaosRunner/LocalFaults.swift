import CLI
import Chaos
import Client
import Glibc

/// Kills, pauses and cuts off the nodes of a user's local cluster, which another command has started.
final class LocalFaults: FaultTimeline.Injector {
    /// The kinds that need no more than signals and relays.
    static let kinds: [FaultKind] = [.kill, .killLeader, .killTwo, .killAll, .pause, .isolate]

    /// A node, with the number of running faults of each kind, since faults may overlap.
    private final class Node {
        /// Has its latest process.
        var entry: ClusterFile.Node
        var kills = 0
        var pauses = 0
        var cuts = 0
        var restartAt = ContinuousClock.now

        init(_ entry: ClusterFile.Node) { self.entry = entry }

        var number: Int { entry.node }
    }

    private let cluster: LocalCluster
    private let file: ClusterFile
    private let binary: String
    private let nodes: [Node]
    private(set) var failure: CommandFailure?
    /// The nodes that have exited by themselves, in words.
    private(set) var unexpectedEnds: [String] = []

    init(_ cluster: LocalCluster, _ file: ClusterFile, binary: String) {
        self.cluster = cluster
        self.file = file
        self.binary = binary
        nodes = file.nodes.map(Node.init)
    }

    var leader: Int? {
        var asked = file
        // A paused node would hold the schedule up.
        asked.nodes = zip(file.nodes, nodes).filter { $1.pauses + $1.cuts == 0 }.map(\.0)
        let number = cluster.leader(of: asked)
        return nodes.firstIndex { $0.number == number }.map { $0 + 1 }
    }

    func mustWait(_ fault: PlannedFault) -> Bool { false }

    func inject(_ fault: PlannedFault, target: Int, peer: Int) -> FaultTimeline.Injection {
        let slots =
            switch fault.kind {
            case .killTwo: Set([target, peer]).sorted()
            case .killAll: Array(1...nodes.count)
            default: [target]
            }
        let hit = slots.map { nodes[$0 - 1] }
        let (begin, end) =
            switch fault.kind {
            case .pause: (pause, resume)
            case .isolate: (cut, heal)
            default: (kill, restart)
            }
        hit.forEach(begin)
        return FaultTimeline.Injection(nodes: slots) { hit.forEach(end) }
    }

    /// Notices the nodes that have exited by themselves, and starts them again.
    func supervise() {
        for node in nodes where node.kills == 0 && node.restartAt <= .now && !isRunning(node) {
            let text = "node \(node.number) has exited; see \(cluster.log(of: node.number))"
            if !unexpectedEnds.contains(text) { unexpectedEnds.append(text) }
            // A node that exits at every start must not be started in a tight loop.
            node.restartAt = .now + .seconds(1)
            startUnlessRunning(node)
        }
    }

    private func isRunning(_ node: Node) -> Bool {
        // A node that this process has started stays a zombie until it is collected.
        if let pid = node.entry.pid { _ = waitpid(pid, nil, WNOHANG) }
        return cluster.process(of: node.entry) != nil
    }

    private func send(_ signal: Int32, to node: Node) {
        if let pid = cluster.process(of: node.entry) { Glibc.kill(pid, signal) }
    }

    private func startUnlessRunning(_ node: Node) {
        attempt { () throws(CommandFailure) in
            // The user may have started it meanwhile.
            node.entry = try cluster.load().node(node.number)
            guard !isRunning(node) else { return }
            node.entry.pid = try cluster.startDetached(node: node.number, binary: binary)
        }
        // The kernel shows a command line a moment after the start.
        wait(until: { isRunning(node) })
        if node.pauses > 0 { send(SIGSTOP, to: node) }
    }

    private func kill(_ node: Node) {
        node.kills += 1
        send(SIGKILL, to: node)
        wait(until: { !isRunning(node) })
    }

    private func restart(_ node: Node) {
        node.kills -= 1
        if node.kills == 0 { startUnlessRunning(node) }
    }

    private func pause(_ node: Node) {
        node.pauses += 1
        send(SIGSTOP, to: node)
    }

    private func resume(_ node: Node) {
        node.pauses -= 1
        if node.pauses == 0 { send(SIGCONT, to: node) }
    }

    private func cut(_ node: Node) {
        node.cuts += 1
        attempt { () throws(CommandFailure) in try cluster.changeCuts { $0.insert(node.number) } }
    }

    private func heal(_ node: Node) {
        node.cuts -= 1
        guard node.cuts == 0 else { return }
        attempt { () throws(CommandFailure) in try cluster.changeCuts { $0.remove(node.number) } }
    }

    /// Keeps the first failure, and lets the caller go on, so that all other faults still end.
    private func attempt(_ action: () throws(CommandFailure) -> Void) {
        do { try action() } catch { failure = failure ?? error }
    }

    private func wait(until condition: () -> Bool) {
        let deadline = ContinuousClock.now + .seconds(1)
        while !condition(), .now < deadline { usleep(1000) }
    }
}
