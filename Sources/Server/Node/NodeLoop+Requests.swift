import Digest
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
                arrivedAt: now,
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
                opening.open.salt = .random()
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
        guard let provider = secrets.providers[name] else { throw denySignature(nil, exchange) }
        var received = try receive(request, from: provider, level: replica.machine.level, exchange)
        let step = admit(attempt, request, exchange)
        guard case .admitted = step else {
            note(received, from: provider, attempt, exchange)
            return perform(step, exchange)
        }
        if let level = replica.machine.flow(of: attempt)?.level, level != received.level {
            received = try receive(request, from: provider, level: level, exchange)
        }
        note(received, from: provider, attempt, exchange)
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
                level: level
            )
            if received.wantsDocument { failover.noteCall(at: now) }
            return received
        } catch {
            switch error {
            case .unauthenticated(let reason): throw denySignature(reason, exchange)
            case .malformed(let field, let detail): throw .invalid(field: field, detail)
            case .unsupportedType(let expected): throw .unsupportedType(expected: expected)
            }
        }
    }

    private func note(
        _ received: NormalizedCallback,
        from provider: any Provider,
        _ attempt: AttemptID,
        _ exchange: Exchange
    ) {
        exchange.platform = (provider, received)
        exchange.apology =
            received.isLastResort ? provider.apology(flow: spokenFlow(of: attempt)) : nil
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

extension Salt {
    fileprivate static func random() -> Salt {
        let bytes = SecureRandom.bytes(16)
        func word(_ half: ArraySlice<UInt8>) -> UInt64 { half.reduce(0) { $0 << 8 | UInt64($1) } }
        return Salt(high: word(bytes[..<8]), low: word(bytes[8...]))
    }
}
