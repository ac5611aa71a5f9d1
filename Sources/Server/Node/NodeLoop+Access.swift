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
            client = try authorizer.client(request.headers, needing: scopes, at: wall)
        } catch {
            throw deny(error, exchange)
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
    func authorize(_ event: EventKind, _ exchange: Exchange) throws(Problem) {
        guard let client = exchange.client,
            let problem = client.refusal(needing: [Scope(reporting: event)])
        else { return }
        throw deny(.init(reason: .missingScope, client: client.name, problem: problem), exchange)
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
