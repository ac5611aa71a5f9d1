import Configuration
import HTTP
import Providers
import Raft
import Replica
import Requests
import Verification

/// Authorizes requests, dispatches them by route, and sends their responses.
extension NodeLoop {
    func serve(_ context: UInt64, _ input: HTTPServer.Input) {
        // A closed connection's exchange goes before its slot is reused.
        takeAbandoned()
        let exchange = Exchange(context: context, at: now)
        exchanges[context] = exchange
        switch input {
        case .timedOut: answer(exchange, Problem.requestTimedOut.response)
        case .malformed(let error):
            metrics.malformed += 1
            answer(exchange, Problem(error).response)
        case .request(let request):
            let match = Route.match(request.method, request.target)
            guard case .route(let route) = match else {
                return answer(exchange, (match.problem ?? .unknownRoute).response)
            }
            exchange.route = route
            do {
                try authorize(request, for: route.kind, exchange)
                try ContentCoding.check(request)
            } catch {
                return answer(exchange, error.response)
            }
            // The queue may refuse with 503, which `EventSource` never retries. Streams have a limit of their own.
            let isStream =
                (route.kind == .feed || route.kind == .alerts)
                && FeedRequest.acceptsEvents(request.headers)
            exchange.isBulkRead = route.kind.isBulkRead && !isStream
            guard exchange.isBulkRead else { return serve(route, request, exchange) }
            schedule(BulkRead(exchange: exchange, step: .start(route, request)))
        }
    }

    func serve(_ route: Route, _ request: Request, _ exchange: Exchange) {
        do throws(Problem) {
            if route.kind.takesHoldLimit, readers[exchange.context] == nil {
                exchange.holdLimit = try HoldLimit.read(request)
            }
            switch route.kind {
            case .openAttempt:
                try handle(route.attempt, request, exchange) { () throws(Problem) in
                    try opening(route.attempt, request, exchange)
                }
            case .showAttempt:
                exchange.allowWait(try Duration.wait(inQuery: request.query))
                try handle(route.attempt, request, exchange) { () throws(Problem) in
                    .attempt(isLocal: try ReadConsistency(query: request.query) == .local)
                }
            case .timeline:
                try handle(route.attempt, request, exchange) { () throws(Problem) in
                    .timeline(isLocal: try ReadConsistency(query: request.query) == .local)
                }
            case .callback:
                try handle(route.attempt, request, exchange) { () throws(Problem) in
                    try reporting(route.attempt, request, exchange)
                }
            case .dial:
                try handle(route.attempt, request, exchange) { () throws(Problem) in
                    try redial(request, exchange)
                }
            case .carriers:
                guard replica.isServing else { throw problem(.notServing) }
                answer(exchange, json(carriersBody()))
            case .platformCallback: try servePlatform(route.name, route.attempt, request, exchange)
            case .inboundCallback: try serveInbound(route.name, request, exchange)
            case .evidence:
                serveEvidence(.file(route.attempt, flows: exchange.client?.flows), exchange)
            case .checkpoint: serveEvidence(.checkpoint, exchange)
            case .checkpointKeys: serveEvidence(.keys, exchange)
            case .consistency: serveEvidence(try EvidenceQuery(consistency: request), exchange)
            case .feed: try serveFeed(.outcomes, request, exchange)
            case .alerts: try serveFeed(.alerts, request, exchange)
            case .findAttempts: try findAttempts(request, exchange)
            case .showSubject: try showSubject(route.name, exchange)
            case .unlockSubject: try unlockSubject(route.name, exchange)
            case .eraseSubject: try eraseSubject(route.name, exchange)
            case .eraseAttempt: try eraseAttempt(route.attempt, exchange)
            case .webhooks: try showWebhooks(request, exchange)
            case .replayWebhook: try replayWebhook(route.name, request, exchange)
            case .pauseWebhook: try changeWebhook(route.name, .pause, exchange)
            case .resumeWebhook: try changeWebhook(route.name, .resume, exchange)
            case .discardDeadLetters: try changeWebhook(route.name, .discardDeadLetters, exchange)
            case .cluster: answer(exchange, json(clusterBody().bytes))
            case .members: answer(exchange, membersBody())
            case .addMember: try changeMembers(try MemberChange(adding: request), exchange)
            case .promoteMember: try changeMembers(.promote(NodeID(route.node)), exchange)
            case .removeMember: try changeMembers(.remove(NodeID(route.node)), exchange)
            case .moveMember:
                guard let member = replica.raft.membership[NodeID(route.node)] else {
                    throw Problem(.notAMember, of: NodeID(route.node))
                }
                try changeMembers(try MemberChange(moving: member, request), exchange)
            case .handOver:
                let body = try bodies.transfer(request)
                try handOver(to: member(body.node), forwards: body.forwards, exchange)
            case .readmit: try readmit(member(bodies.handOver(request)), exchange)
            case .rebuild: try rebuild(member(bodies.handOver(request)), exchange)
            case .finishUpgrade: try finishUpgrade(exchange)
            case .proofKeys: answer(exchange, json(signer.keySet))
            case .beginBackup: try beginBackup(request, exchange)
            case .showBackup: try showBackup(route.name, exchange)
            case .endBackup: try endBackup(route.name, exchange)
            case .backupFile: try readBackup(route.name, file: route.file, request, exchange)
            case .backupLog: try readBackupLog(route.name, request, exchange)
            case .livez: answer(exchange, plain(200, "alive\n"))
            case .readyz: answer(exchange, readiness())
            case .routez: answer(exchange, routability())
            case .metrics: answer(exchange, metricsPage())
            case .console where route.isRedirect: answer(exchange, ConsoleResponse.redirect)
            case .console: answer(exchange, try ConsoleResponse.file("index.html"))
            case .consoleFile: answer(exchange, try ConsoleResponse.file(route.file))
            }
        } catch {
            if error.status == 400 { metrics.malformed += 1 }
            answer(exchange, error.response)
        }
    }

    private func member(_ number: UInt32) throws(Problem) -> NodeID {
        let node = NodeID(number)
        guard replica.raft.membership[node] != nil else {
            throw .invalid(field: "node", "is not a node of this cluster")
        }
        return node
    }

    /// The result of a command has come, or did not come in time.
    func complete(_ completion: Completion) {
        metrics.commitTime.observe(nanoseconds: now.nanoseconds(since: completion.submittedAt))
        guard let exchange = exchanges[completion.context] else { return }
        switch exchange.step {
        case .committing(let finish):
            exchange.step = nil
            guard case .applied(let applied) = completion.result else {
                return answer(exchange, problem(.undecided).response)
            }
            finish(applied, exchange)
        default:
            if case .applied(.refused(let refusal)) = completion.result { metrics.refused(refusal) }
            resume(completion.context, .completed(completion.result))
        }
    }

    func takeAbandoned() {
        while let context = http.nextAbandoned() {
            exchanges[context]?.handler?.abandon(&replica, at: now)
            exchanges[context] = nil
            readers.remove(context)
            needsTurn = true
        }
    }

    func answer(_ exchange: Exchange, _ response: consuming Response) {
        if response.status >= 400, let apology = exchange.apology { response = apology }
        auditResult(status: response.status, exchange)
        // The time that a client asked to wait is not latency.
        let end = readers.remove(exchange.context)?.since ?? now
        if let route = exchange.route {
            let time = end.nanoseconds(since: exchange.startedAt)
            metrics.answered(route.kind, status: response.status, nanoseconds: time)
        } else {
            metrics.answeredNoRoute(status: response.status)
        }
        exchanges[exchange.context] = nil
        // Only the public keys may be cached: a kept poll, read or health check would be stale.
        http.respond(
            to: exchange.context,
            response,
            isCacheable: exchange.route?.kind == .proofKeys
        )
    }

    func json(_ body: [UInt8]) -> Response {
        Response(status: 200, contentType: "application/json", body: body)
    }

    func plain(_ status: Int, _ text: String) -> Response {
        Response(status: status, contentType: "text/plain; charset=utf-8", body: Array(text.utf8))
    }
}
