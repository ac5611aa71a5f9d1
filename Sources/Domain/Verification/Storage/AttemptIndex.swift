/// Where attempts in memory are in the slab, by ID.
///
/// It keeps only hashes, and the slab has the IDs: a dictionary would hash and compare each ID again as it grows.
struct AttemptIndex: Sendable {
    private var slots = PositionIndex()

    func position(of id: AttemptID, _ hash: UInt64, in slab: borrowing AttemptSlab) -> Int? {
        var found: Int?
        slots.forEach(hash) { if slab[$0].id == id { found = $0 } }
        return found
    }

    func position(of id: ArraySlice<UInt8>, _ hash: UInt64, in slab: borrowing AttemptSlab) -> Int?
    {
        var found: Int?
        slots.forEach(hash) { if slab[$0].id.text.utf8.elementsEqual(id) { found = $0 } }
        return found
    }

    mutating func insert(_ hash: UInt64, at position: Int) {
        slots.insert(hash, at: position)
    }

    /// Does nothing if the attempt at that position is not in the index.
    mutating func remove(_ hash: UInt64, at position: Int) {
        slots.remove(hash, at: position)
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
    var share = MemoryUse.Share()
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
    var openOrder = OpenOrder()
    /// Places, free ones included.
    var end: Int { records.count }
    var count: Int { end - free.count }

    subscript(position: Int) -> AttemptRecord {
        @inline(__always) _read { yield records[position] }
        @inline(__always) _modify { yield &records[position] }
    }

    /// Use it to call a method of a record on a hot path: the subscript would copy the record for that.
    @inline(__always)
    func read<Result>(_ position: Int, _ body: (AttemptRecord) -> Result) -> Result {
        records.read(position, body)
    }

    /// - Returns: the record's position.
    mutating func append(_ record: consuming AttemptRecord) -> Int {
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
