import Raft

/// A log that begins anew after an entry, without those before it.
extension LogJournal {
    /// Lets the log begin anew after an entry that a checkpoint stands for.
    ///
    /// What was in it, durable or not, is no part of it any more, but for the entries through `kept`,
    /// which stay readable. The next batch begins a segment.
    /// - Precondition: no batch is under way and none was made ahead.
    mutating func restart(
        after entry: EntryID,
        time: Timestamp,
        terms runs: [TermRun],
        keeping kept: LogIndex
    ) {
        invariant(
            underWay == nil && spareCapacity == nil,
            "the log begins anew under a batch or a spare segment"
        )
        pending.removeAll()
        point.last = entry
        point.hardState.commitIndex = max(point.hardState.commitIndex, entry.index)
        pointBeforePending = point
        terms = TermRuns(runs)
        readable = entry.index
        lastTime = max(lastTime, time)
        positions.leaveHole(after: kept, through: entry.index)
        breaks.beginsAnew(after: entry.index)
        restartTime = time
    }

    /// Lets a log that holds nothing begin after an entry that a state stands for.
    ///
    /// - Precondition: nothing was appended.
    mutating func begin(after entry: EntryID, time: Timestamp, terms: [TermRun]) {
        invariant(
            segments.isEmpty && point == LogPoint() && pending.isEmpty && !hasPromise,
            "a log that holds entries is begun"
        )
        restart(after: entry, time: time, terms: terms, keeping: entry.index)
        // What came before is not missing: it was never to be here.
        promise.firstSegment = 2
    }

    /// Has the promise say that the log was begun anew after a fetched checkpoint: from now on a log that
    /// ends before is damaged.
    mutating func noteRestart(after index: LogIndex) -> [DiskOperation] {
        promise = promise.next(
            point.hardState,
            batch: nextNumber - 1,
            firstSegment: promise.firstSegment
        )
        promise.restartedAfter = index
        var operations: [DiskOperation] = []
        promise.append(to: &operations, node: configuration.node)
        return operations
    }

    /// A batch that repeats the hard state, for recovery to carry out.
    mutating func hardStateBatch(_ state: HardState) -> DiskBatch {
        replaceHardState(state)
        guard !pendingFitsNewest, spareCapacity == nil else { return makeBatch() }
        // Nothing else goes on yet, so that the file may be made in the same batch.
        let capacity = max(configuration.segmentSize, Sector.size + pending.size)
        let file = SegmentName.file(nextSequence)
        spareCapacity = capacity
        var batch = makeBatch()
        batch.operations.insert(
            contentsOf: [.create(file: file, size: capacity), .sync(file: file), .syncDirectory],
            at: 0
        )
        return batch
    }
}
