import Journal
import Raft
import Verification

/// Merges an index file and the record indexes of further data files into a new index file, in slices.
///
/// It goes by the files alone, so the result is what a start without an index file would find.
struct IndexRewrite: Sendable {
    private static let entriesPerStep = 8192
    private static let bucketEntries = 256

    private var writer: IndexFileWriter
    private let old: IndexFile?
    /// The new position of each source of the old file; nil if it has been removed.
    private let renumbered: [UInt16?]
    private let pagesPerRead: Int
    private var nextPage = 0
    /// The data files still to be added, oldest first, and their positions among the sources.
    private var inputs: [(run: Run, source: Int)]
    private var list: FooterScan?
    private var position = 0
    /// The records that have been added; their other versions are older.
    private var seen = OrdinalSet()
    /// Added entries by the top bits of their hashes, so that each sort is short.
    private var buckets: [[IndexEntry]]
    private var nextBucket = 0
    /// The sorted entries in hand, and how many of them are written.
    private var (added, addedAt): ([IndexEntry], Int) = ([], 0)
    private var (kept, keptAt): ([IndexEntry], Int) = ([], 0)

    /// The new file covers what `old` covers, and the data files of `manifest` with the sequences in `adding`.
    init(
        number: UInt64,
        old: IndexFile?,
        adding: Set<UInt64>,
        of manifest: Manifest,
        hash: AttemptHash,
        policy: IndexPolicy,
        pieceSize: Int
    ) {
        let wereCovered = Set(old?.sources.filter { $0.firstBit != nil }.map(\.sequence) ?? [])
        var (bits, sources) = (0, [IndexFile.Source]())
        var positions: [UInt64: UInt16] = [:]
        inputs = []
        for run in manifest.runs {
            var source = IndexFile.Source(sequence: run.sequence, checksum: run.footerChecksum)
            if adding.contains(run.sequence) { inputs.append((run, sources.count)) }
            if adding.contains(run.sequence) || wereCovered.contains(run.sequence) {
                source.firstBit = bits
                bits += run.records
            }
            positions[run.sequence] = UInt16(sources.count)
            sources.append(source)
        }
        let records = inputs.reduce(0) { $0 + $1.run.records }
        let limit = min(bits, (old?.count ?? 0) + records)
        writer = IndexFileWriter(
            IndexFile(
                name: IndexName.file(number),
                hash: hash,
                checkpoint: (
                    manifest.entry.index.number, manifest.time.milliseconds, manifest.nextRun
                ),
                pageEntries: policy.pageEntries,
                sources: sources,
                filter: HashFilter(size: (limit * policy.filterBits + 63) / 64),
                live: [UInt64](repeating: 0, count: (bits + 63) / 64)
            ),
            limit: limit,
            pieceSize: pieceSize
        )
        self.old = old
        renumbered = old?.sources.map { positions[$0.sequence] } ?? []
        pagesPerRead = policy.pagesPerRead
        buckets = [[IndexEntry]](repeating: [], count: records / Self.bucketEntries + 1)
    }

    var file: IndexFile { writer.file }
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
        guard inputs.isEmpty, keptAt == kept.count, let old, nextPage < old.fences.count
        else { return nil }
        return old.read(nextPage..<min(nextPage + pagesPerRead, old.fences.count))
    }

    mutating func take(_ bytes: [UInt8], of read: DiskRead) throws(JournalError) {
        guard list == nil, let old else { return try list?.take(bytes) ?? () }
        kept.removeAll(keepingCapacity: true)
        keptAt = 0
        try old.forEachEntry(in: bytes, of: read) { offset in
            var entry = IndexEntry(bytes, at: offset)
            guard let source = renumbered[Int(entry.source)], !seen.contains(entry.ordinal)
            else { return }
            entry.source = source
            kept.append(entry)
        }
        nextPage += read.count / old.pageSize
    }

    /// Does a slice of the work; returns false if it has to wait for the disk.
    mutating func step() -> Bool {
        guard wanted == nil, writer.wantsEntries else { return false }
        if let entries = list?.entries {
            for entry in entries[position...].prefix(Self.entriesPerStep) { add(entry) }
            if position == entries.count { finishInput() }
        } else if let input {
            list = FooterScan(input)
        } else {
            merge()
        }
        return true
    }

    private mutating func merge() {
        let hasPages = nextPage < old?.fences.count ?? 0
        for _ in 0..<Self.entriesPerStep {
            while addedAt == added.count, nextBucket < buckets.count {
                (added, addedAt) = (buckets[nextBucket].sorted { $0.hash < $1.hash }, 0)
                buckets[nextBucket] = []
                nextBucket += 1
            }
            let (hasAdded, hasKept) = (addedAt < added.count, keptAt < kept.count)
            if hasKept, !hasAdded || kept[keptAt].hash <= added[addedAt].hash {
                writer.append(kept[keptAt])
                keptAt += 1
            } else if !hasKept, hasPages {
                return
            } else if hasAdded {
                writer.append(added[addedAt])
                addedAt += 1
            } else {
                return writer.seal()
            }
        }
    }
}
