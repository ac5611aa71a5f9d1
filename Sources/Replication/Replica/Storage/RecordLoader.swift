import Journal
import Raft
import Store
import Verification

/// Reads evicted records back into memory, before an entry or a request needs them.
///
/// It owns the loads in flight and the requests that wait for them, and pins each awaited record
/// until it has been used. It runs before each entry is applied, when a request names an evicted
/// record, and once per loop iteration to prefetch. The node decides what a failed load means.
struct RecordLoader {
    typealias Load = LoadTable.Load
    typealias Waiter = LoadTable.Waiter

    struct Failure: Error {
        var load: Load
        var reason: String
        /// The bytes were read, but their checksum is wrong.
        var isCorrupt: Bool
    }

    private let prefetchLimit: Int
    private var loads = LoadTable()
    private var prefetchedThrough = LogIndex.zero
    /// The records that the last entry or key lacked; reused to save allocations.
    private var missing: [RecordPlace] = []
    /// Pinned records whose waiters were woken; the first `wokenEarlier` in the previous iteration.
    private var woken: [RecordKey] = []
    private var wokenEarlier = 0
    /// Forces passing by address; see `RaftNode.place`.
    private let place: (any Sendable)? = nil

    init(prefetchLimit: Int) { self.prefetchLimit = prefetchLimit }

    var isIdle: Bool { loads.isEmpty }
    var waiterCount: Int { loads.waiting }

    // MARK: Entries

    /// Returns whether the next entry can be applied; if not, loads and pins what it lacks.
    mutating func prepare(
        _ entry: Entry,
        _ store: inout StateStore,
        _ machine: inout StateMachine,
        issue: (DiskRead) -> DiskRead
    ) -> Bool {
        guard machine.mayNeedLoads, findMissing(for: entry, machine) else { return true }
        startMissing(&store, issue)
        loads.holdForEntry(missing, in: &machine)
        return false
    }

    mutating func entryApplied(_ machine: inout StateMachine) { loads.entryApplied(in: &machine) }

    /// Loads ahead for the unapplied entries of the log, so that applying seldom waits.
    mutating func prefetch(
        _ raft: borrowing RaftNode,
        _ store: inout StateStore,
        _ machine: borrowing StateMachine,
        issue: (DiskRead) -> DiskRead
    ) {
        let last = raft.lastIndex
        prefetchedThrough = max(min(prefetchedThrough, last), LogIndex(machine.appliedIndex.number))
        guard prefetchedThrough < last, loads.count < prefetchLimit else { return }
        for entry in raft.entries(from: prefetchedThrough.next, through: last, maxBytes: 1 << 18) {
            guard loads.count < prefetchLimit else { return }
            prefetchedThrough = entry.index
            if findMissing(for: entry, machine) { startMissing(&store, issue) }
        }
    }

    private mutating func findMissing(for entry: Entry, _ machine: borrowing StateMachine) -> Bool {
        guard entry.kind == .command else { return false }
        missing.removeAll(keepingCapacity: true)
        machine.unloaded(forCommand: entry.payload, into: &missing)
        return !missing.isEmpty
    }

    // MARK: Requests

    /// Loads a key's records; a waiter's key must be pinned with `StateMachine.hold`.
    mutating func load(
        _ key: RecordKey,
        for waiter: Waiter?,
        _ store: inout StateStore,
        _ machine: borrowing StateMachine,
        issue: (DiskRead) -> DiskRead
    ) {
        missing.removeAll(keepingCapacity: true)
        machine.unloaded(key, into: &missing)
        startMissing(&store, issue)
        // After the last load, the waiter finds the others in memory or waits again.
        if let waiter, let last = missing.last { loads.wait(waiter, for: last) }
    }

    mutating func wake(_ waiter: Waiter, isReady: Bool, into output: inout ReplicaOutput) {
        output.loaded.append(LoadCompletion(context: waiter.context, isReady: isReady))
        woken.append(waiter.key)
    }

    /// Unpins the records whose waiters have had a whole iteration to use them.
    mutating func endIteration(_ machine: inout StateMachine) {
        guard !woken.isEmpty else { return }
        for key in woken[..<wokenEarlier] { machine.release(key) }
        woken.removeFirst(wokenEarlier)
        wokenEarlier = woken.count
    }

    mutating func limitWaits(to end: Instant) { loads.endHolds(by: end) }

    /// Fails the waiters that have timed out; returns the failed loads that are due to `start` again.
    mutating func tick(at now: Instant, into output: inout ReplicaOutput) -> [Load] {
        for waiter in loads.expire(at: now) { wake(waiter, isReady: false, into: &output) }
        return loads.takeRetries(at: now)
    }

    // MARK: Reads

    /// Reads a record, or for a lookup the next page of the index files.
    mutating func start(
        _ place: RecordPlace,
        after previous: Load? = nil,
        _ store: inout StateStore,
        issue: (DiskRead) -> DiskRead
    ) {
        let lookup = place.isLookup ? previous?.lookup ?? store.lookup(of: place.hash) : nil
        let read = issue(lookup?.wanted ?? store.read(place.location, number: 0))
        if !place.isLookup { store.pin(place.location.run) }
        var load = Load(place: place, read: read, lookup: lookup, waiters: previous?.waiters ?? [])
        load.failures = previous?.failures ?? 0
        loads.begin(load)
    }

    /// Takes the result of a read; returns the waiters whose load has ended.
    mutating func take(
        _ result: Result<[UInt8], DiskError>,
        of read: DiskRead,
        _ store: inout StateStore,
        _ machine: inout StateMachine,
        issue: (DiskRead) -> DiskRead
    ) throws(Failure) -> [Waiter] {
        guard var load = loads.finish(read.number) else { return [] }
        if !load.place.isLookup { store.unpin(load.place.location.run) }
        do {
            let bytes = try result.get()
            try load.lookup?.take(bytes)
            guard let lookup = load.lookup else {
                try machine.load(StateStore.record(in: bytes, of: read), from: load.place)
                return load.waiters
            }
            guard lookup.wanted == nil else {
                start(load.place, after: load, &store, issue: issue)
                return []
            }
            // The records are read at once, since nobody would ask again for a prefetched entry.
            for (place, _) in store.finish(lookup, into: &machine) where !loads.isUnderWay(place) {
                start(place, &store, issue: issue)
            }
            return load.waiters
        } catch {
            // A compaction or an index rewrite may have moved it; the waiters then ask again.
            guard machine.wants(load.place),
                !load.place.isLookup || store.indexFiles.contains(read.file)
            else { return load.waiters }
            throw Failure(load: load, reason: "\(error)", isCorrupt: error is JournalError)
        }
    }

    /// Schedules another try; after the last one, fails the waiters and returns false.
    ///
    /// Failures do not count while the record is being repaired.
    mutating func retry(
        _ load: Load,
        isRepairing: Bool,
        at now: Instant,
        into output: inout ReplicaOutput
    ) -> Bool {
        var load = load
        if !isRepairing { load.failures += 1 }
        guard load.failures < ReplicaNode.maxLoadFailures else {
            for waiter in load.waiters { wake(waiter, isReady: false, into: &output) }
            return false
        }
        (load.lookup, load.retryAt) = (nil, now.advanced(by: ReplicaNode.housekeepingInterval))
        loads.begin(load)
        return true
    }

    private mutating func startMissing(_ store: inout StateStore, _ issue: (DiskRead) -> DiskRead) {
        for place in missing where !loads.isUnderWay(place) { start(place, &store, issue: issue) }
    }
}
