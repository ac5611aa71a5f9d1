import Journal
import Raft
import Store

/// How far this node's download of a snapshot has come.
package struct SnapshotProgress: Hashable, Sendable {
    package let bytes: Int
    package let totalBytes: Int
    /// At the rate so far; `nil` until a chunk has arrived.
    package var secondsLeft: Int?
}

/// One attempt of `SnapshotInstaller`: its progress, and the disk batches that it needs.
///
/// Nothing counts until the manifest replaces this node's, in one step. A process that ends earlier
/// leaves data files that no manifest names, and the next process resumes with them.
struct SnapshotDownload {
    enum Phase {
        case manifest(bytes: [UInt8])
        /// The missing files are being created.
        case room
        /// `offset` bytes of the run at this position have arrived.
        case run(Int, offset: Int)
        case publishing
    }

    /// The number of every batch; the store counts its own from 1.
    static let batchNumber: UInt64 = 1 << 63

    let source: NodeID
    var phase = Phase.manifest(bytes: [])
    /// The source's runs, and its manifest with this node's ID and run numbers.
    var theirs: [Run] = []
    var ours: Manifest?
    /// Names the new manifest until it is published; an abandoned attempt's may be in the way.
    var temporary = ""
    var askedAt: Instant
    /// Bytes requested of the manifest.
    var asked = 0
    var ahead = ReadAhead()
    /// When the first run was due, and the bytes that earlier attempts had left.
    var start: (at: Instant, bytes: Int)?
    /// Consecutive requests without a response.
    var unanswered = 0
    /// Verifies the current run; `nil` if that is accepted despite corruption.
    var scan: RunScan?
    /// Positions of the complete runs, and of those accepted despite corruption.
    var here: Set<Int> = []
    var unsound: Set<Int> = []
    /// A run that an earlier attempt fetched in part.
    var rest: (at: Int, run: FetchedRun)?
    /// The disk has a list of the runs, with the progress of each.
    var isListed = false
    /// This attempt has set `LogJournal.keepsPlaces`.
    var keepsPlaces = false
    var hasProgressed = false
    /// The batch that waits for the disk.
    var batch: DiskBatch?
    var isWriting = false

    /// The chunk to request; `nil` while the disk has work.
    var wanted: (file: String, offset: Int)? {
        guard batch == nil, !isWriting else { return nil }
        switch phase {
        case .manifest(let bytes): return (RunName.manifest, bytes.count)
        case .run(let at, let offset): return (theirs[at].file, offset)
        case .room, .publishing: return nil
        }
    }

    var runs: [Run] { ours?.runs ?? [] }

    var receivedBytes: Int {
        let partial = if case .run(_, let offset) = phase { offset } else { 0 }
        return here.reduce(partial + (rest?.run.count ?? 0)) { $0 + theirs[$1].bytes }
    }

    func progress(at now: Instant) -> SnapshotProgress? {
        guard let start else { return nil }
        let total = theirs.reduce(0) { $0 + $1.bytes }
        var progress = SnapshotProgress(bytes: receivedBytes, totalBytes: total)
        if progress.bytes > start.bytes {
            let shareLeft = Double(total - progress.bytes) / Double(progress.bytes - start.bytes)
            progress.secondsLeft = Int(
                (Duration.nanoseconds(now.nanoseconds(since: start.at)) * shareLeft).components
                    .seconds
            )
        }
        return progress
    }

    /// The runs that have no file yet.
    var uncreated: [Run] {
        runs.indices.filter { !here.contains($0) && rest?.at != $0 }.map { runs[$0] }
    }

    private func part(_ at: Int, count: Int, _ scan: RunScan?, _ id: DirectoryID?) -> FetchedRun {
        FetchedRun(
            source: source,
            directory: id,
            theirs: theirs[at],
            ours: runs[at],
            count: count,
            scan: scan
        )
    }

    private mutating func queue(_ operations: [DiskOperation]) {
        batch = DiskBatch(number: SnapshotDownload.batchNumber, operations: operations)
    }

    /// Creates the missing files at full size, and checks that `reserve` bytes remain.
    ///
    /// Both states must fit until the new one is published, and so must the log segment that the
    /// restart begins. This fails at once; a disk that filled chunk by chunk would starve the log.
    mutating func allocate(reserve: Int, _ directory: DirectoryID?) {
        phase = .room
        var operations: [DiskOperation] = []
        if here.count < runs.count {
            let parts = runs.indices.map { at in
                let rest = rest?.at == at ? rest?.run : nil
                let count = here.contains(at) ? runs[at].bytes : rest?.count ?? 0
                return part(at, count: count, rest?.scan, directory)
            }
            // First, so that no earlier list describes the new files.
            operations += FetchFile.replacement(parts, temporary: temporary)
            isListed = true
        }
        operations += uncreated.map { .create(file: $0.file, size: $0.bytes) }
        queue(operations + [.create(file: temporary, size: reserve), .remove(file: temporary)])
    }

    mutating func write(_ chunk: [UInt8], at offset: Int, ofRun at: Int) {
        let (run, end) = (runs[at], offset + chunk.count)
        var bytes = chunk
        run.renumber(&bytes, at: offset)
        var operations: [DiskOperation] = [
            .write(file: run.file, offset: offset, bytes: bytes), .sync(file: run.file),
        ]
        if end == run.bytes { operations.append(.syncDirectory) }
        // An unverified or corrupt run is never resumed.
        if isListed, let scan {
            let part = part(at, count: end, scan, nil)
            operations += FetchFile.progress(part, at: at, of: runs.count, piece: bytes.count)
        }
        queue(operations)
        phase = .run(at, offset: end)
    }

    /// Moves to the next incomplete run, or publishes the manifest.
    mutating func advance() {
        guard let ours else { return }
        guard let at = ours.runs.indices.first(where: { !here.contains($0) }) else {
            phase = .publishing
            return queue([
                .create(file: temporary, size: 0),
                .write(file: temporary, offset: 0, bytes: ours.fileContent),
                .sync(file: temporary),
                .rename(from: temporary, to: RunName.manifest),
                .syncDirectory,
            ])
        }
        phase = .run(at, offset: 0)
        guard let rest, rest.at == at else { return }
        phase = .run(at, offset: rest.run.count)
        scan = rest.run.scan
        self.rest = nil
    }

    /// Hands the files that the next attempt can use to `fetched`, and removes the others.
    func salvage(
        keepsPart: Bool,
        _ directory: DirectoryID?,
        into fetched: inout FetchedRuns,
        _ store: inout StateStore,
        at now: Instant
    ) {
        var parts = [FetchedRun?](repeating: nil, count: runs.count)
        for at in here.subtracting(unsound) {
            parts[at] = part(at, count: theirs[at].bytes, nil, directory)
        }
        if let (at, run) = rest { parts[at] = part(at, count: run.count, run.scan, directory) }
        switch phase {
        // A queued chunk has been scanned, but is not on the disk.
        case .run(let at, let offset)
        where offset > 0 && keepsPart && batch == nil && !unsound.contains(at):
            parts[at] = part(at, count: offset, scan, directory)
        // After a failed publication the disk may have the new manifest, which needs every file.
        case .publishing where !keepsPart: return
        default: break
        }
        for at in runs.indices where parts[at] == nil { store.remove(runs[at].file) }
        fetched.keep(parts.compactMap { $0 }, hasProgressed: hasProgressed, at: now)
    }
}
