import Configuration
import Raft
import Replica

/// Which checkers this node asks itself, and which it leaves to other nodes.
///
/// It leaves an unreachable one only to a node that reports reaching more. So calls do not circle if the checker itself
/// is down: their checks fail where they are.
struct CheckerAccess {
    private var configured: [String]
    private var unreachable: [String] = []
    /// The peers that take calls and connect to more checkers than this node.
    private(set) var betterPeers: [NodeID] = []

    init(_ configuration: NodeConfiguration) { configured = configuration.checkers.map(\.name) }

    mutating func use(_ configuration: NodeConfiguration) {
        configured = configuration.checkers.map(\.name)
    }

    /// Whether the fault is in this node's egress.
    var isImpaired: Bool { !unreachable.isEmpty && !betterPeers.isEmpty }
    var usable: [String] {
        isImpaired ? configured.filter { !unreachable.contains($0) } : configured
    }

    mutating func update(unreachable: [String], peers: [NodeID], _ replica: borrowing ReplicaNode) {
        self.unreachable = unreachable
        let reached = configured.count { !unreachable.contains($0) }
        let better = replica.peerStates.filter { $0.vitals?.checkers?.reached ?? 0 > reached }
        betterPeers = peers.filter(better.map(\.node).contains)
    }
}
