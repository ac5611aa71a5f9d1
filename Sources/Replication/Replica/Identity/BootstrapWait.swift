internal import Raft

/// What came of an operator's request to found the cluster.
package enum BootstrapResult: Hashable, Sendable {
    case founded
    /// This node belongs to a cluster, or has met a member of one.
    case alreadyFounded
    /// This node forms its cluster without the request: it has a log, lacks the setting, or waits to be added.
    case notWaiting
    /// A founder does not respond, or the founders have not stored each other's directories yet.
    case notReady(BootstrapWait)
}

/// Why a node with an empty log is not part of a cluster, in the words that its finding, its 503 and its log share.
///
/// Empty disks look exactly like a first start, so the advice for lost disks always comes first.
package struct BootstrapWait: Hashable, Sendable, CustomStringConvertible {
    private static let recovery =
        "if this cluster has run before, mount its disks or restore a backup"

    private let node: NodeID
    /// The other founders that this node does not hear.
    let silentFounders: [NodeID]

    /// As of the replica's last turn; fails unless the node awaits a bootstrap.
    package init?(of replica: borrowing ReplicaNode) {
        self.init(of: replica, at: replica.lastTurnAt)
    }

    init?(of replica: borrowing ReplicaNode, at now: Instant) {
        guard replica.awaitsBootstrap else { return nil }
        node = replica.node
        silentFounders = replica.peers.all.filter { !$0.isReachable(at: now) }.map(\.node)
    }

    package var text: String {
        guard !silentFounders.isEmpty else {
            return "no cluster is founded, because every node's data directory is empty"
        }
        let verb = silentFounders.count == 1 ? "does" : "do"
        return
            "node \(node.number) has an empty data directory, and \(silentNames) \(verb) not respond"
    }

    package var remedy: String {
        silentFounders.isEmpty
            ? "\(Self.recovery); only if it is new, found it"
            : "\(Self.recovery); start or reconnect \(silentNames), which may have the data"
    }

    /// `nil` while a founder is silent, because founding would abandon the data that it may have.
    package var command: String? { silentFounders.isEmpty ? "verdict bootstrap" : nil }

    package var description: String { "\(text); \(remedy)" + (command.map { ": run \($0)" } ?? "") }

    private var silentNames: String {
        let numbers = silentFounders.map { "\($0.number)" }.joined(separator: ", ")
        return (silentFounders.count == 1 ? "node " : "nodes ") + numbers
    }
}
