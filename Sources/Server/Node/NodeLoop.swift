import API
import Configuration
import Digest
import HTTP
import Journal
import Providers
import Raft
import Reactor
import Replica
import Requests
import Verification

/// A node: the one thread that owns its state and carries out what `ReplicaNode` asks for.
///
/// A turn takes in all that is ready (requests, messages, finished disk work), lets the replica batch
/// it, and only then writes, to peers before clients. Deliberately not `Sendable`.
final class NodeLoop {
    /// Nanoseconds of an iteration for new requests; however many come, peers and timers are served too.
    private static let requestTime: UInt64 = 20_000_000

    var configuration: NodeConfiguration
    var secrets: Secrets
    let tls: NodeTLS
    let keys: AttemptKeys
    let frontEnd: FrontEnd
    var administration: Administration
    var members = MembershipWatch()
    let log: Log
    var metrics = Metrics()
    private var quorumLog = QuorumLog()
    private var disputes: DisputeReporter

    private let poller: Poller
    let signals: SignalSource
    let mailbox: Mailbox<LoopMessage>
    private let disk: DiskThreads
    var replica: ReplicaNode
    let http: HTTPServer
    let peers: PeerTransport
    private let outbound: OutboundPool
    let webhooks: WebhookSender
    let dialer: Dialer
    let checkers: Checkers

    var now: Instant { frontEnd.clocks.now }
    var wall: WallTime { frontEnd.clocks.wall }
    var clusterTime: WallTime { frontEnd.clocks.cluster }
    var health: Health { frontEnd.health }

    private var events: [Poller.Event] = []
    private var mail: [LoopMessage] = []
    /// Another turn is due at once.
    var needsTurn = false
    /// Nanoseconds of this turn that the replica spent on replication ahead of it, and on what the disks have done.
    private var replicaTime: UInt64 = 0
    private var nextSweepAt: Instant
    var shutdown = Shutdown.notRequested { didSet { frontEnd.shutdown = shutdown } }
    var transferIsUnderWay = false
    /// Set once the loop is to end.
    private(set) var ending: Ending?
    /// The last leader that was known, to count changes.
    private var lastLeader: NodeID?

    init(
        configuration: NodeConfiguration,
        secrets: Secrets,
        tls: NodeTLS,
        log: Log,
        signals: consuming SignalSource,
        mailbox: Mailbox<LoopMessage>,
        disk: DiskThreads,
        replica: consuming ReplicaNode,
        at now: Instant
    ) throws(SystemError) {
        self.configuration = configuration
        self.secrets = secrets
        self.tls = tls
        self.log = log
        self.signals = signals
        self.mailbox = mailbox
        self.disk = disk
        let incarnation = replica.configuration.incarnation
        replica.useEvidenceKeys(secrets.evidence.keys(for: configuration))
        let clocks = Clocks(
            now: now,
            wall: WallTime(milliseconds: Clock.wallMilliseconds()),
            replica
        )
        disputes = DisputeReporter(log, lastEntryAtStart: replica.raft.lastEntry)
        self.replica = replica
        self.nextSweepAt = now
        self.metrics.outcomes = OutcomeMetrics(flows: configuration.flows.map(\.name))
        keys = AttemptKeys(secrets.digestKey)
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
        outbound = OutboundPool(trust: tls.outbound, poller: poller, mailbox: mailbox)
        let host = Host(
            connections: http,
            log: log,
            random: SecureRandom.bytes,
            stopwatch: Clock.monotonic,
            connect: outbound.connect
        )
        frontEnd = FrontEnd(configuration, secrets, host: host, at: clocks)
        administration = Administration(configuration, secrets, frontEnd.metrics, host: host)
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
        dialer = Dialer(configuration.dialing, secrets, budget, host: host, context: context)
        webhooks = WebhookSender(configuration, budget, host: host, firstContext: context + 1)
        checkers = Checkers(configuration.checkers, budget, host: host)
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
        updateLeaderPreference()
        ServiceManager.notify(.ready)
        followMembers()
        while true {
            try poller.wait(nanoseconds: timeout(), into: &events)
            readClocks()
            outbound.renewBudgets()
            for event in events {
                // What is left of the requests is told again with the next wait.
                if PollToken.kind(event.token) == .http,
                    Clock.monotonic() >= now.nanoseconds + NodeLoop.requestTime
                {
                    http.postpone(event)
                } else {
                    dispatch(event)
                }
            }
            if events.count == Poller.maxEvents { attendToConsensus() }
            turn()
            Allocator.useHugePages()
            metrics.turned(nanoseconds: Clock.monotonic() - now.nanoseconds)
            if let ending { return ending }
        }
    }

    /// Ends the loop with this turn; of several reasons the gravest counts.
    func end(_ reason: Ending) {
        // Who was told to stop does not begin again.
        let reason = reason == .startsAnew && shutdown.isRequested ? .stopped : reason
        ending = max(ending ?? reason, reason)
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
        if nextSweepAt.advanced(by: .seconds(1)) <= now {
            http.forgivePause(nanoseconds: now.nanoseconds(since: nextSweepAt))
        }
    }

    private func timeout() -> UInt64 {
        if needsTurn || frontEnd.needsTurn { return 0 }
        let deadline = min(replica.nextDeadline(at: now, wall: wall), nextSweepAt, peers.deadline)
        return min(deadline, webhooks.deadline, dialer.deadline, checkers.deadline).nanoseconds(
            since: now
        )
    }

    private func turn() {
        (needsTurn, frontEnd.needsTurn) = (false, false)
        peers.connectDueLinks()
        takePeerEvents()
        if nextSweepAt <= now { updateLeaderPreference() }
        for step in TurnStep.order(for: replica) { run(step) }
        // The last iteration ends every wait.
        if ending != nil { frontEnd.shutdown = .stopping(by: now) }
        let isSweep = nextSweepAt <= now || ending != nil
        frontEnd.endWaits(isSweep: isSweep, &replica)
        if nextSweepAt <= now {
            startActions()
            perform(administration.sweep(replica, at: now))
        }
        let hadPipelined = http.hasPipelined
        http.servePipelined(serve)
        http.flush()
        peers.flush()
        serveReaders(isSweep: isSweep)
        if webhooks.send(secrets, itemCount: replica.machine.itemCount, at: now) {
            needsTurn = true
        }
        let hasDialled = dialer.send(&replica, keys: keys, at: now, wall: clusterTime) {
            frontEnd.calls.origins(forDialOf: $0, $1, at: now)
        }
        if hasDialled || dialer.isDue(replica, at: now) { needsTurn = true }
        if nextSweepAt <= now { sweep() }
        takePeerEvents()
        takeAbandoned()
        if http.hasPipelined || hadPipelined && replica.hasQueuedRequests { needsTurn = true }
        continueStopping()
    }

    private func run(_ step: TurnStep) {
        func time(_ work: () -> Bool) -> UInt64 {
            let start = Clock.monotonic()
            if work() { needsTurn = true }
            return Clock.monotonic() - start
        }
        switch step {
        case .replicate:
            replicaTime += time {
                replica.replicate(at: now, wall: wall)
                return false
            }
        case .driveIndex: replicaTime += time { replica.driveIndex(at: now) }
        case .apply:
            let nanoseconds = time { replica.applyCommitted(at: now) }
            metrics.applyTime.observe(nanoseconds: nanoseconds)
        case .resumeChecks:
            let finished = checkers.takeFinished(at: now)
            if !finished.isEmpty || nextSweepAt <= now {
                frontEnd.noteUnreachable(
                    checkers: checkers.watchEgress(&replica, at: now),
                    &replica
                )
            }
            for done in finished { frontEnd.checked(done.callback, on: done.context, &replica) }
            frontEnd.resumeRetriesOfChecks(&replica)
        case .changeMembers: perform(administration.driveMemberChange(&replica, at: now))
        case .dispatchWebhooks: webhooks.dispatch(&replica, at: now, wall: wall)
        case .dispatchDials:
            dialer.dispatch(
                &replica,
                keys: keys,
                origin: configuration.origin(at: wall),
                isStopping: shutdown.deadline != nil,
                at: now
            )
        case .runReplica:
            replicaTime += time { replica.turn(at: now, wall: wall) }
            metrics.replicaTurned(nanoseconds: replicaTime)
            replicaTime = 0
            let observations = replica.takeObservations()
            metrics.outcomes.collect(observations, from: replica)
            for flow in disputes.report(observations, replica.raft) {
                metrics.outcomes.countDispute(in: flow)
            }
            if nextSweepAt <= now { replica.share(ownDetails) }
            followMembers()
        case .carryOut: carryOut()
        }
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
        takeAbandoned()
    }

    /// Carries out what the replica asked for, in any order.
    private func carryOut() {
        if let batch = replica.output.batch {
            for case .write(_, _, let bytes) in batch.operations {
                metrics.journalBytesWritten += UInt64(bytes.count)
            }
            disk.log.submit(batch)
        }
        for read in replica.output.diskReads { disk.reading.submit(read) }
        if let batch = replica.output.background {
            for case .write(_, _, let bytes) in batch.operations {
                metrics.stateBytesWritten += UInt64(bytes.count)
            }
            disk.state.submit(batch)
        }
        for read in replica.output.loads { disk.thread(for: read).submit(read) }
        if let batch = replica.output.intake { disk.intake.submit(batch) }
        for envelope in replica.output.messages { peers.send(envelope) }
        // Answers may submit or read anew, which fills the output again: it is emptied first.
        let completions = replica.output.completions
        let reads = replica.output.reads
        let loaded = replica.output.loaded
        let pieces = replica.output.backupPieces
        let notices = replica.output.notices
        let disconnects = replica.output.disconnects
        replica.output.removeAll()
        for node in disconnects { peers.disconnect(node) }
        // Peers work while this node responds.
        peers.flush()
        takePeerEvents()
        for notice in notices { note(notice) }
        for completion in completions {
            frontEnd.metrics.commitTime.observe(
                nanoseconds: now.nanoseconds(since: completion.submittedAt)
            )
            resume(completion.context, .completed(completion.result))
        }
        startActions()
        for read in reads { resume(read.context, .read(isReady: read.isReady)) }
        for load in loaded { resume(load.context, .loaded(isReady: load.isReady)) }
        for piece in pieces { perform(administration.chunkRead(piece, describe: describe)) }
    }

    private func takeSignals() {
        while let signal = signals.next() {
            switch signal {
            case SignalSource.hangUp: reload()
            default: beginStopping(signal)
            }
        }
    }

    private func takeMail() {
        let start = Clock.monotonic()
        defer { replicaTime += Clock.monotonic() - start }
        mailbox.drain(into: &mail)
        for message in mail {
            switch message {
            case .disk(let completion): diskIsDone(completion)
            case .state(let completion): stateIsWritten(completion)
            case .intake(let completion): intakeIsDone(completion)
            case .resolved(let slot, let result):
                peers.resolved(slot: slot, result)
                takePeerEvents()
            case .serviceResolved(let slot, let result):
                outbound.resolved(slot: slot, result, at: now)
            case .probed(let node, let health): frontEnd.calls.probed(node, health, at: now)
            }
        }
        mail.removeAll(keepingCapacity: true)
    }

    private func note(_ notice: Notice) {
        NoticeLog(log).write(notice, placement: replica.placementView)
        perform(administration.notice(notice, replica, at: now))
        switch notice {
        case .roleChanged(let change): count(change)
        case .transferEnded: transferIsUnderWay = false
        case .installed, .digest(.startsAnew): end(.startsAnew)
        case .identity(.stopForRemoval): beginLeaving()
        case .logDamaged: metrics.logDamages += 1
        case .intakeDamaged: metrics.intakeDamages += 1
        case .digest(.noMajority): metrics.digestDisputes += 1
        default: break
        }
    }

    private func count(_ change: RoleChange) {
        if change.role == .candidate { metrics.electionsStarted += 1 }
        if change.role == .leader { metrics.electionsWon += 1 }
        if let leader = change.leader, leader != lastLeader {
            lastLeader = leader
            metrics.leaderChanges += 1
        }
    }

    func updateLeaderPreference() {
        var preference = replica.leaderPreference
        preference.isStopping = shutdown.isRequested
        preference.isOptedOut = !configuration.prefersToLead
        replica.setLeaderPreference(preference, at: now)
        dialer.watchEgress(&replica, at: now)
        webhooks.watchEgress(&replica, at: now)
    }

    /// Closes what took too long; every 250 ms.
    private func sweep() {
        nextSweepAt = now.advanced(by: .milliseconds(250))
        quorumLog.observe(canCommit: replica.canCommit, at: now, log: log)
        reloadChangedCertificates()
        peers.redialSilentLinks(replyTimeout: replica.raft.timing.replyTimeout)
        // A node that accepts no connections is of no use.
        if !http.tick(serve) || !peers.tick() { end(.failed) }
    }
}

/// Why a loop ended, the gravest reason last.
enum Ending: Int, Comparable {
    /// The disk has another state than the memory: another loop begins with that.
    case startsAnew
    case stopped
    /// It cannot go on: a new process may.
    case failed
    case misconfigured

    /// The process's; `nil` if it goes on.
    var exitStatus: Int32? {
        switch self {
        case .startsAnew: nil
        case .stopped: 0
        case .failed: 1
        case .misconfigured: 2
        }
    }

    static func < (a: Ending, b: Ending) -> Bool { a.rawValue < b.rawValue }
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

    func thread(for read: DiskRead) -> DiskThread { read.count <= 16 * 1024 ? lookups : reading }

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
}

extension HostPort {
    init(_ address: SocketAddress) { self.init(host: address.host, port: address.port) }
}
