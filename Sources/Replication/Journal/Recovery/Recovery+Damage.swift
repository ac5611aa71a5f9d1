import Digest
import Raft

/// Where the log ends: in an unfinished write, or in damage.
extension Recovery {
    /// Looks through everything after the end of the log for something that was written later.
    mutating func searchAfterEnd(on disk: inout some Disk) throws(JournalError) {
        let from = newest ?? first
        for at in from..<max(from, files.count) {
            var reader = try SegmentReader(files[at], on: &disk)
            let isNewest = at == newest
            // A segment after the newest whose header is whole shows that more was durable.
            if !isNewest, try reader.header(from: &disk) != nil {
                try refuse("\(files[at]) was begun")
            }
            let segment = segments.last
            var isBlank = true
            var offset = isNewest ? segment?.used ?? 0 : 0
            while let piece = try nextPiece(of: &reader, at: offset, on: &disk) {
                if !reader.bytes[...].isBlank {
                    isBlank = false
                    // Nothing is written before a file has all of its room for good.
                    if reader.size < Sector.size {
                        try refuse("\(files[at]) was cut to \(reader.size) bytes")
                    }
                    try searchPiece(reader, salt: isNewest ? segment?.salt : nil)
                    if isNewest { leftovers.append(piece) }
                }
                offset = piece.upperBound
            }
            if isBlank, let segment, files[at] == SegmentName.file(segment.sequence + 1),
                reader.size >= configuration.segmentSize
            {
                spareCapacity = reader.size
            }
        }
        if let segment = segments.last, !leftovers.isEmpty {
            tornTail = TornTail(
                file: SegmentName.file(segment.sequence),
                offset: segment.used,
                what: endReason
            )
        }
    }

    private func nextPiece(
        of reader: inout SegmentReader,
        at offset: Int,
        on disk: inout some Disk
    ) throws(JournalError) -> Range<Int>? {
        let count = min(SegmentReader.pieceSize, reader.size - offset)
        guard count > 0, try reader.load(at: offset, count: count, from: &disk) != nil else {
            return nil
        }
        return offset..<offset + count
    }

    private func searchPiece(_ reader: SegmentReader, salt: UInt64?) throws(JournalError) {
        for at in stride(from: 0, to: reader.bytes.count, by: Sector.size) {
            guard let header = BatchHeader(reader.bytes, at: at), header.number > replay.nextBatch,
                salt == nil || salt == header.salt
            else { continue }
            try refuse("batch \(header.number) is in \(reader.file) at byte \(reader.base + at)")
        }
    }

    /// What was read last was durable once, since something was written after it.
    private func refuse(_ evidence: String) throws(JournalError) {
        let file = segments.last.map { SegmentName.file($0.sequence) } ?? SegmentName.file(1)
        let reason = endReason.isEmpty ? "the log ends here" : endReason
        throw .damaged(
            file: file,
            offset: segments.last?.used ?? 0,
            what: "\(reason), but \(evidence)"
        )
    }

    /// A promise names a batch that was durable before it, and the index of a segment is made when
    /// the next one is begun.
    func checkEvidence(_ disk: inout some Disk) throws(JournalError) {
        if let promise = promise.newest, promise.batch >= replay.nextBatch {
            try refuse("\(Promise.file) names batch \(promise.batch)")
        }
        if let last = segments.last {
            let index = SegmentName.index(last.sequence)
            if names.contains(index),
                try SegmentIndex.read(last.sequence, salt: last.salt, on: &disk) != nil
            {
                try refuse("\(index) says that another segment follows")
            }
        }
    }

    /// The log has an entry that something else on the disk stands for: where it ends before, that is no unfinished write.
    func checkReach(through known: EntryID) throws(JournalError) {
        let isThere = replay.point.last.index >= known.index
        guard !isThere || replay.terms.term(at: known.index) != known.term else { return }
        try refuse("it had \(known)")
    }

    /// The log reaches through the checkpoint, and is the same.
    mutating func checkReach(_ committed: (Entry) -> Void) throws(JournalError) {
        let last = checkpoint.last
        guard last.index > .zero else { return }
        // It may be longer, too, by entries of another term, which were never committed.
        let hasEntry =
            replay.point.last.index >= last.index
            && replay.terms.term(at: last.index) == last.term
        if !hasEntry, isNewlyFetched {
            restarts = true
            return
        }
        guard replay.point.last.index >= last.index else {
            try refuse("a checkpoint stands for entries through \(last)")
            return
        }
        guard replay.terms.term(at: last.index) == last.term else {
            try refuse("a checkpoint stands for entries through \(last), which is not in it")
            return
        }
        commitCheckpoint(committed)
    }

    /// The checkpoint came from another node, and the log has not been begun anew after it yet.
    ///
    /// Whatever this node acknowledged before lies at or before the checkpoint's entry, or in entries
    /// that were never committed.
    var isNewlyFetched: Bool {
        guard let promise = promise.newest, !self.promise.mayBeStale else { return false }
        return checkpoint.isFetched && promise.restartedAfter < checkpoint.last.index
    }

    /// What the checkpoint stands for is committed, though the log may not say so yet.
    mutating func commitCheckpoint(_ committed: (Entry) -> Void) {
        recorded = replay.point.hardState
        replay.commit(through: checkpoint.last.index, committed)
    }
}

extension Recovery {
    /// Decides how the log goes on behind damage, or throws what was found.
    mutating func planRepair(
        of error: JournalError,
        _ committed: (Entry) -> Void
    ) throws(JournalError) {
        switch error {
        case .damaged where configuration.canRepair && !isImpossible,
            .missing where configuration.canRepair:
            break
        default: throw error
        }
        guard promise.newest != nil, !promise.mayBeStale else {
            throw .promiseLost(damage: "\(error)")
        }
        repairs = true
        tornTail = nil
        damage.append(LogDamage(error: error, evidence: [], endsLog: true))
        // What is left must be a log that the checkpoint is of.
        let last = checkpoint.last
        if replay.point.last.index >= last.index, replay.base.index <= last.index,
            replay.terms.term(at: last.index) == last.term
        {
            commitCheckpoint(committed)
        } else {
            restarts = true
        }
    }

    /// The hard state to go on with: the newest promise that either copy has.
    func merged() throws(JournalError) -> HardState {
        var state = replay.point.hardState
        if restarts { state.commitIndex = checkpoint.last.index }
        state.isRepairing = state.isRepairing || repairs
        guard let promise = promise.newest else { return state }
        state.isRepairing = state.isRepairing || promise.isRepairing
        if promise.term > state.currentTerm {
            state.currentTerm = promise.term
            state.votedFor = promise.vote
        } else if promise.term == state.currentTerm {
            if let vote = state.votedFor, let other = promise.vote, vote != other {
                throw .damaged(
                    file: Promise.file,
                    offset: 0,
                    what:
                        "it has a vote for \(other) in term \(promise.term), the log one for \(vote)"
                )
            }
            state.votedFor = state.votedFor ?? promise.vote
        }
        return state
    }
}
