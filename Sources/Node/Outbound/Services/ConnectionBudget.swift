package import Configuration

/// Shares the process's file descriptors between clients and other services, so that neither starves the log.
package struct ConnectionBudget {
    /// 64 each for the log and the state, and 256 for peers, probes and the rest.
    private static let reserved = 384

    /// `limits.connections`, or fewer if descriptors are short.
    package let clients: Int
    /// The descriptor limit at which every setting applies in full.
    package let neededDescriptors: Int
    /// The connections of all carriers, checkers and webhooks together.
    package let services: (allowed: Int, configured: Int)
    /// The most that one service gets; the largest give way first.
    private let maxShare: Int

    package init(_ configuration: NodeConfiguration, descriptors: Int) {
        let limits =
            (configuration.dialing?.carriers ?? []).map(\.maxInFlight)
            + configuration.checkers.map(\.maxInFlight) + configuration.webhooks.map(\.maxInFlight)
        let (wanted, connections) = (limits.reduce(0, +), configuration.limits.connections)
        let usable = descriptors - Self.reserved
        services = (min(wanted, max(usable - connections, usable / 2, descriptors / 4)), wanted)
        clients = max(1, min(connections, max(usable - services.allowed, descriptors / 4)))
        neededDescriptors = Self.reserved + wanted + connections
        var (left, rest) = (services.allowed, limits.sorted()[...])
        while let least = rest.first, least * rest.count <= left { left -= rest.removeFirst() }
        maxShare = rest.isEmpty ? .max : max(1, left / rest.count)
    }

    /// What one service gets of its configured connections.
    package func share(of configured: Int) -> Int { min(configured, maxShare) }
}
