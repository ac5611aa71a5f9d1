package import Client

/// What one node has said of itself, for the choice of the node to copy.
package struct BackupSource {
    private static let timeout = Duration.seconds(2)

    private let node: Int
    private let own: ClusterView.Node?
    private let hasLeader: Bool
    private let responseTime: Duration

    package init(_ node: Int, _ view: ClusterView?, responseTime: Duration) {
        self.node = node
        self.responseTime = responseTime
        own = view?.nodes.first { $0.node == node }
        hasLeader = view?.leader != nil
    }

    /// Applied indexes rise while the nodes are asked in turn, so they rank only nodes that may be behind.
    private var worth: (isWell: Int, applied: UInt64, nearness: Duration) {
        let isWell = own?.condition == "healthy" && own?.disk == "good"
        let isCurrent = hasLeader && own?.caught_up == true
        return (isWell ? 1 : 0, isCurrent ? .max : own?.applied_index ?? 0, .zero - responseTime)
    }

    /// The nearest healthy node that has caught up comes first; an excluded one may have a state of weeks ago.
    package static func order(_ sources: [BackupSource]) -> [Int] {
        let members = sources.filter { $0.own?.condition != "excluded" }
        return (members.isEmpty ? sources : members).sorted { $0.worth > $1.worth }.map(\.node)
    }

    static func bestFirst(_ client: ClusterClient) -> [ClusterFile.Node] {
        guard client.nodes.count > 1 else { return client.nodes }
        let sources = client.nodes.map { node in
            let start = ContinuousClock.now
            let reply = try? client.file.send(
                .cluster(),
                to: node,
                within: min(client.timeout, timeout)
            )
            let time = ContinuousClock.now - start
            return BackupSource(node.node, reply?.value, responseTime: time)
        }
        return order(sources).flatMap { number in client.nodes.filter { $0.node == number } }
    }
}
