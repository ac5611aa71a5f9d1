import Configuration
import Providers
import Raft

/// What a probe of a peer's `/readyz` has found.
package enum PeerHealth: Sendable { case unknown, ready, notReady, unreachable }

/// Finds out where a call can go on while this node is not ready.
///
/// Raft cannot tell a node whether it is cut off or the others are down, and a call that is sent to a dead node ends. So
/// this node asks the others' `/readyz`, for as long as it has calls.
struct CallFailover {
    enum Destination {
        case here
        case node(PublicOrigin)
        /// Others may be able to decide, but only the platform can reach them.
        case fallbackURL
    }

    private struct Peer {
        var settings: NodeConfiguration.Peer
        var health = PeerHealth.unknown
        /// `nil` while a probe is in flight.
        var nextProbeAt: Instant? = Instant(nanoseconds: 0)
    }

    private static let probeInterval = Duration.seconds(1)
    /// Longer than any pause between two requests of a live call that is held.
    private static let callMemory = Duration.seconds(30)

    private var peers: [Peer] = []
    private var quorum = 1
    private var learners: [NodeID] = []
    private var hasCallsUntil = Instant(nanoseconds: 0)

    /// Keeps what is known of the other members whose addresses have not changed.
    mutating func follow(_ others: [NodeConfiguration.Peer], quorum: Int, learners: [NodeID] = []) {
        peers = others.map { other in peers.first { $0.settings == other } ?? Peer(settings: other)
        }
        (self.quorum, self.learners) = (quorum, learners)
    }

    mutating func noteCall(at now: Instant) {
        hasCallsUntil = now.advanced(by: CallFailover.callMemory)
    }

    func hasCalls(at now: Instant) -> Bool { now < hasCallsUntil }

    /// The peers to probe now; `probed` must be called for each.
    ///
    /// Without the need, old results are dropped.
    mutating func takeDueProbes(isNeeded: Bool, at now: Instant) -> [NodeConfiguration.Peer] {
        var due: [NodeConfiguration.Peer] = []
        for at in peers.indices {
            if !isNeeded {
                peers[at].health = .unknown
            } else if let next = peers[at].nextProbeAt, next <= now {
                peers[at].nextProbeAt = nil
                due.append(peers[at].settings)
            }
        }
        return due
    }

    mutating func probed(_ node: NodeID, _ health: PeerHealth, at now: Instant) {
        guard let at = peers.firstIndex(where: { $0.settings.node == node }) else { return }
        peers[at].nextProbeAt = now.advanced(by: CallFailover.probeInterval)
        peers[at].health = health
    }

    /// The peer's process has probably ended, so no call goes there before the next probe.
    mutating func connectionClosed(by node: NodeID) {
        for at in peers.indices where peers[at].settings.node == node && peers[at].health == .ready
        {
            peers[at].health = .unknown
        }
    }

    /// The public origin of the next member after `node` that has another one than `origin`.
    func standby(
        after node: NodeID,
        besides origin: PublicOrigin?,
        isUp: (NodeID) -> Bool = { _ in true }
    ) -> PublicOrigin? {
        let others = peers.map(\.settings).filter {
            $0.publicOrigin != nil && $0.publicOrigin != origin && isUp($0.node)
        }
        return (others.first { $0.node.number > node.number } ?? others.first)?.publicOrigin
    }

    /// Where a dial's callbacks go: to the node that received it if that is up, else to this one; and to a second node.
    func origins(
        forDialOf receiver: NodeID,
        own: (node: NodeID, origin: PublicOrigin?),
        isUp: (NodeID) -> Bool
    ) -> (PublicOrigin, fallback: PublicOrigin?)? {
        let others = peers.map(\.settings).filter { isUp($0.node) }
        let all =
            (others.filter { $0.node == receiver }.map(\.publicOrigin) + [own.origin]
            + others.map(\.publicOrigin)).compactMap(\.self)
        return all.first.map { first in (first, all.first { $0 != first }) }
    }

    var destination: Destination {
        let ready = peers.filter { $0.health == .ready }
        if let origin = ready.compactMap(\.settings.publicOrigin).first { return .node(origin) }
        let unreachable = peers.count {
            $0.health == .unreachable && !learners.contains($0.settings.node)
        }
        return !ready.isEmpty || unreachable >= quorum ? .fallbackURL : .here
    }
}
