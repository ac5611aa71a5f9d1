@testable import TestSupport
import API
import Configuration
import HTTP
import NodeCore
import Outbound
import Providers
import Raft
import Replica
import Requests
import Server
import Telemetry
import Verification

/// Connects the server's `Node` to virtual sockets, disks and clocks.
final class VirtualNode {
    private final class Pool { var clients: [VirtualClient] = [] }

    let process: Cluster.Process
    let sockets = VirtualSockets()
    private(set) var isListening = true
    private(set) var wokenReaders = 0
    /// Each loop iteration takes so long, as on a host that is short of processor time.
    var turnTime = Duration.zero
    let startedAt: Instant
    private let node: Node
    private var outcomes: OutcomeMetrics
    private let pool = Pool()
    private unowned let cluster: VirtualCluster
    private let index: Int
    private var pausedUntil = Instant(nanoseconds: 0)
    private var deadline = Instant.distantFuture

    var frontEnd: FrontEnd { node.frontEnd }
    var dialer: Dialer { node.dialer }
    var checkers: Checkers { node.checkers }
    var webhooks: WebhookSender { node.webhooks }

    init(
        _ configuration: NodeConfiguration,
        _ process: Cluster.Process,
        in cluster: VirtualCluster,
        log: Log
    ) throws {
        (self.process, self.cluster, index) = (process, cluster, Int(configuration.node.number) - 1)
        let now = cluster.replicas.now
        startedAt = now
        outcomes = OutcomeMetrics(flows: configuration.flows.map(\.name))
        var random = SeededGenerator(seed: now.nanoseconds + UInt64(index))
        let host = Host(
            connections: sockets,
            log: log,
            random: { (0..<$0).map { _ in random.next() } },
            stopwatch: { 0 }
        )
        let clocks = Clocks(now: now, wall: cluster.replicas.wall(index), process.replica)
        node = Node(
            configuration,
            try cluster.secrets().matched(with: configuration),
            ConnectionBudget(configuration, descriptors: 65_536),
            host: host,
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
        process.turn = { [unowned self] in turn() }
        process.deadline = { [unowned self] in
            pool.clients.reduce(deadline) { min($0, $1.nextEventAt) }
        }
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
    func deliver(_ input: (Node, inout ReplicaNode) -> Void) {
        frontEnd.clocks = Clocks(
            now: cluster.replicas.now,
            wall: cluster.replicas.wall(index),
            process.replica
        )
        input(node, &process.replica)
        process.needsTurn = true
    }

    func receive(_ request: Request, on context: UInt64) {
        var forServer: Exchange?
        deliver { forServer = $0.receive(request, on: context, &$1) }
        guard let exchange = forServer else { return }
        switch exchange.route.kind {
        case .readyz: frontEnd.respond(exchange, readiness)
        case .routez: frontEnd.respond(exchange, frontEnd.health.routability(process.replica))
        case .metrics: frontEnd.respond(exchange, .plain(metrics))
        case .cluster:
            let body = ClusterBody(
                seenBy: node,
                process.replica,
                ProcessFacts(),
                for: exchange.flows
            )
            frontEnd.respond(exchange, .json(body.bytes))
        default: frontEnd.respond(exchange, Response(status: 501))
        }
    }

    private func turn() {
        deliver { _, _ in }
        process.needsTurn = false
        let now = cluster.replicas.now
        for client in pool.clients { client.takeEvents(at: now) }
        if node.reporter.isDue(at: now) {
            node.reporter.share(ProcessFacts(), of: node, &process.replica)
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
        deadline = node.deadline
        process.busyUntil = now.advanced(by: turnTime)
    }

    private func performActions() {
        while let action = node.nextAction() {
            switch action {
            case .startIO: cluster.replicas.startIO(node.output, of: index)
            case .probeHealth(let peer):
                frontEnd.calls.probed(peer.node, health(of: peer.node), at: cluster.replicas.now)
            case .probeIdentity(let peer, let address):
                node.identityProbed(cluster.probe(peer, at: address))
            case .stop(.closePort): isListening = false
            case .stop(.exit): cluster.kill(index + 1)
            case .count(let observations, _): outcomes.collect(observations, from: process.replica)
            case .flush, .sweep, .connect, .stop(.drain): break
            }
        }
    }

    private func health(of peer: NodeID) -> PeerHealth {
        guard let other = cluster.nodes[Int(peer.number)] else { return cluster.healthOfDeadNodes }
        return !other.isPaused && other.readiness.status == 200 ? .ready : .notReady
    }

    /// The part of the server's `/metrics` that the alerts about callers, backends and services read.
    var symptomMetrics: PrometheusText {
        deliver { _, _ in }
        var text = PrometheusText(continuing: [:])
        text.gauge("verdict_ready", "", readiness.status == 200)
        text.writeFindings(of: node, process.replica, ProcessFacts())
        text.writeRequests(frontEnd.metrics.requests)
        outcomes.write(to: &text)
        text.writeWebhooks(webhooks.endpoints, process.replica, at: frontEnd.clocks)
        text.writeDials(of: node, process.replica)
        text.writeChecks(checkers)
        return text
    }

    /// The values that these tests read, under the server's names.
    private var metrics: String {
        var lines = [
            "verdict_intake_records \(cluster.replicas.intake(at: index))",
            "verdict_feed_items \(process.replica.machine.feed.count)",
            "verdict_waiting_requests \(frontEnd.waitingReaders.count)",
            #"verdict_queue_depth{queue="held"} \#(process.replica.pendingRequests)"#,
        ]
        lines += frontEnd.metrics.dispositions.series(named: \.name).map {
            #"verdict_callbacks_total{disposition="\#($0)"} \#($1)"#
        }
        // swift-format-ignore: ReplaceForEachWithForLoop
        frontEnd.metrics.requests.forEach { route, status, count in
            if status == "503" {
                lines.append(
                    #"verdict_http_requests_total{route="\#(route)",status="503"} \#(count)"#
                )
            }
        }
        return "\n" + lines.joined(separator: "\n") + "\n"
    }
}
