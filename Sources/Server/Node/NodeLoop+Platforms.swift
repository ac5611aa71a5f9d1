import Configuration
import HTTP
import Providers
import Raft
import Replica
import Requests
import Verification

/// Authenticates the requests of voice platforms and runs them through `RequestHandler`.
extension NodeLoop {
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
        let level = replica.machine.level(of: attempt)
        // A node that catches up would read the request by the rules of an old level.
        if level == nil, !replica.isFullyUpgraded,
            exchange.handler?.hasCheckedLevel == false,
            replica.condition != .healthy || !replica.isWithoutQuorum(at: now)
        {
            note(received, from: provider, exchange)
            return start(.checkLevel(.init(maxHold: provider.traits.maxHold / 2)), exchange)
        }
        if let level, level != received.level {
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
        var client = RequestHandler.Client(
            acknowledgement == nil ? .liveCall : .notification,
            maxHold: provider.traits.maxHold
        )
        client.keys = received.digits.map { EnteredKeys($0.bytes) }
        client.mayEnterPIN =
            received.isPIN || checkers.mayBePIN(received.digits, in: replica.machine)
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
        if received.isIgnored, let acknowledgement = exchange.acknowledgement {
            return answer(exchange, acknowledgement)
        }
        if let attempt = received.failedAttempt {
            return serveInbound(name, attempt, request, exchange)
        }
        // Without a quorum, the call may belong to an attempt that this node does not know yet.
        guard !shouldMove(exchange) else { return holdOn(exchange) }
        findAttempt(of: received, from: provider, request, exchange, hasWaited: false)
    }

    private func findAttempt(
        of received: NormalizedCallback,
        from provider: any Provider,
        _ request: Request,
        _ exchange: Exchange,
        hasWaited: Bool
    ) {
        let name = provider.name
        // A status callback can be queued without a quorum, for the attempt that this node knows.
        let mayBeStale = !received.wantsDocument && (hasWaited || replica.isWithoutQuorum(at: now))
        let query = Query.attemptOfCall(received.call, mayBeStale: mayBeStale)
        // The request may wait once more, and all waits must fit the platform's timeout.
        run(query, maxHold: provider.traits.maxHold / 4, exchange) {
            [unowned self] reply, exchange in
            switch reply {
            case .attemptOfCall(let attempt?): serveInbound(name, attempt, request, exchange)
            case .unavailable(.notServing) where replica.quarantine != nil && !replica.isRebuilding:
                answer(exchange, problem(reply).response)
            case .unavailable where !received.wantsDocument && !mayBeStale:
                findAttempt(of: received, from: provider, request, exchange, hasWaited: true)
            case .unavailable(let reason): holdOn(exchange, else: reason)
            case .attemptOfCall(nil) where !received.isAuthentic:
                // Whoever has no token must not learn which calls exist.
                answer(exchange, denySignature(.urlTokenMismatch, of: name, exchange).response)
            case .attemptOfCall(nil): answer(exchange, Problem.unknownCall.response)
            default: answer(exchange, problem(reply).response)
            }
        }
    }

    private func serveInbound(
        _ name: String,
        _ attempt: AttemptID,
        _ request: Request,
        _ exchange: Exchange
    ) {
        exchange.platformAttempt = attempt
        needsTurn = true
        serve(Route(.inboundCallback, name: name), request, exchange)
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
            let context = CallbackContext(
                origins: configuration.publicOrigins,
                keys: bodies.keys,
                now: wall,
                level: level,
                attempt: exchange.platformAttempt,
                isAtFixedURL: exchange.route?.kind == .inboundCallback
            )
            var received = try provider.receive(request, in: context)
            if provider.traits.takesFallbackURLs, level.rules.helpsPlatformsRecover,
                received.wantsDocument
            {
                received.fallbackOrigin = failover.standby(
                    after: configuration.node,
                    besides: received.publicOrigin ?? configuration.publicOrigins.first
                )
            }
            if received.wantsDocument, received.isAuthentic { failover.noteCall(at: now) }
            return received
        } catch {
            switch error {
            case .unauthenticated(let reason):
                guard reason == .missingHeader, let challenge = provider.traits.challenge else {
                    throw denySignature(reason, of: provider.name, exchange)
                }
                if !provider.traits.awaitsChallenge {
                    _ = denySignature(reason, of: provider.name, exchange)
                }
                throw .missingCredentials(challenge: challenge)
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
        exchange.platform = PlatformRequest(received, from: provider)
        exchange.apology =
            received.isLastResort
            ? dialogue(provider, received, of: exchange.platformAttempt).apology() : nil
    }

    func callback(
        _ received: NormalizedCallback,
        from provider: any Provider,
        of attempt: AttemptID
    ) -> Callback {
        received.callback(
            of: attempt,
            provider: provider.name,
            digits: received.digits.map { bodies.keys.digest($0.bytes, of: attempt) }
                ?? received.digitsDigest,
            origin: makeOrigin()
        )
    }
}

extension Problem {
    fileprivate static func missingCredentials(challenge: String) -> Problem {
        var problem = Problem(.unauthenticated, AuthenticationFailure.missingHeader.rawValue)
        problem.headers = [Header(name: "WWW-Authenticate", value: challenge)]
        return problem
    }

    fileprivate static let unknownCall = Problem(
        .unknownAttempt,
        "no attempt has named this call; open one with the call's ID in the member call"
    )
}
