internal import Raft
internal import Reactor
internal import Replica
internal import Requests
internal import Verification

/// The node's webhook endpoints, each with its own connections and its own share of the loop's time.
final class WebhookSender {
    /// Nanoseconds that all endpoints share; see `WebhookEndpoint.budget`.
    private static let budget: UInt64 = 2_000_000

    let endpoints: [WebhookEndpoint]
    /// The number of items that the dispatchers have seen.
    private var dispatchedCount: UInt64 = 0

    /// The connections that all endpoints together may have, out of a process's `descriptors`.
    static func connectionLimit(endpoints: Int, descriptors: Int) -> Int {
        min(endpoints * WebhookDispatcher.maxInFlight, max(endpoints, descriptors / 8))
    }

    init(
        _ settings: [WebhookSettings],
        trust: WebhookTrust,
        poller: Poller,
        mailbox: Mailbox<LoopMessage>,
        log: Log
    ) throws(SystemError) {
        let connections = Self.connectionLimit(
            endpoints: settings.count,
            descriptors: try DescriptorLimit.raise()
        )
        endpoints = settings.enumerated().map { slot, endpoint in
            let addresses = WebhookAddresses(endpoint.origin) {
                mailbox.post(.webhookResolved(slot: slot, $0))
            }
            return WebhookEndpoint(
                endpoint,
                // Exchanges have contexts of the kind `http`.
                context: PollToken.make(.webhook, slot: slot),
                client: WebhookClient(
                    endpoint,
                    slot: slot,
                    maxConnections: connections / settings.count,
                    poller: poller,
                    trust: trust,
                    addresses: addresses
                ),
                budget: WebhookSender.budget / UInt64(settings.count),
                log: log
            )
        }
    }

    func handle(_ event: Poller.Event, at now: Instant) {
        endpoints[PollToken.slot(event.token)].handle(event, at: now)
    }

    func resolved(slot: Int, _ answer: WebhookAddresses.Answer, at now: Instant) {
        endpoints[slot].resolved(answer, at: now)
    }

    /// Call it between applying entries and the replica's turn, which sends the dispatchers' proposals.
    func dispatch(_ replica: inout ReplicaNode, at now: Instant, wall: WallTime) {
        dispatchedCount = replica.machine.itemCount
        for endpoint in endpoints { endpoint.dispatch(&replica, at: now, wall: wall) }
    }

    /// Call it after clients and peers have been written to, so that they never wait for a webhook.
    ///
    /// - Returns: whether another iteration is due at once.
    func send(_ secrets: Secrets, itemCount: UInt64, at now: Instant, wall: WallTime) -> Bool {
        var hasWork = !endpoints.isEmpty && itemCount != dispatchedCount
        for endpoint in endpoints where endpoint.send(secrets, at: now, wall: wall) {
            hasWork = true
        }
        return hasWork
    }
}

extension StateMachine {
    /// The items of both streams.
    var itemCount: UInt64 { feed.count + alerts.count }
}
