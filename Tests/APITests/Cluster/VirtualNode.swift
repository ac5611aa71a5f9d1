@testable import TestSupport
import API
import Configuration
import HTTP
import Providers
import Raft
import Replica
import Requests
import Verification

/// A `FrontEnd`, an `Administration`, the three senders and their replica, driven in the server's order.
final class VirtualNode {
    private final class Pool { var clients: [VirtualClient] = [] }

    let frontEnd: FrontEnd
    let process: Cluster.Process
    let sockets = VirtualSockets()
    let dialer: Dialer
    let checkers: Checkers
    let webhooks: WebhookSender
    private(set) var wokenReaders = 0
    private let pool = Pool()
    private var configuration: NodeConfiguration
    private var secrets: Secrets
    private let keys: AttemptKeys
    private var administration: Administration
    private var disputes: DisputeReporter
    private unowned let cluster: VirtualCluster
    private let index: Int
    private var nextSweepAt: Instant
    private var deadline = Instant.distantFuture
    /// The dialer gets a turn only so often, as in a loop that is short of processor time.
    var dialerPeriod = Duration.zero
    private var nextDialerTurnAt = Instant(nanoseconds: 0)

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
            stopwatch: { 0 },
            connect: { [unowned cluster, pool, index] in
                let service = cluster.service(port: Int($0.origin.port ?? 0))
                let client = VirtualClient($0, to: service, from: index + 1)
                pool.clients.append(client)
                return client
            }
        )
        (self.configuration, secrets) = (
            configuration, try cluster.secrets().matched(with: configuration)
        )
        keys = AttemptKeys(secrets.digestKey)
        disputes = DisputeReporter(log, lastEntryAtStart: process.replica.raft.lastEntry)
        let budget = ConnectionBudget(configuration, descriptors: 65_536)
        dialer = Dialer(configuration.dialing, secrets, budget, host: host, context: 1 << 60)
        checkers = Checkers(configuration.checkers, budget, host: host)
        webhooks = WebhookSender(configuration, budget, host: host, firstContext: 1 << 61)
        let clocks = Clocks(now: nextSweepAt, wall: cluster.replicas.wall(index), process.replica)
        frontEnd = FrontEnd(configuration, secrets, host: host, at: clocks)
        administration = Administration(configuration, secrets, frontEnd.metrics, host: host)
        frontEnd.calls.follow(process.replica.raft.committedMembership)
        process.turn = { [unowned self] in turn() }
        process.deadline = { [unowned self] in
            pool.clients.reduce(deadline) { min($0, $1.nextEventAt) }
        }
    }

    func reload(_ newer: NodeConfiguration, _ fresh: Secrets) throws {
        (configuration, secrets) = (newer, try fresh.matched(with: newer))
        let budget = ConnectionBudget(newer, descriptors: 65_536)
        dialer.use(newer.dialing, secrets, budget)
        checkers.use(newer.checkers, budget)
        frontEnd.reload(newer, secrets)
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

    private func turn() {
        deliver { frontEnd, _ in frontEnd.needsTurn = false }
        let (now, wall) = (frontEnd.clocks.now, frontEnd.clocks.wall)
        process.needsTurn = false
        for client in pool.clients { client.takeEvents(at: now) }
        let isSweep = nextSweepAt <= now
        if isSweep {
            dialer.watchEgress(&process.replica, at: now)
            webhooks.watchEgress(&process.replica, at: now)
        }
        for step in TurnStep.order(for: process.replica) {
            var hasMore = false
            switch step {
            case .replicate: process.replica.replicate(at: now, wall: wall)
            case .driveIndex: hasMore = process.replica.driveIndex(at: now)
            case .apply: hasMore = process.replica.applyCommitted(at: now)
            case .resumeChecks:
                let finished = checkers.takeFinished(at: now)
                if !finished.isEmpty || isSweep {
                    let unreachable = checkers.watchEgress(&process.replica, at: now)
                    frontEnd.noteUnreachable(checkers: unreachable, &process.replica)
                }
                for done in finished {
                    frontEnd.checked(done.callback, on: done.context, &process.replica)
                }
                frontEnd.resumeRetriesOfChecks(&process.replica)
            case .changeMembers:
                perform(administration.driveMemberChange(&process.replica, at: now))
            case .dispatchWebhooks: webhooks.dispatch(&process.replica, at: now, wall: wall)
            case .dispatchDials:
                guard now >= nextDialerTurnAt else { break }
                nextDialerTurnAt = now.advanced(by: dialerPeriod)
                dialer.dispatch(
                    &process.replica,
                    keys: keys,
                    origin: configuration.origin(at: wall),
                    isStopping: false,
                    at: now
                )
            case .runReplica:
                hasMore = process.replica.turn(at: now, wall: wall)
                _ = disputes.report(process.replica.takeObservations(), process.replica.raft)
            case .carryOut: carryOut()
            }
            if hasMore { process.needsTurn = true }
        }
        if isSweep { nextSweepAt = now.advanced(by: .milliseconds(250)) }
        frontEnd.endWaits(isSweep: isSweep, &process.replica)
        if isSweep { perform(administration.sweep(process.replica, at: now)) }
        while frontEnd.serveBulkRead(&process.replica) {}
        frontEnd.wakeReaders(isSweep: isSweep, process.replica)
        while frontEnd.serveReader(&process.replica) { wokenReaders += 1 }
        send(at: now, wall: frontEnd.clocks.cluster)
        if frontEnd.needsTurn { process.needsTurn = true }
        let dialerDeadline = nextDialerTurnAt > now ? nextDialerTurnAt : dialer.deadline
        deadline = min(nextSweepAt, webhooks.deadline, dialerDeadline, checkers.deadline)
    }

    private func send(at now: Instant, wall: WallTime) {
        while let action = frontEnd.nextAction() {
            switch action {
            case .check(let order, let context):
                checkers.send(order, context: context, secrets, keys: keys, at: now, wall: wall)
            case .probe(let peer):
                let status = cluster.nodes[Int(peer.node.number)]?.readiness.status
                frontEnd.calls.probed(
                    peer.node,
                    status == 200 ? .ready : status == nil ? cluster.healthOfDeadNodes : .notReady,
                    at: now
                )
            }
        }
        let hasWebhooks = webhooks.send(
            secrets,
            itemCount: process.replica.machine.itemCount,
            at: now
        )
        let hasDialled = dialer.send(&process.replica, keys: keys, at: now, wall: wall) {
            frontEnd.calls.origins(forDialOf: $0, $1, at: now)
        }
        if hasWebhooks || hasDialled
            || now >= nextDialerTurnAt && dialer.isDue(process.replica, at: now)
        {
            process.needsTurn = true
        }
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
