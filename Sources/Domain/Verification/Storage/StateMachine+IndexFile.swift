/// Knows for which hashes the index file may have entries that the tables in memory lack.
struct IndexFileGuard: Sendable {
    /// One for each index file.
    private var filters: [HashFilter] = []
    /// Hashes whose entries have been copied into memory.
    private var checked = SettledIndex()
    /// An estimate of the attempts that only the index file lists.
    var attempts = 0

    var isInUse: Bool { !filters.isEmpty }
    var checkedCount: Int { checked.count }

    func needsLookup(_ hash: UInt64) -> Bool {
        guard filters.contains(where: { $0.mayContain(hash) }) else { return false }
        var isChecked = false
        checked.forEachResident(hash) { _ in isChecked = true }
        return !isChecked
    }

    mutating func check(_ hash: UInt64) {
        if needsLookup(hash) { checked.insertResident(hash, at: 0) }
    }

    mutating func uncheck(_ hash: UInt64) { _ = checked.removeResident(hash, at: 0) }

    /// Memory holds everything about a hash that needed no lookup, so requests that hold one need none afterwards.
    mutating func use(_ filters: [HashFilter], held: some Sequence<UInt64>) {
        let complete = held.filter { !needsLookup($0) }
        (self.filters, checked) = (filters, SettledIndex())
        for hash in complete { check(hash) }
    }
}

/// The tables in memory locate recent records; the index file locates the others.
extension StateMachine {
    /// The number of parts in which `releasePlaces` works.
    package var placeParts: Int { settled.isSplit || index.isSplit ? 256 : 1 }

    /// From now on, a hash that a filter matches counts as unloaded until it has been looked up.
    package mutating func useIndexFiles(_ filters: [HashFilter], addingAttempts count: Int = 0) {
        indexFile.use(filters, held: paging.held.keys)
        indexFile.attempts += count
    }

    /// Copies a current entry of the index file into memory.
    ///
    /// - Returns: false if it is there already.
    @discardableResult
    package mutating func adopt(_ place: RecordPlace) -> Bool {
        guard !isNewest(place) else { return false }
        self.place(place)
        if !place.isIndex { indexFile.attempts -= 1 }
        return true
    }

    /// All current entries of the index file with this hash have been adopted.
    package mutating func finishLookup(of hash: UInt64) { indexFile.check(hash) }

    /// Lookups since the index file was replaced; each takes memory until the next time.
    package var lookupCount: Int { indexFile.checkedCount }

    /// Forgets where unloaded records are, if the index file knows it.
    package mutating func releasePlaces(part: Int, isCovered: (RecordLocation) -> Bool) {
        let (held, parts) = (paging.held, placeParts)
        func isReleased(_ place: RecordPlace) -> Bool {
            isCovered(place.location) && (held.isEmpty || held[place.hash] == nil)
        }
        let ofAttempts = settled.removeUnloaded(part: part, of: parts, isReleased)
        let ofOthers = index.removeUnloaded(part: part, of: parts, isReleased)
        indexFile.attempts += ofAttempts.count
        for hash in ofAttempts + ofOthers { indexFile.uncheck(hash) }
    }

    func hasUnloaded(attempt hash: UInt64) -> Bool {
        settled.hasUnloaded(hash) || indexFile.needsLookup(hash)
    }

    func hasUnloaded(indexRecord hash: UInt64) -> Bool {
        index.hasUnloaded(hash) || indexFile.needsLookup(hash)
    }

    func unloaded(indexRecord hash: UInt64, into places: inout [RecordPlace]) {
        index.unloaded(hash, into: &places)
        if indexFile.needsLookup(hash) { places.append(.lookup(hash)) }
    }
}
