package import Raft
internal import Journal
package import Verification

/// Keeps erased data from being written again, and tells who may still show it.
extension ReplicaNode {
    /// Whether an attempt is erased, as far as this node can tell without a load.
    package mutating func isErased(_ attempt: AttemptID) -> Bool {
        machine.retention.lastErasure != nil && isServing && isAtHand(attempt)
            && machine.attempt(attempt)?.isErased == true
    }

    /// The other members that have not reported to have applied an entry.
    package func members(behind index: LogIndex) -> [NodeID] {
        peers.all.filter { $0.status?.appliedIndex ?? .zero < index }.map(\.node)
    }

    /// Drops the attempts' queued callbacks and repeats: they name calls, and would not be recorded.
    mutating func noteErasure(_ erasure: Erasure, _ result: Applied, at index: LogIndex) {
        journal.leaveFirstSegment()
        guard case .erased = result else { return }
        let attempts = Set(erasure.attempts)
        for callback in intake.callbacks(of: attempts) { noteIntake(callback, result, at: index) }
        proposer.dropRepeats(of: attempts)
    }
}
