import Configuration
import HTTP
import Raft
import Replica
import Requests
import Telemetry
import Verification

/// The routes under `/v1/webhooks`.
struct WebhookRoutes {
    /// What a read of the feed is for.
    private enum Purpose { case list, replay(WebhookSettings) }

    private enum Wait {
        case read(QueryHandler, Purpose)
        /// The commit of an action on this endpoint.
        case change(WebhookSettings)
    }

    private var waits = WaitList<Wait>()
    private var endpoints: [WebhookSettings]
    private let log: Log

    init(_ configuration: NodeConfiguration, _ log: Log) {
        (endpoints, self.log) = (configuration.webhooks, log)
    }

    mutating func use(_ configured: [WebhookSettings]) { endpoints = configured }

    /// - Returns: `nil` if the request waits.
    mutating func serve(
        _ request: Request,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode,
        at clocks: Clocks
    ) throws(Problem) -> Response? {
        if exchange.route.kind == .webhooks {
            try exchange.requireAllFlows()
            guard !endpoints.isEmpty else { return list(replica, at: clocks) }
            // Asking for the newest item brings this node up to date, if there is a quorum.
            var newest = FeedRange(limit: 1)
            newest.isDescending = true
            return try read(newest, for: .list, exchange, &replica, at: clocks)
        }
        guard let endpoint = endpoints.first(where: { $0.name == exchange.route.name }) else {
            throw Problem(.unknownWebhook, "this node's configuration has no webhook of that name")
        }
        let action: WebhookState.Action
        switch exchange.route.kind {
        case .pauseWebhook: action = .pause
        case .resumeWebhook: action = .resume
        case .discardDeadLetters: action = .discardDeadLetters
        case .replayWebhook:
            if let from = try Self.replayStart(in: request) {
                let range = FeedRange(endpoint.stream, after: from == 0 ? nil : from - 1, limit: 1)
                return try read(range, for: .replay(endpoint), exchange, &replica, at: clocks)
            }
            action = .replayDeadLetters
        default: fatalError("invariant broken: \(exchange.route.kind) is not about webhooks")
        }
        try propose(action, on: endpoint, exchange, &replica, at: clocks.now)
        return nil
    }

    /// - Returns: `nil` if the request is not waiting here.
    mutating func resume(
        _ context: UInt64,
        _ event: RequestHandler.Event,
        _ replica: inout ReplicaNode,
        at clocks: Clocks
    ) -> [Administration.Action]? {
        guard let (exchange, wait) = waits.take(context) else { return nil }
        do throws(Problem) {
            var response: Response?
            switch (wait, event) {
            case (.read(var handler, let purpose), _):
                let reply = handler.resume(event, &replica, at: clocks.now)
                response = try advance(handler, reply, for: purpose, exchange, &replica, at: clocks)
            case (.change(let endpoint), .completed(.applied)):
                response = try changed(endpoint, exchange, replica, at: clocks)
            case (.change, .completed): throw Problem(.undecided, replica)
            case (.change, _): waits.add(exchange, wait)
            }
            return response.map { [.respond(exchange, $0)] } ?? []
        } catch {
            return [.refuse(exchange, error)]
        }
    }

    mutating func abandon(_ context: UInt64) { waits.take(context) }

    private mutating func read(
        _ range: FeedRange,
        for purpose: Purpose,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode,
        at clocks: Clocks
    ) throws(Problem) -> Response? {
        var handler = QueryHandler(.feed(range), context: exchange.context)
        let reply = handler.start(&replica, at: clocks.now)
        return try advance(handler, reply, for: purpose, exchange, &replica, at: clocks)
    }

    private mutating func advance(
        _ handler: QueryHandler,
        _ reply: QueryReply?,
        for purpose: Purpose,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode,
        at clocks: Clocks
    ) throws(Problem) -> Response? {
        switch (purpose, reply) {
        case (_, nil): waits.add(exchange, .read(handler, purpose))
        case (.list, .feed): return list(replica, at: clocks)
        case (.replay(let endpoint), .feed(let items, let next)):
            // A replay from 0 starts at the oldest item that remains.
            let start = items.first?.sequence ?? next
            try propose(.rewind(to: start), on: endpoint, exchange, &replica, at: clocks.now)
        case (.replay, .beyondEnd(let count)):
            throw .invalid(field: "from", "is beyond the end of the feed, which has \(count) items")
        case (.replay, .forgotten(let oldest)):
            throw .cursorForgotten(field: "from", oldest: oldest)
        case (_, let reply?): throw Problem(failed: reply, replica)
        }
        return nil
    }

    private mutating func propose(
        _ action: WebhookState.Action,
        on endpoint: WebhookSettings,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode,
        at now: Instant
    ) throws(Problem) {
        guard !replica.isServing || replica.machine.has(endpoint.stream) else {
            throw .upgradeNotFinished(replica.isBelowFloor ? .floor : .newest)
        }
        let command = WebhookCommand(action, name: endpoint.stateName)
        try exchange.submit(.webhook(command), to: &replica, at: now)
        waits.add(exchange, .change(endpoint))
    }

    private func changed(
        _ endpoint: WebhookSettings,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode,
        at clocks: Clocks
    ) throws(Problem) -> Response {
        var status = WebhookStatus(endpoint, replica, at: clocks)
        guard status.state != nil else {
            let detail = "the webhook is not registered; add it to the leader's configuration"
            throw Problem(.unknownWebhook, detail)
        }
        log.info(
            "webhook",
            "operator action applied",
            ["webhook": .text(endpoint.name), "route": .text(exchange.route.kind.name)]
        )
        // The action has ended the receiver's pause; the leader commits that next.
        status.pausedUntil = nil
        var body = JSONText()
        status.write(into: &body)
        return .json(body.bytes)
    }

    private func list(_ replica: borrowing ReplicaNode, at clocks: Clocks) -> Response {
        var body = JSONText()
        body.beginObject()
        body.key("webhooks")
        body.beginArray()
        for endpoint in endpoints {
            WebhookStatus(endpoint, replica, at: clocks).write(into: &body)
        }
        body.endArray()
        body.endObject()
        return .json(body.bytes)
    }

    private static func replayStart(in request: Request) throws(Problem) -> UInt64? {
        guard !request.body.isEmpty else { return nil }
        try JSONBody.checkType(request.headers)
        let object = try StrictObject(try JSONBody.parse(request.body), members: ["from"])
        return try object.integer("from", expected: "a sequence number, 0 or more")
    }
}
