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
        var platform = try receive(request, from: provider, level: replica.machine.level, exchange)
        let step = admit(attempt, request, exchange)
        guard case .admitted = step else {
            note(platform, exchange)
            return perform(step, exchange)
        }
        let level = replica.machine.level(of: attempt)
        if level == nil, mustCatchUp(.unknownAttempt, exchange) {
            note(platform, exchange)
            return start(.catchUp(maxHold: provider.traits.maxHold / 2), exchange)
        }
        if let level, level != platform.received.level {
            platform = try receive(request, from: provider, level: level, exchange)
        }
        note(platform, exchange)
        if platform.received.isIgnored, let acknowledgement = platform.acknowledgement {
            return answer(exchange, acknowledgement)
        }
        if let field = platform.received.unreadableField {
            let call = replica.isErased(attempt) ? "-" : platform.received.call
            metrics.malformed += 1
            log.warning(
                "http",
                "a live call's request could not be read and was not recorded; the call is told its current step",
                [
                    "attempt": .text(attempt.text), "call": .text(call),
                    "field": .text(field),
                ]
            )
        }
        start(.callback(incoming(platform, for: attempt)), exchange)
    }

    /// Serves a request to a platform's fixed URL as one to the URL of its call's attempt.
    func serveInbound(_ name: String, _ request: Request, _ exchange: Exchange) throws(Problem) {
        if let attempt = exchange.platformAttempt {
            return try servePlatform(name, attempt, request, exchange)
        }
        let provider = try self.provider(named: name, exchange)
        let platform = try receive(request, from: provider, level: .newest, exchange)
        note(platform, exchange)
        if platform.received.isIgnored, let acknowledgement = platform.acknowledgement {
            return answer(exchange, acknowledgement)
        }
        if let attempt = platform.received.failedAttempt {
            return serveInbound(name, attempt, request, exchange)
        }
        // Without a quorum, the call may belong to an attempt that this node does not know yet.
        guard !shouldMove(exchange) else { return holdOn(exchange) }
        findAttempt(of: platform, request, exchange, hasWaited: false)
    }

    private func findAttempt(
        of platform: PlatformCallback,
        _ request: Request,
        _ exchange: Exchange,
        hasWaited: Bool
    ) {
        let (received, name) = (platform.received, platform.provider.name)
        // A status callback can be queued without a quorum, for the attempt that this node knows.
        let mayBeStale = !received.wantsDocument && (hasWaited || replica.isWithoutQuorum(at: now))
        let query = Query.attemptOfCall(received.call, mayBeStale: mayBeStale)
        // The request may wait once more, and all waits must fit the platform's timeout.
        run(query, maxHold: platform.provider.traits.maxHold / 4, exchange) {
            [unowned self] reply, exchange in
            switch reply {
            case .attemptOfCall(let attempt?): serveInbound(name, attempt, request, exchange)
            case .unavailable(.notServing) where replica.quarantine != nil && !replica.isRebuilding:
                answer(exchange, problem(reply).response)
            case .unavailable where !received.wantsDocument && !mayBeStale:
                findAttempt(of: platform, request, exchange, hasWaited: true)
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
    ) throws(Problem) -> PlatformCallback {
        let context = CallbackContext(
            origins: configuration.publicOrigins,
            keys: bodies.keys,
            now: clusterTime,
            level: level,
            attempt: exchange.platformAttempt,
            isAtFixedURL: exchange.route?.kind == .inboundCallback
        )
        do {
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
            return PlatformCallback(received, from: provider, keys: bodies.keys)
        } catch {
            switch error {
            case .unauthenticated(let reason):
                guard reason == .missingHeader, let challenge = provider.traits.challenge else {
                    diagnose(reason, of: request, from: provider, in: context)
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

    private func note(_ platform: PlatformCallback, _ exchange: Exchange) {
        exchange.platform = platform
        exchange.apology =
            platform.received.isLastResort
            ? dialogue(platform, of: exchange.platformAttempt).apology() : nil
    }

    func incoming(_ platform: PlatformCallback, for attempt: AttemptID) -> IncomingCallback {
        var incoming = platform.incoming(
            for: attempt,
            origin: makeOrigin(),
            hasChecker: !checkers.settings.isEmpty
        )
        incoming.checkers = checkers.names
        return incoming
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
