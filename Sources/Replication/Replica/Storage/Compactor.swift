import Journal
import Raft
import Store
import Verification

/// Copies the live records of some data files into a new one, one slice per loop iteration.
///
/// It owns the compaction in progress and its pace. While idle, it asks the store once a second
/// for files that are worth compacting. The node decides whether it may start, and handles its
/// failures. In `Store`, a data file is a `Run` and a compaction is a merge.
struct Compactor {
    enum Failure: Error {
        /// A read has failed, but may succeed later.
        case io(DiskError)
        /// The input with this handle is corrupt or unreadable.
        case corrupt(JournalError, file: Int)
        /// Memory and the data files contradict each other.
        case inconsistentState(String)
    }

    /// Each input goes through `readingIndex`, `selecting` and `copying`.
    private enum Phase {
        case idle
        case readingIndex(FooterScan)
        /// Finds the live records among the entries of the input's record index.
        case selecting([FooterEntry], next: Int)
        /// `next` is a position in `live`.
        case copying(next: Int)
        /// All records are copied; the disk has yet to finish.
        case writing
        /// The new file is durable, and the state machine learns where its records are.
        case relocating(next: Int)
    }

    private static let bytesPerRead = 128 * 1024
    private static let selectedPerStep = 1000

    private let settings: ReplicaConfiguration.StateSettings
    private var phase = Phase.idle
    /// Handles of data files, pinned in the store.
    private var inputs: [Int] = []
    private var inputBytes = 0
    /// The position of the current input, and its live records.
    private var current = 0
    private var live: [FooterEntry] = []
    private var liveBytes = 0
    private var moves: [(from: RecordPlace, to: RecordLocation)] = []
    /// The read in flight, and the positions in `live` that it covers.
    private var read: (number: UInt64, records: Range<Int>)?
    /// Set after a failed read, since the bad sector may hold only superseded records.
    private var readsSingleRecords = false
    private var nextPollAt: Instant?
    private var pace = BackgroundPace.compaction
    /// The state as of this entry decided what the newest compaction dropped.
    private(set) var compactedAt = LogIndex.zero
    /// Forces passing by address; see `RaftNode.place`.
    private let place: (any Sendable)? = nil

    init(_ settings: ReplicaConfiguration.StateSettings) { self.settings = settings }

    var isRunning: Bool { if case .idle = phase { false } else { true } }
    var isRelocating: Bool { if case .relocating = phase { true } else { false } }

    /// Whether it has yet to decide what to drop, and no read is in flight.
    var isInterruptible: Bool {
        switch phase {
        case .readingIndex, .selecting, .copying: read == nil
        case .idle, .writing, .relocating: false
        }
    }

    mutating func endBackoff() { nextPollAt = nil }

    /// Returns whether a compaction has started.
    mutating func startIfDue(
        _ store: inout StateStore,
        _ machine: inout StateMachine,
        needsSpace: Bool,
        at now: Instant
    ) -> Bool {
        guard now >= nextPollAt ?? now else { return false }
        nextPollAt = now.advanced(by: .seconds(1))
        let candidates = store.mergeCandidates(
            settings.merge,
            machine.durableRetention,
            needsSpace: needsSpace
        )
        guard !candidates.isEmpty, !store.hasObsolete else { return false }
        inputs = candidates
        let files = inputs.compactMap { store.run($0) }
        inputBytes = files.reduce(0) { $0 + $1.bytes }
        moves.reserveCapacity(files.reduce(0) { $0 + $1.records })
        store.beginMerge(inputs)
        machine.beginMerge()
        startInput(0, &store)
        return true
    }

    /// Does a slice of the work; returns whether more can be done at once.
    mutating func step(
        _ store: inout StateStore,
        _ machine: inout StateMachine,
        at now: Instant,
        issue: (DiskRead) -> DiskRead
    ) throws(Failure) -> Bool {
        guard read == nil else { return false }
        switch phase {
        case .idle, .writing: return false
        case .readingIndex(let scan):
            if let chunk = scan.next {
                let wanted = DiskRead(scan.run.file, at: chunk.offset, count: chunk.count)
                read = (issue(wanted).number, 0..<0)
                return false
            }
            // Growing by doubling would copy millions of entries in one step.
            live.reserveCapacity(scan.entries.count)
            phase = .selecting(scan.entries, next: 0)
        case .selecting(let entries, let next):
            guard select(entries, from: next, &store, &machine) else { return true }
            if let reason = missedRecords(store, machine) {
                abort(&store, &machine, at: now)
                throw .inconsistentState(reason)
            }
            phase = .copying(next: 0)
        case .copying(let next):
            guard store.wantsCopies else { return false }
            if next < live.count {
                let applied = LogIndex(machine.appliedIndex.number)
                // A few records cost too little to wait for.
                if live.count - next < 64 || pace.admits(applied: applied, at: now) {
                    readRecords(from: next, in: input(store), issue)
                }
                return false
            }
            startInput(current + 1, &store)
        case .relocating(let next): relocate(from: next, &store, &machine)
        }
        return true
    }

    /// Takes the result of a read that `step` has issued.
    mutating func take(
        _ result: Result<[UInt8], DiskError>,
        of done: DiskRead,
        _ store: inout StateStore,
        _ machine: inout StateMachine
    ) throws(Failure) {
        guard let (number, records) = read, number == done.number else { return }
        read = nil
        do {
            let bytes = try result.get()
            if try takeIndexChunk(bytes) { return }
            for entry in live[records] {
                let payload = try StateStore.payload(
                    of: entry,
                    in: bytes,
                    readAt: done.offset,
                    file: done.file
                )
                try copy(entry, payload, &store, &machine)
            }
            phase = .copying(next: records.upperBound)
        } catch let error as DiskError {
            guard case .copying = phase, !readsSingleRecords else {
                // A retry would copy everything before the bad sector again and again.
                throw error.isUnreadable
                    ? .corrupt(.disk(error), file: inputs[current]) : .io(error)
            }
            readsSingleRecords = true
        } catch let error as JournalError {
            throw .corrupt(error, file: inputs[current])
        } catch {
            throw .inconsistentState("\(error)")
        }
    }

    /// The store has made the new file durable; no entry after `lastChange` has changed the state.
    mutating func published(_ store: StateStore, lastChange: LogIndex) -> Notice {
        compactedAt = lastChange
        phase = .relocating(next: 0)
        let bytes = moves.first.flatMap { store.run($0.to.run)?.bytes } ?? 0
        return .merged(before: inputBytes, after: bytes)
    }

    /// Ends the compaction in progress, and backs off.
    ///
    /// The backoff is longer on a full disk, where each try takes the space that the log needs.
    mutating func abort(
        _ store: inout StateStore,
        _ machine: inout StateMachine,
        isDiskFull: Bool = false,
        at now: Instant
    ) {
        store.abandonMerge()
        finish(&store, &machine)
        nextPollAt = now.advanced(by: settings.retryAfter * (isDiskFull ? 12 : 1))
    }

    // MARK: Phases

    private func input(_ store: borrowing StateStore) -> Run {
        guard let file = store.run(inputs[current]) else {
            fatalError("invariant broken: an input of a compaction is not pinned")
        }
        return file
    }

    private mutating func startInput(_ position: Int, _ store: inout StateStore) {
        (current, live, liveBytes, readsSingleRecords) = (position, [], 0, false)
        if current < inputs.count {
            phase = .readingIndex(FooterScan(input(store), asOf: store.checkpointIndex))
        } else {
            store.sealMerge()
            phase = .writing
        }
    }

    /// Returns false if no record index is being read.
    ///
    /// Never call this inside a `switch` over `phase`: with a second reference, each chunk would
    /// copy the whole index.
    private mutating func takeIndexChunk(_ bytes: [UInt8]) throws(JournalError) -> Bool {
        guard case .readingIndex(var scan) = phase else { return false }
        phase = .idle
        defer { phase = .readingIndex(scan) }
        try scan.take(bytes)
        return true
    }

    /// Returns whether it has reached the last entry.
    private mutating func select(
        _ entries: [FooterEntry],
        from next: Int,
        _ store: inout StateStore,
        _ machine: inout StateMachine
    ) -> Bool {
        let end = min(next + Self.selectedPerStep, entries.count)
        let file = inputs[current]
        for (position, entry) in zip(next..., entries[next..<end]) {
            store.takeOver(entry, at: position, in: file, into: &machine)
            guard machine.isNewest(store.place(of: entry, in: file)) else { continue }
            live.append(entry)
            liveBytes += entry.length
        }
        phase = .selecting(entries, next: end)
        return end == entries.count
    }

    /// Compares the selection with the store's own count: no state hash would reveal the loss of
    /// an attempt that no entry touches any more.
    private func missedRecords(_ store: borrowing StateStore, _ machine: borrowing StateMachine)
        -> String?
    {
        let file = inputs[current]
        let missed = store.liveBytes(of: file) - liveBytes
        guard missed > 0, !machine.mayHaveDropped, !store.isCovered(file) else { return nil }
        return "\(input(store).file): the index in memory misses \(missed) bytes of records"
    }

    /// Reads as many live records as fit into one chunk.
    private mutating func readRecords(from next: Int, in run: Run, _ issue: (DiskRead) -> DiskRead)
    {
        let start = live[next].offset
        var last = next
        while last + 1 < live.count, !readsSingleRecords,
            live[last + 1].offset + live[last + 1].length - start <= Self.bytesPerRead
        {
            last += 1
        }
        let count = live[last].offset + live[last].length - start
        read = (issue(DiskRead(run.file, at: start, count: count)).number, next..<last + 1)
    }

    /// Writes what retention leaves of a record to the new file.
    private mutating func copy(
        _ entry: FooterEntry,
        _ payload: ArraySlice<UInt8>,
        _ store: inout StateStore,
        _ machine: inout StateMachine
    ) throws {
        let source = store.place(of: entry, in: inputs[current])
        var payload = payload
        var label = RecordLabel(
            hash: entry.hash,
            ordinal: entry.ordinal,
            decidedAt: nil,
            isCompact: false
        )
        switch try machine.copy(of: payload, at: source) {
        case .superseded: return
        case .forgotten(let decidedAt):
            guard !machine.dropped(source) else { return }
            label.decidedAt = decidedAt
        case .asItIs(let decidedAt, let isCompact):
            (label.decidedAt, label.isCompact) = (decidedAt, isCompact)
        case .compact(let remainder, let decidedAt):
            (label.decidedAt, label.isCompact) = (decidedAt, true)
            payload = remainder[...]
        }
        moves.append((source, store.copy(payload, label)))
    }

    private mutating func relocate(
        from next: Int,
        _ store: inout StateStore,
        _ machine: inout StateMachine
    ) {
        let end = min(next + settings.settledPerTurn, moves.count)
        for (from, to) in moves[next..<end] where machine.moved(from, to: to) { store.isLive(to) }
        phase = .relocating(next: end)
        guard end == moves.count else { return }
        finish(&store, &machine)
        store.releaseObsolete()
    }

    private mutating func finish(_ store: inout StateStore, _ machine: inout StateMachine) {
        machine.endMerge()
        for file in inputs { store.unpin(file) }
        (phase, inputs, live, moves, read) = (.idle, [], [], [], nil)
    }
}
