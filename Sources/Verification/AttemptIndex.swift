/// Where attempts in memory are in the slab, by ID.
///
/// Split into shards so that growing never rehashes more than a sliver of it at once. Only looked up,
/// so the order of hashing shows nowhere.
struct AttemptIndex: Sendable {
    private static let shardCount = 1024
    /// Up to so many attempts are in a single shard.
    private static let maxUnsplit = 1024
    private var shards: [[AttemptID: Int]] = [[:]]

    subscript(id: AttemptID) -> Int? { shards[shard(of: id)][id] }

    /// Puts an attempt in; one that is forgotten, but was still held, may have had the ID.
    mutating func set(_ id: AttemptID, at position: Int) {
        shards[shard(of: id)][id] = position
        guard shards.count == 1, shards[0].count > AttemptIndex.maxUnsplit else { return }
        let all = shards[0]
        shards = [[AttemptID: Int]](repeating: [:], count: AttemptIndex.shardCount)
        for (id, position) in all { set(id, at: position) }
    }

    mutating func remove(_ id: AttemptID) { shards[shard(of: id)][id] = nil }

    /// FNV-1a, 32 bits.
    private func shard(of id: AttemptID) -> Int {
        guard shards.count > 1 else { return 0 }
        var hash: UInt32 = 2_166_136_261
        for byte in id.text.utf8 { hash = (hash ^ UInt32(byte)) &* 16_777_619 }
        return Int(hash ^ (hash >> 16)) & (shards.count - 1)
    }
}

/// How an attempt in memory stands to the state store.
struct Residence: Sendable {
    enum Freeze: UInt8, Sendable {
        case none
        /// Belongs to the checkpoint under way, which has not encoded it yet.
        case waiting
        /// The checkpoint under way has it as it was when that began.
        case encoded
    }
    /// Where its newest durable version lies, if there is one.
    var location: RecordLocation?
    /// What its place in the cache is counted with while it is clean and decided.
    var cost: UInt32 = 0
    /// Not evicted before the state machine's clock of turns is beyond this.
    var keptUntil: UInt64 = 0
    var freeze = Freeze.none
    /// Changed since the newest checkpoint began.
    var isDirty = false
    /// Asked for since the clock's hand came by.
    var isReferenced = false
    var isFree = false
    /// Counted in the cache: decided, and all of it durable.
    var isCached = false
    /// Forgotten, and its ID taken by another: no lookup finds it.
    var isDetached = false
}

/// All attempts in memory, changed in place.
///
/// Places of evicted ones are used again.
struct AttemptSlab: Sendable {
    private var records = ChunkedArray<AttemptRecord>()
    var residences = ChunkedArray<Residence>()
    private var free: [Int] = []
    /// Places, free ones included.
    var end: Int { records.count }
    var count: Int { end - free.count }

    subscript(position: Int) -> AttemptRecord {
        _read { yield records[position] }
        _modify { yield &records[position] }
    }

    /// - Returns: the record's position.
    mutating func append(_ record: AttemptRecord) -> Int {
        if let position = free.popLast() {
            self[position] = record
            residences[position] = Residence()
            return position
        }
        records.append(record)
        residences.append(Residence())
        return end - 1
    }

    mutating func remove(at position: Int) {
        self[position] = AttemptRecord.placeholder
        residences[position] = Residence()
        residences[position].isFree = true
        free.append(position)
    }
}
