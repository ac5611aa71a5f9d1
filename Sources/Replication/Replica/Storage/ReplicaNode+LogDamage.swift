import Journal
import Raft

/// Places of the log that are not what was written, or cannot be read.
extension ReplicaNode {
    /// Part of the house-keeping: what could not be read is tried again, and damage is mended that had to wait.
    mutating func keepLog(at now: Instant) {
        diskReads.retry(at: now, into: &output)
        // A checkpoint makes a segment one that can be made again.
        if let damage = journal.postponedDamage, !mend(damage) { checkpointer.request() }
    }

    /// A part of the log could not be read: what is damaged is made again from the others.
    mutating func readFailed(_ error: JournalError) {
        if mend(error) { return }
        journal.postpone(error)
        output.notices.append(.journalReadFailed("\(error)"))
    }

    /// Gives a damaged segment up, if it can be made again.
    private mutating func mend(_ damage: JournalError) -> Bool {
        switch damage {
        case .damaged(let file, _, _): guard journal.foundDamage(in: file) else { return false }
        case .missing(let file):
            guard journal.foundDamage(in: file, isLost: true) else { return false }
        default: return false
        }
        output.notices.append(.logDamaged(LogDamage(error: damage, evidence: [], endsLog: false)))
        return true
    }
}
