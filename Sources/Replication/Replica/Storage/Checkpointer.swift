import Journal
import Raft
import Store
import Verification

/// Writes the records that have changed to a new checkpoint, one slice per loop iteration.
///
/// It owns the checkpoint in progress, and knows when the next one is due: after enough changes,
/// after the daily upkeep or a cut of retention, or on request. The node decides whether one may start.
struct Checkpointer {
    private enum Phase: Equatable {
        case idle
        case encoding
        /// All records are encoded; the disk has yet to finish.
        case writing
        /// The checkpoint is durable, and the state machine learns where its records are.
        case relocating(next: Int)
    }

    private let settings: ReplicaConfiguration.StateSettings
    private var phase = Phase.idle
    /// The last entry that the checkpoint includes.
    private var entry = EntryID.zero
    /// In file order.
    private var written: [WrittenRecord] = []
    private var retryAt: Instant?
    private var isRequested = false
    /// The size of the entries applied since the newest checkpoint started.
    private(set) var appliedBytes: Int
    /// Forces passing by address; see `RaftNode.place`.
    private let place: (any Sendable)? = nil

    init(_ settings: ReplicaConfiguration.StateSettings, appliedBytes: Int) {
        self.settings = settings
        self.appliedBytes = appliedBytes
    }

    var isRunning: Bool { phase != .idle }
    var isRelocating: Bool { if case .relocating = phase { true } else { false } }

    // MARK: Scheduling

    mutating func applied(bytes: Int) { appliedBytes += bytes }

    /// Makes a checkpoint due, however little has changed.
    mutating func request() { isRequested = true }

    mutating func backOff(at now: Instant) { retryAt = now.advanced(by: settings.retryAfter) }

    func isBackingOff(at now: Instant) -> Bool { now < retryAt ?? now }

    func isDue(_ store: StateStore, _ machine: borrowing StateMachine) -> Bool {
        guard machine.appliedIndex.number > store.checkpointEntry?.index.number ?? 0 else {
            return false
        }
        return isRequested || isDueForUpkeep(store, machine) || machine.hasShorterRetention
            || appliedBytes >= settings.checkpointBytes
            || machine.dirtyCount >= settings.checkpointAttempts
            || machine.memoryUse.rewrittenBytes >= settings.checkpointRewrittenBytes
    }

    /// Whether stored attempts change faster than the running checkpoint frees their memory.
    ///
    /// The node then holds back its own changes of such attempts. It never does so without a running checkpoint,
    /// since a full disk or a state comparison may keep one from starting.
    func isBehind(_ machine: borrowing StateMachine) -> Bool {
        isRunning && machine.memoryUse.rewrittenBytes >= settings.checkpointRewrittenBytes
    }

    /// Whether the node must apply no more entries until the running checkpoint has ended.
    ///
    /// Other nodes' late callbacks arrive at those nodes' pace, or all at once after an outage. The wait always ends: the
    /// checkpoint succeeds or fails without further entries, unless it waits for a log that cannot be written.
    func isOverrun(_ machine: borrowing StateMachine, _ raft: borrowing RaftNode) -> Bool {
        isRunning && machine.memoryUse.rewrittenBytes / 2 >= settings.checkpointRewrittenBytes
            && mayPublish(raft)
    }

    func isDueForUpkeep(_ store: borrowing StateStore, _ machine: borrowing StateMachine) -> Bool {
        store.checkpointTime?.milliseconds ?? 0 < machine.upkeep.last.milliseconds
    }

    // MARK: Writing

    /// Starts a checkpoint at the last applied entry.
    ///
    /// A diagnostic copy preserves a diverged state for inspection, and is never loaded.
    mutating func start(
        _ store: inout StateStore,
        _ machine: inout StateMachine,
        _ raft: borrowing RaftNode,
        asDiagnosticCopy: Bool
    ) {
        let index = LogIndex(machine.appliedIndex.number)
        guard let term = raft.term(at: index) else {
            fatalError("invariant broken: entry \(index) was applied and is not in the log")
        }
        entry = EntryID(term: term, index: index)
        (phase, isRequested, appliedBytes) = (.encoding, false, 0)
        written.reserveCapacity(machine.dirtyRecordCount)
        let terms = raft.terms(through: index)
        store.beginCheckpoint(of: &machine, at: entry, terms: terms, asEvidence: asDiagnosticCopy)
    }

    /// Does a slice of the work; returns whether more can be done at once.
    mutating func step(_ store: inout StateStore, _ machine: inout StateMachine) -> Bool {
        // With the usual slices, a backlog of entries would fill the memory faster than this frees it.
        let slices = isBehind(machine) ? 4 : 1
        switch phase {
        case .idle, .writing: return false
        case .encoding:
            guard store.wantsRecords else { return false }
            let isComplete = machine.encodeCheckpoint(maxBytes: slices * settings.encodedPerTurn)
            store.write(machine.takeEncoded(), into: &written)
            if isComplete {
                store.sealCheckpoint()
                phase = .writing
            }
        case .relocating(let next):
            let end = min(next + slices * settings.settledPerTurn, written.count)
            store.settle(written[next..<end], in: &machine)
            phase = .relocating(next: end)
            if end == written.count {
                machine.endCheckpoint()
                (phase, written) = (.idle, [])
            }
        }
        return true
    }

    /// A node can apply an entry before its own log has it, and a restart needs both.
    func mayPublish(_ raft: borrowing RaftNode) -> Bool {
        raft.durableIndex >= entry.index && raft.term(at: entry.index) == entry.term
    }

    /// The store has made the checkpoint durable.
    mutating func published(_ manifest: Manifest) -> Notice {
        phase = .relocating(next: 0)
        let runs = manifest.runs.count
        return .checkpointDone(manifest.entry.index, records: written.count, runs: runs)
    }

    /// Ends a failed checkpoint or a diagnostic copy; the next checkpoint writes its records again.
    mutating func abort(_ machine: inout StateMachine) {
        machine.abandonCheckpoint()
        (phase, written) = (.idle, [])
    }
}
