import Journal
import Raft
import Store
import Verification

/// Rewrites the index file in slices, then frees the memory that the new file makes needless.
///
/// It never runs beside a compaction.
struct IndexUpkeep {
    private enum Phase {
        case idle
        case rewriting
        case releasing(part: Int)
        /// The file cannot be read: it is being removed, and the node restarts to rebuild it.
        case discarding
    }

    private var phase = Phase.idle
    private var read: DiskRead?
    private var nextLookAt: Instant?
    /// Rewrites in a row that could not read the old file.
    private var failures = 0

    var isUnderWay: Bool { if case .idle = phase { false } else { true } }
    var isDiscarding: Bool { if case .discarding = phase { true } else { false } }

    func isTimeToLook(at now: Instant) -> Bool { !isUnderWay && now >= nextLookAt ?? now }

    /// Begins a rewrite if one is due.
    mutating func look(
        _ store: inout StateStore,
        _ machine: borrowing StateMachine,
        _ policy: IndexPolicy,
        at now: Instant
    ) {
        nextLookAt = now.advanced(by: policy.pause)
        guard store.isRewriteDue(policy, lookups: machine.lookupCount) else { return }
        store.beginRewrite(policy, machine.hash)
        phase = .rewriting
    }

    /// Does a slice of the work; returns whether more can be done at once.
    mutating func step(
        _ store: inout StateStore,
        _ machine: inout StateMachine,
        _ policy: IndexPolicy,
        at now: Instant,
        issue: (DiskRead) -> DiskRead
    ) -> Bool {
        switch phase {
        case .idle, .discarding: return false
        case .rewriting:
            let hasWorked = store.stepRewrite()
            if read == nil { read = store.rewriteRead.map(issue) }
            return hasWorked && read == nil
        case .releasing(let part):
            machine.releasePlaces(part: part) { store.isCovered($0.run) }
            phase = part + 1 < machine.placeParts ? .releasing(part: part + 1) : .idle
            nextLookAt = now.advanced(by: policy.pause)
            return true
        }
    }

    /// - Throws: if the read failed or returned corrupt bytes; the caller abandons the rewrite.
    mutating func take(
        _ result: Result<[UInt8], DiskError>,
        of done: DiskRead,
        _ store: inout StateStore
    ) throws {
        guard read == done else { return }
        read = nil
        try store.continueRewrite(with: result.get(), of: done)
    }

    /// The store has put the new file into use.
    mutating func finish(_ store: borrowing StateStore, _ machine: inout StateMachine) {
        if let filter = store.indexFilter { machine.useIndexFile(filter) }
        (phase, failures) = (.releasing(part: 0), 0)
    }

    /// Gives up the rewrite under way, if there is one.
    mutating func abandon(_ store: inout StateStore, until retry: Instant) {
        guard case .rewriting = phase else { return }
        store.abandonRewrite()
        (phase, read, nextLookAt) = (.idle, nil, retry)
    }

    /// Counts a failed read of the index file; returns whether they are too many to be transient.
    mutating func noteFailure(limit: Int) -> Bool {
        failures += 1
        return failures >= limit
    }

    mutating func discard(_ store: inout StateStore) {
        store.abandonRewrite()
        if let file = store.indexFile { store.remove(file.name) }
        (phase, read) = (.discarding, nil)
    }
}
