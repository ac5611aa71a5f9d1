package import Raft

/// What one node has heard of another.
package struct LinkView: Hashable, Sendable {
    /// It has heard from the other within the last two seconds.
    package var isUp: Bool
    /// The least of the recent round trips, in nanoseconds; `nil` while the link is down or unmeasured.
    package var roundTrip: UInt64?
}

/// Lets an operator see and steer the whole cluster from one node.
extension ReplicaNode {
    /// A link as `from` sees it; `nil` if this node has no recent report from `from`.
    package func link(from: NodeID, to: NodeID, at now: Instant) -> LinkView? {
        guard from != node else {
            guard let peer = peers[to] else { return nil }
            let isUp = peer.isReachable(at: now)
            return LinkView(isUp: isUp, roundTrip: isUp ? peer.meter.least : nil)
        }
        guard let peer = peers[from], peer.isReachable(at: now),
            let item = peer.freshReport(at: now)?[to]
        else { return nil }
        let roundTrip = item.roundTrip.map { UInt64($0) * 1000 }
        return LinkView(isUp: item.isHeard, roundTrip: item.isHeard ? roundTrip : nil)
    }

    /// Announces this node's webhooks, so that whichever node leads registers them and keeps their flows' items.
    package mutating func share(webhooks: [WebhookAnnouncement]) {
        configuration.state.add(webhooks: webhooks.map(\.name))
        broadcast(.webhooks(webhooks))
    }

    package mutating func broadcast(_ message: PeerMessage) {
        for peer in peers.connected { output.send(message, to: peer) }
    }

    /// Asks the leader to transfer leadership; the only reply is a change of leader.
    ///
    /// - Returns: false if no leader is reachable.
    package mutating func requestTransfer(to target: NodeID, at now: Instant) -> Bool {
        guard let leader = raft.leader, peers[leader]?.isReachable(at: now) == true else {
            return false
        }
        output.send(.transferWanted(to: target, term: raft.currentTerm), to: leader)
        return true
    }
}
