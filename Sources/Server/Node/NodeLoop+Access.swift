import Configuration
import HTTP
import Providers
import Raft
import Replica
import Verification

/// Checks bearer tokens, and counts and logs refused credentials.
extension NodeLoop {
    /// Notes the request's client on the exchange, if its route needs one.
    func authorize(_ request: Request, for route: RouteKind, _ exchange: Exchange) throws(Problem) {
        let scopes = route.scopes
        guard !scopes.isEmpty else { return }
        let client: APIClient
        do {
            client = try authorizer.client(request.headers, needing: [], at: clusterTime)
        } catch {
            throw deny(error, exchange)
        }
        if !scopes.contains(where: client.scopes.contains) {
            // Only a callback's event says which of its route's scopes is missing.
            let event = route == .callback ? try? CallbackBody(FormBody.parse(request)).event : nil
            try require(event.map { [Scope(reporting: $0)] } ?? scopes, of: client, exchange)
        }
        exchange.client = client
        guard route.isOperatorAction else { return }
        audit.operatorAction(
            route,
            node: exchange.route?.member ?? (try? bodies.transfer(request).node)
                ?? (try? MemberChange(adding: request).node.number),
            by: client.name,
            from: http.remoteAddress(of: exchange.context)
        )
    }

    /// Checked before the key is looked up, so that a repeat needs the scope too.
    ///
    /// - Returns: the client's name, if it may report the event only for attempts that it opened.
    func authorize(_ event: EventKind, _ exchange: Exchange) throws(Problem) -> String? {
        guard let client = exchange.client else { return nil }
        if event == .cancel, client.scopes.contains(.open), !client.scopes.contains(.decide) {
            return client.name
        }
        try require([Scope(reporting: event)], of: client, exchange)
        return nil
    }

    func require(_ scopes: [Scope], _ exchange: Exchange) throws(Problem) {
        if let client = exchange.client { try require(scopes, of: client, exchange) }
    }

    private func require(_ scopes: [Scope], of client: APIClient, _ exchange: Exchange)
        throws(Problem)
    {
        guard let problem = client.refusal(needing: scopes) else { return }
        throw deny(.init(reason: .missingScope, client: client.name, problem: problem), exchange)
    }

    func denyCancel(_ exchange: Exchange) -> Problem {
        var problem = Problem.forbidden(needs: Scope.decide.rawValue)
        problem.detail += ", and the attempt does not name this client as its opener"
        return deny(
            .init(reason: .missingScope, client: exchange.client?.name, problem: problem),
            exchange
        )
    }

    func denyFlow(_ exchange: Exchange) -> Problem {
        deny(
            .init(reason: .otherFlow, client: exchange.client?.name, problem: .forbiddenFlow),
            exchange
        )
    }

    private func deny(_ denial: Authorizer.Denial, _ exchange: Exchange) -> Problem {
        metrics.unauthenticated += 1
        if let route = exchange.route {
            audit.denied(
                denial,
                route.kind,
                from: http.remoteAddress(of: exchange.context),
                at: now
            )
        }
        return denial.problem
    }

    /// `failure` is `nil` if this node has no secrets for the provider.
    func denySignature(_ failure: AuthenticationFailure?, of provider: String, _ exchange: Exchange)
        -> Problem
    {
        audit.signatureRefused(
            failure,
            provider: provider,
            attempt: exchange.platformAttempt,
            origins: configuration.publicOrigins,
            from: http.remoteAddress(of: exchange.context),
            at: now
        )
        let reason = AuditLog.reason(failure)
        refusedCallbacks.count(reason, of: provider, at: clusterTime)
        if let test = refusedTest(of: exchange.platformAttempt, reason: reason) {
            refusedCallbacks.add(test)
        }
        guard let failure else { return .unknownProvider }
        metrics.unauthenticated += 1
        return .badSignature(failure.rawValue)
    }

    func auditResult(status: Int, _ exchange: Exchange) {
        guard status >= 400, let client = exchange.client, let route = exchange.route?.kind,
            route.isOperatorAction
        else { return }
        audit.operatorActionFailed(
            route,
            status: status,
            by: client.name,
            from: http.remoteAddress(of: exchange.context)
        )
    }
}
