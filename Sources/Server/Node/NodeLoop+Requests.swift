import Configuration
import HTTP
import Providers
import Raft
import Replica
import Requests
import Verification

/// Parses requests about attempts and runs them through `RequestHandler`.
extension NodeLoop {
    /// Admits a request, and only then parses it.
    func handle(
        _ attempt: AttemptID,
        _ request: Request,
        _ exchange: Exchange,
        parse: () throws(Problem) -> RequestHandler.Operation
    ) throws(Problem) {
        let step = admit(attempt, request, exchange)
        guard case .admitted = step else { return perform(step, exchange) }
        start(try parse(), exchange)
    }

    func admit(_ attempt: AttemptID, _ request: Request, _ exchange: Exchange)
        -> RequestStep?
    {
        if exchange.handler == nil {
            exchange.handler = RequestHandler(
                attempt,
                context: exchange.context,
                arrivedAt: exchange.startedAt,
                deadline: exchange.deadline(within: configuration.timers.requestHold),
                flows: exchange.client?.flows
            )
            exchange.request = request
        }
        return exchange.handler?.admit(&replica, at: now)
    }

    func start(_ operation: RequestHandler.Operation, _ exchange: Exchange) {
        // A callback never restarts, and its body may hold digits.
        if case .callback = operation { exchange.request = nil }
        let shouldMove = shouldMove(exchange)
        perform(
            exchange.handler?.start(operation, shouldMove: shouldMove, &replica, at: now),
            exchange
        )
    }

    func resume(_ context: UInt64, _ event: RequestHandler.Event) {
        guard let exchange = exchanges[context] else { return }
        guard exchange.isBulkRead else { return resume(exchange, event) }
        schedule(BulkRead(exchange: exchange, step: .resume(event)))
    }

    func resume(_ exchange: Exchange, _ event: RequestHandler.Event) {
        if case .querying(var handler, let finish) = exchange.step {
            let reply = handler.resume(event, &replica, at: now)
            return advance(handler, reply, exchange, then: finish)
        }
        let shouldMove = shouldMove(exchange)
        let step = exchange.handler?.resume(event, shouldMove: shouldMove, &replica, at: now)
        // This iteration's replica turn is over, so new work needs another.
        if case .reply = step {} else { needsTurn = true }
        perform(step, exchange)
    }

    func perform(_ step: RequestStep?, _ exchange: Exchange) {
        switch step {
        case .reply(let reply): render(reply, exchange)
        case .restart:
            if let route = exchange.route, let request = exchange.request {
                serve(route, request, exchange)
            }
        case .waiting(.load), .waiting(.intake): needsTurn = true
        case .check(let order):
            checkers.send(
                order,
                context: exchange.context,
                secrets,
                keys: bodies.keys,
                at: now,
                wall: clusterTime
            )
        case .waiting(.otherCheck):
            checkers.wait(exchange.context)
            needsTurn = true
        case .waiting, .admitted, nil: break
        }
    }

    /// Continues the requests that wait for a checker.
    func resumeChecks() {
        guard !checkers.isIdle else { return }
        for done in checkers.takeFinished(at: now) {
            if exchanges[done.context] != nil {
                resume(done.context, .checked(done.callback.entry ?? .failed))
            } else if !replica.isErased(done.callback.attempt) {
                // The sender has gone, but the guess counts and a retry needs its answer.
                _ = replica.submit(.callback(done.callback), context: done.context, at: now)
            }
        }
        for context in checkers.takeWaiting() {
            guard let exchange = exchanges[context] else { continue }
            let step = exchange.handler?.resume(.timePassed, &replica, at: now)
            if step == nil { checkers.wait(context) }
            perform(step, exchange)
        }
    }

    /// Where and when a request came; the replica numbers it when it takes it.
    func makeOrigin() -> Origin {
        Origin(
            node: configuration.node.number,
            region: configuration.region,
            receivedAt: wall,
            request: RequestID(node: configuration.node.number, incarnation: 0, sequence: 0)
        )
    }

    func mustCatchUp(_ doubt: RequestHandler.Doubt, _ exchange: Exchange) -> Bool {
        exchange.handler?.mustCatchUp(doubt, replica, at: now) == true
    }

    func opening(_ attempt: AttemptID, _ request: Request, _ exchange: Exchange) throws(Problem)
        -> RequestHandler.Operation
    {
        var origin = makeOrigin()
        origin.client = exchange.client?.name
        if let repeated = try repeatedOpen(attempt, request, origin, exchange) { return repeated }
        do {
            var opening = try bodies.open(
                attempt,
                request,
                origin: origin,
                level: replica.machine.level,
                signingKey: signer.currentKey,
                salt: salts.next()
            )
            opening.open.guessLimit = configuration.guessLimit
            opening.open.isClientLimited = exchange.client?.flows != nil
            if let callee = opening.dial {
                try require([.dial], exchange)
                try callee.checkNumberingPlan()
                guard let terms = try dialTerms(for: callee, exchange) else { return .catchUp() }
                opening.open.dial = FirstDial(
                    to: bodies.keys.destination(
                        callee,
                        of: attempt,
                        opening.open.salt,
                        opening.flow.rules
                    ),
                    terms
                )
            }
            return .open(IncomingOpen(opening.open, of: opening.flow))
        } catch {
            guard let doubt = error.doubt, mustCatchUp(doubt, exchange) else { throw error }
            return .catchUp()
        }
    }

    /// Reads a callback of the JSON API.
    func reporting(_ attempt: AttemptID, _ request: Request, _ exchange: Exchange) throws(Problem)
        -> RequestHandler.Operation
    {
        var (callback, digits) = try bodies.callback(attempt, request, origin: makeOrigin())
        let opener = try authorize(callback.event, exchange)
        if callback.event == .agent, !replica.machine.clusterRules.hasAgents {
            if mustCatchUp(.levelTooLow, exchange) { return .catchUp() }
            throw .upgradeNotFinished(.three, field: "event")
        }
        callback.origin.client = exchange.client?.name
        var unterminated = bodies.withoutTerminator(callback, digits: digits)
        if exchange.client?.mayReadOutCodes != true {
            callback.shape = nil
            unterminated?.shape = nil
        }
        let hint: IncomingCallback.PINHint = checkers.settings.isEmpty ? .none : .hasChecker
        var incoming = IncomingCallback(callback, digits: digits?.bytes, hint: hint)
        (incoming.requiredOpener, incoming.checkers) = (opener, checkers.names)
        incoming.unterminated = unterminated
        return .callback(incoming)
    }

    /// Reads a request for another call.
    func redial(_ request: Request, _ exchange: Exchange) throws(Problem)
        -> RequestHandler.Operation
    {
        guard let key = try BodyReader.idempotencyKey(request.headers) else {
            throw .invalid(
                field: "Idempotency-Key",
                "is required, so that a repeat does not ring again"
            )
        }
        if !request.body.isEmpty { _ = try StrictObject(FormBody.parse(request), members: []) }
        var origin = makeOrigin()
        origin.client = exchange.client?.name
        // A repeat is answered from the local state, whatever the configuration says by now.
        if let attempt = exchange.route?.attempt,
            replica.machine.dial(of: attempt, key: key.text) != nil
        {
            return .dial(key: key.text, DialSettings().terms(feedOrigin: 0), origin)
        }
        let callee = exchange.route.flatMap { replica.machine.attempt($0.attempt) }.flatMap {
            $0.callee(keys: bodies.keys)
        }
        guard let terms = try dialTerms(for: callee, exchange) else { return .catchUp() }
        return .dial(key: key.text, terms, origin)
    }

    /// - Returns: `nil` if this node has to catch up first.
    private func dialTerms(for callee: Callee?, _ exchange: Exchange) throws(Problem) -> DialTerms?
    {
        guard let settings = configuration.dialing else {
            throw .destinationNotAllowed(
                field: "dial",
                "this node's configuration has no dialing section"
            )
        }
        if let problem = callee.flatMap(settings.problem) { throw problem }
        if let origin = replica.machine.feed.origin { return settings.terms(feedOrigin: origin) }
        if mustCatchUp(.noFeedOrigin, exchange) { return nil }
        throw replica.machine.clusterRules.placesCalls
            ? problem(.undecided) : .upgradeNotFinished(.three, field: nil)
    }

    /// The open, if it repeats a known one: its flow, targets or signing key may have left the configuration since.
    ///
    /// The handler answers it from the local state, so these unchecked values never reach the log.
    private func repeatedOpen(
        _ attempt: AttemptID,
        _ request: Request,
        _ origin: Origin,
        _ exchange: Exchange
    ) throws(Problem) -> RequestHandler.Operation? {
        guard let flow = replica.machine.flow(of: attempt) else { return nil }
        let reader = BodyReader(
            flow: {
                ($0 ?? FlowSettings.unnamed).utf8.elementsEqual(flow.name.utf8)
                    ? ConfiguredFlow(definition: flow, targets: []) : nil
            },
            allowsTarget: { _ in true },
            keys: bodies.keys
        )
        guard var opening = try? reader.open(attempt, request, origin: origin, signingKey: "")
        else { return nil }
        if let callee = opening.dial {
            try require([.dial], exchange)
            opening.open.dial = FirstDial(
                to: bodies.keys.destination(callee, of: attempt, salts.next(), flow.rules),
                DialSettings().terms(feedOrigin: 0)
            )
        }
        let open = IncomingOpen(opening.open, of: flow)
        return replica.machine.knownAnswer(to: open.command) == nil ? nil : .open(open)
    }
}
