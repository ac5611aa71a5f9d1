package import Raft

/// Work on sealed segments.
extension LogJournal {
    /// Work on sealed segments that is done when no write waits; only what needs no room, after some found none.
    mutating func keepHouse() -> DiskBatch? {
        while unindexed < segments.count - 1, segments[unindexed].isIndexed { unindexed += 1 }
        if unindexed < segments.count - 1, !keepingHouseWaits {
            let segment = segments[unindexed]
            var operations: [DiskOperation] = []
            SegmentIndex(segment, spans: positions.spans(in: segment.sequence))
                .append(to: &operations)
            return housekeeping(.index(segment.sequence), operations)
        }
        guard pending.isEmpty else { return nil }
        // These make room, or at least need none.
        if let batch = removeOutdated() { return batch }
        if let batch = setAsideUnneededSegment() { return batch }
        // Nor does the removal of what was given up for lack of room.
        if !keepingHouseWaits || rebuilding.leftover != nil, let operations = rebuildBatch() {
            return housekeeping(.rebuilds, operations)
        }
        // Last: it is due so often that it could take every pause between two batches.
        guard renewsPromise else { return nil }
        renewsPromise = false
        promise = promise.next(
            pointBeforePending.hardState,
            batch: nextNumber - 1,
            firstSegment: promise.firstSegment
        )
        var operations: [DiskOperation] = []
        // In turn: two torn copies would look like a newer vote that is lost.
        promise.append(
            to: &operations,
            node: configuration.node,
            inTurn: true,
            wholePages: true
        )
        return housekeeping(.renewsPromise, operations)
    }

    /// Whether the promise names the newest batch, or will once the batch under way is done.
    ///
    /// Only then can a start tell damage to that batch from an unfinished write.
    package var isEndPromised: Bool { promise.batch + 1 >= nextNumber }

    /// A checkpoint, durable, stands for the entries through this one.
    package mutating func checkpointed(through index: LogIndex) {
        checkpoint = max(checkpoint, index)
    }

    /// Has segments removed whose newest entry is older than a log time: the log is kept for the
    /// retention time in whole segments.
    ///
    /// Only what a checkpoint stands for goes, and never the segment that holds its last entry; nor, with
    /// `limit`, what follows that entry. What has to stay for now goes as soon as it may.
    package mutating func removeSegments(before time: Timestamp, through limit: LogIndex? = nil) {
        outdated = (time, min(checkpoint, limit ?? checkpoint))
    }

    /// Begins segment 2 now; segment 1 is removed only together with it, which would otherwise take a day longer.
    package mutating func leaveFirstSegment() {
        if segments.last?.sequence == 1 { leavesNewest = true }
    }

    /// Shortens the time that a segment covers, in milliseconds, for a log that is now kept for less long.
    package mutating func limitSegmentSpan(to span: UInt64) {
        configuration.segmentSpan = min(span, configuration.segmentSpan ?? span)
    }

    /// Takes a sealed segment out of the list, and leaves a hole: it is damaged, or another takes its place.
    mutating func forgetSegment(_ at: Int) {
        let sequence = segments.remove(at: at).sequence
        positions.lose(segment: sequence)
        rebuilding.postponed[sequence] = nil
        scrub.leaveSegment(sequence)
        unindexed = 0
    }

    /// Takes a segment that was made again into the list.
    mutating func insertSegment(_ segment: Segment) {
        let at = segments.firstIndex { $0.sequence > segment.sequence } ?? segments.count
        segments.insert(segment, at: at)
        unindexed = 0
    }

    /// Whether the log begins in a segment that does not go on from the one before: what lay between was given up.
    private func beginsBehindGap(_ at: Int) -> Bool {
        guard let first = positions.stretches.first, !first.isHole else { return false }
        return first.segment == segments[at].sequence
            && first.first > segments[at - 1].lastEntry.index.next
    }

    /// Whether a segment lies before such a gap: its time may be that of an entry which was replaced, and says nothing.
    private func isBeforeGap(_ at: Int) -> Bool {
        let first = positions.stretches.first?.segment ?? 0
        guard let begin = segments.firstIndex(where: { $0.sequence >= first }), begin > at else {
            return false
        }
        return endsInReplaced(at) && beginsBehindGap(begin)
    }

    private func endsInReplaced(_ at: Int) -> Bool {
        terms.term(at: segments[at].lastEntry.index) != segments[at].lastEntry.term
    }

    mutating func removeOutdated() -> DiskBatch? {
        guard !isHeld, let (time, through) = outdated else { return nil }
        var count = 0
        while count + 1 < segments.count, segments[count].lastTime < time || isBeforeGap(count),
            segments[count].lastEntry.index < through
        {
            count += 1
        }
        // What is kept must begin in the log as it is now, not behind an entry that was replaced.
        while count > 0, !beginsBehindGap(count), endsInReplaced(count - 1) { count -= 1 }
        // What is still to be fetched from others lies between two segments: without the one before it the next
        // start would take it for what was removed for its age.
        while time.milliseconds < .max, count > 0,
            positions.isHole(before: segments[count].sequence)
        {
            count -= 1
        }
        // A promise that names segment 2 is a restored directory's, whose log begins behind what was never to be here: with
        // it a later segment that begins anew would be taken for the first, were segment 2 lost.
        while time.milliseconds < .max, count > 0, segments[count].sequence == 2 { count -= 1 }
        guard count > 0 else { return nil }
        // The promise says first that they need not be there.
        promise = promise.next(
            pointBeforePending.hardState,
            batch: nextNumber - 1,
            firstSegment: segments[count].sequence
        )
        var operations: [DiskOperation] = []
        promise.append(to: &operations, node: configuration.node)
        for segment in segments.prefix(count) {
            operations.append(.remove(file: SegmentName.file(segment.sequence)))
            if segment.isIndexed {
                operations.append(.remove(file: SegmentName.index(segment.sequence)))
            }
        }
        // Corrupt segments are not in the list, and nobody repairs what has expired.
        for sequence in rebuilding.ruins.keys.sorted() where sequence < promise.firstSegment {
            if rebuilding.lost.remove(sequence) == nil {
                operations.append(.remove(file: SegmentName.file(sequence)))
            }
            if rebuilding.ruins.removeValue(forKey: sequence) == true {
                operations.append(.remove(file: SegmentName.index(sequence)))
            }
        }
        operations.append(.syncDirectory)
        positions.removeFirst(through: segments[count - 1].sequence)
        giveUpOutdatedRebuilding()
        return housekeeping(
            .removesSegments(through: segments[count - 1].sequence),
            operations
        )
    }
}
