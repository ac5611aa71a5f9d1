import Journal
import Raft
import Verification

/// Merges some index files and the record indexes of further data files into a new index file, in slices.
///
/// It goes by the files alone, so the result is what a start without an index file would find.
struct IndexRewrite: Sendable {
    /// The entries of an index file that is being replaced.
    private struct Cursor {
        /// Its position in `old`.
        let file: Int
        /// The new position of each of its sources; nil if that has been removed.
        let renumbered: [UInt16?]
        var next: DiskRead?
        /// The entries in hand, the lowest hash last.
        var entries: [IndexEntry] = []
    }

    private static let entriesPerStep = 4096
    private static let bucketEntries = 256

    /// The index files that stay in use.
    let kept: [IndexFile]
    private var writer: IndexFileWriter
    private let old: [IndexFile]
    private var cursors: [Cursor] = []
    private let pagesPerRead: Int
    /// The record count of each of the new file's sources.
    private let recordCounts: [Int]
    /// The data files still to be added, oldest first, and their positions among the sources.
    private var inputs: [(run: Run, source: Int)]
    private var list: FooterScan?
    private var position = 0
    /// The records that have been added; their other versions are older.
    private var seen = OrdinalSet()
    /// Added entries by the top bits of their hashes, so that each sort is short.
    private var buckets: [[IndexEntry]]
    private var nextBucket = 0
    /// The added entries in hand, the lowest hash last.
    private var added: [IndexEntry] = []

    /// Covers what the files of `old` at the positions `replacing` cover, and the data files in `adding`.
    ///
    /// `liveBytes` has a number for each data file.
    init(
        number: UInt64,
        old: [IndexFile],
        replacing: [Int],
        adding: Set<UInt64>,
        liveBytes: [Int],
        of manifest: Manifest,
        hash: AttemptHash,
        policy: IndexPolicy,
        pieceSize: Int
    ) {
        let wereCovered = Set(
            replacing.flatMap { old[$0].sources }.filter { $0.firstBit != nil }.map(\.sequence)
        )
        var (bits, sources) = (0, [IndexFile.Source]())
        var positions: [UInt64: UInt16] = [:]
        inputs = []
        for run in manifest.runs {
            var source = IndexFile.Source(sequence: run.sequence, checksum: run.footerChecksum)
            if adding.contains(run.sequence) { inputs.append((run, sources.count)) }
            if adding.contains(run.sequence) || wereCovered.contains(run.sequence) {
                source.firstBit = bits
                bits += run.records
            } else {
                source.liveBytes = max(0, liveBytes[sources.count])
            }
            positions[run.sequence] = UInt16(sources.count)
            sources.append(source)
        }
        let records = inputs.reduce(0) { $0 + $1.run.records }
        let limit = min(bits, replacing.reduce(records) { $0 + old[$1].count })
        kept = old.indices.filter { !replacing.contains($0) }.map { old[$0] }
        writer = IndexFileWriter(
            IndexFile(
                name: IndexName.file(number),
                hash: hash,
                checkpoint: (
                    manifest.entry.index.number, manifest.time.milliseconds, manifest.nextRun
                ),
                pageEntries: policy.pageEntries,
                sources: sources,
                filter: HashFilter(size: (max(limit, 1) * policy.filterBits + 63) / 64),
                live: [UInt64](repeating: 0, count: (bits + 63) / 64),
                predecessors: kept.map { (IndexName.number(of: $0.name) ?? 0, $0.salt) }
            ),
            limit: limit,
            pieceSize: pieceSize
        )
        self.old = old
        pagesPerRead = policy.pagesPerRead
        recordCounts = manifest.runs.map(\.records)
        buckets = [[IndexEntry]](repeating: [], count: records / Self.bucketEntries + 1)
        for at in replacing {
            let renumbered = old[at].sources.map {
                $0.firstBit == nil ? nil : positions[$0.sequence]
            }
            guard renumbered.contains(where: { $0 != nil }) else { continue }
            let first = old[at].read(from: 0, atMost: pagesPerRead)
            cursors.append(Cursor(file: at, renumbered: renumbered, next: first))
        }
    }

    var file: IndexFile { writer.file }
    private var checkpoint: LogIndex { LogIndex(writer.file.checkpoint.index) }
    var isDone: Bool { writer.isDone }
    mutating func nextOperations() -> [DiskOperation]? { writer.nextOperations() }

    // MARK: Adding data files

    /// The data file whose records are to be added now: the newest first, so that the newest version counts.
    var input: Run? { inputs.last?.run }

    /// Adds the next record of `input`.
    mutating func add(_ entry: FooterEntry) {
        defer { position += 1 }
        guard seen.insert(entry.ordinal), let source = inputs.last?.source else { return }
        let bucket = Int(entry.hash.multipliedFullWidth(by: UInt64(buckets.count)).high)
        if buckets[bucket].isEmpty { buckets[bucket].reserveCapacity(Self.bucketEntries * 9 / 8) }
        buckets[bucket].append(IndexEntry(entry, position: position, source: source))
    }

    mutating func finishInput() {
        inputs.removeLast()
        (list, position) = (nil, 0)
    }

    // MARK: Stepping

    /// The read that the next step waits for.
    var wanted: DiskRead? {
        if let list {
            return list.next.map {
                DiskRead(number: 0, file: list.run.file, offset: $0.offset, count: $0.count)
            }
        }
        return inputs.isEmpty ? cursors.first { $0.entries.isEmpty && $0.next != nil }?.next : nil
    }

    mutating func take(_ bytes: [UInt8], of read: DiskRead) throws(JournalError) {
        guard let at = cursors.firstIndex(where: { $0.next?.file == read.file }) else {
            return try list?.take(bytes) ?? ()
        }
        let (cursor, file) = (cursors[at], old[cursors[at].file])
        var entries: [IndexEntry] = []
        entries.reserveCapacity(bytes.count / IndexEntry.size)
        try file.forEachEntry(in: bytes, of: read) { offset throws(JournalError) in
            var entry = IndexEntry(bytes, at: offset)
            guard let source = cursor.renumbered[Int(entry.source)], !seen.contains(entry.ordinal),
                !old.overrides(entry.ordinal, after: cursor.file)
            else { return }
            guard entry.position < recordCounts[Int(source)] else {
                throw file.invalidEntryError(at: read.offset + offset)
            }
            entry.source = source
            entries.append(entry)
        }
        entries.reverse()
        cursors[at].entries = entries
        cursors[at].next = file.read(
            from: (read.offset + read.count) / file.pageSize,
            atMost: pagesPerRead
        )
    }

    /// Does a slice of the work; returns false if it has to wait for the disk.
    mutating func step() -> Bool {
        guard wanted == nil, writer.wantsEntries else { return false }
        if let entries = list?.entries {
            for entry in entries[position...].prefix(Self.entriesPerStep) { add(entry) }
            if position == entries.count { finishInput() }
        } else if let input {
            list = FooterScan(input, asOf: checkpoint)
        } else {
            merge()
        }
        return true
    }

    private mutating func merge() {
        for _ in 0..<Self.entriesPerStep {
            while added.isEmpty, nextBucket < buckets.count {
                added = buckets[nextBucket].sorted { $0.hash > $1.hash }
                buckets[nextBucket] = []
                nextBucket += 1
            }
            var (lowest, from): (UInt64, Int?) = (added.last?.hash ?? .max, nil)
            for at in cursors.indices {
                if let hash = cursors[at].entries.last?.hash {
                    if hash <= lowest { (lowest, from) = (hash, at) }
                } else if cursors[at].next != nil {
                    return
                }
            }
            let entry = if let from { cursors[from].entries.popLast() } else { added.popLast() }
            guard let entry else { return writer.seal() }
            writer.append(entry)
        }
    }
}
