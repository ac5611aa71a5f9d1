import API
import Configuration
import HTTP
import Raft
import Replica
import Requests
import Verification

/// The routes under `/v1/webhooks`.
extension NodeLoop {
    var webhookStatuses: [WebhookStatus] {
        let time = frontEnd.clocks.log.milliseconds
        return webhooks.endpoints.map {
            let state = replica.machine.webhook($0.settings.stateName)
            let until = state?.lastFailure?.pausedUntil
            return WebhookStatus(
                settings: $0.settings,
                state: state,
                feedCount: replica.machine.feed($0.settings.stream).count,
                delivered: $0.delivered,
                failed: $0.failed,
                calendar: replica.machine.calendar,
                pausedUntil: until.flatMap { time < $0.milliseconds ? $0 : nil }
            )
        }
    }

    func showWebhooks(_ request: Request, _ exchange: Exchange) throws(Problem) {
        try exchange.requireAllFlows()
        guard !webhooks.endpoints.isEmpty else { return frontEnd.respond(exchange, webhookList()) }
        // Asking for the newest item brings this node up to date, if there is a quorum.
        var newest = FeedRange(limit: 1)
        newest.isDescending = true
        run(.feed(newest), exchange) { [unowned self] reply, exchange in
            guard case .feed = reply else {
                return frontEnd.refuse(exchange, Problem(failed: reply, replica))
            }
            frontEnd.respond(exchange, webhookList())
        }
    }

    private func webhookList() -> Response {
        var body = JSONText()
        body.beginObject()
        body.key("webhooks")
        body.beginArray()
        for status in webhookStatuses { status.write(into: &body) }
        body.endArray()
        body.endObject()
        return .json(body.bytes)
    }

    func replayWebhook(_ name: String, _ request: Request, _ exchange: Exchange) throws(Problem) {
        let stream = try requireWebhook(name).stream
        guard let from = try Self.replayStart(in: request) else {
            return try changeWebhook(name, .replayDeadLetters, exchange)
        }
        let range = FeedRange(stream, after: from == 0 ? nil : from - 1, limit: 1)
        run(.feed(range), exchange) { [unowned self] reply, exchange in
            do throws(Problem) {
                try changeWebhook(name, .rewind(to: try rewindTarget(reply)), exchange)
            } catch {
                frontEnd.refuse(exchange, error)
            }
        }
    }

    private static func replayStart(in request: Request) throws(Problem) -> UInt64? {
        guard !request.body.isEmpty else { return nil }
        try JSONBody.checkType(request.headers)
        let object = try StrictObject(try JSONBody.parse(request.body), members: ["from"])
        return try object.integer("from", expected: "a sequence number, 0 or more")
    }

    /// The first item of the reply, so that a replay from 0 starts at the oldest item that remains.
    private func rewindTarget(_ reply: QueryReply) throws(Problem) -> UInt64 {
        switch reply {
        case .feed(let items, let next): return items.first?.sequence ?? next
        case .beyondEnd(let count):
            throw .invalid(field: "from", "is beyond the end of the feed, which has \(count) items")
        case .forgotten(let oldest): throw .cursorForgotten(field: "from", oldest: oldest)
        default: throw Problem(failed: reply, replica)
        }
    }

    func changeWebhook(_ name: String, _ action: WebhookState.Action, _ exchange: Exchange)
        throws(Problem)
    {
        let settings = try requireWebhook(name)
        guard !replica.isServing || replica.machine.level >= settings.stream.level else {
            throw .upgradeNotFinished(settings.stream.level, field: nil)
        }
        try exchange.submit(
            .webhook(WebhookCommand(action, name: settings.stateName)),
            to: &replica,
            at: now
        )
        admin.add(exchange, .committing { [unowned self] in webhookChanged(name, $0) })
        needsTurn = true
    }

    private func webhookChanged(_ name: String, _ exchange: Exchange) {
        guard var status = webhookStatuses.first(where: { $0.settings.name == name }),
            status.state != nil
        else {
            let detail = "the webhook is not registered; add it to the leader's configuration"
            return frontEnd.refuse(exchange, Problem(.unknownWebhook, detail))
        }
        log.info(
            "webhook",
            "operator action applied",
            ["webhook": .text(name), "route": .text(exchange.route.kind.name)]
        )
        // The action has ended the receiver's pause; the leader commits that next.
        status.pausedUntil = nil
        var body = JSONText()
        status.write(into: &body)
        frontEnd.respond(exchange, .json(body.bytes))
    }

    private func requireWebhook(_ name: String) throws(Problem) -> WebhookSettings {
        guard let settings = configuration.webhooks.first(where: { $0.name == name }) else {
            throw Problem(.unknownWebhook, "this node's configuration has no webhook of that name")
        }
        return settings
    }
}
