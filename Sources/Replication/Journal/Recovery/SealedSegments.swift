import Raft

/// What is known of the segments before those that were read.
struct SealedSegments {
    init(terms: TermRuns) { self.terms = terms }

    var segments: [LogJournal.Segment] = []
    var positions = EntryPositions()
    /// Which entries each of them begins after.
    var starts: [LogIndex] = []
    /// The term of every entry that the checkpoint stands for.
    let terms: TermRuns
    /// The last entry that they hold, or should.
    var end = LogIndex.zero
    var breaks = LogBreaks()
    /// Something was missing, or made again, and no segment has come yet that a start can begin with.
    private var isBroken = false
    /// The segment after the last one is missing, or of no use.
    var lacksNext = false
    /// Segments whose files are there but of no use, and whether an index is too.
    var ruins: [UInt64: Bool] = [:]

    mutating func breaksOff() { isBroken = true }

    /// A start can begin with the segment that begins after this entry, unless that was replaced.
    mutating func mayBegin(after start: EntryID) {
        guard isBroken, terms.term(at: start.index) == start.term else { return }
        isBroken = false
        breaks.isMadeAgain(through: start.index)
    }

    /// The next segment begins after an entry.
    ///
    /// With `anew` the log does: what is behind that entry in the segments before, or in its place, was replaced. `isThere`
    /// says whether they have that entry, though they end in others that were replaced.
    mutating func comes(to entry: EntryID, anew: Bool, isThere: Bool = true) {
        let start = entry.index
        // A segment between that is missing replaced the last entry.
        let isOther = start == end && segments.last.map { $0.lastEntry != entry } ?? false
        lacksNext = false
        if start > end || (anew || isOther || !isThere) && endsInReplaced {
            // The segment that would say so is missing, but entries at the end of the one before were
            // replaced: it has to be made again as well.
            while endsInReplaced, let last = segments.last {
                segments.removeLast()
                end = starts.removeLast()
                ruins[last.sequence] = last.isIndexed
            }
            positions.leaveHole(after: end, through: start)
            isBroken = true
        } else {
            positions.truncate(after: start)
        }
        end = start
    }

    /// The last entry of the segments so far is not the log's.
    var endsInReplaced: Bool {
        guard let last = segments.last?.lastEntry else { return false }
        return terms.term(at: last.index) != last.term
    }

    mutating func add(
        _ index: SegmentIndex,
        after start: LogIndex,
        capacity: Int,
        isIndexed: Bool
    ) {
        starts.append(start)
        if let first = index.spans.first {
            // Entries that were not committed then have been replaced.
            positions.truncate(after: first.first.previous)
            positions.append(contentsOf: index.spans)
        }
        end = index.last.index
        segments.append(
            LogJournal.Segment(
                sequence: index.sequence,
                salt: index.salt,
                capacity: capacity,
                used: index.used,
                lastBatch: index.lastBatch,
                lastChecksum: index.lastChecksum,
                lastEntry: index.last,
                lastTime: index.time,
                isIndexed: isIndexed
            )
        )
    }
}
