@testable import TestSupport
import API
import Configuration
import HTTP
import Raft
import Replica
import Requests
import Verification

/// A `FrontEnd`, an `Administration` and their replica, driven in the server's order.
final class VirtualNode {
    let frontEnd: FrontEnd
    let process: Cluster.Process
    let sockets = VirtualSockets()
    /// What its connections to the checkers have found.
    var unreachableCheckers: [String] = []
    private var administration: Administration
    private unowned let cluster: VirtualCluster
    private let index: Int
    private var nextSweepAt: Instant

    init(
        _ configuration: NodeConfiguration,
        _ process: Cluster.Process,
        in cluster: VirtualCluster,
        log: Log
    ) throws {
        (self.process, self.cluster, index) = (process, cluster, Int(configuration.node.number) - 1)
        nextSweepAt = cluster.replicas.now
        var random = SeededGenerator(seed: nextSweepAt.nanoseconds + UInt64(index))
        let host = Host(
            connections: sockets,
            log: log,
            random: { (0..<$0).map { _ in random.next() } },
            stopwatch: { 0 }
        )
        let clocks = Clocks(now: nextSweepAt, wall: cluster.replicas.wall(index), process.replica)
        frontEnd = FrontEnd(configuration, try cluster.secrets(), host: host, at: clocks)
        administration = Administration(
            configuration,
            try cluster.secrets(),
            frontEnd.metrics,
            host: host
        )
        frontEnd.calls.follow(process.replica.raft.committedMembership)
        process.turn = { [unowned self] in turn() }
    }

    var readiness: Response { frontEnd.health.readiness(process.replica) }

    /// Gives the front end some input, after which the node gets a turn.
    func deliver(_ input: (FrontEnd, inout ReplicaNode) -> Void) {
        frontEnd.clocks = Clocks(
            now: cluster.replicas.now,
            wall: cluster.replicas.wall(index),
            process.replica
        )
        input(frontEnd, &process.replica)
        process.needsTurn = true
    }

    func receive(_ request: Request, on context: UInt64) {
        var forServer: Exchange?
        deliver { forServer = $0.receive(request, on: context, &$1) }
        guard let exchange = forServer else { return }
        if let actions = administration.serve(
            request,
            exchange,
            &process.replica,
            at: frontEnd.clocks
        ) {
            return perform(actions)
        }
        switch exchange.route.kind {
        case .readyz: frontEnd.respond(exchange, readiness)
        case .metrics: frontEnd.respond(exchange, .plain(metrics))
        default: frontEnd.respond(exchange, Response(status: 501))
        }
    }

    func abandon(_ context: UInt64) {
        administration.abandon(context)
        deliver { $0.abandon(context, &$1) }
    }

    private func perform(_ actions: [Administration.Action]) {
        for action in actions {
            switch action {
            case .respond(let exchange, let response): frontEnd.respond(exchange, response)
            case .refuse(let exchange, let problem): frontEnd.refuse(exchange, problem)
            case .probe(let node, let address):
                administration.probeEnded(cluster.probe(node, at: address))
                process.needsTurn = true
            }
        }
    }

    /// The replica's pings give it a turn often enough for the sweeps.
    private func turn() {
        deliver { frontEnd, _ in frontEnd.needsTurn = false }
        let (now, wall) = (frontEnd.clocks.now, frontEnd.clocks.wall)
        process.needsTurn = false
        for step in TurnStep.order(for: process.replica) {
            var hasMore = false
            switch step {
            case .replicate: process.replica.replicate(at: now, wall: wall)
            case .driveIndex: hasMore = process.replica.driveIndex(at: now)
            case .apply: hasMore = process.replica.applyCommitted(at: now)
            case .resumeChecks:
                frontEnd.noteUnreachable(checkers: unreachableCheckers, &process.replica)
                frontEnd.resumeRetriesOfChecks(&process.replica)
            case .changeMembers:
                perform(administration.driveMemberChange(&process.replica, at: now))
            case .dispatchWebhooks, .dispatchDials: break
            case .runReplica: hasMore = process.replica.turn(at: now, wall: wall)
            case .carryOut: carryOut()
            }
            if hasMore { process.needsTurn = true }
        }
        let isSweep = nextSweepAt <= now
        if isSweep { nextSweepAt = now.advanced(by: .milliseconds(250)) }
        frontEnd.endWaits(isSweep: isSweep, &process.replica)
        if isSweep { perform(administration.sweep(process.replica, at: now)) }
        while frontEnd.serveBulkRead(&process.replica) {}
        frontEnd.wakeReaders(isSweep: isSweep, process.replica)
        while frontEnd.serveReader(&process.replica) {}
        while let action = frontEnd.nextAction() {
            switch action {
            case .check(let order, let context):
                cluster.checker.ask(order, context: context, from: self)
            case .probe(let peer):
                let status = cluster.nodes[Int(peer.node.number)]?.readiness.status
                frontEnd.calls.probed(
                    peer.node,
                    status == 200 ? .ready : status == nil ? cluster.healthOfDeadNodes : .notReady,
                    at: now
                )
            }
        }
        if frontEnd.needsTurn { process.needsTurn = true }
    }

    private func carryOut() {
        let output = process.replica.takeOutput()
        cluster.replicas.startIO(output, of: index)
        for notice in output.notices {
            perform(administration.notice(notice, process.replica, at: frontEnd.clocks.now))
        }
        for done in output.completions { resume(done.context, .completed(done.result)) }
        for read in output.reads { resume(read.context, .read(isReady: read.isReady)) }
        for load in output.loaded { resume(load.context, .loaded(isReady: load.isReady)) }
        for chunk in output.backupPieces { perform(administration.chunkRead(chunk) { "\($0)" }) }
    }

    private func resume(_ context: UInt64, _ event: RequestHandler.Event) {
        guard
            let actions = administration.resume(
                context,
                event,
                &process.replica,
                at: frontEnd.clocks
            )
        else { return frontEnd.resume(context, event, &process.replica) }
        process.needsTurn = true
        perform(actions)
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
