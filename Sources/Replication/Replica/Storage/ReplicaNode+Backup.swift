import Journal
package import Raft
import Store
import Verification

/// Offers `Backups` to clients while the node serves, and gets them what they wait for.
extension ReplicaNode {
    package var backupsUnderWay: Int { backups.count }

    /// Starts a backup of all that is applied, under a random `id`; `backup` tells when it is ready.
    ///
    /// With `allowsGap`, its log starts after any missing entries, which the checkpoint covers.
    package mutating func beginBackup(_ id: UInt64, allowsGap: Bool = false, at now: Instant)
        -> BackupRefusal?
    {
        guard isServing, !installer.isActive, !isRetired else { return .notServing }
        let applied = appliedIndex
        let refusal = backups.start(id, applied: applied, allowsGap: allowsGap, &journal, at: now)
        if refusal == nil { advanceBackups(at: now) }
        return refusal
    }

    /// Returns `nil` if the backup has ended or never existed.
    package mutating func backup(_ id: UInt64, at now: Instant) -> BackupView? {
        guard isServing, backups.keepAlive(id, at: now) else { return nil }
        advanceBackups(at: now)
        return backups.view(of: id, journal)
    }

    /// Returns false if the backup had already ended.
    package mutating func endBackup(_ id: UInt64) -> Bool { backups.end(id, &store, &journal) }

    package mutating func readBackup(
        _ id: UInt64,
        file: String,
        offset: UInt64,
        context: UInt64,
        at now: Instant
    ) -> BackupReading {
        guard isServing, backups.keepAlive(id, at: now) else { return .unknownBackup }
        return backups.readFile(file, of: id, offset: offset) {
            diskReads.issue($0, for: .backup(.init(backup: id, context: context)), into: &output)
        }
    }

    package mutating func readBackupLog(
        _ id: UInt64,
        from index: UInt64,
        context: UInt64,
        at now: Instant
    ) -> BackupReading {
        guard isServing, backups.keepAlive(id, at: now) else { return .unknownBackup }
        guard let plan = backups.planLogRead(of: id, from: index, &journal) else { return .notInIt }
        issue(plan.read, for: .backup(.init(backup: id, context: context, entries: plan.entries)))
        return .begun
    }

    mutating func advanceBackups(at now: Instant) {
        let digest = machine.digest
        // Comparisons are entries too, and the newest is never compared itself.
        let isUnchanged = !digest.isCheckDue && digest.isCompared(mayHaveChangedAt)
        let needs = backups.advance(&store, journal, at: now) {
            isUnchanged || digest.isCompared($0)
        }
        if needs.checkpoint { checkpointer.request() }
        if let index = needs.comparison { comparison.request(index, raft, at: now, into: &output) }
    }

    mutating func watchBackups(at now: Instant) {
        guard backups.count > 0 else { return }
        advanceBackups(at: now)
        output.notices += backups.expire(&store, &journal, diskReads, at: now)
    }
}
