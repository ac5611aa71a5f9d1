import Journal
import Raft
import Store
import Verification

/// The part of a log that a start cannot replay in one go.
extension RecoveredState {
    /// Bytes of the log that are read at a time.
    private static var bytesPerRead: Int { 1 << 20 }

    /// Replays the committed entries that are left, and makes checkpoints on the way.
    ///
    /// Whatever changed since the newest checkpoint is in memory. A state that is made again from all of the log would
    /// have every attempt there, and a process that ends for want of memory would begin anew, for ever. So memory has to
    /// do for one stretch of the log at a time, and the next start goes on from where this one had come to.
    mutating func catchUp(
        on disk: inout some Disk,
        _ configuration: ReplicaConfiguration,
        _ intake: inout Intake
    ) throws(JournalError) {
        let last = log.hardState.commitIndex
        // Of no use where there was no room for the checkpoint before: then memory has to do.
        var unsettled = (attempts: 0, bytes: 0)
        while machine.appliedIndex.number < last.number {
            for entry in try nextEntries(on: &disk) where entry.index <= last {
                if configuration.state.isMuch(
                    bytes: appliedBytes,
                    attempts: machine.dirtyCount - unsettled.attempts,
                    rewrittenBytes: machine.memoryUse.rewrittenBytes - unsettled.bytes
                ) {
                    try makeCheckpoint(on: &disk)
                    appliedBytes = 0
                    unsettled = (machine.dirtyCount, machine.memoryUse.rewrittenBytes)
                }
                try store.loadRecords(for: entry, into: &machine, from: &disk)
                ReplicaNode.replay(entry, into: &machine, &counters, &intake)
                appliedBytes += entry.cost
                machine.evict(keeping: configuration.state.cacheBytes)
                if machine.mismatch != nil, !configuration.isAlone,
                    machine.dirtyCount >= configuration.state.quarantinedAttempts
                {
                    // There are no checkpoints of it, so that it would not fit into memory at any start.
                    hasDiffered = true
                    stateFault =
                        "it has diverged, and too much has changed since to keep it in memory"
                    machine = RecoveredState.empty(configuration)
                    return
                }
            }
        }
    }

    /// Entries of the log from the first one on that is not applied.
    private mutating func nextEntries(on disk: inout some Disk) throws(JournalError) -> [Entry] {
        let next = LogIndex(machine.appliedIndex.number).next
        guard let read = journal.planRead(from: next, maxBytes: RecoveredState.bytesPerRead) else {
            fatalError("invariant broken: entry \(next) was read, and is not on the disk")
        }
        let bytes = try disk.readPatiently(read.file, at: read.offset, count: read.count)
        let entries = try journal.entries(
            in: .success(bytes),
            of: read,
            from: next,
            maxBytes: RecoveredState.bytesPerRead
        )
        invariant(!entries.isEmpty, "entry \(next) was read, and is not in the log")
        return entries
    }

    /// Makes a checkpoint of the state as it is now.
    ///
    /// One for which there is no room is given up: a node starts on a full disk, too. Nor is there one of a state that
    /// is known to differ from the others'.
    private mutating func makeCheckpoint(on disk: inout some Disk) throws(JournalError) {
        let index = LogIndex(machine.appliedIndex.number)
        let terms = Array(log.terms.prefix { $0.first <= index })
        guard machine.mismatch == nil, let term = terms.last?.term else { return }
        store.beginCheckpoint(of: &machine, at: EntryID(term: term, index: index), terms: terms)
        counters.checkpointsBegun += 1
        var written: [WrittenRecord] = []
        while store.isCheckpointUnderWay {
            let isComplete = machine.encodeCheckpoint(maxBytes: RecoveredState.bytesPerRead)
            store.write(machine.takeEncoded(), into: &written)
            if isComplete { store.sealCheckpoint() }
            counters.storeFailures += UInt64(try store.performBatches(on: &disk))
        }
        guard store.checkpointEntry?.index == index else { return machine.abandonCheckpoint() }
        store.settle(written[...], in: &machine)
        machine.endCheckpoint()
        journal.checkpointed(through: index)
        counters.checkpoints += 1
    }
}
