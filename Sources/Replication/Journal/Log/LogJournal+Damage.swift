package import Raft

/// Segments that are found to be damaged while the log goes on.
extension LogJournal {
    /// Says that the segment in a file is damaged, or that the file is not there any more (`isLost`).
    ///
    /// - Returns: whether it can be made again from the entries of others: it is sealed, and a
    ///   checkpoint stands for it, so that no start reads it. If not, `postpone(_:)` sees to it that it can be.
    package mutating func foundDamage(in file: String, isLost: Bool = false) -> Bool {
        // A file that the batch in flight removes or replaces must not be removed again later.
        guard let sequence = SegmentName.sequence(file), !isBeingReplaced(sequence),
            let at = segments.firstIndex(where: { $0.sequence == sequence }),
            let through = breakEnd(at), through <= checkpoint
        else { return false }
        rebuilding.ruins[sequence] = segments[at].isIndexed
        if isLost { rebuilding.lost.insert(sequence) }
        breaks.isMadeAgain(through: through)
        forgetSegment(at)
        return true
    }

    /// Sets aside a corrupt segment in whose place no entry is missing, since no repair will ever replace it.
    ///
    /// Such a segment held only terms and votes, or entries that have expired on all nodes.
    mutating func setAsideUnneededSegment() -> DiskBatch? {
        guard !rebuilding.ruins.isEmpty, rebuilding.segment == nil,
            let sequence = rebuilding.ruins.keys.filter({ !positions.isHole(before: $0) }).min()
        else { return nil }
        let operations = operationsToSetAside(sequence) + [.syncDirectory]
        rebuilding.ruins[sequence] = nil
        rebuilding.lost.remove(sequence)
        return housekeeping(.setsAsideSegment, operations)
    }

    /// Keeps a corrupt segment under another name for diagnosis, and removes its index.
    func operationsToSetAside(_ sequence: UInt64) -> [DiskOperation] {
        let file = SegmentName.file(sequence)
        var operations: [DiskOperation] = []
        if !rebuilding.lost.contains(sequence) {
            operations.append(.rename(from: file, to: "damaged-\(batchCount)-\(file)"))
        }
        if rebuilding.ruins[sequence] == true {
            operations.append(.remove(file: SegmentName.index(sequence)))
        }
        return operations
    }

    /// Bears in mind that a segment is damaged which cannot be made again yet.
    ///
    /// Where it is the newest one the log goes on in the next before its time: else nobody could mend it until it is full,
    /// which may take weeks.
    package mutating func postpone(_ damage: JournalError) {
        let file: String
        switch damage {
        case .damaged(let damaged, _, _): file = damaged
        case .missing(let lost): file = lost
        default: return
        }
        guard let sequence = SegmentName.sequence(file),
            let at = segments.firstIndex(where: { $0.sequence == sequence })
        else { return }
        rebuilding.postponed[sequence] = damage
        if breakEnd(at) == nil { leavesNewest = true }
    }

    /// What was postponed, of a segment that can be made again once a checkpoint stands for it; nil if there is none.
    package var postponedDamage: JournalError? {
        guard !rebuilding.postponed.isEmpty else { return nil }
        let at = segments.indices.first { at in
            rebuilding.postponed[segments[at].sequence] != nil && breakEnd(at) != nil
        }
        return at.flatMap { rebuilding.postponed[segments[$0].sequence] }
    }

    /// An entry that a peer needs cannot be had from this disk: it is not there, or in a damaged segment that ends with entries
    /// behind `committed`.
    ///
    /// No checkpoint stands for those until they are committed, and perhaps it takes that peer to commit them.
    package func cannotGive(_ index: LogIndex, committed: LogIndex) -> Bool {
        if lacks(index) { return true }
        guard !rebuilding.postponed.isEmpty, let span = positions.span(of: index, reaching: 1),
            rebuilding.postponed[span.segment] != nil,
            let at = segments.firstIndex(where: { $0.sequence == span.segment }),
            let end = breakEnd(at)
        else { return false }
        return end > committed
    }

    /// The entry after which the first segment behind a damaged one begins that a start can begin with.
    ///
    /// Nil if there is none. One that begins after an entry which was replaced is read together with the one before.
    func breakEnd(_ at: Int) -> LogIndex? {
        segments[at..<segments.count - 1].first { segment in
            terms.term(at: segment.lastEntry.index) == segment.lastEntry.term
        }?.lastEntry.index
    }
}
