package import API
package import Configuration
package import HTTP
package import Outbound
import Providers
package import Raft
package import Replica
package import Requests
import Telemetry
import Verification

/// Wires the front end, the administration and the senders to a replica, for the server and for tests.
///
/// It performs no I/O. In each loop iteration its driver sets `frontEnd.clocks`, passes the input on, and then runs the
/// steps that `beginTurn` returns. After each step it carries out all actions, in order. It goes on until an iteration
/// leaves an `ending`.
package final class Node {
    package enum Step {
        case replica(TurnStep)
        case resumeRequests, endWaits, serveReaders, callServices, finish
    }

    /// The rare cases are indirect, so that the frequent ones are cheap to move.
    package enum Action {
        /// Start the disk work of `output`, and send its messages.
        case startIO
        /// Write to clients and peers.
        case flush
        /// Run the driver's own periodic tasks.
        case sweep
        indirect case connect(Membership)
        /// The result goes to `LiveCalls.probed`.
        indirect case probeHealth(NodeConfiguration.Peer)
        /// The result is a `PeerEvent.probeEnded`.
        indirect case probeIdentity(NodeID, SocketAddress)
        /// Close each connection after its next response.
        case drain
        case closePort
    }

    private static let sweepInterval = Duration.milliseconds(250)
    /// Nanoseconds of an iteration for waiting readers, their socket writes included; the rest wait for the next one.
    private static let readerTime: UInt64 = 250_000

    package let frontEnd: FrontEnd
    package let dialer: Dialer
    package let checkers: Checkers
    package let webhooks: WebhookSender
    let reporter: NodeReporter
    package private(set) var configuration: NodeConfiguration
    package private(set) var secrets: Secrets
    /// What the replica has asked for; valid during `Action.startIO`.
    package private(set) var output = ReplicaOutput()
    package private(set) var nextSweepAt: Instant
    /// Another iteration is due at once.
    package var needsTurn = false
    package var metrics = Metrics()

    let host: Host
    let process: any NodeProcess
    private var gravestEnding: Ending?
    private var quorumLog = QuorumLog()
    private let keys: AttemptKeys
    private var administration: Administration
    private var bootstrapLog: BootstrapLog
    private var disputes: DisputeReporter
    private var members: MembershipWatch
    private var stop: StopSequence
    private var steps: [Step] = []
    private var actions: [Action] = []

    /// The senders use the contexts from `senderContext` on, which no connection may have.
    ///
    /// `totals` are the `finalTotals` of the node that this one replaces within its process.
    package init(
        _ configuration: NodeConfiguration,
        _ secrets: Secrets,
        _ budget: ConnectionBudget,
        host: Host,
        process: any NodeProcess,
        continuing totals: MetricTotals,
        connect: @escaping (Service) -> any ServiceClient,
        senderContext: UInt64,
        _ replica: inout ReplicaNode,
        at clocks: Clocks
    ) {
        self.configuration = configuration
        self.secrets = secrets
        self.host = host
        self.process = process
        metrics.earlierTotals = totals
        metrics.outcomes.add(flows: configuration.flows.map(\.name))
        nextSweepAt = clocks.now
        keys = AttemptKeys(secrets.digestKey)
        frontEnd = FrontEnd(configuration, secrets, host: host, at: clocks)
        administration = Administration(configuration, secrets, frontEnd.metrics, host: host)
        let senders = SenderHost(log: host.log, stopwatch: host.stopwatch, connect: connect)
        dialer = Dialer(
            configuration.dialing,
            secrets,
            budget,
            host: senders,
            context: senderContext
        )
        webhooks = WebhookSender(
            configuration,
            budget,
            host: senders,
            firstContext: senderContext + 1
        )
        checkers = Checkers(configuration.checkers, budget, host: senders)
        disputes = DisputeReporter(host.log, lastEntryAtStart: replica.raft.lastEntry)
        reporter = NodeReporter(configuration, secrets, since: replica.machine.time)
        bootstrapLog = BootstrapLog(host.log)
        members = MembershipWatch(configuration, host.log)
        stop = StopSequence(configuration.timers, host.log)
        replica.useEvidenceKeys(secrets.evidence.keys(for: configuration))
    }

    /// Call it once before the first iteration, and carry out its actions.
    package func start(_ replica: inout ReplicaNode) {
        updateLeaderPreference(&replica)
        followMembers(&replica)
    }

    /// `applied` is the running configuration with those settings of the new one that a reload changes.
    package func reload(
        _ applied: NodeConfiguration,
        _ fresh: Secrets,
        _ budget: ConnectionBudget,
        _ replica: inout ReplicaNode
    ) {
        configuration = applied
        secrets = fresh
        dialer.use(applied.dialing, fresh, budget)
        checkers.use(applied.checkers, budget)
        webhooks.use(applied, budget)
        replica.share(webhooks: webhooks.announcements)
        replica.setBootstrap(isManual: applied.isBootstrapManual)
        administration.reload(applied)
        reporter.use(applied, fresh)
        frontEnd.reload(applied, fresh)
        replica.useEvidenceKeys(fresh.evidence.keys(for: applied))
        metrics.outcomes.add(flows: applied.flows.map(\.name))
        host.log.info(
            "node",
            "configuration reloaded",
            ["hash": .count(reporter.settings.hash.own)]
        )
        host.log.info("node", "secrets reloaded", ["held": .text("\(fresh)")])
    }

    /// When the next iteration is due, apart from the replica's own deadline.
    package var deadline: Instant {
        if needsTurn || frontEnd.needsTurn { return now }
        return min(nextSweepAt, webhooks.deadline, dialer.deadline, checkers.deadline)
    }

    package func nextAction() -> Action? { actions.isEmpty ? nil : actions.remove(at: 0) }

    var now: Instant { frontEnd.clocks.now }
    var wall: WallTime { frontEnd.clocks.wall }
    private var isSweep: Bool { nextSweepAt <= now }

    // MARK: Input

    package func receive(_ request: Request, on context: UInt64, _ replica: inout ReplicaNode) {
        guard let exchange = frontEnd.receive(request, on: context, &replica) else { return }
        guard let actions = administration.serve(request, exchange, &replica, at: frontEnd.clocks)
        else { return answer(exchange, replica) }
        needsTurn = true
        perform(actions)
    }

    /// Forgets the requests whose connections have closed; call it before a connection's slot is reused.
    package func takeAbandoned(_ replica: inout ReplicaNode) {
        while let context = host.connections.nextAbandoned() {
            administration.abandon(context)
            frontEnd.abandon(context, &replica)
        }
    }

    func identityProbed(_ result: Result<PeerIdentity, ProbeFailure>) {
        administration.probeEnded(result)
    }

    // MARK: One loop iteration

    package func beginTurn(_ replica: inout ReplicaNode) -> [Step] {
        if isSweep { shareStatus(&replica) }
        needsTurn = false
        frontEnd.needsTurn = false
        frontEnd.endWaitsIfCutOff(&replica)
        frontEnd.refusedOpens.follow(openedCount: replica.machine.openedCount)
        if isSweep {
            updateLeaderPreference(&replica)
            bootstrapLog.observe(BootstrapWait(of: replica))
            webhooks.exchangeAnnouncements(&replica, at: now)
        }
        steps.removeAll(keepingCapacity: true)
        for step in TurnStep.order(for: replica) {
            steps.append(.replica(step))
            if step == .carryOut { steps.append(.resumeRequests) }
        }
        steps += [.endWaits, .serveReaders, .callServices, .finish]
        return steps
    }

    package func run(_ step: Step, _ replica: inout ReplicaNode) {
        switch step {
        case .replica(let step): run(step, &replica)
        case .resumeRequests: resumeRequests(&replica)
        case .endWaits: endWaits(&replica)
        case .serveReaders: serveReaders(&replica)
        case .callServices: callServices(&replica)
        case .finish:
            takeAbandoned(&replica)
            continueStopping(&replica)
        }
    }

    private func run(_ step: TurnStep, _ replica: inout ReplicaNode) {
        switch step {
        case .replicate: replica.replicate(at: now, wall: wall)
        case .driveIndex: if replica.driveIndex(at: now) { needsTurn = true }
        case .apply: if replica.applyCommitted(at: now) { needsTurn = true }
        case .resumeChecks: resumeChecks(&replica)
        case .changeMembers: perform(administration.driveMemberChange(&replica, at: now))
        case .dispatchWebhooks: webhooks.dispatch(&replica, at: now, wall: wall)
        case .dispatchDials:
            dialer.dispatch(
                &replica,
                keys: keys,
                origin: configuration.origin(at: wall),
                isStopping: stop.phase.deadline != nil,
                at: now
            )
        case .runReplica:
            if replica.turn(at: now, wall: wall) { needsTurn = true }
            let observations = replica.takeObservations()
            if !observations.isEmpty {
                reporter.note(observations, at: now, logTime: frontEnd.clocks.logTime(of: replica))
            }
            metrics.outcomes.collect(observations, from: replica)
            for flow in disputes.report(observations, replica.raft) {
                metrics.outcomes.countDispute(in: flow)
            }
            followMembers(&replica)
        case .carryOut:
            // Responses may submit or read again, which fills the replica's output.
            swap(&output, &replica.output)
            metrics.countWrites(of: output)
            actions.append(.startIO)
        }
    }

    private func resumeChecks(_ replica: inout ReplicaNode) {
        let finished = checkers.takeFinished(at: now)
        if !finished.isEmpty || isSweep {
            let alternatives = checkers.watchEgress(&replica, at: now)
            frontEnd.noteUnreachable(checkers: alternatives, replica)
        }
        for done in finished { frontEnd.checked(done.callback, on: done.context, &replica) }
        frontEnd.resumeRetriesOfChecks(&replica)
    }

    private func note(_ notice: Notice, _ replica: borrowing ReplicaNode) {
        NoticeLog(host.log, describe: host.describe).write(notice, placement: replica.placementView)
        metrics.count(notice)
        switch notice {
        case .installed, .digest(.startsAnew): end(.startsAnew)
        default: break
        }
    }

    private func resumeRequests(_ replica: inout ReplicaNode) {
        for notice in output.notices { note(notice, replica) }
        for notice in output.notices {
            perform(administration.notice(notice, replica, at: now))
            if case .transferEnded = notice { stop.transferEnded() }
            if case .identity(.stopForRemoval) = notice { beginLeaving(&replica) }
        }
        for completion in output.completions {
            frontEnd.metrics.commitTime.observe(
                nanoseconds: now.nanoseconds(since: completion.submittedAt)
            )
            resume(completion.context, .completed(completion.result), &replica)
        }
        startFrontEndActions()
        for read in output.reads { resume(read.context, .read(isReady: read.isReady), &replica) }
        for load in output.loaded { resume(load.context, RequestHandler.Event(load), &replica) }
        for chunk in output.backupPieces {
            perform(administration.chunkRead(chunk, describe: host.describe))
        }
        output.removeAll()
    }

    private func resume(
        _ context: UInt64,
        _ event: RequestHandler.Event,
        _ replica: inout ReplicaNode
    ) {
        guard let actions = administration.resume(context, event, &replica, at: frontEnd.clocks)
        else { return frontEnd.resume(context, event, &replica) }
        needsTurn = true
        perform(actions)
    }

    private func endWaits(_ replica: inout ReplicaNode) {
        if isLastTurn { frontEnd.shutdown = .stopping(by: now) }
        frontEnd.endWaits(isSweep: isSweep || isLastTurn, &replica)
        if isSweep {
            startFrontEndActions()
            perform(administration.sweep(replica, at: now))
        }
        actions.append(.flush)
    }

    /// Runs after an iteration's other output is sent, so that live calls go first.
    private func serveReaders(_ replica: inout ReplicaNode) {
        let endsReads = isSweep || isLastTurn
        while frontEnd.serveBulkRead(&replica) { flushClients(&replica) }
        while let context = host.connections.nextWoken() { frontEnd.wake(context) }
        frontEnd.wakeReaders(isSweep: endsReads, replica)
        if endsReads { flushClients(&replica) }
        guard frontEnd.waitingReaders.count > 0 else { return }
        let end = frontEnd.shutdown.isRequested ? .max : host.stopwatch() + Self.readerTime
        var hasTime = true
        while hasTime, frontEnd.serveReader(&replica) {
            flushClients(&replica)
            hasTime = host.stopwatch() < end
        }
        if !hasTime || host.connections.hasWoken { needsTurn = true }
    }

    private func flushClients(_ replica: inout ReplicaNode) {
        host.connections.flush()
        takeAbandoned(&replica)
    }

    private func callServices(_ replica: inout ReplicaNode) {
        let hasWebhooks = webhooks.send(
            secrets.webhooks,
            itemCount: replica.machine.itemCount,
            at: now
        )
        let hasDialled = dialer.send(&replica, keys: keys, at: now, wall: frontEnd.clocks.cluster) {
            frontEnd.calls.origins(forDialOf: $0, $1, at: now)
        }
        if hasWebhooks || hasDialled || dialer.isDue(replica, at: now) { needsTurn = true }
        guard isSweep else { return }
        nextSweepAt = now.advanced(by: Self.sweepInterval)
        quorumLog.observe(canCommit: replica.canCommit, at: now, log: host.log)
        actions.append(.sweep)
    }

    private func startFrontEndActions() {
        while let action = frontEnd.nextAction() {
            switch action {
            case .check(let order, let context):
                checkers.send(
                    order,
                    context: context,
                    secrets,
                    keys: keys,
                    at: now,
                    wall: frontEnd.clocks.cluster
                )
            case .probe(let peer): actions.append(.probeHealth(peer))
            }
        }
    }

    private func perform(_ results: [Administration.Action]) {
        for result in results {
            switch result {
            case .respond(let exchange, let response): frontEnd.respond(exchange, response)
            case .refuse(let exchange, let problem): frontEnd.refuse(exchange, problem)
            case .probe(let node, let address):
                actions.append(.probeIdentity(node, address))
                needsTurn = true
            }
        }
    }

    // MARK: Leadership, members and stopping

    private func updateLeaderPreference(_ replica: inout ReplicaNode) {
        var preference = replica.leaderPreference
        preference.isStopping = isStopping
        preference.isOptedOut = !configuration.prefersToLead
        replica.setLeaderPreference(preference, at: now)
        dialer.watchEgress(&replica, at: now)
        webhooks.watchEgress(&replica, at: now)
    }

    private func followMembers(_ replica: inout ReplicaNode) {
        if replica.isRemoved { beginLeaving(&replica) }
        guard let membership = members.takeChange(replica.raft) else { return }
        frontEnd.calls.follow(membership)
        actions.append(.connect(membership))
        needsTurn = true
    }

    /// The node of a membership change in progress.
    func changingNode(_ replica: borrowing ReplicaNode) -> NodeID? {
        administration.changingNode(replica)
    }

    package var isStopping: Bool { stop.phase.isRequested }

    /// Starts a graceful stop, unless one has begun; carry out its actions.
    package func beginStopping(_ replica: inout ReplicaNode) {
        guard !isStopping else { return }
        perform(stop.begin(at: now))
        updateLeaderPreference(&replica)
        continueStopping(&replica)
    }

    private func beginLeaving(_ replica: inout ReplicaNode) {
        stop.noteRemoval(replica, wall: wall)
        beginStopping(&replica)
    }

    private func continueStopping(_ replica: inout ReplicaNode) {
        guard isStopping else { return }
        let action = stop.advance(
            hasClients: host.connections.connectionCount > 0,
            awaitsServices: dialer.isBusy || checkers.isBusy,
            &replica,
            at: now
        )
        frontEnd.shutdown = stop.phase
        guard let action else { return }
        perform(action)
        needsTurn = true
    }

    private func perform(_ action: StopSequence.Action) {
        switch action {
        case .drain: actions.append(.drain)
        case .closePort: actions.append(.closePort)
        case .exit: end(.stopped)
        }
    }

    /// Why the driver must run no further iteration; a node that was told to stop does not restart.
    package var ending: Ending? { gravestEnding.map { isStopping ? max($0, .stopped) : $0 } }

    /// Makes this iteration the last one; of several reasons the gravest counts.
    package func end(_ reason: Ending) { gravestEnding = max(gravestEnding ?? reason, reason) }

    /// The last iteration ends every wait.
    private var isLastTurn: Bool { gravestEnding != nil }
}
