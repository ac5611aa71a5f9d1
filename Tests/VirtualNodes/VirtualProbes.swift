@testable import TestSupport
import API
import HTTP
import Raft

/// A virtual node's requests to its peers' `/readyz`.
struct VirtualProbes {
    private static let timeout = Duration.seconds(2)

    private unowned let cluster: VirtualCluster
    private let index: Int
    private var pending: [(peer: NodeID, endsAt: Instant, timedOut: PeerHealth?)] = []

    init(of index: Int, in cluster: VirtualCluster) {
        self.index = index
        self.cluster = cluster
    }

    var deadline: Instant { pending.reduce(.distantFuture) { min($0, $1.endsAt) } }

    mutating func start(_ peer: NodeID) {
        let timedOut = healthAfterTimeout(of: peer)
        // One round trip connects, and another one asks.
        let time = timedOut == nil ? cluster.replicas.latency * 4 : Self.timeout
        pending.append((peer, cluster.replicas.now.advanced(by: time), timedOut))
    }

    mutating func takeResults() -> [(peer: NodeID, health: PeerHealth)] {
        let now = cluster.replicas.now
        let ended = pending.filter { $0.endsAt <= now }
        pending.removeAll { $0.endsAt <= now }
        return ended.map {
            ($0.peer, $0.timedOut ?? healthAfterTimeout(of: $0.peer) ?? ask($0.peer))
        }
    }

    /// `nil` if the peer's host answers.
    private func healthAfterTimeout(of peer: NodeID) -> PeerHealth? {
        guard cluster.passesProbes(between: index + 1, Int(peer.number)) else {
            return .unreachable
        }
        guard let other = cluster.nodes[Int(peer.number)] else {
            return cluster.healthOfDeadNodes == .unreachable ? .unreachable : nil
        }
        return other.isPaused ? .notReady : nil
    }

    private func ask(_ peer: NodeID) -> PeerHealth {
        guard let other = cluster.nodes[Int(peer.number)], other.isListening else {
            return .notReady
        }
        return other.get("/readyz")?.status == 200 ? .ready : .notReady
    }
}
