@testable import TestSupport
import NodeCore
import Raft
import Replica

/// A virtual node's connections to its peers, which it closes and dials again as `PeerTransport` does.
final class VirtualLinks {
    private static let silenceTimeout = Duration.seconds(2)

    private unowned let replicas: Cluster
    private let index: Int
    private var members: [NodeID] = []
    /// The peers that are connected, each with the last time at which packets could pass.
    private var reachableAt: [NodeID: Instant] = [:]
    private var nextDialAt = Instant(nanoseconds: 0)

    init(of index: Int, in replicas: Cluster) {
        self.index = index
        self.replicas = replicas
    }

    var facts: [ProcessFacts.Link] {
        members.map { peer in
            var link = ProcessFacts.Link(to: peer)
            link.isUp = isUp(peer)
            return link
        }
    }

    func isUp(_ peer: NodeID) -> Bool { reachableAt[peer] != nil }

    /// - Returns: whether that is news.
    func set(_ peer: NodeID, isUp: Bool) -> Bool {
        defer { reachableAt[peer] = isUp ? replicas.now : nil }
        return self.isUp(peer) != isUp
    }

    func follow(_ membership: Membership) {
        let former = members.filter { membership[$0] == nil }
        members = membership.nodes.filter { $0.index != index }
        for peer in former where isUp(peer) { replicas.closeLink(index, peer.index) }
    }

    /// Closes the links that have fallen silent, and dials those that are down.
    func sweep() {
        let now = replicas.now
        let dials = nextDialAt <= now
        if dials { nextDialAt = now.advanced(by: longestPeerBackoff) }
        for peer in members {
            guard let heardAt = reachableAt[peer] else {
                if dials, accepts(peer) { replicas.connect(index, peer.index) }
                continue
            }
            if replicas.canConnect(index, peer.index) {
                reachableAt[peer] = now
            } else if heardAt.advanced(by: Self.silenceTimeout) <= now {
                replicas.closeLink(index, peer.index)
            }
        }
    }

    private func accepts(_ peer: NodeID) -> Bool {
        replicas.members.indices.contains(peer.index)
            && replicas.members[peer.index].process != nil
    }
}

extension NodeID {
    /// Its place among the members of a `Cluster`.
    var index: Int { Int(number) - 1 }
}
