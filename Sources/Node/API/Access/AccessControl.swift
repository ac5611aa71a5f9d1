import Configuration
import HTTP
import Providers
import Raft
import Replica
import Requests
import Telemetry
import Verification

/// Decides who has sent a request and whether they may, and audits each refusal.
struct AccessControl {
    private let origins: [PublicOrigin]
    private let keys: AttemptKeys
    private let connections: any Connections
    private let metrics: RequestMetrics
    private(set) var authorizer: Authorizer
    private var providers: [String: any Provider]
    private var platforms: [String: PlatformAccess]
    private var audit: AuditLog
    private(set) var refusedCallbacks = RefusedCallbacks()

    init(
        _ configuration: NodeConfiguration,
        _ secrets: Secrets,
        _ connections: any Connections,
        _ metrics: RequestMetrics,
        _ log: Log
    ) {
        (origins, keys) = (configuration.publicOrigins, AttemptKeys(secrets.digestKey))
        (self.connections, self.metrics, audit) = (connections, metrics, AuditLog(log))
        (authorizer, providers) = (Authorizer(secrets), secrets.providers)
        platforms = secrets.platformAccess
    }

    mutating func use(_ secrets: Secrets) {
        (authorizer, providers) = (Authorizer(secrets, after: authorizer), secrets.providers)
        platforms = secrets.platformAccess
    }

    // MARK: Bearer tokens

    /// The request's client, who has one of the route's scopes; `nil` if the route needs no token.
    mutating func client(of request: Request, _ exchange: Exchange, at clocks: Clocks)
        throws(Problem) -> APIClient?
    {
        let route = exchange.route.kind
        let scopes = route.scopes
        guard !scopes.isEmpty else { return nil }
        let takesBasic = route.takesBasic && !request.isFromWebPage
        let client: APIClient
        do {
            client = try authorizer.client(
                request.headers,
                takesBasic: takesBasic,
                needing: [],
                at: clocks.cluster
            )
        } catch {
            let problem = deny(error, exchange, at: clocks.now)
            throw takesBasic ? problem.offeringBasic : problem
        }
        if let refusal = client.refusal(needing: scopes) {
            // Only a callback's event says which of its route's scopes is missing.
            let event = route == .callback ? try? CallbackBody(FormBody.parse(request)).event : nil
            let problem =
                event.flatMap { client.refusal(needing: [Scope(reporting: $0)]) } ?? refusal
            throw deny(
                .init(reason: .missingScope, client: client.name, problem: problem),
                exchange,
                at: clocks.now
            )
        }
        guard route.isOperatorAction else { return client }
        audit.operatorAction(
            route,
            node: exchange.route.member ?? (try? BodyReader.transfer(request).node)
                ?? (try? MemberChange(adding: request).node.number),
            by: client.name,
            from: connections.remoteAddress(of: exchange.context)
        )
        return client
    }

    /// Records a right that a known sender has turned out to lack, and an operator's action that has failed.
    mutating func record(_ problem: Problem, _ exchange: Exchange, at now: Instant) {
        if let reason = problem.denial, let platform = exchange.platform {
            metrics.unauthenticated += 1
            audit.callbackRefused(
                reason,
                sender: platform.received.signer ?? platform.provider.name,
                attempt: exchange.attempt,
                from: connections.remoteAddress(of: exchange.context),
                at: now
            )
        }
        guard let client = exchange.client?.name else { return }
        if let reason = problem.denial {
            _ = deny(.init(reason: reason, client: client, problem: problem), exchange, at: now)
        }
        guard exchange.route.kind.isOperatorAction else { return }
        audit.operatorActionFailed(
            exchange.route.kind,
            status: problem.status,
            by: client,
            from: connections.remoteAddress(of: exchange.context)
        )
    }

    private mutating func deny(_ denial: Authorizer.Denial, _ exchange: Exchange, at now: Instant)
        -> Problem
    {
        metrics.unauthenticated += 1
        audit.denied(
            denial,
            exchange.route.kind,
            from: connections.remoteAddress(of: exchange.context),
            at: now
        )
        return denial.problem
    }

    // MARK: Signatures

    /// A platform's request with a valid signature.
    mutating func callback(
        in request: Request,
        ignoresDigits: Bool,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode,
        at clocks: Clocks
    ) throws(Problem) -> (NormalizedCallback, any Provider) {
        guard let provider = providers[exchange.route.name] else {
            throw denySignature(nil, exchange, &replica, at: clocks)
        }
        // This platform's only credentials are Basic ones.
        if provider is BandwidthProvider, request.isFromWebPage {
            throw denySignature(.missingHeader, exchange, &replica, at: clocks)
        }
        var context = CallbackContext(
            origins: origins,
            keys: keys,
            now: clocks.cluster,
            attempt: exchange.attempt,
            isAtFixedURL: exchange.route.kind == .inboundCallback
        )
        context.ignoresDigits = ignoresDigits
        do {
            var received = try provider.receive(request, in: context)
            if let access = platforms[exchange.route.name] {
                exchange.flows = access.flows(of: received.signer)
                received.account = account(of: received, from: provider, access, context)
            }
            return (received, provider)
        } catch {
            switch error {
            case .unauthenticated(let reason):
                guard reason == .missingHeader, let challenge = provider.traits.challenge else {
                    diagnose(reason, of: request, from: provider, in: context, &replica)
                    throw denySignature(reason, exchange, &replica, at: clocks)
                }
                if !provider.traits.awaitsChallenge {
                    _ = denySignature(reason, exchange, &replica, at: clocks)
                }
                var problem = Problem(.unauthenticated, reason.rawValue)
                problem.headers = [.init(name: "WWW-Authenticate", value: challenge)]
                throw problem
            case .malformed(let field, let detail): throw .invalid(field: field, detail)
            case .unsupportedType(let expected):
                throw .unsupportedType(expected: expected, in: request.headers)
            }
        }
    }

    /// Refuses a request that was signed long before the open of its attempt, which must be loaded.
    mutating func checkAge(
        _ signature: OldSignature,
        for attempt: AttemptView,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode,
        at clocks: Clocks
    ) throws(Problem) {
        // An attempt without details has no time of its open, and records nothing.
        guard !attempt.isCompact,
            signature.predates(open: replica.machine.calendar.dated(attempt).openedAt)
        else { return }
        // An apology has the words of the attempt's flow.
        exchange.apology = nil
        throw denySignature(.timestampOutOfTolerance, exchange, &replica, at: clocks)
    }

    /// The account that must have placed a dialled call.
    ///
    /// Vonage's and Bandwidth's carriers name none. There the URL's token shows who has placed the call, and the
    /// fixed URL has none. Only a sole Vonage account must be the carrier's, since it signs the call's callbacks.
    private func account(
        of received: NormalizedCallback,
        from provider: any Provider,
        _ access: PlatformAccess,
        _ context: CallbackContext
    ) -> String? {
        guard provider.traits.authentication == .credentialsAndToken else {
            return access.account(of: received.signer)
        }
        let isCarrier = provider is VonageProvider && !access.hasSeveralAccounts
        return context.isAtFixedURL && received.failedAttempt == nil && !isCarrier
            ? received.signer : nil
    }

    /// A hold for Bandwidth has a password that serves the flows of all its accounts.
    func wouldHoldGrantMore(_ exchange: Exchange) -> Bool {
        exchange.route.name == BandwidthProvider.name
            && exchange.flows != platforms[BandwidthProvider.name]?.flows { _ in true }
    }

    /// Refuses a call that no attempt has named; whoever has no token must not learn which calls exist.
    mutating func refuseUnknownCall(
        _ exchange: Exchange,
        _ replica: inout ReplicaNode,
        at clocks: Clocks
    ) -> Problem {
        guard exchange.platform?.received.isAuthentic == true else {
            return denySignature(.urlTokenMismatch, exchange, &replica, at: clocks)
        }
        return Problem(
            .unknownAttempt,
            "no attempt has named this call; open one with the call's ID in the member call"
        )
    }

    /// `failure` is `nil` if this node has no secrets for the provider.
    private mutating func denySignature(
        _ failure: AuthenticationFailure?,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode,
        at clocks: Clocks
    ) -> Problem {
        let provider = exchange.route.name
        audit.signatureRefused(
            failure,
            provider: provider,
            attempt: exchange.attempt,
            origins: origins,
            from: connections.remoteAddress(of: exchange.context),
            at: clocks.now
        )
        let reason = AuditLog.reason(failure)
        refusedCallbacks.count(reason, of: provider, at: clocks.cluster)
        if let test = refusedTest(of: exchange.attempt, reason: reason, &replica) {
            refusedCallbacks.add(test)
        }
        guard let failure else { return .unknownProvider }
        metrics.unauthenticated += 1
        return .badSignature(failure.rawValue)
    }

    /// Looks for the URL that a test call's refused callback was signed for.
    ///
    /// The response does not depend on the result. Only a test's first refusal is examined, so that a sender can neither
    /// time the search nor load the node with it.
    private mutating func diagnose(
        _ failure: AuthenticationFailure,
        of request: Request,
        from provider: any Provider,
        in context: CallbackContext,
        _ replica: inout ReplicaNode
    ) {
        guard var test = refusedTest(of: context.attempt, reason: failure.rawValue, &replica) else {
            return
        }
        test.signsURL = provider.traits.authentication == .signedURL
        if test.signsURL, failure == .signatureMismatch {
            test.signedFor =
                (request.claimedOrigins
                + replica.raft.committedMembership.peers.compactMap(\.publicOrigin))
                .first {
                    var context = context
                    context.origins = [$0]
                    return (try? provider.read(request, in: context)) != nil
                }
        }
        refusedCallbacks.add(test)
    }

    /// `nil` unless the attempt is a carrier test without an earlier refusal.
    private func refusedTest(of attempt: AttemptID?, reason: String, _ replica: inout ReplicaNode)
        -> RefusedCallbacks.Test?
    {
        guard let attempt, attempt.text.hasPrefix(CarrierTestFlow.attemptPrefix),
            !refusedCallbacks.hasTest(attempt),
            RequestHandler.knownFlow(of: attempt, in: &replica)?.name == CarrierTestFlow.name
        else { return nil }
        return .init(attempt: attempt, reason: reason, signsURL: false)
    }
}

extension Request {
    /// Whether a browser has sent the request for a web page, which may be any site's.
    ///
    /// A browser adds cached Basic credentials to such a request by itself, so they do not show the user's consent.
    fileprivate var isFromWebPage: Bool { headers.count("origin") > 0 }
}
