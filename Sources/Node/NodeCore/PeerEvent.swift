package import API
package import Raft
package import Replica

/// What happens on the links to the peers.
package enum PeerEvent {
    /// A connection to the peer is open.
    case opened(NodeID)
    /// A peer has identified itself.
    indirect case handshake(NodeID, incarnation: UInt64, PeerIdentity?)
    case connected(NodeID)
    /// `isBroken`: the peer's system says that the process is gone.
    case disconnected(NodeID, isBroken: Bool)
    case refused(by: NodeID, String, RefusalKind)
    case message(PeerMessage, from: NodeID)
    /// A node asks who listens here.
    case probeReceived
    /// The identity of the node that `Node.Action.probeIdentity` has asked, or why there is none.
    indirect case probeEnded(Result<PeerIdentity, ProbeFailure>)
}

/// What the transport must do about an event, before it takes the next one.
///
/// Each has this node's identity.
package indirect enum PeerReply {
    case greet(NodeID, identity: PeerIdentity?)
    /// Accept the peer, unless there is a refusal.
    case finishHandshake(refusal: IdentityRefusal?, identity: PeerIdentity?)
    case answerProbe(identity: PeerIdentity?)
}
