import API
import HTTP
import Replica
import Requests

/// The routes that `FrontEnd` has authorised, but does not serve.
extension NodeLoop {
    func administer(_ request: Request, _ exchange: Exchange) {
        if let actions = administration.serve(request, exchange, &replica, at: frontEnd.clocks) {
            needsTurn = true
            return perform(actions)
        }
        do {
            frontEnd.respond(exchange, try response(to: exchange.route))
        } catch {
            frontEnd.refuse(exchange, error)
        }
    }

    func perform(_ actions: [Administration.Action]) {
        for action in actions {
            switch action {
            case .respond(let exchange, let response): frontEnd.respond(exchange, response)
            case .refuse(let exchange, let problem): frontEnd.refuse(exchange, problem)
            case .probe(let node, let address):
                peers.probe(node, at: address)
                needsTurn = true
            }
        }
    }

    /// The routes about this process, which never wait.
    private func response(to route: Route) throws(Problem) -> Response {
        switch route.kind {
        case .carriers:
            guard replica.isServing else { throw Problem(.notServing, replica) }
            return .json(carriersBody())
        case .cluster: return .json(clusterBody().bytes)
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
