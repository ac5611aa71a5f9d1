internal import Raft
package import Replica

/// The steps of one loop iteration after its input is read, in the order that the server and the simulator share.
package enum TurnStep: Sendable {
    case replicate, driveIndex, apply
    case resumeChecks, changeMembers, dispatchWebhooks, dispatchDials
    /// `ReplicaNode.turn`, which proposes all that the steps before it have submitted, as one batch.
    case runReplica
    /// Sends the replica's output to disks and peers, and resumes the requests that it names.
    case carryOut

    /// Peers and the disk work while committed entries are applied.
    ///
    /// The index comes before them, so that what they have looked up is still known when they are answered.
    private static let applying: [TurnStep] = [.replicate, .carryOut, .driveIndex, .apply] + usual
    private static let usual: [TurnStep] = [
        .resumeChecks, .changeMembers, .dispatchWebhooks, .dispatchDials, .runReplica, .carryOut,
    ]

    package static func order(for replica: borrowing ReplicaNode) -> [TurnStep] {
        replica.appliedIndex < replica.raft.commitIndex ? applying : usual
    }
}
