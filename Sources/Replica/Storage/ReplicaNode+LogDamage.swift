import Journal
import Raft

/// A read of the log that the disk could not do, and that is tried again.
struct FailedRead {
    var read: DiskRead
    /// It goes on beside the log's own thread, as for a backup.
    var isBeside: Bool
    var failures: Int
    /// Nil while it is under way once more.
    var retryAt: Instant?
}

/// Places of the log that are not what was written, or cannot be read.
extension ReplicaNode {
    /// Notes that a read of the log failed, whoever it was for.
    ///
    /// A read may fail for once, and a damaged segment is fetched anew as a whole: so a place counts as unreadable only when it
    /// was tried several times in a row, with a rest between them.
    /// - Returns: whether it is tried again; nobody else need hear of it then.
    mutating func triesAgain(
        _ number: UInt64,
        _ result: Result<[UInt8], DiskError>,
        at now: Instant
    ) -> Bool {
        var failed: FailedRead?
        if let i = failedReads.firstIndex(where: { $0.read.number == number }) {
            failed = failedReads.remove(at: i)
        }
        guard case .failure(let error) = result, error.isUnreadable,
            var again = failed ?? logRead(number)
        else { return false }
        again.failures += 1
        guard again.failures < DiskError.triesBeforeDamage else { return false }
        again.retryAt = now.advanced(by: ReplicaNode.housekeepingInterval)
        failedReads.append(again)
        return true
    }

    /// A read of the log that is under way.
    private func logRead(_ number: UInt64) -> FailedRead? {
        let own =
            scrubbing.log.flatMap { $0.number == number ? $0 : nil }
            ?? journalReads.lazy.compactMap(\.read).first { $0.number == number }
            ?? pulling.reads.first { $0.read.number == number }?.read
        if let own { return FailedRead(read: own, isBeside: false, failures: 0) }
        guard let backup = backupReads.reads.first(where: { $0.read.number == number }),
            case .log = backup.part
        else { return nil }
        return FailedRead(read: backup.read, isBeside: true, failures: 0)
    }

    /// Part of the house-keeping: what could not be read is tried again, and damage is mended that had to wait.
    mutating func keepLog(at now: Instant) {
        for i in failedReads.indices {
            guard let due = failedReads[i].retryAt, due <= now else { continue }
            failedReads[i].retryAt = nil
            if failedReads[i].isBeside {
                output.loads.append(failedReads[i].read)
            } else {
                output.diskReads.append(failedReads[i].read)
            }
        }
        // A checkpoint makes a segment one that can be made again.
        if let damage = journal.postponedDamage, !mend(damage) { checkpointing.isWanted = true }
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
