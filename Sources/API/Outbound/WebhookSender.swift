import API
import Configuration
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
    private let trust: OutboundTrust
    /// The number of items that the dispatchers have seen.
    private var dispatchedCount: UInt64 = 0

    /// The connections that all endpoints together may have, out of a process's `descriptors`.
    static func connectionLimit(endpoints: Int, descriptors: Int) -> Int {
        min(endpoints * WebhookDefaults.maxInFlight, max(endpoints, descriptors / 8))
    }

    init(
        _ configuration: NodeConfiguration,
        trust: OutboundTrust,
        poller: Poller,
        mailbox: Mailbox<LoopMessage>,
        log: Log
    ) throws(SystemError) {
        self.trust = trust
        let settings = configuration.webhooks
        let connections = Self.connectionLimit(
            endpoints: settings.count,
            descriptors: try DescriptorLimit.raise()
        )
        endpoints = settings.enumerated().map { slot, endpoint in
            var limits = OutboundClient.Limits()
            limits.connections = min(endpoint.maxInFlight, connections / settings.count)
            limits.time = .seconds(endpoint.timeoutSeconds)
            // The body is read only to keep the connection.
            limits.timeAfterStatus = .seconds(1)
            let client = OutboundClient(
                endpoint.origin,
                route: ProxyEnvironment.process.route(to: endpoint.origin),
                limits: limits,
                poller: poller,
                makeToken: { PollToken.make(.webhook, slot: slot, generation: $0) },
                lookUp: { host throws(SystemError) in
                    try Resolver.lookUp(host) { mailbox.post(.webhookResolved(slot: slot, $0)) }
                }
            )
            return WebhookEndpoint(
                endpoint,
                of: configuration,
                // Exchanges have contexts of the kind `http`.
                context: PollToken.make(.webhook, slot: slot),
                client: client,
                maxInFlight: limits.connections,
                budget: WebhookSender.budget / UInt64(settings.count),
                log: log
            )
        }
    }

    /// When an endpoint's rate allows its next request.
    var deadline: Instant { endpoints.reduce(.distantFuture) { min($0, $1.deadline) } }

    func handle(_ event: Poller.Event, at now: Instant) {
        endpoints[PollToken.slot(event.token)].handle(event, at: now)
    }

    func resolved(slot: Int, _ answer: OutboundClient.Addresses, at now: Instant) {
        endpoints[slot].resolved(answer, at: now)
    }

    /// Call it between applying entries and the replica's turn, which sends the dispatchers' proposals.
    func dispatch(_ replica: inout ReplicaNode, at now: Instant, wall: WallTime) {
        dispatchedCount = replica.machine.itemCount
        for endpoint in endpoints { endpoint.dispatch(&replica, at: now, wall: wall) }
    }

    /// Call it a few times a second, in any role.
    func watchEgress(_ replica: inout ReplicaNode, at now: Instant) {
        let failures = Egress.receivers.failures(knownTo: replica)
        for endpoint in endpoints { endpoint.watch(failures: failures, trust: trust, at: now) }
        Egress.receivers.report(endpoints.map(\.reachability), to: &replica, at: now)
    }

    /// Call it after clients and peers have been written to, so that they never wait for a webhook.
    ///
    /// - Returns: whether another iteration is due at once.
    func send(_ secrets: Secrets, itemCount: UInt64, at now: Instant) -> Bool {
        var hasWork = !endpoints.isEmpty && itemCount != dispatchedCount
        for endpoint in endpoints where endpoint.send(secrets, trust: trust, at: now) {
            hasWork = true
        }
        return hasWork
    }
}

extension StateMachine {
    /// The items of both streams.
    var itemCount: UInt64 { feed.count + alerts.count }
}
