import Journal
import Raft
import Store
import Verification

/// The backups that clients are downloading: each is a checkpoint, and the log up to its entry.
///
/// It owns their phases, and pins their files against compaction and retention until the client
/// ends the backup or stops asking. It runs on a client's request, after each checkpoint and with
/// the periodic tasks.
struct Backups {
    /// What the backups are waiting for.
    struct Needs {
        var checkpoint = false
        /// An entry as of which the nodes should compare their states.
        var comparison: LogIndex?
    }

    /// A client's request for a chunk.
    struct Chunk: Equatable {
        var backup: UInt64
        var context: UInt64
        /// The rest of the backup's log; `nil` for a chunk of a data file.
        var entries: ClosedRange<LogIndex>?
    }

    private enum Phase {
        case awaitingCheckpoint(including: LogIndex)
        /// A state must not be copied before a divergence could have been noticed.
        case awaitingComparison(Snapshot, since: Instant)
        case ready(Snapshot, isCompared: Bool)
    }

    private struct Snapshot {
        var manifest: Manifest
        var manifestBytes: [UInt8]
        /// The oldest entry that is copied.
        var firstIndex: LogIndex
    }

    private struct Backup {
        let id: UInt64
        var phase: Phase
        var lastUsedAt: Instant
        /// The log must be complete from this entry on; `nil` if the client accepts a gap.
        let requiredFrom: LogIndex?
        /// Handles of data files.
        var pinned: [Int] = []

        func lacksLog(_ journal: borrowing LogJournal) -> Bool {
            guard case .awaitingCheckpoint = phase, let requiredFrom else { return false }
            if journal.firstIndex > requiredFrom { return true }
            return !journal.holes.isEmpty
        }
    }

    private static let limit = 2
    private static let idleTimeout = Duration.seconds(30)
    /// The wait is limited, because a cluster without a majority needs a backup most.
    private static let comparisonTimeout = Duration.seconds(30)
    /// Small enough to be verified and sent within a fraction of a loop iteration.
    private static let chunkBytes = 256 * 1024

    private let comparesStates: Bool
    private var backups: [Backup] = []

    init(comparesStates: Bool) { self.comparesStates = comparesStates }

    var count: Int { backups.count }

    /// The newest entry for whose comparison a backup waits, or zero.
    var awaitedComparison: LogIndex {
        backups.reduce(.zero) { newest, backup in
            guard case .awaitingComparison(let snapshot, _) = backup.phase else { return newest }
            return max(newest, snapshot.manifest.entry.index)
        }
    }

    // MARK: Life cycle

    mutating func start(
        _ id: UInt64,
        applied: LogIndex,
        allowsGap: Bool,
        _ journal: inout LogJournal,
        at now: Instant
    ) -> BackupRefusal? {
        guard backups.count < Self.limit else { return .tooMany }
        guard applied > .zero else { return .nothingThere }
        guard journal.holes.isEmpty || allowsGap else { return .logIncomplete }
        let phase = Phase.awaitingCheckpoint(including: applied)
        let first = allowsGap ? nil : journal.firstIndex
        backups.append(Backup(id: id, phase: phase, lastUsedAt: now, requiredFrom: first))
        journal.isHeld = true
        return nil
    }

    /// Moves each backup as far as it can go; `isAgreed` says whether a majority has an entry's state.
    mutating func advance(
        _ store: inout StateStore,
        _ journal: borrowing LogJournal,
        at now: Instant,
        isAgreed: (LogIndex) -> Bool
    ) -> Needs {
        var needs = Needs()
        for i in backups.indices {
            if case .awaitingCheckpoint(let index) = backups[i].phase {
                guard let manifest = store.manifest, manifest.entry.index >= index else {
                    needs.checkpoint = true
                    continue
                }
                guard !backups[i].lacksLog(journal) else { continue }
                var first = journal.firstIndex
                if backups[i].requiredFrom == nil {
                    let afterGaps = journal.holes.reduce(first) { max($0, $1.upperBound.next) }
                    first = min(afterGaps, manifest.entry.index.next)
                }
                let bytes = manifest.encoded()
                let snapshot = Snapshot(manifest: manifest, manifestBytes: bytes, firstIndex: first)
                backups[i].pinned = store.pinCheckpoint()
                backups[i].phase = .awaitingComparison(snapshot, since: now)
            }
            guard case .awaitingComparison(let snapshot, let since) = backups[i].phase else {
                continue
            }
            let isCompared = isAgreed(snapshot.manifest.entry.index)
            if isCompared || !comparesStates || since.advanced(by: Self.comparisonTimeout) <= now {
                backups[i].phase = .ready(snapshot, isCompared: isCompared)
            } else if needs.comparison == nil {
                needs.comparison = snapshot.manifest.entry.index
            }
        }
        return needs
    }

    /// Restarts a backup's idle timeout; returns false if there is no such backup.
    mutating func keepAlive(_ id: UInt64, at now: Instant) -> Bool {
        guard let i = backups.firstIndex(where: { $0.id == id }) else { return false }
        backups[i].lastUsedAt = now
        return true
    }

    /// Ends the backups whose clients have stopped asking.
    mutating func expire(
        _ store: inout StateStore,
        _ journal: inout LogJournal,
        _ reads: DiskReads,
        at now: Instant
    ) -> [Notice] {
        // A client that waits for a slow disk is not idle.
        for case .backup(let chunk) in reads.owners { _ = keepAlive(chunk.backup, at: now) }
        let idle = backups.filter { $0.lastUsedAt.advanced(by: Self.idleTimeout) <= now }
        for backup in idle { _ = end(backup.id, &store, &journal) }
        return idle.map { .backupGivenUp($0.id) }
    }

    /// Unpins a backup's files; returns false if there is no such backup.
    mutating func end(_ id: UInt64, _ store: inout StateStore, _ journal: inout LogJournal) -> Bool
    {
        guard let i = backups.firstIndex(where: { $0.id == id }) else { return false }
        for file in backups.remove(at: i).pinned { store.unpin(file) }
        journal.isHeld = !backups.isEmpty
        return true
    }

    // MARK: Downloading

    private subscript(id: UInt64) -> Backup? { backups.first { $0.id == id } }

    func view(of id: UInt64, _ journal: borrowing LogJournal) -> BackupView {
        guard case .ready(let snapshot, let isCompared) = self[id]?.phase else {
            return self[id]?.lacksLog(journal) == true ? .logIncomplete : .preparing
        }
        let manifest = BackupView.File(
            name: RunName.manifest,
            bytes: snapshot.manifestBytes.count,
            checksum: Manifest.checksum(of: snapshot.manifestBytes)
        )
        let dataFiles = snapshot.manifest.runs.map {
            BackupView.File(name: $0.file, bytes: $0.bytes, checksum: $0.footerChecksum)
        }
        return .ready(
            BackupView.Contents(
                entry: snapshot.manifest.entry,
                time: snapshot.manifest.time,
                firstIndex: snapshot.firstIndex,
                isCompared: isCompared,
                files: [manifest] + dataFiles
            )
        )
    }

    func readFile(_ name: String, of id: UInt64, offset: UInt64, issue: (DiskRead) -> Void)
        -> BackupReading
    {
        guard case .ready(let snapshot, _) = self[id]?.phase else { return .notInIt }
        if name == RunName.manifest {
            guard offset < snapshot.manifestBytes.count else { return .notInIt }
            return .known(Array(snapshot.manifestBytes[Int(offset)...].prefix(Self.chunkBytes)))
        }
        guard let file = snapshot.manifest.runs.first(where: { $0.file == name }),
            offset < file.bytes
        else { return .notInIt }
        let count = min(Self.chunkBytes, file.bytes - Int(offset))
        issue(DiskRead(name, at: Int(offset), count: count))
        return .begun
    }

    /// Returns `nil` if the backup does not include that entry.
    func planLogRead(of id: UInt64, from index: UInt64, _ journal: inout LogJournal)
        -> (read: DiskRead, entries: ClosedRange<LogIndex>)?
    {
        guard case .ready(let snapshot, _) = self[id]?.phase,
            index >= snapshot.firstIndex.number, index <= snapshot.manifest.entry.index.number,
            let read = journal.planRead(from: LogIndex(index), maxBytes: Self.chunkBytes)
        else { return nil }
        return (read, LogIndex(index)...snapshot.manifest.entry.index)
    }

    /// Answers a request for a chunk, or returns the read to try instead.
    ///
    /// - Throws: after answering, if the log is corrupt, so that the node repairs it.
    static func answer(
        _ chunk: Chunk,
        with result: Result<[UInt8], DiskError>,
        of read: DiskRead,
        _ journal: inout LogJournal,
        into output: inout ReplicaOutput
    ) throws(JournalError) -> DiskRead? {
        var reply = result.mapError { JournalError.disk($0) }
        var corruption: JournalError?
        if let wanted = chunk.entries {
            do {
                let (from, size) = (wanted.lowerBound, chunkBytes)
                var records: [UInt8] = []
                records.reserveCapacity(read.count)
                for entry in try journal.entries(in: result, of: read, from: from, maxBytes: size)
                where entry.index <= wanted.upperBound { EntryRecords.append(entry, to: &records) }
                // Without records, the segment was discarded or rebuilt during the read.
                if records.isEmpty, let retry = journal.planRead(from: from, maxBytes: size) {
                    return retry
                }
                // The journal knows of that gap, so it is not thrown.
                reply = records.isEmpty ? .failure(.missing(file: read.file)) : .success(records)
            } catch {
                reply = .failure(error)
                switch error {
                case .damaged, .missing: corruption = error
                default: break
                }
            }
        } else if case .success(let bytes) = result, bytes.count != read.count {
            let end = read.offset + bytes.count
            reply = .failure(.damaged(file: read.file, offset: end, what: "the file ends here"))
        }
        output.backupPieces.append(BackupPiece(context: chunk.context, result: reply))
        if let corruption { throw corruption }
        return nil
    }
}
