import API
import NodeCore
import Raft
import Replica

extension NodeLoop {
    /// Hands the transport's events to the replica.
    func takePeerEvents() {
        while let event = peers.nextEvent() {
            switch event {
            case .message(let message, let peer):
                replica.received(message, from: peer, at: now)
                continue
            case .opened(let peer): peers.greet(peer, identity: replica.greeting)
            case .handshake(let peer, let incarnation, let identity):
                let refusal = replica.refusal(
                    of: identity,
                    from: peer,
                    run: incarnation,
                    isRunning: isRunning(peer, otherThan: incarnation),
                    at: now
                )
                peers.finishHandshake(refusal: refusal, identity: replica.greeting)
            case .probeReceived: peers.answerProbe(identity: replica.greeting)
            case .probeEnded(let result): node.identityProbed(result)
            case .connected(let peer): replica.peerConnected(peer, at: now)
            case .disconnected(let peer, let isBroken):
                replica.peerDisconnected(peer, broken: isBroken, at: now)
                if isBroken { frontEnd.calls.connectionClosed(by: peer) }
            case .refused(let peer, let reason, let kind):
                replica.refused(by: peer, reason, kind: kind, at: now)
            }
            node.needsTurn = true
        }
    }

    /// Whether another process is still running as this peer; pings come twice a second.
    private func isRunning(_ peer: NodeID, otherThan incarnation: UInt64) -> Bool {
        guard let connected = peers.incarnation(of: peer), connected != incarnation,
            let heard = replica.peerStates.first(where: { $0.node == peer })?.lastHeardAt
        else { return false }
        return heard.advanced(by: .milliseconds(1500)) > now
    }
}
