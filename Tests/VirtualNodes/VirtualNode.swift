@testable import TestSupport
import API
import Configuration
import HTTP
import Journal
import NodeCore
import Outbound
import Providers
import Raft
import Replica
import Requests
import Telemetry
import Verification

/// Connects the server's `Node` to virtual sockets, disks and clocks.
final class VirtualNode: ReplicaDriver {
    private final class Pool { var clients: [VirtualClient] = [] }

    let process: Cluster.Process
    let sockets = VirtualSockets()
    private(set) var isListening = true
    private(set) var wokenReaders = 0
    /// Each loop iteration takes so long, as on a host that is short of processor time.
    var turnTime = Duration.zero
    private let node: Node
    private let host: VirtualProcess
    private let links: VirtualLinks
    private var probes: VirtualProbes
    private let pool = Pool()
    private unowned let cluster: VirtualCluster
    private let index: Int
    private var pausedUntil = Instant(nanoseconds: 0)
    private var nextTurnAt = Instant.distantFuture

    var frontEnd: FrontEnd { node.frontEnd }
    var dialer: Dialer { node.dialer }
    var checkers: Checkers { node.checkers }
    var webhooks: WebhookSender { node.webhooks }

    init(
        _ configuration: NodeConfiguration,
        _ secrets: Secrets,
        _ process: Cluster.Process,
        host: VirtualProcess,
        in cluster: VirtualCluster,
        log: Log
    ) {
        (self.process, self.cluster, index) = (process, cluster, Int(configuration.node.number) - 1)
        let now = cluster.replicas.now
        self.host = host
        links = VirtualLinks(of: index, in: cluster.replicas)
        host.links = links
        probes = VirtualProbes(of: index, in: cluster)
        var random = SeededGenerator(seed: now.nanoseconds + UInt64(index))
        let system = Host(
            connections: sockets,
            log: log,
            random: { (0..<$0).map { _ in random.next() } },
            stopwatch: { 0 }
        )
        let clocks = Clocks(now: now, wall: cluster.replicas.wall(index), process.replica)
        node = Node(
            configuration,
            secrets,
            ConnectionBudget(configuration, descriptors: 65_536),
            host: system,
            process: host,
            continuing: host.totals,
            connect: { [unowned cluster, pool, index] in
                let service = cluster.service(port: Int($0.origin.port ?? 0))
                let client = VirtualClient($0, to: service, from: index + 1)
                pool.clients.append(client)
                return client
            },
            senderContext: 1 << 60,
            &process.replica,
            at: clocks
        )
        node.start(&process.replica)
        performActions()
    }

    func reload(_ newer: NodeConfiguration, _ fresh: Secrets) throws {
        let applied = node.configuration.applying(newer)
        let secrets = try node.secrets.replaced(by: fresh, for: newer, running: node.configuration)
        let budget = ConnectionBudget(applied, descriptors: 65_536)
        deliver { $0.reload(applied, secrets, budget, &$1) }
    }

    /// As `SIGTERM` does.
    func beginStopping() {
        deliver { $0.beginStopping(&$1) }
        performActions()
    }

    /// As `SIGSTOP` does: its host still accepts connections.
    func pause(for span: Duration) {
        pausedUntil = cluster.replicas.now.advanced(by: span)
        process.busyUntil = pausedUntil
    }

    var isPaused: Bool { cluster.replicas.now < pausedUntil }
    var readiness: Response { frontEnd.health.readiness(process.replica) }

    /// Gives the node some input, after which it gets a turn.
    func deliver<Result>(_ input: (Node, inout ReplicaNode) -> Result) -> Result {
        frontEnd.clocks = Clocks(
            now: cluster.replicas.now,
            wall: cluster.replicas.wall(index),
            process.replica
        )
        process.needsTurn = true
        return input(node, &process.replica)
    }

    func receive(_ request: Request, on context: UInt64) {
        deliver { $0.receive(request, on: context, &$1) }
    }

    /// For a route that needs no token, and answers at once.
    func get(_ path: String) -> Response? {
        let connection = VirtualConnection(to: self, cluster.replicas)
        try? connection.send(Wire.request("GET", path, token: nil))
        return connection.takeResponse()
    }

    func receive(_ input: ReplicaInput) {
        switch input {
        case .message(let message, let peer):
            if links.isUp(peer) { receive(PeerEvent.message(message, from: peer)) }
        case .connected(let peer):
            if links.set(peer, isUp: true) { receive(PeerEvent.connected(peer)) }
        case .disconnected(let peer, let isBroken):
            guard links.set(peer, isUp: false) else { return }
            receive(PeerEvent.disconnected(peer, isBroken: isBroken))
        case .refused(let peer, let refusal):
            receive(.refused(by: peer, refusal.description, refusal.kind))
        case .disk(let completion): deliver { $0.diskIsDone(completion, &$1) }
        case .state(let completion): deliver { $0.stateIsWritten(completion, &$1) }
        case .intake(let completion): deliver { $0.intakeIsDone(completion, &$1) }
        }
    }

    func refusal(of identity: PeerIdentity?, from peer: NodeID, incarnation: UInt64)
        -> IdentityRefusal?
    {
        let reply = receive(.handshake(peer, incarnation: incarnation, identity))
        return if case .finishHandshake(let refusal, _) = reply { refusal } else { nil }
    }

    /// A virtual cluster never has two processes of one node.
    @discardableResult
    private func receive(_ event: PeerEvent) -> PeerReply? {
        deliver { $0.receive(event, connectedIncarnation: { _ in nil }, &$1) }
    }

    var deadline: Instant {
        pool.clients.reduce(min(nextTurnAt, probes.deadline)) { min($0, $1.nextEventAt) }
    }

    func turn() {
        deliver { _, _ in }
        process.needsTurn = false
        let now = cluster.replicas.now
        for client in pool.clients { client.takeEvents(at: now) }
        if probes.deadline <= now {
            for (peer, health) in probes.takeResults() {
                frontEnd.calls.probed(peer, health, at: now)
            }
        }
        for step in node.beginTurn(&process.replica) {
            let isSweep = node.nextSweepAt <= now
            let flushes = sockets.flushes
            node.run(step, &process.replica)
            // Each served reader is flushed, and so is each sweep.
            if case .serveReaders = step {
                wokenReaders += sockets.flushes - flushes - (isSweep ? 1 : 0)
            }
            performActions()
        }
        nextTurnAt = node.deadline
        process.busyUntil = now.advanced(by: turnTime)
        if let ending = node.ending { end(ending) }
    }

    private func performActions() {
        while let action = node.nextAction() {
            switch action {
            case .startIO: cluster.replicas.startIO(node.output, of: index)
            case .sweep: links.sweep()
            case .connect(let membership): links.follow(membership)
            case .probeHealth(let peer): probes.start(peer.node)
            case .probeIdentity(let peer, let address):
                receive(.probeEnded(cluster.probe(peer, at: address, from: index + 1)))
            case .closePort: isListening = false
            case .flush, .drain: break
            }
        }
    }

    private func end(_ ending: Ending) {
        guard ending == .startsAnew else { return cluster.exit(index + 1, ending) }
        host.totals = node.finalTotals(process.replica)
        cluster.restart(index + 1, in: host, node.configuration, node.secrets)
    }
}
