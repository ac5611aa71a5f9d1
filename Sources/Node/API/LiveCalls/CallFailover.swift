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

    /// Prefers another origin than the one that was `called`, whose balancer may send the call straight back.
    func destination(from called: PublicOrigin? = nil) -> Destination {
        let ready = peers.filter { $0.health == .ready }
        let origins = ready.compactMap(\.settings.publicOrigin)
        if let origin = origins.first(where: { $0 != called }) ?? origins.first {
            return .node(origin)
        }
        let unreachable = peers.count {
            $0.health == .unreachable && !learners.contains($0.settings.node)
        }
        return !ready.isEmpty || unreachable >= quorum ? .fallbackURL : .here
    }
}
