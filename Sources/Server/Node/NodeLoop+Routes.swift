import API
import HTTP
import Raft
import Replica
import Requests
import Verification

/// The routes about this process and the cluster, which `FrontEnd` has authorised.
extension NodeLoop {
    func administer(_ request: Request, _ exchange: Exchange) {
        let route = exchange.route
        do throws(Problem) {
            switch route.kind {
            case .carriers:
                guard replica.isServing else { throw Problem(.notServing, replica) }
                frontEnd.respond(exchange, .json(carriersBody()))
            case .webhooks: try showWebhooks(request, exchange)
            case .replayWebhook: try replayWebhook(route.name, request, exchange)
            case .pauseWebhook: try changeWebhook(route.name, .pause, exchange)
            case .resumeWebhook: try changeWebhook(route.name, .resume, exchange)
            case .discardDeadLetters: try changeWebhook(route.name, .discardDeadLetters, exchange)
            case .cluster: frontEnd.respond(exchange, .json(clusterBody().bytes))
            case .members: frontEnd.respond(exchange, membersBody())
            case .addMember: try changeMembers(try MemberChange(adding: request), exchange)
            case .promoteMember: try changeMembers(.promote(NodeID(route.node)), exchange)
            case .removeMember: try changeMembers(.remove(NodeID(route.node)), exchange)
            case .moveMember:
                guard let member = replica.raft.membership[NodeID(route.node)] else {
                    throw Problem(.notAMember, of: NodeID(route.node))
                }
                try changeMembers(try MemberChange(moving: member, request), exchange)
            case .handOver:
                let body = try BodyReader.transfer(request)
                try handOver(to: member(body.node), forwards: body.forwards, exchange)
            case .readmit: try readmit(member(BodyReader.handOver(request)), exchange)
            case .rebuild: try rebuild(member(BodyReader.handOver(request)), exchange)
            case .finishUpgrade: try finishUpgrade(exchange)
            case .beginBackup: try beginBackup(request, exchange)
            case .showBackup: try showBackup(route.name, exchange)
            case .endBackup: try endBackup(route.name, exchange)
            case .backupFile: try readBackup(route.name, file: route.file, request, exchange)
            case .backupLog: try readBackupLog(route.name, request, exchange)
            case .livez: frontEnd.respond(exchange, .plain("alive\n"))
            case .readyz: frontEnd.respond(exchange, health.readiness(replica))
            case .routez: frontEnd.respond(exchange, health.routability(replica))
            case .metrics: frontEnd.respond(exchange, metricsPage())
            case .console where route.isRedirect:
                frontEnd.respond(exchange, ConsoleResponse.redirect)
            case .console: frontEnd.respond(exchange, try ConsoleResponse.file("index.html"))
            case .consoleFile: frontEnd.respond(exchange, try ConsoleResponse.file(route.file))
            default: fatalError("invariant broken: \(route.kind) is not the server's")
            }
        } catch {
            if error.status == 400 { frontEnd.metrics.malformed += 1 }
            frontEnd.refuse(exchange, error)
        }
    }

    private func member(_ number: UInt32) throws(Problem) -> NodeID {
        let node = NodeID(number)
        guard replica.raft.membership[node] != nil else {
            throw .invalid(field: "node", "is not a node of this cluster")
        }
        return node
    }

    /// `finish` must capture the loop `unowned`; it gets the reply at once or later.
    func run(
        _ query: Query,
        _ exchange: Exchange,
        then finish: @escaping (QueryReply, Exchange) -> Void
    ) {
        var handler = QueryHandler(query, context: exchange.context)
        if let reply = handler.start(&replica, at: now) { return finish(reply, exchange) }
        admin.add(exchange, .querying(handler, then: finish))
        needsTurn = true
    }

    func resume(_ request: AdminRequests.Waiting, _ event: RequestHandler.Event) {
        let exchange = request.exchange
        switch (request.wait, event) {
        case (.querying(var handler, let finish), _):
            if let reply = handler.resume(event, &replica, at: now) {
                return finish(reply, exchange)
            }
            admin.add(exchange, .querying(handler, then: finish))
            needsTurn = true
        case (.committing(let finish), .completed(.applied)): finish(exchange)
        case (.committing, .completed): frontEnd.refuse(exchange, Problem(.undecided, replica))
        default: admin.add(exchange, request.wait)
        }
    }
}
