import API
package import Raft
package import Replica

extension Node {
    /// Hands an event of the transport to the replica.
    ///
    /// `connectedIncarnation` gives the process that is connected as a peer, if any is.
    package func receive(
        _ event: PeerEvent,
        connectedIncarnation: (NodeID) -> UInt64?,
        _ replica: inout ReplicaNode
    ) -> PeerReply? {
        var reply: PeerReply?
        switch event {
        case .message(let message, let peer):
            replica.received(message, from: peer, at: now)
            return nil
        case .opened(let peer): reply = .greet(peer, identity: replica.greeting)
        case .handshake(let peer, let incarnation, let identity):
            let hasOtherProcess = connectedIncarnation(peer).map { $0 != incarnation } ?? false
            let refusal = replica.refusal(
                of: identity,
                from: peer,
                run: incarnation,
                isRunning: hasOtherProcess && isRunning(peer, replica),
                at: now
            )
            reply = .finishHandshake(refusal: refusal, identity: replica.greeting)
        case .probeReceived: reply = .answerProbe(identity: replica.greeting)
        case .probeEnded(let result): identityProbed(result)
        case .connected(let peer): replica.peerConnected(peer, at: now)
        case .disconnected(let peer, let isBroken):
            replica.peerDisconnected(peer, broken: isBroken, at: now)
            if isBroken { frontEnd.calls.connectionClosed(by: peer) }
        case .refused(let peer, let reason, let kind):
            replica.refused(by: peer, reason, kind: kind, at: now)
        }
        needsTurn = true
        return reply
    }

    /// Whether the process that is connected as this peer still runs; pings come twice a second.
    private func isRunning(_ peer: NodeID, _ replica: borrowing ReplicaNode) -> Bool {
        guard let heard = replica.peerStates.first(where: { $0.node == peer })?.lastHeardAt
        else { return false }
        return heard.advanced(by: .milliseconds(1500)) > now
    }
}
