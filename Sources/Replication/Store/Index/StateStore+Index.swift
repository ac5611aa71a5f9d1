package import Journal
import Raft
package import Verification

/// The store's index files, and the next one while that is written.
struct Indexing: Sendable {
    var locator = RecordLocator()
    var rewrite: IndexRewrite?
    /// Records whose entries in the new file will be out of date from the start.
    var supersededSinceRewrite = OrdinalSet()
    var nextNumber: UInt64 = 1

    mutating func supersede(_ ordinal: UInt64) {
        locator.supersede(ordinal)
        if rewrite != nil { _ = supersededSinceRewrite.insert(ordinal) }
    }
}

extension StateStore {
    // MARK: Lookups

    /// The names of the index files in use, oldest first.
    package var indexFiles: [String] { indexing.locator.files.map(\.name) }
    package var indexFilters: [HashFilter] { indexing.locator.files.map(\.filter) }
    package var indexEntries: Int { indexing.locator.files.reduce(0) { $0 + $1.count } }

    /// Whether an index file has the records of a data file.
    package func isCovered(_ handle: Int) -> Bool { indexing.locator.source(of: handle) != nil }

    package func indexFile(covering handle: Int) -> String? {
        indexing.locator.source(of: handle).map { indexing.locator.files[$0.file].name }
    }

    /// Begins a lookup of a hash, or of all hashes.
    package func lookup(of hash: UInt64?) -> IndexLookup {
        IndexLookup(of: hash, in: indexing.locator.files)
    }

    /// The current entries that a lookup in the present files has found.
    package func places(of lookup: IndexLookup) -> [(place: RecordPlace, isOpen: Bool)] {
        lookup.found.compactMap { entry, file in
            indexing.locator.handle(of: entry, in: file).map {
                (place(of: entry.listed, in: $0), entry.listed.isOpen)
            }
        }
    }

    /// Gives the machine those entries, unless an index file has been written since the lookup began.
    ///
    /// - Returns: the records that it did not know.
    package func finish(_ lookup: IndexLookup, into machine: inout StateMachine) -> [(
        place: RecordPlace, isOpen: Bool
    )] {
        guard lookup.files.last?.name == indexing.locator.files.last?.name else { return [] }
        let found = places(of: lookup).filter { machine.adopt($0.place) }
        if let hash = lookup.hash { machine.finishLookup(of: hash) }
        return found
    }

    /// Whether the index file has a record as the newest version; the machine may not know it.
    package func isIndexed(_ entry: FooterEntry, at position: Int, in handle: Int) -> Bool {
        indexing.locator.isCurrent(entry.ordinal, at: position, in: handle)
    }

    /// Moves a record that is about to be compacted from the index file into memory.
    ///
    /// Its entry must not count any more: a lookup would bring a dropped record back, in a file that is about to go.
    package mutating func takeOver(
        _ entry: FooterEntry,
        at position: Int,
        in handle: Int,
        into machine: inout StateMachine
    ) {
        guard isIndexed(entry, at: position, in: handle) else { return }
        indexing.supersede(entry.ordinal)
        machine.adopt(place(of: entry, in: handle))
    }

    /// A record has a newer durable version than the one that an index file may list.
    package mutating func superseded(ordinal: UInt64) { indexing.supersede(ordinal) }

    // MARK: Scrubbing

    /// The read that follows another in a walk through all index files; nil at the end.
    package func indexPages(after last: DiskRead?, atMost count: Int) -> DiskRead? {
        for file in indexing.locator.files where file.name >= last?.file ?? "" {
            let offset = last.map { $0.file == file.name ? $0.offset + $0.count : 0 } ?? 0
            if let read = file.read(from: offset / file.pageSize, atMost: count) { return read }
        }
        return nil
    }

    package func verifyIndexPages(_ bytes: [UInt8], of read: DiskRead) throws(JournalError) {
        try indexing.locator.files.first { $0.name == read.file }?.forEachEntry(in: bytes, of: read)
        { _ in }
    }

    // MARK: Rewriting

    /// Oldest first.
    var uncoveredRuns: [Run] { order.filter { !isCovered($0) }.compactMap { held[$0]?.run } }

    /// `lookups` is the machine's count of them.
    package func isRewriteDue(_ policy: IndexPolicy, lookups: Int) -> Bool {
        uncoveredRuns.reduce(lookups) { $0 + $1.records } >= policy.minRecords
    }

    /// Begins an index file of the newest checkpoint, whose records must all be settled.
    ///
    /// Never during a compaction: its output would be uncovered, yet could be older than a covered version.
    package mutating func beginRewrite(_ policy: IndexPolicy, _ hash: AttemptHash) {
        beginRewrite(adding: uncoveredRuns[...], policy, hash)
    }

    /// Begins to rewrite an index file without its entries of removed data files; returns false if none is due.
    ///
    /// It adds no data file: each index file keeps to one period, so that a day's compactions touch few of them.
    package mutating func beginPurge(_ policy: IndexPolicy, _ hash: AttemptHash) -> Bool {
        let (locator, now) = (indexing.locator, checkpointTime?.milliseconds ?? 0)
        let due = locator.files.indices.first {
            now >= locator.files[$0].checkpoint.time + policy.staleSeconds * 1000
                && locator.hasStaleEntries($0)
        }
        guard let due else { return false }
        beginRewrite(adding: [], replacing: [due], policy, hash)
        indexing.supersededSinceRewrite = locator.superseded
        return true
    }

    mutating func beginRewrite(
        adding runs: ArraySlice<Run>,
        _ policy: IndexPolicy,
        _ hash: AttemptHash
    ) {
        let sizes = zip(indexing.locator.files, indexing.locator.handles).map { file, handles in
            min(file.count, handles.reduce(0) { $0 + ($1.flatMap(run)?.records ?? 0) })
        }
        let merged = policy.filesToMerge(sizes, adding: runs.reduce(0) { $0 + $1.records })
        beginRewrite(adding: runs, replacing: merged, policy, hash)
    }

    private mutating func beginRewrite(
        adding runs: ArraySlice<Run>,
        replacing files: [Int],
        _ policy: IndexPolicy,
        _ hash: AttemptHash
    ) {
        guard indexing.rewrite == nil, let manifest else {
            fatalError("invariant broken: two index rewrites at once, or one without a checkpoint")
        }
        indexing.supersededSinceRewrite = OrdinalSet()
        indexing.rewrite = IndexRewrite(
            number: indexing.nextNumber,
            old: indexing.locator.files,
            replacing: files,
            adding: Set(runs.map(\.sequence)),
            liveBytes: order.map(liveBytes),
            of: manifest,
            hash: hash,
            policy: policy,
            pieceSize: pieceSize
        )
        indexing.nextNumber += 1
    }

    package var isRewritingIndex: Bool { indexing.rewrite != nil }
    package var rewriteRead: DiskRead? { indexing.rewrite?.wanted }

    /// - Returns: whether more can be done at once.
    package mutating func stepRewrite() -> Bool { indexing.rewrite?.step() ?? false }

    package mutating func continueRewrite(with bytes: [UInt8], of read: DiskRead)
        throws(JournalError)
    {
        try indexing.rewrite?.take(bytes, of: read)
    }

    /// The old index files stay in use.
    package mutating func abandonRewrite() {
        if let rewrite = indexing.rewrite.take() { remove(rewrite.file.name) }
    }

    /// Puts a completely written file into use; the machine has to `useIndexFiles` before anything else happens.
    mutating func finishRewrite() -> Progress {
        guard let rewrite = indexing.rewrite.take() else { return .wrote }
        for name in indexFiles where !rewrite.kept.contains(where: { $0.name == name }) {
            remove(name)
        }
        use(rewrite.kept + [rewrite.file], superseded: indexing.supersededSinceRewrite)
        return .indexed
    }

    mutating func use(_ files: [IndexFile], superseded: OrdinalSet = OrdinalSet()) {
        var current: [UInt64: Int] = [:]
        for handle in order { current[held[handle]?.run.sequence ?? 0] = handle }
        indexing.locator = RecordLocator(files, current: current, superseded: superseded)
    }
}
