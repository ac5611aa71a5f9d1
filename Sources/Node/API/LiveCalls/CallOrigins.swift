import Configuration
import Providers
import Raft
import Replica

/// Chooses the public origins that a call's URLs name.
struct CallOrigins {
    private struct Site {
        let node: NodeID
        let region: String
        let origin: PublicOrigin
        var isDrained = false
    }

    private let node: NodeID
    private let region: String
    private let own: Site?
    /// The other members with a known origin, in turn after this node.
    private var others: [Site] = []

    init(_ configuration: NodeConfiguration) {
        (node, region) = (configuration.node, configuration.region)
        own = configuration.publicOrigins.first.map {
            Site(node: configuration.node, region: configuration.region, origin: $0)
        }
    }

    mutating func follow(_ members: [NodeConfiguration.Peer]) {
        let inTurn = members.filter { $0.node > node } + members.filter { $0.node < node }
        others = inTurn.compactMap { peer in
            peer.publicOrigin.map { Site(node: peer.node, region: peer.region, origin: $0) }
        }
    }

    /// Whether all members are known to be behind this one origin.
    func isShared(_ origin: PublicOrigin?) -> Bool {
        !others.isEmpty && others.allSatisfy { $0.origin == origin }
    }

    /// The other nodes that a call may be sent to, the best first.
    func servingPeers(_ replica: borrowing ReplicaNode, at now: Instant) -> [NodeID] {
        serving(replica, now).map(\.node).filter { $0 != node }
    }

    func next(among nodes: [NodeID], besides origin: PublicOrigin?) -> PublicOrigin? {
        nodes.compactMap { node in others.first { $0.node == node }?.origin }.first { $0 != origin }
    }

    /// A dial's callbacks go to the node that received it, or else to the nearest one that serves.
    func forDial(of receiver: NodeID, _ replica: borrowing ReplicaNode, at now: Instant)
        -> (PublicOrigin, fallback: PublicOrigin)?
    {
        let sites = serving(replica, now)
        let home = others.first { $0.node == receiver }?.region ?? region
        let nearest = sites.first { $0.node == receiver } ?? sites.first { $0.region == home }
        return (nearest ?? sites.first ?? own).map {
            ($0.origin, Self.fallback(for: $0.origin, in: $0.region, among: sites))
        }
    }

    /// The fallback of a call at this node.
    func fallback(for called: PublicOrigin, _ replica: borrowing ReplicaNode, at now: Instant)
        -> PublicOrigin
    {
        // A node that hears nobody may be the one that is cut off.
        let heard = serving(replica, now).filter { $0.node != node }
        return Self.fallback(for: called, in: region, among: replica.canCommit ? heard : others)
    }

    /// The same origin is the last choice: its balancer may pick another node the second time.
    private static func fallback(for origin: PublicOrigin, in region: String, among sites: [Site])
        -> PublicOrigin
    {
        let elsewhere = sites.filter { $0.origin != origin }
        let abroad = elsewhere.first { $0.region != region && !$0.isDrained }
        return (abroad ?? elsewhere.first)?.origin ?? origin
    }

    /// The nodes that are up and not stopping; those of a drained region come last.
    private func serving(_ replica: borrowing ReplicaNode, _ now: Instant) -> [Site] {
        var preferences = [node: replica.leaderPreference]
        for peer in replica.peerStates where replica.isReachable(peer, at: now) {
            preferences[peer.node] = peer.vitals?.preference ?? LeaderPreference()
        }
        let up = ((own.map { [$0] } ?? []) + others).compactMap { site -> Site? in
            guard let preference = preferences[site.node], !preference.isStopping else {
                return nil
            }
            var site = site
            site.isDrained = preference.isOptedOut
            return site
        }
        return up.filter { !$0.isDrained } + up.filter(\.isDrained)
    }
}
