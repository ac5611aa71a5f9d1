import API
import Configuration
import Digest
import HTTP
import Journal
import NodeCore
import Outbound
import Raft
import Reactor
import Replica
import Requests
import Telemetry
import Verification

/// The one thread that owns a node's state, and connects `Node` to sockets, disks, signals and clocks.
///
/// A turn takes in all that is ready (requests, messages, finished disk work), lets the replica batch
/// it, and only then writes, to peers before clients. Deliberately not `Sendable`.
final class NodeLoop {
    /// Nanoseconds of an iteration for new requests; however many come, peers and timers are served too.
    private static let requestTime: UInt64 = 20_000_000
    /// Nanoseconds of an iteration for applying committed entries.
    private static let applyTime: UInt64 = 10_000_000

    let node: Node
    let tls: NodeTLS
    let log: Log
    let history: ProcessHistory
    var reloadReader = ReloadReader()

    private let poller: Poller
    let signals: SignalSource
    let mailbox: Mailbox<LoopMessage>
    private let disk: DiskThreads
    var replica: ReplicaNode
    let http: HTTPServer
    let peers: PeerTransport
    private let outbound: OutboundPool

    var configuration: NodeConfiguration { node.configuration }
    var secrets: Secrets { node.secrets }
    var frontEnd: FrontEnd { node.frontEnd }
    var now: Instant { frontEnd.clocks.now }
    var wall: WallTime { frontEnd.clocks.wall }
    var clusterTime: WallTime { frontEnd.clocks.cluster }

    private var events: [Poller.Event] = []
    private var mail: [LoopMessage] = []
    /// Nanoseconds of this turn that the replica spent on replication ahead of it, and on what the disks have done.
    private var replicaTime: UInt64 = 0

    init(
        configuration: NodeConfiguration,
        secrets: Secrets,
        tls: NodeTLS,
        log: Log,
        history: ProcessHistory,
        signals: consuming SignalSource,
        mailbox: Mailbox<LoopMessage>,
        disk: DiskThreads,
        replica: consuming ReplicaNode,
        at now: Instant
    ) throws(SystemError) {
        self.tls = tls
        self.log = log
        self.history = history
        self.signals = signals
        self.mailbox = mailbox
        self.disk = disk
        let incarnation = replica.configuration.incarnation
        let clocks = Clocks(
            now: now,
            wall: WallTime(milliseconds: Clock.wallMilliseconds()),
            replica
        )
        poller = try Poller()
        let refusal = Problem.overloaded(retryAfter: 1).response
        let budget = Headroom.connectionBudget(configuration, log: log)
        http = try HTTPServer(
            configuration,
            maxConnections: budget.clients,
            refusal: refusal,
            tls: tls,
            poller: poller,
            log: log,
            at: now
        )
        outbound = OutboundPool(tls: tls, poller: poller, mailbox: mailbox)
        var host = Host(
            connections: http,
            log: log,
            random: SecureRandom.bytes,
            stopwatch: Clock.monotonic
        )
        host.describe = describe
        peers = try PeerTransport(
            configuration,
            incarnation: incarnation,
            tls: tls,
            poller: poller,
            mailbox: mailbox,
            log: log,
            at: now
        )
        // Exchanges have contexts of the kind `http`.
        let context = PollToken.make(.outbound)
        node = Node(
            configuration,
            secrets,
            budget,
            host: host,
            process: ServerProcess(
                dataDirectory: configuration.dataDirectory,
                http: http,
                peers: peers,
                tls: tls,
                history: history
            ),
            continuing: history.totals,
            connect: outbound.connect,
            senderContext: context,
            &replica,
            at: clocks
        )
        self.replica = replica
        try poller.add(self.signals.descriptor, token: PollToken.make(.signals), interest: .read)
        try poller.add(mailbox.event.descriptor, token: PollToken.make(.mailbox), interest: .read)
    }

    /// Runs until the node is told to stop, or has to.
    func run() throws(SystemError) -> Ending {
        log.info(
            "node",
            "started",
            [
                "node": .number(Int64(configuration.node.number)),
                "region": .text(configuration.region),
                "http": .text("\(configuration.http.host):\(http.port)"),
                "peer": .text("\(configuration.peerListen.host):\(peers.port)"),
                "applied": .number(Int64(replica.appliedIndex.number)),
                "last_index": .number(Int64(replica.raft.lastIndex.number)),
            ]
        )
        ServiceManager.notify(.ready)
        node.start(&replica)
        performActions()
        while true {
            try poller.wait(nanoseconds: timeout(), into: &events)
            readClocks()
            outbound.renewBudgets()
            for event in events {
                // What is left of the requests is told again with the next wait.
                if PollToken.kind(event.token) == .http,
                    Clock.monotonic() >= now.nanoseconds + NodeLoop.requestTime
                {
                    continue
                }
                dispatch(event)
            }
            http.serveHandshakes(serve)
            if events.count == Poller.maxEvents { attendToConsensus() }
            turn()
            Allocator.useHugePages()
            node.metrics.turned(nanoseconds: Clock.monotonic() - now.nanoseconds)
            guard let ending = node.ending else { continue }
            // Its sender waits for an answer, and a loop that starts again must have the new files.
            finishReload()
            if ending == .startsAnew { history.totals = node.finalTotals(replica) }
            return ending
        }
    }

    private func readClocks() {
        frontEnd.clocks = Clocks(
            now: Instant(nanoseconds: Clock.monotonic()),
            wall: WallTime(milliseconds: Clock.wallMilliseconds()),
            replica
        )
        http.setTime(now, wallMilliseconds: clusterTime.milliseconds)
        peers.setTime(now)
        // No wait is longer than until the next sweep, so the process was stopped or its machine suspended.
        if node.nextSweepAt.advanced(by: .seconds(1)) <= now {
            http.forgivePause(nanoseconds: now.nanoseconds(since: node.nextSweepAt))
        }
    }

    private func timeout() -> UInt64 {
        let deadline = node.deadline
        if deadline <= now || http.hasPipelined || http.hasWaitingHandshakes { return 0 }
        return min(deadline, replica.nextDeadline(at: now, wall: wall), peers.deadline).nanoseconds(
            since: now
        )
    }

    private func turn() {
        peers.connectDueLinks()
        takePeerEvents()
        for step in node.beginTurn(&replica) {
            run(step)
            performActions()
        }
    }

    /// Runs a step, and measures those of the replica.
    private func run(_ step: Node.Step) {
        func runTimed() -> UInt64 {
            let start = Clock.monotonic()
            node.run(step, &replica)
            return Clock.monotonic() - start
        }
        switch step {
        case .replica(.replicate), .replica(.driveIndex): replicaTime += runTimed()
        case .replica(.apply):
            // An entry's cost varies a hundredfold, so time limits a backlog's share of the iteration.
            var time: UInt64 = 0
            var before: LogIndex
            repeat {
                before = replica.appliedIndex
                time += runTimed()
            } while time < Self.applyTime && before < replica.appliedIndex
                && replica.appliedIndex < replica.raft.commitIndex
            node.metrics.applyTime.observe(nanoseconds: time)
        case .replica(.runReplica):
            let time = replicaTime + runTimed()
            node.metrics.replicaTurned(nanoseconds: time)
            replicaTime = 0
        default: node.run(step, &replica)
        }
    }

    private func performActions() {
        while let action = node.nextAction() {
            switch action {
            case .startIO: startIO()
            case .flush: flush()
            case .sweep: sweep()
            case .connect(let membership): peers.follow(membership)
            case .probeHealth(let peer): probe(peer)
            case .probeIdentity(let peer, let address): peers.probe(peer, at: address)
            case .drain:
                ServiceManager.notify(.stopping)
                http.endKeepAlive()
            case .closePort: http.drain(serve)
            }
        }
    }

    private func flush() {
        let hadPipelined = http.hasPipelined
        http.servePipelined(serve)
        if hadPipelined, replica.hasQueuedRequests { node.needsTurn = true }
        http.flush()
        peers.flush()
        takePeerEvents()
    }

    /// Where more connections are ready than one wait tells, peers and disks may have to wait for many of them: their
    /// turn is now, whether there is something or not.
    private func attendToConsensus() {
        takeSignals()
        takeMail()
        for token in peers.inboundTokens {
            peers.readInbound(token: token)
            takePeerEvents()
        }
    }

    private func dispatch(_ event: Poller.Event) {
        switch PollToken.kind(event.token) {
        case .signals: takeSignals()
        case .mailbox: takeMail()
        case .httpListener: http.accept()
        case .http: http.handle(event, serve)
        case .peerListener: peers.accept()
        case .peerInbound: peers.readInbound(token: event.token)
        case .peerOutbound: peers.linkIsReady(event)
        case .outbound: outbound.handle(event, at: now)
        case nil: log.error("node", "event of an unknown kind")
        }
        takePeerEvents()
        node.takeAbandoned(&replica)
    }

    private func startIO() {
        if let batch = node.output.batch { disk.log.submit(batch) }
        for read in node.output.diskReads { disk.reading.submit(read) }
        if let batch = node.output.background { disk.state.submit(batch) }
        for read in node.output.loads { disk.thread(for: read).submit(read) }
        if let batch = node.output.intake { disk.intake.submit(batch) }
        for envelope in node.output.messages { peers.send(envelope) }
        for peer in node.output.disconnects { peers.disconnect(peer) }
        // Peers work while this node responds.
        peers.flush()
        takePeerEvents()
    }

    private func takePeerEvents() {
        while let event = peers.nextEvent() {
            let reply = node.receive(
                event,
                connectedIncarnation: { peers.incarnation(of: $0) },
                &replica
            )
            if let reply { peers.perform(reply) }
        }
    }

    private func takeSignals() {
        while let signal = signals.next() {
            switch signal {
            case SignalSource.hangUp:
                reloadReader.start(replacing: configuration, secrets, mailbox: mailbox)
            case _ where node.isStopping:
                log.warning("node", "second stop signal; stopping at once")
                node.end(.stopped)
            default:
                log.info("node", "stopping", ["signal": .number(Int64(signal))])
                node.beginStopping(&replica)
                performActions()
            }
        }
    }

    private func takeMail() {
        let start = Clock.monotonic()
        defer { replicaTime += Clock.monotonic() - start }
        mailbox.drain(into: &mail)
        for message in mail {
            switch message {
            case .disk(let completion): node.diskIsDone(completion, &replica)
            case .state(let completion): node.stateIsWritten(completion, &replica)
            case .intake(let completion): node.intakeIsDone(completion, &replica)
            case .resolved(let slot, let result):
                peers.resolved(slot: slot, result)
                takePeerEvents()
            case .serviceResolved(let slot, let result):
                outbound.resolved(slot: slot, result, at: now)
            case .probed(let node, let health): frontEnd.calls.probed(node, health, at: now)
            case .filesRead: finishReload()
            }
        }
        mail.removeAll(keepingCapacity: true)
    }

    /// Closes what took too long; every 250 ms.
    private func sweep() {
        reloadChangedCertificates()
        peers.redialSilentLinks(replyTimeout: replica.raft.timing.replyTimeout)
        // A node that accepts no connections is of no use.
        if !http.tick(serve) || !peers.tick() { node.end(.failed) }
        takePeerEvents()
    }
}

/// The threads that work on a node's data directory.
struct DiskThreads: Sendable {
    /// Writes the log.
    var log: DiskThread
    /// Writes checkpoints, so that the log never waits for them.
    var state: DiskThread
    /// Writes the intake, so that no callback waits there for the log.
    var intake: DiskThread
    /// Reads the log back for peers, and the state in bulk: no commit waits for a read.
    var reading: DiskThread
    /// Reads single records and index pages, so that no request waits behind the scrub, compaction or a backup.
    var lookups: DiskThread

    func thread(for read: DiskRead) -> DiskThread {
        read.count <= 16 * 1024 && !read.bypassesCache ? lookups : reading
    }

    /// Ends them when all that was submitted is done, or leaves them to themselves after `limit`.
    ///
    /// - Returns: whether all have ended.
    func stop(within limit: Duration) -> Bool {
        let all = [log, state, intake, reading, lookups]
        let until = ContinuousClock.now + limit
        for thread in all { thread.finish() }
        return all.reduce(true) { $1.join(within: until - ContinuousClock.now) && $0 }
    }
}

/// What other threads tell the loop.
enum LoopMessage: Sendable {
    case disk(DiskCompletion)
    /// Of the thread that writes checkpoints.
    case state(DiskCompletion)
    /// Of the intake's own thread.
    case intake(DiskCompletion)
    /// Where the peer of this link is.
    case resolved(slot: Int, Result<[ResolvedAddress], SystemError>)
    case serviceResolved(slot: Int, Result<[ResolvedAddress], SystemError>)
    /// What a peer's `/readyz` said.
    case probed(NodeID, PeerHealth)
    /// The `ReloadReader` has its result.
    case filesRead
}

extension HostPort {
    init(_ address: SocketAddress) { self.init(host: address.host, port: address.port) }
}
