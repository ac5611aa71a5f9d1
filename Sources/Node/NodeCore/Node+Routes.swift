import API
import HTTP
import NodeCore
import Replica
import Requests

/// The routes that `Node` has authorised, but does not serve.
extension NodeLoop {
    func answer(_ exchange: Exchange) {
        do {
            frontEnd.respond(exchange, try response(to: exchange))
        } catch {
            frontEnd.refuse(exchange, error)
        }
    }

    /// The routes about this process, which never wait.
    private func response(to exchange: Exchange) throws(Problem) -> Response {
        let route = exchange.route
        switch route.kind {
        case .carriers:
            guard replica.isServing else { throw Problem(.notServing, replica) }
            return .json(carriersBody())
        case .cluster:
            var body = ClusterBody(seenBy: node, replica, processFacts, for: exchange.flows)
            body.scopes = exchange.scopeNames
            return .json(body.bytes)
        case .livez: return .plain("alive\n")
        case .readyz: return health.readiness(replica)
        case .routez: return health.routability(replica)
        case .metrics: return metricsPage()
        case .console where route.isRedirect: return ConsoleResponse.redirect
        case .console: return try ConsoleResponse.file("index.html")
        case .consoleFile: return try ConsoleResponse.file(route.file)
        default: fatalError("invariant broken: \(route.kind) is not the server's")
        }
    }
}
