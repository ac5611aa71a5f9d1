import Raft

/// Where entries go that this disk lacks.
extension LogJournal {
    /// A segment that is to be made of them.
    struct Place {
        var sequence: UInt64
        /// The first entry that goes into it.
        var first: LogIndex
        /// Set if it takes the place of the segment behind them: the last entry of that one.
        var through: LogIndex?
    }

    /// Where entries of a hole go; nil if there is no place yet.
    ///
    /// Where no sequence number is left for a segment of their own, the one before them is made again, larger: what it
    /// holds can be read from it until then. Where there is none, or entries between them and it are still missing, it is
    /// the one behind them.
    func place(of hole: ClosedRange<LogIndex>) -> Place? {
        let at = positions.stretch(of: hole.lowerBound) ?? 0
        // What is missing just before them was passed over.
        let isRest =
            positions.stretches[at].first < hole.lowerBound
            || at > 0 && positions.stretches[at - 1].isHole
        let behind = segmentBehind(hole)
        if isRest, isReplaced(before: hole.lowerBound, behind) { return nil }
        var sequence = number(before: behind, at, hole)
        if isRest {
            // One is left for those as well, if it can be.
            let next = unused(from: sequence + 1)
            if hasNumber(next, in: hole) {
                sequence = next
            } else if at == 0, promise.firstSegment > 1 {
                // A start would take the log to begin with them.
                sequence = behind
            }
        }
        // The log cannot begin with segment 2 when the first one goes (`removeOutdated`).
        if at == 0, sequence == 2, promise.firstSegment == 1, hole.lowerBound > LogIndex(1),
            hasNumber(3, in: hole)
        {
            sequence = 3
        }
        if hasNumber(sequence, in: hole) {
            return Place(sequence: sequence, first: hole.lowerBound)
        }
        guard !isRest, let last = segments.lastIndex(where: { $0.sequence < behind }) else {
            return placeBehind(hole)
        }
        guard let through = breakEnd(last), through <= checkpoint else { return nil }
        let larger = segments[last].sequence
        return Place(
            sequence: larger,
            first: positions.spans(in: larger).first?.first ?? hole.lowerBound
        )
    }

    /// The first number for a segment with entries of a hole, behind all that is before them.
    private func number(
        before behind: UInt64,
        _ at: Int,
        _ hole: ClosedRange<LogIndex>
    ) -> UInt64 {
        let before = positions.stretches[..<at].last { !$0.isHole }?.segment
        // Of one before, no entry may be known any more.
        let older = segments.last {
            $0.sequence < behind && $0.lastEntry.index < hole.lowerBound
        }
        return unused(
            from: max(before ?? 0, older?.sequence ?? 0, promise.firstSegment - 1) + 1
        )
    }

    /// Whether a segment before them ends in entries that were replaced, behind where those of a hole begin.
    ///
    /// What replaced them is missing, and a start could not tell them from the log's.
    private func isReplaced(before first: LogIndex, _ behind: UInt64) -> Bool {
        segments.contains {
            $0.sequence < behind && $0.lastEntry.index >= first.previous
                && terms.term(at: $0.lastEntry.index) != $0.lastEntry.term
        }
    }

    private func unused(from sequence: UInt64) -> UInt64 {
        var sequence = sequence
        while segments.contains(where: { $0.sequence == sequence }) { sequence += 1 }
        return sequence
    }

    /// The segment behind a hole, if a checkpoint stands for it.
    private func placeBehind(_ hole: ClosedRange<LogIndex>) -> Place? {
        let behind = stretches(behind: hole)
        guard let next = behind.first, !next.isHole,
            let at = segments.firstIndex(where: { $0.sequence == next.segment }),
            let through = breakEnd(at), through <= checkpoint
        else { return nil }
        return Place(
            sequence: next.segment,
            first: hole.lowerBound,
            through: behind.dropFirst().first?.first.previous ?? readable
        )
    }

    /// Whether a segment with entries of a hole may have a sequence number.
    func hasNumber(_ sequence: UInt64, in hole: ClosedRange<LogIndex>) -> Bool {
        sequence < segmentBehind(hole) && !segments.contains { $0.sequence == sequence }
    }

    /// The sequence number of the first segment with entries behind a hole; another hole may lie between.
    func segmentBehind(_ hole: ClosedRange<LogIndex>) -> UInt64 {
        let behind = stretches(behind: hole).first { !$0.isHole }
        return behind?.segment ?? segments.last?.sequence ?? .max
    }

    /// Whether a hole lies side by side with the next one, which needs a number of its own.
    func isHole(behind hole: ClosedRange<LogIndex>) -> Bool {
        stretches(behind: hole).first?.isHole ?? false
    }

    private func stretches(
        behind hole: ClosedRange<LogIndex>
    ) -> ArraySlice<EntryPositions.Stretch> {
        let at = positions.stretch(of: hole.lowerBound) ?? 0
        return positions.stretches.dropFirst(at + 1)
    }
}
