import Journal
import Raft
import Replica
import Testing

/// What the links and disks of a `Cluster` bring to a process.
enum ReplicaInput {
    case message(PeerMessage, from: NodeID)
    case connected(NodeID)
    /// `isBroken`: the peer's process is gone.
    case disconnected(NodeID, isBroken: Bool)
    case refused(by: NodeID, IdentityRefusal)
    /// A batch of the log, or any read.
    case disk(DiskCompletion)
    case state(DiskCompletion)
    case intake(DiskCompletion)
}

/// Runs a whole node on a `Cluster`, which otherwise runs bare replicas.
protocol ReplicaDriver: AnyObject {
    /// When a turn is due, apart from the replica's own deadline.
    var deadline: Instant { get }

    func turn()
    func receive(_ input: ReplicaInput)
    /// Why the node does not accept that peer, if it does not.
    func refusal(of identity: PeerIdentity?, from peer: NodeID, incarnation: UInt64)
        -> IdentityRefusal?
}

extension ReplicaNode {
    /// For a bare replica, whose log and intake must not fail.
    mutating func receive(_ input: ReplicaInput, at now: Instant) {
        switch input {
        case .message(let message, let peer): received(message, from: peer, at: now)
        case .connected(let peer): peerConnected(peer, at: now)
        case .disconnected(let peer, let isBroken):
            peerDisconnected(peer, broken: isBroken, at: now)
        case .refused(let peer, let refusal):
            refused(by: peer, refusal.description, kind: refusal.kind, at: now)
        case .disk(.batch(let number, .success, _, _)): batchCompleted(number, at: now)
        case .disk(.noRoom(let number, let error)): batchFoundNoRoom(number, error, at: now)
        case .disk(.read(let number, let result)): readCompleted(number, result, at: now)
        case .state(.batch(let number, let result, _, _)):
            backgroundCompleted(number, result, at: now)
        case .intake(.batch(let number, .success, _, _)): intakeWritten(number, at: now)
        case .intake(.noRoom(let number, let error)): intakeFoundNoRoom(number, error, at: now)
        case .disk, .state, .intake: Issue.record("\(input)")
        }
    }
}
