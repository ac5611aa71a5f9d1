package import Journal
import Raft
package import Verification

/// The store's index file, and its successor while that is written.
struct Indexing: Sendable {
    var locator: RecordLocator?
    var rewrite: IndexRewrite?
    /// Records whose entries in the new file will be out of date from the start.
    var supersededSinceRewrite = OrdinalSet()
    var nextNumber: UInt64 = 1

    mutating func supersede(_ ordinal: UInt64) {
        locator?.supersede(ordinal)
        if rewrite != nil { _ = supersededSinceRewrite.insert(ordinal) }
    }
}

extension StateStore {
    // MARK: Lookups

    /// The name of the index file in use, and the number of its entries.
    package var indexFile: (name: String, records: Int)? {
        indexing.locator.map { ($0.file.name, $0.file.count) }
    }

    /// Whether the index file has the records of a data file.
    package func isCovered(_ handle: Int) -> Bool { indexing.locator?.source(of: handle) != nil }

    /// The read of the pages that may have a hash, or of all pages.
    package func lookup(of hash: UInt64?) -> DiskRead {
        guard let file = indexing.locator?.file else {
            fatalError("invariant broken: a lookup without an index file")
        }
        return file.read(hash.map(file.pages) ?? file.fences.indices)
    }

    /// The current entries in the pages that a lookup has read.
    package func places(of hash: UInt64?, in bytes: [UInt8], of read: DiskRead) throws(JournalError)
        -> [(place: RecordPlace, isOpen: Bool)]
    {
        let entries = try indexing.locator?.entries(of: hash, in: bytes, of: read) ?? []
        return entries.map { (place(of: $0.entry, in: $0.handle), $0.entry.isOpen) }
    }

    /// Gives the machine those entries, unless the index file has been replaced since the read began.
    ///
    /// - Returns: the records that it did not know.
    package func finishLookup(
        of hash: UInt64,
        in bytes: [UInt8],
        of read: DiskRead,
        into machine: inout StateMachine
    ) throws(JournalError) -> [(place: RecordPlace, isOpen: Bool)] {
        guard indexing.locator?.file.name == read.file else { return [] }
        let found = try places(of: hash, in: bytes, of: read).filter { machine.adopt($0.place) }
        machine.finishLookup(of: hash)
        return found
    }

    /// Whether the index file has a record as the newest version; the machine may not know it.
    package func isIndexed(_ entry: FooterEntry, at position: Int, in handle: Int) -> Bool {
        indexing.locator?.isCurrent(entry.ordinal, at: position, in: handle) == true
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

    // MARK: Rewriting

    /// Oldest first.
    var uncoveredRuns: [Run] { order.filter { !isCovered($0) }.compactMap { held[$0]?.run } }

    func rewriteThreshold(_ policy: IndexPolicy) -> Int {
        max(policy.minRecords, (indexFile?.records ?? 0) / 128)
    }

    /// `lookups` is the machine's count of them.
    package func isRewriteDue(_ policy: IndexPolicy, lookups: Int) -> Bool {
        if let locator = indexing.locator, locator.hasStaleEntries, let now = checkpointTime,
            now.milliseconds >= locator.file.checkpoint.time + policy.staleSeconds * 1000
        {
            return true
        }
        return uncoveredRuns.reduce(lookups) { $0 + $1.records } >= rewriteThreshold(policy)
    }

    /// Begins an index file of the newest checkpoint, whose records must all be settled.
    ///
    /// Never during a compaction: its output would be uncovered, yet could be older than a covered version.
    package mutating func beginRewrite(_ policy: IndexPolicy, _ hash: AttemptHash) {
        beginRewrite(adding: uncoveredRuns[...], policy, hash)
    }

    mutating func beginRewrite(
        adding runs: ArraySlice<Run>,
        _ policy: IndexPolicy,
        _ hash: AttemptHash
    ) {
        guard indexing.rewrite == nil, let manifest else {
            fatalError("invariant broken: two index rewrites at once, or one without a checkpoint")
        }
        indexing.supersededSinceRewrite = OrdinalSet()
        indexing.rewrite = IndexRewrite(
            number: indexing.nextNumber,
            old: indexing.locator?.file,
            adding: Set(runs.map(\.sequence)),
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

    /// The old index file stays in use.
    package mutating func abandonRewrite() {
        if let rewrite = indexing.rewrite.take() { remove(rewrite.file.name) }
    }

    /// Puts a completely written file into use; the machine has to `useIndexFile` before anything else happens.
    mutating func finishRewrite() -> Progress {
        guard let file = indexing.rewrite.take()?.file else { return .wrote }
        if let old = indexFile { remove(old.name) }
        use(file, superseded: indexing.supersededSinceRewrite)
        return .indexed
    }

    mutating func use(_ file: IndexFile, superseded: OrdinalSet = OrdinalSet()) {
        var current: [UInt64: Int] = [:]
        for handle in order { current[held[handle]?.run.sequence ?? 0] = handle }
        indexing.locator = RecordLocator(file, current: current, superseded: superseded)
    }

    /// The Bloom filter of the index file in use.
    package var indexFilter: HashFilter? { indexing.locator?.file.filter }
}
