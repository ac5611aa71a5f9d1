package import Configuration
package import Raft
package import Replica
package import Verification

/// The node's webhook endpoints, each with its own connections and its own share of the loop's time.
package final class WebhookSender {
    /// Nanoseconds that all endpoints share; see `WebhookEndpoint.budget`.
    private static let budget: UInt64 = 2_000_000

    package private(set) var endpoints: [WebhookEndpoint] = []
    private let host: SenderHost
    private var nextContext: UInt64
    private var definedFlows: Set<String> = []
    private var listedFlows = ListedFlows()
    private var services: ServiceGroup
    /// The number of items that the dispatchers have seen.
    private var dispatchedCount: UInt64 = 0

    /// The endpoints load records under the contexts from `firstContext` on, which need no handling.
    package init(
        _ configuration: NodeConfiguration,
        _ connections: ConnectionBudget,
        host: SenderHost,
        firstContext: UInt64
    ) {
        services = ServiceGroup(.receivers, log: host.log)
        self.host = host
        nextContext = firstContext
        use(configuration, connections)
    }

    /// An endpoint whose settings are unchanged keeps its connections and its pace.
    package func use(_ configuration: NodeConfiguration, _ connections: ConnectionBudget) {
        definedFlows = Set((configuration.flows + [CarrierTestFlow.settings]).map(\.name))
        let running = endpoints
        for endpoint in running where !configuration.webhooks.contains(endpoint.settings) {
            endpoint.close()
        }
        endpoints = configuration.webhooks.map { settings in
            let older = running.first { $0.settings.stateName == settings.stateName }
            if let older, older.settings == settings { return older }
            let endpoint = WebhookEndpoint(
                settings,
                of: configuration,
                context: nextContext,
                maxInFlight: connections.share(of: settings.maxInFlight),
                budget: WebhookSender.budget / UInt64(configuration.webhooks.count),
                host: host
            )
            nextContext += 1
            if let older { endpoint.takeOver(from: older) }
            return endpoint
        }
        services.use(
            endpoints.map {
                .init(name: $0.settings.name, client: $0.client, target: $0.settings.target)
            }
        )
    }

    package var announcements: [WebhookAnnouncement] {
        endpoints.map(\.settings).map {
            WebhookAnnouncement(name: $0.stateName, flows: $0.flows)
        }
    }

    /// When an endpoint's rate allows its next request.
    package var deadline: Instant { endpoints.reduce(.distantFuture) { min($0, $1.deadline) } }

    /// Call it between applying entries and the replica's turn, which sends the dispatchers' proposals.
    package func dispatch(_ replica: inout ReplicaNode, at now: Instant, wall: WallTime) {
        dispatchedCount = replica.machine.itemCount
        let replays = max(1, endpoints.count(where: \.isReplaying))
        for endpoint in endpoints {
            endpoint.dispatch(
                &replica,
                definedFlows: definedFlows,
                listedFlows,
                replays: replays,
                at: now,
                wall: wall
            )
        }
    }

    /// Tells the other members which flows this node lists, and notes theirs; call it a few times a second.
    package func exchangeAnnouncements(_ replica: inout ReplicaNode, at now: Instant) {
        replica.share(webhooks: announcements)
        listedFlows.observe(replica, definedFlows: definedFlows, at: now)
    }

    /// Call it a few times a second, in any role.
    package func watchEgress(_ replica: inout ReplicaNode, at now: Instant) {
        services.probe(&replica, at: now)
    }

    /// Call it after clients and peers have been written to, so that they never wait for a webhook.
    ///
    /// - Returns: whether another iteration is due at once.
    package func send(_ secrets: [String: WebhookCredentials], itemCount: UInt64, at now: Instant)
        -> Bool
    {
        var hasWork = !endpoints.isEmpty && itemCount != dispatchedCount
        for endpoint in endpoints where endpoint.send(secrets, at: now) {
            hasWork = true
        }
        return hasWork
    }
}
