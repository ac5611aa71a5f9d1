import Journal
import Raft
import Store
import Verification

/// Writes an index file in slices, then frees the memory that the new file makes needless.
///
/// It never runs beside a compaction.
struct IndexUpkeep {
    private enum Phase {
        case idle
        case rewriting
        case releasing(part: Int)
        /// A file is corrupt: it is being removed, and the node restarts to rebuild it.
        case discarding
    }

    private var phase = Phase.idle
    private var read: DiskRead?
    private var nextLookAt: Instant?
    private var pace = BackgroundPace.index
    /// Purges and other rewrites take turns when both are due.
    private var hasPurged = false
    /// A purge resets the machine's count, but does not free what those lookups have left.
    private var earlierLookups = 0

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
        let isDue = store.isRewriteDue(policy, lookups: earlierLookups + machine.lookupCount)
        hasPurged = !(isDue && hasPurged) && store.beginPurge(policy, machine.hash)
        if isDue, !hasPurged { store.beginRewrite(policy, machine.hash) }
        if store.isRewritingIndex { phase = .rewriting }
    }

    /// Does a slice of the work; returns whether more can be done at once.
    mutating func step(
        _ store: inout StateStore,
        _ machine: inout StateMachine,
        _ policy: IndexPolicy,
        at now: Instant,
        issue: (DiskRead) -> DiskRead
    ) -> Bool {
        guard read == nil, pace.admits(applied: LogIndex(machine.appliedIndex.number), at: now)
        else { return false }
        switch phase {
        case .idle, .discarding: return false
        case .rewriting:
            let hasWorked = store.stepRewrite()
            read = store.rewriteRead.map(issue)
            return hasWorked && read == nil
        case .releasing(let part):
            // After a purge, only memory locates what an abandoned compaction has taken over.
            if !hasPurged { machine.releasePlaces(part: part) { store.isCovered($0.run) } }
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
        earlierLookups = hasPurged ? earlierLookups + machine.lookupCount : 0
        machine.useIndexFiles(store.indexFilters)
        phase = .releasing(part: 0)
    }

    /// Gives up the rewrite under way, if there is one.
    mutating func abandon(_ store: inout StateStore, until retry: Instant) {
        guard case .rewriting = phase else { return }
        store.abandonRewrite()
        (phase, read, nextLookAt) = (.idle, nil, retry)
    }

    mutating func discard(_ file: String, _ store: inout StateStore) {
        store.abandonRewrite()
        store.remove(file)
        (phase, read) = (.discarding, nil)
    }
}
