/// The index records: those in memory, and where the others are on disk.
///
/// They share data files with the attempts, but are simpler to page. A record is an immutable value, so a checkpoint just
/// keeps those that are replaced meanwhile, and none has to stay in memory.
struct IndexTable: Sendable {
    private struct Slot: Sendable {
        /// Nil if the slot is free.
        var record: IndexRecord?
        var hash: UInt64 = 0
        /// The hash of an erased record's key, under which its older version is found until the tombstone is durable.
        var formerHash: UInt64?
        /// Of its newest durable version.
        var location: RecordLocation?
        var keptUntil: UInt64 = 0
        var isDirty = false
        var isInCheckpoint = false

        var cachedBytes: Int { isDirty || isInCheckpoint ? 0 : record?.memoryCost ?? 0 }
    }

    /// Records ever created; part of the replicated state.
    var created: UInt64 = 0
    var erasedCalls = ErasedCalls()
    /// What may be evicted.
    private(set) var cachedBytes = 0
    /// Whether compaction has removed a record since the start.
    private(set) var hasDropped = false
    private(set) var unloadedCount = 0
    private var slots = ChunkedArray<Slot>()
    private var free: [Int] = []
    /// Records from their creation on, until the index file takes over.
    private var places = SettledIndex()
    private var dirty: [Int] = []
    private var checkpoint: [Int] = []
    /// Records of the checkpoint that have been replaced since it began.
    private var replaced: [Int: IndexRecord] = [:]
    private var encodedCount = 0
    private var hand = 0

    var dirtyCount: Int { dirty.count }
    var isSplit: Bool { places.isSplit }

    /// Changes a slot and keeps the cache's size in step.
    private mutating func update(_ position: Int, _ change: (inout Slot) -> Void) {
        cachedBytes -= slots[position].cachedBytes
        change(&slots[position])
        cachedBytes += slots[position].cachedBytes
    }

    private mutating func allocate() -> Int {
        if let position = free.popLast() { return position }
        slots.append(Slot())
        return slots.count - 1
    }

    // MARK: Reading and writing

    private func position(of key: IndexKey, _ hash: UInt64, _ retention: Retention) -> Int? {
        var found: Int?
        places.forEachResident(hash) { position in
            guard let record = slots[position].record, record.has(key), !record.isExpired(retention)
            else { return }
            found = position
        }
        return found
    }

    /// Looks in memory only.
    func record(_ key: IndexKey, _ hash: UInt64, _ retention: Retention) -> IndexRecord? {
        position(of: key, hash, retention).flatMap { slots[$0].record }
    }

    /// Creates or replaces a record; all with its hash must be loaded.
    mutating func put(
        _ key: IndexKey,
        _ hash: UInt64,
        time: LogTime,
        value: [UInt8],
        _ retention: Retention
    ) {
        let known = position(of: key, hash, retention)
        let position = known ?? allocate()
        let old = slots[position].record
        let record = IndexRecord(
            key,
            number: old?.number ?? created,
            time: max(time, old?.time ?? time),
            value: value
        )
        if known == nil {
            created += 1
            places.insertResident(hash, at: position)
        }
        if slots[position].isInCheckpoint, !slots[position].isDirty { replaced[position] = old }
        markDirty(position)
        slots[position].record = record
        slots[position].hash = hash
    }

    /// Replaces a loaded record by a tombstone with the same number and time.
    mutating func erase(_ key: IndexKey, _ hash: AttemptHash, _ retention: Retention) {
        guard let position = position(of: key, hash(key), retention),
            let old = slots[position].record
        else { return }
        if slots[position].isInCheckpoint, !slots[position].isDirty { replaced[position] = old }
        markDirty(position)
        let tombstone = IndexKey.erased(old.number)
        slots[position].record = IndexRecord(
            tombstone,
            number: old.number,
            time: old.time,
            value: []
        )
        guard hash(tombstone) != slots[position].hash else { return }
        (slots[position].formerHash, slots[position].hash) = (slots[position].hash, hash(tombstone))
        places.insertResident(hash(tombstone), at: position)
    }

    private mutating func markDirty(_ position: Int) {
        guard !slots[position].isDirty else { return }
        update(position) { $0.isDirty = true }
        dirty.append(position)
    }

    func forEachResident(_ body: (IndexRecord) -> Void) {
        for position in 0..<slots.count { slots[position].record.map(body) }
    }

    // MARK: Loading and eviction

    func hasUnloaded(_ hash: UInt64) -> Bool { unloadedCount > 0 && places.hasUnloaded(hash) }
    func isUnloaded(_ place: RecordPlace) -> Bool { places.holdsUnloaded(place) }

    func unloaded(_ hash: UInt64, into found: inout [RecordPlace]) {
        places.forEach(hash) { word in
            guard word & RecordLocation.residentBit == 0 else { return }
            found.append(
                RecordPlace(hash: hash, location: RecordLocation(word: word), isIndex: true)
            )
        }
    }

    func forEachUnloaded(_ body: (RecordPlace) -> Void) {
        places.forEachUnloaded {
            body(RecordPlace(hash: $0.hash, location: $0.location, isIndex: true))
        }
    }

    mutating func reserve(_ count: Int) { places.reserve(count) }

    mutating func place(_ place: RecordPlace) {
        places.insertUnloaded(place)
        unloadedCount += 1
    }

    mutating func removeUnloaded(part: Int, of parts: Int, _ isRemoved: (RecordPlace) -> Bool)
        -> [UInt64]
    {
        let removed = places.removeUnloaded(part: part, of: parts, isRemoved)
        unloadedCount -= removed.count
        return removed
    }

    mutating func load(_ record: IndexRecord, from place: RecordPlace, keptUntil: UInt64) {
        let position = allocate()
        _ = places.setResident(place, at: position)
        unloadedCount -= 1
        update(position) {
            $0 = Slot(
                record: record,
                hash: place.hash,
                location: place.location,
                keptUntil: keptUntil
            )
        }
    }

    /// Evicts in slot order, except what was just loaded or is held.
    ///
    /// - Returns: whether more is to be evicted.
    mutating func evict(keeping limit: Int, maxSteps: Int, turn: UInt64, held: [UInt64: Int])
        -> Bool
    {
        var hasEvicted = false
        for _ in 0..<min(maxSteps, slots.count) {
            guard cachedBytes > limit else { return false }
            hand = hand + 1 < slots.count ? hand + 1 : 0
            guard slots[hand].cachedBytes > 0, slots[hand].keptUntil < turn,
                let location = slots[hand].location,
                held.isEmpty || held[slots[hand].hash] == nil
            else { continue }
            _ = places.setUnloaded(slots[hand].hash, hand, at: location)
            unloadedCount += 1
            release(hand)
            hasEvicted = true
        }
        return hasEvicted && cachedBytes > limit
    }

    private mutating func release(_ position: Int) {
        update(position) { $0 = Slot() }
        free.append(position)
    }

    // MARK: Checkpoints

    /// - Returns: the number of records that the checkpoint takes.
    mutating func beginCheckpoint() -> Int {
        (checkpoint, dirty) = (dirty, [])
        for position in checkpoint {
            slots[position].isDirty = false
            slots[position].isInCheckpoint = true
        }
        return checkpoint.count
    }

    /// Adds records of the checkpoint until `encoded` has `limit` bytes.
    ///
    /// - Returns: whether all are encoded.
    mutating func encodeCheckpoint(into encoded: inout EncodedRecords, limit: Int) -> Bool {
        while encodedCount < checkpoint.count {
            guard encoded.bytes.count < limit else { return false }
            let position = checkpoint[encodedCount]
            guard let record = replaced[position] ?? slots[position].record else {
                fatalError("invariant broken: an index record of a checkpoint is gone")
            }
            encodedCount += 1
            encoded.bytes.append(contentsOf: record.bytes)
            encoded.items.append(
                EncodedRecords.Item(
                    position: UInt32(position),
                    hash: (record.kind == .erased ? nil : slots[position].formerHash)
                        ?? slots[position].hash,
                    ordinal: record.ordinal,
                    decidedAt: record.time,
                    isCompact: record.kind.isPage,
                    end: encoded.bytes.count
                )
            )
        }
        return true
    }

    /// - Returns: where the version before lies.
    mutating func settle(_ position: Int, hash: UInt64, at location: RecordLocation)
        -> RecordLocation?
    {
        if hash == slots[position].hash, let former = slots[position].formerHash.take() {
            _ = places.removeResident(former, at: position)
        }
        let old = slots[position].location
        update(position) { ($0.location, $0.isInCheckpoint) = (location, false) }
        return old
    }

    /// The records of a checkpoint that was not written belong to the next one.
    mutating func endCheckpoint(isAbandoned: Bool) {
        if isAbandoned {
            for position in checkpoint {
                markDirty(position)
                slots[position].isInCheckpoint = false
            }
        }
        (checkpoint, replaced, encodedCount) = ([], [:], 0)
    }

    // MARK: Compaction and repair

    private func resident(at place: RecordPlace) -> Int? {
        var found: Int?
        places.forEachResident(place.hash) {
            if slots[$0].location == place.location { found = $0 }
        }
        return found
    }

    func isNewest(_ place: RecordPlace) -> Bool { isUnloaded(place) || resident(at: place) != nil }

    mutating func writeAgain(_ place: RecordPlace) -> Bool {
        guard let position = resident(at: place) else { return false }
        if !slots[position].isInCheckpoint { markDirty(position) }
        return true
    }

    mutating func moved(_ place: RecordPlace, to location: RecordLocation) -> Bool {
        if places.move(place, to: location) { return true }
        guard let position = resident(at: place) else { return false }
        slots[position].location = location
        return true
    }

    /// - Returns: false if the record is about to be written again, so that its bytes must stay.
    mutating func dropped(_ place: RecordPlace) -> Bool {
        hasDropped = true
        if places.removeUnloaded(place) {
            unloadedCount -= 1
        } else if let position = resident(at: place) {
            guard slots[position].cachedBytes > 0 else { return false }
            _ = places.removeResident(place.hash, at: position)
            release(position)
        }
        return true
    }
}
