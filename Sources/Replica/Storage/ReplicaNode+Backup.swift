import Journal
package import Raft
import Store
internal import Verification

/// A copy of this node that somebody takes while it runs: of its state at one entry, and of the log up to there.
///
/// What it consists of stays until whoever copies it says so, or does not ask any more: newer checkpoints are made,
/// runs are merged and old segments outlive their time meanwhile.
struct Backup {
    enum Phase {
        /// Waits for a checkpoint that stands for this entry or a later one.
        case preparing(LogIndex)
        /// Waits until that state is known to be what a majority has.
        case comparing(Pinned, since: Instant)
        case ready(Pinned, isCompared: Bool)
    }
    struct Pinned {
        var manifest: Manifest
        /// The manifest's file.
        var bytes: [UInt8]
        /// Its runs, pinned in the store.
        var handles: [Int]
        /// The oldest entry that is copied.
        var firstIndex: LogIndex
    }
    var id: UInt64
    var phase: Phase
    var askedAt: Instant
    /// Of a log with a gap what is behind it will do.
    var allowsGap: Bool
    /// The oldest entry on this disk when it was begun; nothing goes for its age meanwhile.
    var firstIndex: LogIndex
}

/// What a disk read is to bring for a backup.
struct BackupRead: Equatable {
    enum Part: Equatable {
        case file
        /// Entries from this one through the other.
        case log(from: LogIndex, through: LogIndex)
    }
    /// Whose it is.
    var backup: UInt64
    var context: UInt64
    var part: Part
}

extension ReplicaNode {
    /// Who has not asked for so long has what it wanted, or will begin anew.
    private static let backupPatience = Duration.seconds(30)
    /// Backups at a time.
    private static let maxBackups = 2
    /// Bytes of one piece: read, checked and written within a fraction of a turn.
    package static let backupPiece = 256 * 1024
    /// How long a backup waits for a majority that compares its state: a cluster without one needs a backup most.
    private static let comparisonPatience = Duration.seconds(30)

    /// Backups whose parts are kept.
    package var backupsUnderWay: Int { backups.count }

    /// Begins a backup of what is applied by now, under a number that the caller drew.
    ///
    /// Where part of the log is missing and cannot be had from anybody just now, `allowsGap` has the copy's log begin
    /// behind that: the state stands for all of it.
    ///
    /// - Returns: why not; `nil` if it was begun, and `backup` tells when it is ready.
    package mutating func beginBackup(
        _ id: UInt64,
        allowsGap: Bool = false,
        at now: Instant
    ) -> BackupRefusal? {
        guard isServing, !installer.isActive, !isRetired else { return .notServing }
        guard backups.count < ReplicaNode.maxBackups else { return .tooMany }
        guard appliedIndex > .zero else { return .nothingThere }
        guard missingEntries == 0 || allowsGap else { return .logIncomplete }
        backups.append(
            Backup(
                id: id,
                phase: .preparing(appliedIndex),
                askedAt: now,
                allowsGap: allowsGap,
                firstIndex: journal.firstIndex
            )
        )
        journal.isHeld = true
        prepareBackups(at: now)
        return nil
    }

    /// What has become of a backup; `nil` if it is over, or was never begun.
    package mutating func backup(_ id: UInt64, at now: Instant) -> BackupView? {
        guard isServing, let at = backups.firstIndex(where: { $0.id == id }) else { return nil }
        backups[at].askedAt = now
        prepareBackups(at: now)
        guard case .ready(let pinned, let isCompared) = backups[at].phase else {
            return lacksLog(backups[at]) ? .logIncomplete : .preparing
        }
        let manifest = pinned.manifest
        let files =
            [
                BackupView.File(
                    name: RunName.manifest,
                    bytes: pinned.bytes.count,
                    checksum: Manifest.checksum(of: pinned.bytes)
                )
            ]
            + manifest.runs.map {
                BackupView.File(name: $0.file, bytes: $0.bytes, checksum: $0.footerChecksum)
            }
        return .ready(
            BackupView.Contents(
                entry: manifest.entry,
                time: manifest.time,
                firstIndex: pinned.firstIndex,
                isCompared: isCompared,
                files: files
            )
        )
    }

    /// Lets go of what a backup consists of.
    ///
    /// - Returns: false if it was over already.
    package mutating func endBackup(_ id: UInt64) -> Bool {
        guard backups.contains(where: { $0.id == id }) else { return false }
        endBackups { $0.id == id }
        return true
    }

    // MARK: Pieces

    /// Reads a piece of a file of a backup.
    package mutating func readBackup(
        _ id: UInt64,
        file: String,
        offset: UInt64,
        context: UInt64,
        at now: Instant
    ) -> BackupReading {
        guard isServing, let at = backups.firstIndex(where: { $0.id == id }) else {
            return .unknownBackup
        }
        backups[at].askedAt = now
        guard case .ready(let pinned, _) = backups[at].phase else { return .notInIt }
        if file == RunName.manifest {
            guard offset < UInt64(pinned.bytes.count) else { return .notInIt }
            let start = Int(offset)
            let end = min(start + ReplicaNode.backupPiece, pinned.bytes.count)
            return .known(Array(pinned.bytes[start..<end]))
        }
        guard let run = pinned.manifest.runs.first(where: { $0.file == file }),
            offset < UInt64(run.bytes)
        else { return .notInIt }
        let count = min(ReplicaNode.backupPiece, run.bytes - Int(offset))
        let wanted = BackupRead(backup: id, context: context, part: .file)
        let read = DiskRead(file, at: Int(offset), count: count)
        diskReads.issue(read, for: .backup(wanted), into: &output)
        return .begun
    }

    /// Reads entries of the log of a backup, from one of them on.
    package mutating func readBackupLog(
        _ id: UInt64,
        from index: UInt64,
        context: UInt64,
        at now: Instant
    ) -> BackupReading {
        guard isServing, let at = backups.firstIndex(where: { $0.id == id }) else {
            return .unknownBackup
        }
        backups[at].askedAt = now
        guard case .ready(let pinned, _) = backups[at].phase,
            index >= pinned.firstIndex.number, index <= pinned.manifest.entry.index.number,
            let read = journal.planRead(
                from: LogIndex(index),
                maxBytes: ReplicaNode.backupPiece
            )
        else { return .notInIt }
        let part = BackupRead.Part.log(from: LogIndex(index), through: pinned.manifest.entry.index)
        let wanted = BackupRead(backup: id, context: context, part: part)
        diskReads.issue(read, for: .backup(wanted), into: &output)
        return .begun
    }

    mutating func backupRead(
        _ done: BackupRead,
        _ result: Result<[UInt8], DiskError>,
        of read: DiskRead
    ) {
        do throws(JournalError) {
            let piece = try piece(done.part, in: result, of: read)
            if piece.isEmpty, case .log(let from, _) = done.part {
                // Its segment was given up or made again meanwhile.
                guard let again = journal.planRead(from: from, maxBytes: ReplicaNode.backupPiece)
                else {
                    // The backup lacks it; that says nothing new of the file.
                    let gone = JournalError.missing(file: read.file)
                    output.backupPieces.append(
                        BackupPiece(context: done.context, result: .failure(gone))
                    )
                    return
                }
                diskReads.issue(again, for: .backup(done), into: &output)
                return
            }
            output.backupPieces.append(BackupPiece(context: done.context, result: .success(piece)))
        } catch {
            output.backupPieces.append(BackupPiece(context: done.context, result: .failure(error)))
            // Once that is mended, the next backup finds all of it.
            switch (done.part, error) {
            case (.log, .damaged), (.log, .missing): readFailed(error)
            default: break
            }
        }
    }

    private func piece(
        _ part: BackupRead.Part,
        in result: Result<[UInt8], DiskError>,
        of read: DiskRead
    ) throws(JournalError) -> [UInt8] {
        guard case .log(let from, let through) = part else {
            let bytes: [UInt8]
            do { bytes = try result.get() } catch { throw .disk(error) }
            guard bytes.count == read.count else {
                throw .damaged(
                    file: read.file,
                    offset: read.offset + bytes.count,
                    what: "the file ends here"
                )
            }
            return bytes
        }
        let entries = try journal.entries(
            in: result,
            of: read,
            from: from,
            maxBytes: ReplicaNode.backupPiece
        )
        var records: [UInt8] = []
        records.reserveCapacity(read.count)
        for entry in entries where entry.index <= through {
            EntryRecords.append(entry, to: &records)
        }
        return records
    }

    // MARK: Keeping house

    /// Backups that wait for a checkpoint get it, or have one made; and then wait until it is compared, so that no
    /// copy is made of a state that nobody has found yet to be another one than the others'.
    mutating func prepareBackups(at now: Instant) {
        for at in backups.indices {
            if case .preparing(let index) = backups[at].phase {
                guard let manifest = store.manifest, manifest.entry.index >= index else {
                    checkpointer.request()
                    continue
                }
                guard !lacksLog(backups[at]) else { continue }
                let pinned = Backup.Pinned(
                    manifest: manifest,
                    bytes: manifest.encoded(),
                    handles: store.pinCheckpoint(),
                    firstIndex: backups[at].allowsGap
                        ? min(firstBehindGaps, manifest.entry.index.next) : journal.firstIndex
                )
                backups[at].phase = .comparing(pinned, since: now)
            }
            guard case .comparing(let pinned, let since) = backups[at].phase else { continue }
            let entry = pinned.manifest.entry.index
            let isCompared = isCompared(entry)
            let isOver = since.advanced(by: ReplicaNode.comparisonPatience) <= now
            if isCompared || isOver || configuration.digestInterval == nil {
                backups[at].phase = .ready(pinned, isCompared: isCompared)
            } else {
                wantComparison(of: entry, at: now)
            }
        }
    }

    /// Whether a backup would have less of the log than it had when it was begun, and nobody said that this will do.
    private func lacksLog(_ backup: Backup) -> Bool {
        guard case .preparing = backup.phase, !backup.allowsGap else { return false }
        return missingEntries > 0 || journal.firstIndex > backup.firstIndex
    }

    /// From here on this disk has all of the log.
    private var firstBehindGaps: LogIndex {
        journal.holes.reduce(journal.firstIndex) { max($0, $1.upperBound.next) }
    }

    /// Whether a majority has said that its states are the same as of an entry, or as of one after which nothing came but
    /// such comparisons.
    private func isCompared(_ index: LogIndex) -> Bool {
        if machine.digest.isCompared(EntryIndex(index.number)) { return true }
        return !machine.digest.isCheckDue
            && machine.digest.isCompared(EntryIndex(mayHaveChangedAt.number))
    }

    /// The newest entry as of which the state is to be compared before a backup of it is handed out.
    var backupComparison: LogIndex? {
        var newest: LogIndex?
        for backup in backups {
            guard case .comparing(let pinned, _) = backup.phase else { continue }
            newest = max(newest ?? .zero, pinned.manifest.entry.index)
        }
        return newest
    }

    /// Lets go of what nobody asks for any more.
    mutating func watchBackups(at now: Instant) {
        guard !backups.isEmpty else { return }
        prepareBackups(at: now)
        // Who waits for a piece asks for it, however long the disk takes.
        for case .backup(let read) in diskReads.owners {
            for at in backups.indices where backups[at].id == read.backup {
                backups[at].askedAt = now
            }
        }
        let patience = ReplicaNode.backupPatience
        for backup in backups where backup.askedAt.advanced(by: patience) <= now {
            output.notices.append(.backupGivenUp(backup.id))
        }
        endBackups { $0.askedAt.advanced(by: patience) <= now }
    }

    private mutating func endBackups(where isOver: (Backup) -> Bool) {
        for backup in backups where isOver(backup) {
            switch backup.phase {
            case .preparing: break
            case .comparing(let pinned, _), .ready(let pinned, _):
                for handle in pinned.handles { store.unpin(handle) }
            }
        }
        backups.removeAll(where: isOver)
        journal.isHeld = !backups.isEmpty
    }
}
