/// What the state machine knows of attempts that are not in memory, and of those that need not be.
struct Paging: Sendable {
    /// Attempts changed since the newest checkpoint began, by position.
    var dirty: [UInt32] = []
    /// The checkpoint under way, if one is.
    var freezing = Freezing()
    var isFreezing = false
    /// What the newest durable checkpoint keeps of the past: a restart begins there, so that what was
    /// forgotten since must not be lost yet.
    var checkpointed = Retention()
    /// While runs are merged: what was kept when that began.
    var merging: Retention?
    /// What is kept of the past on the disk.
    var durable: Retention { merging ?? checkpointed }
    /// Clean decided attempts in memory, and what they cost.
    var cachedCount = 0
    var cachedBytes = 0
    var memoryUse = MemoryUse()
    /// Where the clock's hand stands.
    var hand = 0
    /// Counts calls of `evict`; some thousand a second, which 32 bits would hold for weeks.
    var turn: UInt64 = 1
    /// Hashes of attempts that somebody waits for: their records are not evicted.
    var held: [UInt64: Int] = [:]
    var loads: UInt64 = 0
    var evictions: UInt64 = 0
}

/// Whether an attempt can be asked for.
package enum Presence: Hashable, Sendable {
    case resident
    /// No attempt has this ID.
    case absent
    /// Records that may be its are to be loaded first.
    case unloaded
}

extension StateMachine {
    // MARK: Looking up

    /// Where an attempt is in memory; it may be forgotten.
    func position(of id: AttemptID) -> Int? { positions.position(of: id, hash(id), in: attempts) }

    /// Where an attempt stands in memory, for a change; `nil` if there is none with this ID.
    mutating func find(_ id: AttemptID) -> Int? {
        if let position = position(of: id) { return use(position) }
        invariant(
            !mayNeedLoads || !hasUnloaded(attempt: hash(id)),
            "entry \(appliedIndex.number) applied before its load"
        )
        return nil
    }

    private mutating func use(_ position: Int) -> Int? {
        attempts.residences[position].isReferenced = true
        guard attempts[position].verdict != nil else { return position }
        if attempts.read(position, retention.isForgotten) { return nil }
        if attempts.read(position, retention.isCompact), !attempts[position].isCompact {
            // The checkpoint under way may be of a time when it was not.
            if attempts.residences[position].freeze == .waiting { encodeEarly(position) }
            attempts[position].dropDetails()
        }
        return position
    }

    /// Shows an attempt as the state has it.
    func look<Result>(_ id: AttemptID, _ body: (AttemptRecord) -> Result) -> Result? {
        guard let position = position(of: id) else {
            invariant(
                !mayNeedLoads || !hasUnloaded(attempt: hash(id)),
                "\(id) is read before it is loaded"
            )
            return nil
        }
        return attempts.read(position) { record in
            if retention.isForgotten(record) { return nil }
            guard retention.isCompact(record), !record.isCompact else { return body(record) }
            var compact = record
            compact.dropDetails()
            return body(compact)
        }
    }

    private func peek<Result>(
        _ id: AttemptID,
        _ indexed: [RecordPlace],
        _ read: (RecordPlace) -> AttemptRecord?,
        _ body: (AttemptRecord) -> Result
    ) -> Result? {
        var places = indexed
        unloaded(hash(id), into: &places)
        for place in places where !place.isLookup && !place.isIndex {
            guard var record = read(place), record.id == id,
                !retention.isForgotten(record)
            else { continue }
            if retention.isCompact(record) { record.dropDetails() }
            return body(record)
        }
        return nil
    }

    private func decode(_ bytes: [UInt8]) -> AttemptRecord? {
        do {
            return try AttemptRecord(decoding: bytes[...], flows: flowList)
        } catch {
            fatalError("invariant broken: a record that was read does not decode: \(error)")
        }
    }

    /// An attempt that need not be in memory: for checkers, which may read at once.
    ///
    /// `indexed` is what a lookup in the index file would add.
    package func attempt(
        _ id: AttemptID,
        indexed: [RecordPlace] = [],
        version: (RecordPlace) -> UInt64,
        reading read: (RecordPlace) -> [UInt8],
        remembering known: inout CanonicalRecords
    ) -> AttemptView? {
        if position(of: id) != nil { return attempt(id) }
        return peek(
            id,
            indexed,
            { place in decoded(at: place, version, read, &known).value },
            restores.view
        )
    }

    /// The timeline of an attempt that need not be in memory.
    package func timeline(
        _ id: AttemptID,
        indexed: [RecordPlace] = [],
        reading read: (RecordPlace) -> [UInt8]
    ) -> [TimelineEntry]? {
        if position(of: id) != nil { return timeline(id) }
        return peek(id, indexed, { decode(read($0)) }, { $0.timeline })
    }

    /// The record of an attempt in memory, as a run would hold it; takes a walk through all that are.
    package func residentRecord(ordinal: UInt64) -> [UInt8]? {
        guard ordinal < RecordPlace.indexOrdinalBit else {
            var bytes: [UInt8]?
            index.forEachResident { if $0.ordinal == ordinal { bytes = $0.bytes } }
            return bytes
        }
        let position = (0..<attempts.end).first {
            attempts[$0].ordinal == ordinal && !attempts.residences[$0].isFree
        }
        guard let position else { return nil }
        var bytes: [UInt8] = []
        attempts[position].encode(into: &bytes)
        return bytes
    }

    /// An encoded record without its details; `nil` if the bytes are not those of a decided attempt of this state.
    package func compactForm(of bytes: ArraySlice<UInt8>) -> [UInt8]? {
        guard var record = try? AttemptRecord(decoding: bytes, flows: flowList),
            record.verdict != nil
        else { return nil }
        record.dropDetails()
        var compact: [UInt8] = []
        record.encode(into: &compact)
        return compact
    }

    // MARK: Loading

    /// Whether an attempt can be asked for; counts as a use of it.
    package mutating func presence(of id: AttemptID) -> Presence {
        if let position = position(of: id) {
            attempts.residences[position].isReferenced = true
            return attempts.read(position, retention.isForgotten) ? .absent : .resident
        }
        return mayNeedLoads && hasUnloaded(attempt: hash(id)) ? .unloaded : .absent
    }

    /// The records to be loaded before an attempt is asked for.
    package func unloaded(_ id: AttemptID, into places: inout [RecordPlace]) {
        guard mayNeedLoads, position(of: id) == nil else { return }
        unloaded(hash(id), into: &places)
    }

    /// The records to be loaded before an encoded command can be applied; ask again once they are, as they may name more.
    package func unloaded(forCommand payload: [UInt8], into places: inout [RecordPlace]) {
        if let erasure = Command.erasure(in: payload) {
            return unloaded(for: erasure, into: &places)
        }
        unloadedIndex(forCommand: payload, into: &places)
        guard mayNeedLoads else { return }
        if let id = Command.attemptID(in: payload) {
            let hash = self.hash(id)
            guard hasUnloaded(attempt: hash), positions.position(of: id, hash, in: attempts) == nil
            else { return }
            unloaded(hash, into: &places)
        } else if Command.isRepeats(payload), let command = try? Command(decoding: payload),
            case .repeats(let batch) = command
        {
            for item in batch.items { unloaded(item.attempt, into: &places) }
        }
    }

    private func unloaded(_ hash: UInt64, into places: inout [RecordPlace]) {
        settled.forEach(hash) { word in
            if word & RecordLocation.residentBit == 0 {
                places.append(RecordPlace(hash: hash, location: RecordLocation(word: word)))
            }
        }
        if indexFile.needsLookup(hash) { places.append(.lookup(hash)) }
    }

    /// Whether a record is still where a load was begun from, and not in memory.
    package func wants(_ place: RecordPlace) -> Bool {
        if place.isLookup { return indexFile.needsLookup(place.hash) }
        return place.isIndex ? index.isUnloaded(place) : settled.holdsUnloaded(place)
    }

    /// Takes a record into memory.
    ///
    /// Nothing happens if it is there already, or was moved since the load began: whoever needs it
    /// looks again.
    ///
    /// - Parameters:
    ///   - bytes: the record, as it was encoded.
    ///   - place: where it was read.
    /// - Throws: `CommandDecodeError` if the bytes are not a record of that place.
    package mutating func load(
        _ bytes: ArraySlice<UInt8>,
        from place: RecordPlace
    ) throws(CommandDecodeError) {
        guard !place.isIndex else { return try loadIndex(bytes, from: place) }
        guard settled.holdsUnloaded(place) else { return }
        let record = try AttemptRecord(decoding: bytes, flows: flowList)
        guard hash(record.id) == place.hash else { throw .invalid(field: "attempt") }
        // A forgotten one may have a successor by the same name. Two that are not forgotten are two states
        // in one, after something changed the state behind its back.
        if !retention.isForgotten(record), let other = position(of: record.id),
            !retention.isForgotten(attempts[other])
        {
            throw .invalid(field: "attempt")
        }
        guard !paging.durable.isForgotten(record) else {
            _ = settled.removeUnloaded(place)
            return
        }
        paging.loads += 1
        // One that is forgotten since is held, but no lookup finds it.
        let isForgotten = retention.isForgotten(record)
        let position = isForgotten ? attempts.append(record) : insert(record)
        attempts.residences[position].isDetached = isForgotten
        _ = settled.setResident(place, at: position)
        attempts.residences[position].location = place.location
        attempts.residences[position].keptUntil = paging.turn + 2
        if record.state == .open {
            deadlines.set(record.deadline, of: position)
            attempts.openOrder.insert(position, ordinal: record.ordinal)
            trackDial(of: position)
            measure(position)
        } else {
            cache(position)
        }
    }

    /// Puts a record in memory, in the place of a forgotten one if there is one.
    mutating func insert(_ record: consuming AttemptRecord) -> Int {
        let hash = self.hash(record.id)
        if let old = positions.position(of: record.id, hash, in: attempts) {
            invariant(retention.isForgotten(attempts[old]), "\(attempts[old].id) is held twice")
            attempts.residences[old].isDetached = true
            positions.remove(hash, at: old)
        }
        let position = attempts.append(record)
        positions.insert(hash, at: position)
        return position
    }

    // MARK: Changes and the cache

    /// A record is about to change: the checkpoint under way takes it as it is, and the next one will
    /// take what becomes of it.
    mutating func willChange(_ position: Int) {
        if attempts.residences[position].freeze == .waiting { encodeEarly(position) }
        guard !attempts.residences[position].isDirty else { return }
        attempts.residences[position].isDirty = true
        paging.dirty.append(UInt32(position))
        uncache(position)
        if attempts[position].verdict != nil {
            paging.memoryUse.addRewritten(bytes: attempts.read(position) { $0.memoryCost })
        }
    }

    /// Positions of what has changed since they were taken last, for a machine that makes no checkpoints.
    mutating func takeChanged() -> [Int] {
        let changed = paging.dirty.map { Int($0) }
        paging.dirty.removeAll(keepingCapacity: true)
        for position in changed { attempts.residences[position].isDirty = false }
        return changed
    }

    /// A decided record whose newest version is durable may be evicted from now on.
    mutating func cache(_ position: Int) {
        guard !attempts.residences[position].isCached else { return }
        let cost = attempts[position].memoryCost
        attempts.residences[position].isCached = true
        attempts.residences[position].cost = UInt32(clamping: cost)
        paging.cachedCount += 1
        paging.cachedBytes += cost
    }

    private mutating func uncache(_ position: Int) {
        guard attempts.residences[position].isCached else { return }
        attempts.residences[position].isCached = false
        paging.cachedCount -= 1
        paging.cachedBytes -= Int(attempts.residences[position].cost)
    }

    /// Gives memory back: clean decided records, those not asked for lately first (clock).
    ///
    /// Once a turn. What was loaded in this turn or the last stays, so that whoever waited for it
    /// finds it.
    ///
    /// - Parameters:
    ///   - limit: cost of the records that may stay, in bytes.
    ///   - maxSteps: places looked at, at most.
    /// - Returns: whether more is to be evicted.
    @discardableResult
    package mutating func evict(keeping limit: Int, maxSteps: Int = 512) -> Bool {
        paging.turn += 1
        let hasMore = index.evict(
            keeping: limit / 8,
            maxSteps: maxSteps,
            turn: paging.turn,
            held: paging.held
        )
        let limit = limit - min(index.cachedBytes, limit / 8)
        // The first time round takes the marks of use away, the second one evicts.
        var steps = min(maxSteps, 2 * attempts.end)
        var isOfUse = false
        while paging.cachedBytes > limit, steps > 0 {
            steps -= 1
            paging.hand = paging.hand + 1 < attempts.end ? paging.hand + 1 : 0
            let residence = attempts.residences[paging.hand]
            guard residence.isCached, residence.keptUntil < paging.turn else { continue }
            if residence.isReferenced {
                attempts.residences[paging.hand].isReferenced = false
                isOfUse = true
                continue
            }
            if !paging.held.isEmpty, paging.held[hash(attempts[paging.hand].id)] != nil { continue }
            evict(paging.hand)
            isOfUse = true
        }
        // Where nothing may go now, asking again at once is in vain.
        return hasMore || paging.cachedBytes > limit && isOfUse
    }

    /// Lets go of a record in memory that is forgotten.
    mutating func evictForgotten(_ position: Int) {
        invariant(
            retention.isForgotten(attempts[position]),
            "\(attempts[position].id) is dropped and not forgotten"
        )
        evict(position)
    }

    private mutating func evict(_ position: Int) {
        let residence = attempts.residences[position]
        guard let location = residence.location, !residence.isDirty, residence.freeze == .none
        else {
            fatalError("invariant broken: \(attempts[position].id) evicted before it is durable")
        }
        let id = attempts[position].id
        let hash = self.hash(id)
        uncache(position)
        let isGone = paging.durable.isForgotten(attempts[position])
        positions.remove(hash, at: position)
        let isKnown =
            isGone
            ? settled.removeResident(hash, at: position)
            : settled.setUnloaded(hash, position, at: location)
        invariant(isKnown, "\(id) evicted, and its place is not in the index")
        attempts.remove(at: position)
        paging.evictions += 1
    }

    // MARK: Sizes

    /// Attempts in memory.
    package var residentCount: Int { attempts.count }
    /// Attempts with a record in the state store; an estimate once there is an index file.
    package var settledCount: Int { max(0, settled.count + indexFile.attempts) }
    /// Where all settled attempts lie that are not in memory; for checkers.
    package var unloadedPlaces: [RecordPlace] {
        var places: [RecordPlace] = []
        settled.forEachUnloaded { places.append($0) }
        index.forEachUnloaded { places.append($0) }
        return places
    }
    /// Slots that a search in the index of settled attempts walks over, on average; takes a walk through
    /// all of it.
    package var meanIndexWalk: Double { settled.meanWalk }
    /// Attempts changed since the newest checkpoint began.
    package var dirtyCount: Int { paging.dirty.count }
    /// Records of all kinds that the next checkpoint writes.
    package var dirtyRecordCount: Int { paging.dirty.count + index.dirtyCount }
    /// Whether an entry may need a record from the disk.
    package var mayNeedLoads: Bool {
        indexFile.isInUse || !settled.isEmpty || index.unloadedCount > 0
    }
    /// Whether a record may be missing from the index in memory for a good reason.
    package var mayHaveDropped: Bool { !retention.keepsAll || index.hasDropped }
    /// Index records ever created.
    package var indexRecordCount: UInt64 { index.created }
    /// Cost of what may be evicted, in bytes.
    package var cachedBytes: Int { paging.cachedBytes + index.cachedBytes }
    package var loadCount: UInt64 { paging.loads }
    package var evictionCount: UInt64 { paging.evictions }
}
