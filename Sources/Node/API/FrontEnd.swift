package import Configuration
package import HTTP
import Providers
package import Raft
package import Replica
package import Requests
import Telemetry
package import Verification

/// Takes each HTTP request to its response, without I/O.
///
/// The numbered sections are a request's life. A key press passes `receive`, `serve`, `serveAttempt` and `submit`,
/// waits for its commit, and comes back through `resume`, `advance`, `render` and `respond`. The components decide;
/// this type owns the exchanges and carries their decisions out. A `context` names a request's connection.
package final class FrontEnd {
    /// I/O for the server to start.
    package indirect enum Action {
        /// Its result goes to `checked`.
        case check(CheckOrder, context: UInt64)
        /// Its result goes to `LiveCalls.probed`.
        case probe(NodeConfiguration.Peer)
    }

    /// The next step of a bulk read; it has no event at the start.
    private typealias BulkRead = (exchange: Exchange, event: RequestHandler.Event?)

    package let metrics = RequestMetrics()
    package var clocks: Clocks
    package var shutdown = Shutdown.notRequested
    /// The replica has got work after its turn, so the loop must not sleep; the loop resets it.
    package var needsTurn = false
    package let calls: LiveCalls
    package var refusedOpens: RefusedOpens

    private var access: AccessControl
    private var reader: OperationReader
    private var renderer: ResponseRenderer
    private var queries: Queries
    private var exchanges = ExchangeTable()
    private var bulkReads = BulkReadQueue<BulkRead>()
    /// Retries that wait for the result of another request's check.
    private var awaitingChecks: [Exchange] = []
    private var actions: [Action] = []
    private let host: Host
    private let requestLog: RequestLog?
    private let longestWait: Duration

    package init(
        _ configuration: NodeConfiguration,
        _ secrets: Secrets,
        host: Host,
        at clocks: Clocks
    ) {
        (self.host, self.clocks, longestWait) = (host, clocks, configuration.timers.requestHold)
        access = AccessControl(configuration, secrets, host.connections, metrics, host.log)
        reader = OperationReader(configuration, secrets, metrics, host.log, random: host.random)
        renderer = ResponseRenderer(configuration, secrets, metrics)
        refusedOpens = RefusedOpens(secrets)
        requestLog = configuration.log.hasRequests ? RequestLog(host.log) : nil
        calls = LiveCalls(configuration, secrets, metrics)
        queries = Queries(configuration, secrets, host.connections, metrics, host.log)
    }

    package func reload(_ configuration: NodeConfiguration, _ secrets: Secrets) {
        access.use(secrets)
        queries.readers.wakeLimited()
        queries.flows = configuration.flows
        queries.callsPerNumber = configuration.dialing?.maxCalls
        calls.checkers.use(configuration)
        reader = OperationReader(configuration, secrets, metrics, host.log, random: host.random)
        renderer = ResponseRenderer(configuration, secrets, metrics)
    }

    /// Call it a few times a second, and before `checked`.
    package func noteUnreachable(
        checkers alternatives: [String: [NodeID]],
        _ replica: borrowing ReplicaNode
    ) {
        calls.noteUnreachable(alternatives, replica, at: now)
        reader.usableCheckers = calls.checkers.usable
    }

    package var health: Health {
        Health(shutdown: shutdown, clocks: clocks, lacksChecker: calls.checkers.isImpaired)
    }
    package var refusedCallbacks: RefusedCallbacks { access.refusedCallbacks }
    package var tokenUses: [Authorizer.TokenUse] { access.authorizer.uses }
    package var queuedReads: Int { bulkReads.count }
    package var waitingReaders: (count: Int, limit: Int) {
        (queries.readers.count, queries.readers.limit)
    }
    package func isOpen(_ exchange: Exchange) -> Bool { exchanges[exchange.context] === exchange }
    package func nextAction() -> Action? { actions.isEmpty ? nil : actions.removeFirst() }
    private var now: Instant { clocks.now }

    // MARK: 1. Route and authenticate

    /// - Returns: the exchange, if it is an authorised request for `Administration` or the server.
    package func receive(_ request: Request, on context: UInt64, _ replica: inout ReplicaNode)
        -> Exchange?
    {
        let match = Route.match(request.method, request.target)
        guard case .route(let route) = match else {
            var problem = match.problem ?? .unknownRoute
            if case .wrongMethod = match, request.target.hasPrefix("/v1/attempts") {
                let advice = request.method == .delete ? Problem.cancelRoute : Problem.mainRoutes
                problem.detail += "; \(advice)"
            }
            refuse(unrouted: context, problem, request: request)
            return nil
        }
        let exchange = Exchange(request, route, context: context, at: now)
        exchanges[context] = exchange
        if requestLog != nil { exchange.logDetails = RequestLog.Details(request) }
        do {
            exchange.client = try access.client(of: request, exchange, at: clocks)
            try ContentCoding.check(request)
            guard route.kind.owner.isFrontEnd else { return exchange }
            if exchange.isBulkRead {
                schedule((exchange, nil), &replica)
            } else {
                serve(exchange, &replica)
            }
        } catch {
            refuse(exchange, error)
        }
        return nil
    }

    /// Runs again from the start if the request has had to wait before it could be read.
    private func serve(_ exchange: Exchange, _ replica: inout ReplicaNode) {
        guard let request = exchange.request else { return }
        do throws(Problem) {
            try exchange.readWaitLimits(request, isWaiting: queries.readers.contains(exchange))
            switch exchange.route.kind.owner {
            case .attempts: try serveAttempt(exchange.route.attempt, request, exchange, &replica)
            case .platforms:
                guard let attempt = exchange.attempt else {
                    return try serveFixedURL(request, exchange, &replica)
                }
                try verifySignature(request, exchange, &replica)
                if replica.isServing, let platform = exchange.platform,
                    let failed = platform.failedAttempt(at: attempt, in: replica.machine),
                    failed != attempt
                {
                    guard platform.received.mayChangeAttempt || !platform.received.hidesFailedURL
                    else {
                        throw Problem(
                            .unknownAttempt,
                            "the call has gone on to an attempt that this URL's token is not for"
                        )
                    }
                    return query(.foundAttempt(failed), exchange, &replica)
                }
                try serveAttempt(attempt, request, exchange, &replica)
            case .queries:
                query(
                    try queries.firstStep(of: request, exchange, replica, at: clocks),
                    exchange,
                    &replica
                )
            case .proofKeys: respond(exchange, renderer.proofKeys)
            default: fatalError("invariant broken: \(exchange.route.kind) is not the front end's")
            }
        } catch {
            if error.status == 400 { metrics.malformed += 1 }
            refuse(exchange, error)
        }
    }

    private func verifySignature(
        _ request: Request,
        ignoresDigits: Bool = false,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode
    ) throws(Problem) {
        let (received, provider) = try access.callback(
            in: request,
            ignoresDigits: ignoresDigits,
            exchange,
            &replica,
            at: clocks
        )
        let isLastResort = received.isLastResort
        exchange.platform = calls.accept(received, from: provider, replica, at: now)
        exchange.apology = isLastResort ? renderer.apology(exchange, &replica) : nil
    }

    // MARK: 2. Load, read and submit

    private func serveAttempt(
        _ attempt: AttemptID,
        _ request: Request,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode
    ) throws(Problem) {
        guard load(attempt, exchange, &replica) else { return }
        if let signature = exchange.platform?.received.oldSignature {
            guard let view = replica.machine.attempt(attempt) else {
                return submit(.awaitAttempt, exchange, &replica)
            }
            try access.checkAge(signature, for: view, exchange, &replica, at: clocks)
        }
        // Without the call's other attempts, its digits would count as ambiguous.
        if let entry = exchange.platform, entry.hasUnaddressedDigits,
            let step = exchange.attemptRequest?.handler.load(
                call: entry.received.call,
                &replica,
                at: now
            )
        {
            return advance(exchange, step, &replica)
        }
        try dropAmbiguousDigits(for: attempt, request, exchange, &replica)
        if let operation = try reader.read(request, about: attempt, exchange, &replica, at: clocks)
        {
            // Each new attempt brings several more requests, which would displace those of begun calls.
            if case .open = operation, host.connections.isOverloaded,
                replica.machine.state(of: attempt) == nil
            {
                throw .overloaded(retryAfter: 1)
            }
            submit(operation, exchange, &replica)
        } else if let acknowledgement = exchange.platform?.acknowledgement {
            respond(exchange, acknowledgement)
        }
    }

    /// Reads the request again without its digits, if they may be meant for another attempt of the call.
    private func dropAmbiguousDigits(
        for attempt: AttemptID,
        _ request: Request,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode
    ) throws(Problem) {
        guard let entry = exchange.platform,
            entry.hasAmbiguousDigits(for: attempt, in: replica.machine),
            !reader.isRecorded(entry, in: attempt, replica.machine, at: clocks.wall)
        else { return }
        host.log.info(
            "http",
            "digits at the fixed URL may be meant for another attempt of the call, so they do not count; let your own gather post to the attempt's URL",
            ["attempt": .text(attempt.text)]
        )
        try verifySignature(
            request,
            ignoresDigits: true,
            exchange,
            &replica
        )
        // As a repeat of the call's first request, it would lead back to the first step.
        if let bare = exchange.platform, bare.received.event == .answered,
            reader.isRecorded(bare, in: attempt, replica.machine, at: clocks.wall)
        {
            exchange.platform = bare.asPoll
        }
    }

    /// Whether the attempt's record is in memory; if not, the exchange waits for it or is refused.
    private func load(_ attempt: AttemptID, _ exchange: Exchange, _ replica: inout ReplicaNode)
        -> Bool
    {
        let request =
            exchange.attemptRequest ?? AttemptRequest(attempt, exchange, longestWait: longestWait)
        exchange.wait = .attempt(request)
        let step = request.handler.admit(&replica, at: now)
        if case .admitted = step { return true }
        advance(exchange, step, &replica)
        return false
    }

    /// `RequestHandler` answers from the local state, or proposes to the log, or queues in the intake.
    private func submit(
        _ operation: consuming RequestHandler.Operation,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode
    ) {
        if case .callback = operation { exchange.request = nil }
        let shouldMove = calls.shouldMove(exchange, replica, at: clocks)
        guard let request = exchange.attemptRequest else { return }
        let step = request.handler.start(
            consume operation,
            shouldMove: shouldMove,
            &replica,
            at: now
        )
        // `resume` counts the refusals that come from the log.
        if case .reply(.refused(let refusal)) = step { metrics.refused(refusal) }
        advance(exchange, step, &replica)
    }

    // MARK: 3. Wait

    /// Ends the waits that cannot succeed while this node is cut off; call it between an iteration's input and its turn.
    ///
    /// A client can then try a node in another region at once. A platform cannot, so `LiveCalls` decides for its calls.
    package func endWaitsIfCutOff(_ replica: inout ReplicaNode) {
        let wasCutOff = queries.readers.isCutOff
        queries.readers.isCutOff = replica.isCutOff(at: now)
        guard queries.readers.isCutOff else { return }
        if !wasCutOff { queries.readers.wakeAll() }
        replica.endWaitsForMajority(at: now) { exchanges[$0].map { $0.platform == nil } ?? false }
        for exchange in awaitingChecks where exchange.platform == nil {
            refuse(exchange, Problem(.undecided, replica))
        }
    }

    /// The loop calls it when the replica reports the end of a commit, read or load.
    package func resume(
        _ context: UInt64,
        _ event: RequestHandler.Event,
        _ replica: inout ReplicaNode
    ) {
        guard let exchange = exchanges[context] else { return }
        if exchange.isBulkRead {
            schedule((exchange, event), &replica)
        } else {
            resume(exchange, event, &replica)
        }
    }

    private func resume(
        _ exchange: Exchange,
        _ event: RequestHandler.Event,
        _ replica: inout ReplicaNode
    ) {
        guard let request = exchange.attemptRequest else {
            do {
                return query(
                    try queries.resume(exchange, event, &replica, at: clocks),
                    exchange,
                    &replica
                )
            } catch { return refuse(exchange, error) }
        }
        if case .completed(.applied(.refused(let refusal))) = event { metrics.refused(refusal) }
        let shouldMove = calls.shouldMove(exchange, replica, at: clocks)
        let step = request.handler.resume(event, shouldMove: shouldMove, &replica, at: now)
        // This iteration's replica turn is over, so new work needs another.
        if case .reply = step, !replica.hasQueuedRequests {} else { needsTurn = true }
        advance(exchange, step, &replica)
    }

    private func advance(_ exchange: Exchange, _ step: RequestStep?, _ replica: inout ReplicaNode) {
        switch step {
        case .reply(let reply): render(reply, exchange, &replica)
        case .restart: serve(exchange, &replica)
        case .check(let order): actions.append(.check(order, context: exchange.context))
        case .waiting(.otherCheck): awaitingChecks.append(exchange)
        case .waiting(.load), .waiting(.intake): needsTurn = true
        case .waiting, .admitted, nil: break
        }
    }

    /// Takes a checker's result, which is in the callback's `entry`.
    package func checked(_ callback: Callback, on context: UInt64, _ replica: inout ReplicaNode) {
        if let exchange = exchanges[context] {
            resume(
                exchange,
                .checked(callback.entry ?? .failed, error: callback.checkError),
                &replica
            )
        } else if !replica.isErased(callback.attempt) {
            // The sender has gone, but the guess counts and a retry needs its answer.
            _ = replica.submit(.callback(callback), context: context, at: now)
        }
    }

    package func resumeRetriesOfChecks(_ replica: inout ReplicaNode) {
        for exchange in Swift.exchange(&awaitingChecks, with: []) where isOpen(exchange) {
            let step = exchange.attemptRequest?.handler.resume(.timePassed, &replica, at: now)
            advance(exchange, step ?? .waiting(.otherCheck), &replica)
        }
    }

    /// The connection has closed before its response.
    package func abandon(_ context: UInt64, _ replica: inout ReplicaNode) {
        if let exchange = exchanges[context] {
            exchange.attemptRequest?.handler.abandon(&replica, at: now)
            close(exchange, status: queries.readers.isStreaming(exchange) ? 200 : 0)
        }
        queries.readers.remove(context)
        needsTurn = true
    }

    // MARK: 4. Render and respond

    private func render(_ reply: RequestReply, _ exchange: Exchange, _ replica: inout ReplicaNode) {
        exchange.logDetails?.note(reply, &replica)
        if let action = calls.action(for: reply, exchange, replica, at: clocks) {
            return direct(exchange, action, &replica)
        }
        do {
            if case .attempt(let view?) = reply, !view.state.isTerminal,
                try queries.readers.wait(for: view.attempt, exchange, replica, at: now)
            {
                return replica.watchDecisions()
            }
            respond(exchange, try renderer.response(to: reply, exchange, replica))
        } catch {
            refuse(exchange, error)
        }
    }

    /// Serves a call that cannot go on yet.
    private func direct(
        _ exchange: Exchange,
        _ action: LiveCalls.Action,
        _ replica: inout ReplicaNode
    ) {
        switch action {
        case .wait(let step):
            if let request = exchange.attemptRequest { exchange.wait = .outcome(request, step) }
            replica.watchDecisions()
        case .proceed(let step, let hasWaited):
            do {
                respond(exchange, try renderer.poll(step, hasWaited: hasWaited, exchange, replica))
            } catch { refuse(exchange, error) }
        case .hold(let destination, let reason):
            // An old signature may be a replay, and no caller is still waiting for its response.
            if exchange.platform?.received.oldSignature != nil
                || access.wouldHoldGrantMore(exchange)
                    && renderer.knownFlow(exchange, &replica) == nil
            {
                return refuse(exchange, Problem(reason, replica))
            }
            let callback = reader.heldCallback(exchange, at: clocks.wall)
            let hold = renderer.hold(
                callback,
                movingTo: destination,
                exchange,
                &replica,
                at: clocks.wall
            )
            respond(exchange, hold ?? Problem(reason, replica).response)
        case .refuse(let reason): refuse(exchange, Problem(reason, replica))
        case .apologize:
            respond(exchange, renderer.apology(exchange, &replica) ?? Problem.noChecker.response)
        }
    }

    package func respond(_ exchange: Exchange, _ response: consuming Response) {
        guard isOpen(exchange) else { return }
        if response.status >= 400, let apology = exchange.apology { response = apology }
        let (route, context) = (exchange.route.kind, exchange.context)
        // The time that a client asked to wait is not latency.
        let time = (queries.readers.remove(context) ?? now).nanoseconds(since: exchange.startedAt)
        metrics.answered(route, status: response.status, nanoseconds: time)
        close(exchange, status: response.status, headers: response.headers)
        // Only the public keys may be cached: a kept poll, read or health check would be stale.
        host.connections.respond(to: context, response, isCacheable: route == .proofKeys)
    }

    private func close(
        _ exchange: Exchange,
        status: Int,
        headers: @autoclosure () -> Headers = Headers()
    ) {
        exchanges[exchange.context] = nil
        requestLog?.write(
            exchange,
            status: status,
            disposition: headers().first(AnswerBody.dispositionHeader.lowercased()),
            at: now
        )
    }

    package func refuse(_ exchange: Exchange, _ problem: Problem) {
        guard isOpen(exchange) else { return }
        access.record(problem, exchange, at: now)
        if exchange.route.kind == .openAttempt {
            refusedOpens.record(problem, of: exchange, at: now)
        }
        // An apology has the words of the attempt's flow.
        if problem.denial != nil { exchange.apology = nil }
        respond(exchange, problem.response)
    }

    package func refuse(unrouted context: UInt64, _ problem: Problem, request: Request? = nil) {
        metrics.answeredNoRoute(status: problem.status)
        requestLog?.write(unrouted: request, status: problem.status)
        host.connections.respond(to: context, problem.response, isCacheable: false)
    }

    // MARK: Queries

    /// Finds the attempt of a call at a platform's fixed URL, and then serves the request again.
    private func serveFixedURL(
        _ request: Request,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode
    ) throws(Problem) {
        try verifySignature(request, exchange, &replica)
        guard let platform = exchange.platform else { return }
        let shouldMove = calls.shouldMove(exchange, replica, at: clocks)
        let hasQuorum = !replica.isWithoutQuorum(at: now)
        query(
            Queries.firstStep(atFixedURL: platform, shouldMove: shouldMove, hasQuorum: hasQuorum),
            exchange,
            &replica
        )
    }

    private func query(_ step: QueryStep, _ exchange: Exchange, _ replica: inout ReplicaNode) {
        do throws(Problem) {
            switch try queries.run(step, exchange, &replica, at: clocks) {
            case .read, .commit, .wait:
                if case .nothing = exchange.wait {} else { needsTurn = true }
            case .respond(let response): respond(exchange, response)
            case .streamEnded: close(exchange, status: 200)
            case .holdCall(let reason): render(.unavailable(reason), exchange, &replica)
            case .foundAttempt(nil): throw access.refuseUnknownCall(exchange, &replica, at: clocks)
            case .foundAttempt(let attempt):
                // A handler serves one attempt.
                if exchange.attempt != attempt { exchange.wait = .nothing }
                (exchange.attempt, needsTurn) = (attempt, true)
                serve(exchange, &replica)
            case .showAttempt(let attempt):
                // The first read confirmed this node's state, so the local state is new enough.
                if load(attempt, exchange, &replica) {
                    submit(.attempt(isLocal: true), exchange, &replica)
                }
            }
        } catch {
            refuse(exchange, error)
        }
    }

    /// Runs a step of a bulk read now if this iteration has time for it, and otherwise queues it.
    private func schedule(_ read: BulkRead, _ replica: inout ReplicaNode) {
        // A loaded record may be evicted again while its reader is queued.
        let isUrgent = if case .loaded = read.event { true } else { false }
        guard !bulkReads.admitsAtOnce(isUrgent: isUrgent) else { return run(read, &replica) }
        if read.event == nil, let request = read.exchange.request {
            guard !bulkReads.isFull else { return refuse(read.exchange, .tooManyReads) }
            try? read.exchange.readWaitLimits(request, isWaiting: false)
        }
        bulkReads.append(read)
        needsTurn = true
    }

    private func run(_ read: BulkRead, _ replica: inout ReplicaNode) {
        guard isOpen(read.exchange) else { return }
        let start = host.stopwatch()
        if let event = read.event {
            resume(read.exchange, event, &replica)
        } else {
            serve(read.exchange, &replica)
        }
        bulkReads.charge(nanoseconds: host.stopwatch() - start)
    }

    // MARK: The end of each loop iteration

    /// Ends the waits for attempts that have been decided, and at a sweep those whose time is over.
    package func endWaits(isSweep: Bool, _ replica: inout ReplicaNode) {
        if case let decided = replica.takeDecisions(), !decided.isEmpty {
            queries.readers.wake(decided: decided)
            for context in replica.isServing ? calls.takeDecided(decided) : [] {
                guard let exchange = exchanges[context],
                    case .outcome(let request, _) = exchange.wait
                else { continue }
                exchange.wait = .attempt(request)
                advance(exchange, request.handler.pollAgain(&replica, at: now), &replica)
            }
            if !calls.hasWaitingPolls, !queries.readers.awaitsAttempts {
                replica.stopWatchingDecisions()
            }
        }
        guard isSweep else { return }
        // These callers have waited in silence since before the majority was known to be lost.
        if replica.isWithoutQuorum(at: now) {
            replica.endHolds(by: now) { exchanges[$0]?.platform.map(calls.canLeave) == true }
        }
        actions += calls.takeDueProbes(health, replica).map(Action.probe)
        for context in calls.takeDue(shutdown, at: now) {
            guard let exchange = exchanges[context], case .outcome(_, let step) = exchange.wait
            else { continue }
            direct(exchange, calls.endWait(step, exchange, at: now), &replica)
        }
        let time = shutdown.deadline == nil ? now : .distantFuture
        for (exchange, response) in queries.takeFinishedErasures(replica, at: time) {
            respond(exchange, response)
        }
    }

    /// Serves one queued step; false once this iteration has no more of them, or no more time.
    package func serveBulkRead(_ replica: inout ReplicaNode) -> Bool {
        guard let read = bulkReads.next() else {
            bulkReads.endIteration()
            return false
        }
        run(read, &replica)
        needsTurn = true
        return true
    }

    package func wake(_ context: UInt64) { queries.readers.wake(context) }

    /// Wakes the readers that have new items, and at a sweep ends the reads whose time is over.
    package func wakeReaders(isSweep: Bool, _ replica: borrowing ReplicaNode) {
        queries.readers.wakeForNewItems(replica)
        guard isSweep || shutdown.isRequested else { return }
        for stream in queries.readers.expire(isStopping: shutdown.isRequested, replica, at: now) {
            close(stream, status: 200)
        }
        guard isSweep else { return }
        let isStopping = shutdown.deadline != nil
        let overdue = bulkReads.take {
            isStopping || $0.exchange.deadline(within: longestWait) ?? .distantFuture <= now
        }
        for read in overdue {
            refuse(read.exchange, isStopping ? .stopping(retryAfter: 1) : .tooManyReads)
        }
    }

    /// Serves one woken reader; false if there is none.
    package func serveReader(_ replica: inout ReplicaNode) -> Bool {
        guard let reader = queries.readers.nextWoken(), let request = reader.exchange.request else {
            return false
        }
        let exchange = reader.exchange
        do {
            // The token may have been removed, or have expired, since the request came.
            exchange.client = try access.client(of: request, exchange, at: clocks)
            query(queries.readers.resume(reader, at: now), exchange, &replica)
        } catch {
            if reader.isStream {
                query(queries.readers.endStream(exchange), exchange, &replica)
            } else {
                refuse(exchange, error)
            }
        }
        return true
    }
}
