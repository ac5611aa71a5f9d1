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

    private func admit(_ attempt: AttemptID, _ request: Request, _ exchange: Exchange)
        -> RequestStep?
    {
        if exchange.handler == nil {
            exchange.handler = RequestHandler(
                attempt,
                context: exchange.context,
                arrivedAt: exchange.startedAt,
                flows: exchange.client?.flows
            )
            exchange.request = request
        }
        return exchange.handler?.admit(&replica, at: now)
    }

    private func start(_ operation: RequestHandler.Operation, _ exchange: Exchange) {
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
        case .waiting, .admitted, nil: break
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

    func opening(_ attempt: AttemptID, _ request: Request, _ exchange: Exchange) throws(Problem)
        -> RequestHandler.Operation
    {
        if let repeated = repeatedOpen(attempt, request) { return repeated }
        do {
            var opening = try bodies.open(
                attempt,
                request,
                origin: makeOrigin(),
                level: replica.machine.level,
                signingKey: signer.currentKey
            )
            if opening.open.level > .one {
                opening.open.origin.client = exchange.client?.name
                opening.open.salt = salts.next()
                opening.open.guessLimit = configuration.guessLimit
            }
            return .open(opening.open, opening.flow)
        } catch {
            guard exchange.handler?.hasCheckedLevel == false else { throw error }
            if error.kind == .upgradeNotFinished, !replica.isFullyUpgraded { return .checkLevel }
            // Another node, with another configuration, may have opened the attempt just now.
            guard let field = error.field, replica.canCommit,
                replica.machine.state(of: attempt) == nil,
                field == "flow" || field == "proof" || field.hasPrefix("targets.")
            else { throw error }
            return .checkLevel
        }
    }

    /// The open, if it repeats a known one: its flow, targets or signing key may have left the configuration since.
    ///
    /// The handler answers it from the local state, so these unchecked values never reach the log.
    private func repeatedOpen(_ attempt: AttemptID, _ request: Request) -> RequestHandler.Operation?
    {
        guard let flow = replica.machine.flow(of: attempt) else { return nil }
        let reader = BodyReader(
            flow: {
                ($0 ?? FlowSettings.unnamed).utf8.elementsEqual(flow.name.utf8)
                    ? ConfiguredFlow(definition: flow, targets: []) : nil
            },
            allowsTarget: { _ in true },
            digest: bodies.digest
        )
        guard
            let opening = try? reader.open(attempt, request, origin: makeOrigin(), signingKey: ""),
            replica.machine.knownAnswer(to: opening.open) != nil
        else { return nil }
        return .open(opening.open, flow)
    }

    // MARK: Platforms

    func servePlatform(
        _ name: String,
        _ attempt: AttemptID,
        _ request: Request,
        _ exchange: Exchange
    ) throws(Problem) {
        exchange.platformAttempt = attempt
        let provider = try self.provider(named: name, exchange)
        var received = try receive(request, from: provider, level: replica.machine.level, exchange)
        let step = admit(attempt, request, exchange)
        guard case .admitted = step else {
            note(received, from: provider, exchange)
            return perform(step, exchange)
        }
        if let level = replica.machine.flow(of: attempt)?.level, level != received.level {
            received = try receive(request, from: provider, level: level, exchange)
        }
        note(received, from: provider, exchange)
        let acknowledgement = exchange.acknowledgement
        if received.isIgnored, let acknowledgement { return answer(exchange, acknowledgement) }
        if let field = received.unreadableField {
            metrics.malformed += 1
            log.warning(
                "http",
                "a live call's request could not be read and was not recorded; the call is told its current step",
                [
                    "attempt": .text(attempt.text), "call": .text(received.call),
                    "field": .text(field),
                ]
            )
        }
        let client = RequestHandler.Client(
            acknowledgement == nil ? .liveCall : .notification,
            maxHold: provider.maxHold
        )
        start(.callback(callback(received, from: provider, of: attempt), client), exchange)
    }

    /// Serves a request to a platform's fixed URL as one to the URL of its call's attempt.
    func serveInbound(_ name: String, _ request: Request, _ exchange: Exchange) throws(Problem) {
        if let attempt = exchange.platformAttempt {
            return try servePlatform(name, attempt, request, exchange)
        }
        let provider = try self.provider(named: name, exchange)
        let received = try receive(request, from: provider, level: .newest, exchange)
        note(received, from: provider, exchange)
        // A call that can move does not wait for a quorum, so a miss in the local state proves nothing.
        let isLocal = shouldMove(exchange)
        // A poll may wait once more, and both waits must fit the platform's timeout.
        let maxHold = received.wantsDocument ? provider.maxHold / 4 : provider.maxHold
        run(.attemptOfCall(received.call), isCurrent: isLocal, maxHold: maxHold, exchange) {
            [unowned self] reply, exchange in
            switch reply {
            case .attemptOfCall(let attempt?):
                exchange.platformAttempt = attempt
                needsTurn = true
                serve(.inboundCallback(provider: name), request, exchange)
            case .unavailable(.notServing) where replica.quarantine != nil && !replica.isRebuilding:
                answer(exchange, problem(reply).response)
            case .unavailable(let reason): holdOn(exchange, else: reason)
            case _ where isLocal: holdOn(exchange)
            case .attemptOfCall(nil): answer(exchange, Problem.unknownCall.response)
            default: answer(exchange, problem(reply).response)
            }
        }
    }

    private func provider(named name: String, _ exchange: Exchange) throws(Problem) -> any Provider
    {
        guard let provider = secrets.providers[name] else {
            throw denySignature(nil, of: name, exchange)
        }
        return provider
    }

    private func receive(
        _ request: Request,
        from provider: any Provider,
        level: FeatureLevel,
        _ exchange: Exchange
    ) throws(Problem) -> NormalizedCallback {
        do {
            let received = try provider.receive(
                request,
                at: configuration.publicOrigins,
                level: level,
                attempt: exchange.platformAttempt
            )
            if received.wantsDocument { failover.noteCall(at: now) }
            return received
        } catch {
            switch error {
            case .unauthenticated(let reason):
                throw denySignature(reason, of: provider.name, exchange)
            case .malformed(let field, let detail): throw .invalid(field: field, detail)
            case .unsupportedType(let expected): throw .unsupportedType(expected: expected)
            }
        }
    }

    private func note(
        _ received: NormalizedCallback,
        from provider: any Provider,
        _ exchange: Exchange
    ) {
        exchange.platform = (provider, received)
        exchange.apology =
            received.isLastResort
            ? provider.apology(flow: spokenFlow(of: exchange.platformAttempt)) : nil
    }

    func callback(
        _ received: NormalizedCallback,
        from provider: any Provider,
        of attempt: AttemptID
    ) -> Callback {
        received.callback(
            of: attempt,
            provider: provider.name,
            digits: received.digits.map { bodies.digest(attempt, $0.bytes) }
                ?? received.digitsDigest,
            origin: makeOrigin()
        )
    }
}

extension Problem {
    fileprivate static let unknownCall = Problem(
        .unknownAttempt,
        "no attempt has named this call; open one with the call's ID in the member call"
    )
}
