package import Raft

/// Segments that are made again from the entries of other replicas.
struct Rebuilding: Sendable {
    /// Entries that came and are not written yet; contiguous.
    var waiting: [Entry] = []
    /// The segment in the making.
    var segment: Segment?
    /// The batch under way makes its file.
    var creates = false
    /// The last batch completes it.
    var finishes = false
    /// It is completed with what it has: nobody has the next entry.
    var endsHere = false
    /// Somebody had these entries a moment ago, for which a segment next to them is to be made again.
    var found: [LogIndex] = []
    /// Nobody has what is missing before this entry, for now: what is missing behind it is fetched meanwhile.
    var passed = LogIndex.zero
    /// The file of one that was given up, in the way of the next.
    var leftover: String?
    /// Segments in a row for which there was no room, and how often others try for room before it is tried again: what was
    /// fetched for one goes each time.
    private var refusals = 0
    var triesToSitOut = 0
    /// Sequence numbers of segments whose files are there but of no use, and whether an index is too.
    var ruins: [UInt64: Bool] = [:]
    /// Those of them of which somebody has removed the file.
    var lost: Set<UInt64> = []
    /// Those of them, and of the segments without entries, that make way for the segment that the last batch completes.
    var replaced: [UInt64] = []
    /// What is wrong with segments that cannot be made again yet, by sequence number.
    var postponed: [UInt64: JournalError] = [:]

    struct Segment: Sendable {
        var header: SegmentHeader
        var offset = Sector.size
        var nextBatch: UInt64 = 1
        var previousChecksum: UInt32 = 0
        var last: EntryID
        var time = Timestamp.zero
        var positions = EntryPositions()
        /// Set if it takes the place of the one behind what is missing: the last entry of that one.
        var through: LogIndex?

        var file: String { SegmentName.file(header.sequence) + SegmentName.unfinished }
    }

    mutating func restFromLackOfRoom() {
        refusals = min(refusals + 1, 6)
        triesToSitOut = 1 << refusals - 1
    }

    mutating func foundRoom() { refusals = 0 }
}

/// Where the batches of a segment do not continue those of the one before: a start that reads the log from before such
/// a place would take what follows for damage.
struct LogBreaks: Sendable {
    /// The log begins anew after this entry.
    private var anewAfter = LogIndex.zero
    /// Segments before the one that begins after this entry were made again, or are missing.
    private var madeAgainThrough = LogIndex.zero

    mutating func beginsAnew(after index: LogIndex) { anewAfter = max(anewAfter, index) }
    mutating func isMadeAgain(through index: LogIndex) {
        madeAgainThrough = max(madeAgainThrough, index)
    }

    /// Reading begins with the segment after the last of those that were made again, or with the one in which the log
    /// begins anew, if the checkpoint is of the entry before it or of a later one.
    var replaysFrom: LogIndex { max(madeAgainThrough, anewAfter) }
}

extension LogJournal {
    /// Runs of entries that this disk lacks though it has, or should have, older ones.
    ///
    /// They are stood for by a checkpoint: they are missing from timelines, not from the state.
    package var holes: [ClosedRange<LogIndex>] { positions.holes(through: readable) }

    /// The first entry that should be fetched from others now; nil if none is missing, or what came
    /// is still being written.
    package var wantedEntry: LogIndex? {
        guard rebuilding.waiting.isEmpty, !rebuilding.finishes, !rebuilding.endsHere,
            rebuilding.triesToSitOut == 0
        else { return nil }
        if let segment = rebuilding.segment { return segment.last.index.next }
        guard let hole else { return nil }
        guard let place = place(of: hole) else { return hole.lowerBound }
        return toBeFound(hole, place) ?? place.first
    }

    /// Before a segment is made again for entries next to its own, somebody has to have them: the first one, and the last one
    /// as well where that comes next to its own.
    private func toBeFound(_ hole: ClosedRange<LogIndex>, _ place: Place) -> LogIndex? {
        guard place.through != nil || place.first < hole.lowerBound else { return nil }
        if !rebuilding.found.contains(hole.lowerBound) { return hole.lowerBound }
        guard place.through != nil, !rebuilding.found.contains(hole.upperBound) else { return nil }
        return hole.upperBound
    }

    /// What is filled now: the first hole, or that for which a segment is in the making.
    private var hole: ClosedRange<LogIndex>? {
        guard let segment = rebuilding.segment else { return holeBehindPassed ?? holes.first }
        if let through = segment.through { return segment.last.index.next...through }
        return holes.first { $0.upperBound > segment.last.index }
    }

    /// The first hole, or the rest of one, that was not passed over and has a place; nil once there is none any more: then
    /// what was passed over is wanted again.
    private var holeBehindPassed: ClosedRange<LogIndex>? {
        let passed = rebuilding.passed
        for hole in holes where hole.upperBound >= passed {
            let rest = max(hole.lowerBound, passed)...hole.upperBound
            if place(of: rest) != nil { return rest }
        }
        return nil
    }

    /// Nobody has the wanted entry for now, nor those behind it before `index`: what is missing from there on comes first.
    ///
    /// - Returns: false if nothing is; then the first entry that is missing is wanted again.
    package mutating func pass(before index: LogIndex) -> Bool {
        // There will be something to want when that is done.
        guard !isRebuildUnderWay else { return true }
        guard let wanted = wantedEntry, index > wanted else { return false }
        rebuilding.passed = index
        rebuilding.found = []
        if let segment = rebuilding.segment {
            // What it has would not come again before the others have all of the rest.
            if segment.through == nil, segment.offset > Sector.size, lacks(segment.last.index) {
                rebuilding.endsHere = true
                return true
            }
            giveUpRebuilding()
        }
        return holeBehindPassed != nil
    }

    /// Takes entries that were fetched from another replica.
    ///
    /// - Returns: whether they are the ones that were wanted, and there is a place for them. The term of every index is
    ///   known here, and an entry's term and index say which it is; so no other can slip in.
    package mutating func fill(_ entries: [Entry]) -> Bool {
        guard let wanted = wantedEntry, let hole, entries.first?.index == wanted else {
            return false
        }
        let place = rebuilding.segment == nil ? place(of: hole) : nil
        guard rebuilding.segment != nil || place != nil else { return false }
        let entries = entries.filter { $0.index <= hole.upperBound }
        var next = wanted
        for entry in entries {
            guard entry.index == next, entry.term == terms.term(at: next) else { return false }
            next = next.next
        }
        if let place, toBeFound(hole, place) == wanted {
            rebuilding.found.append(wanted)
        } else {
            rebuilding.waiting = entries
        }
        return true
    }

    /// Entries before this one are too old: nobody has them any more.
    ///
    /// What is here of entries before those that are missing goes too, since its time is over as well: it is of before
    /// `time`. Where it is not, the others have lost what is missing, and nothing is given up.
    package mutating func giveUp(before index: LogIndex, keptFrom time: Timestamp) {
        guard rebuilding.waiting.isEmpty, !isRebuildUnderWay,
            let hole = holes.first, !isPassed(hole), isOutdated(before: hole, time),
            rebuilding.segment != nil || wantedEntry == nil || wantedEntry == hole.lowerBound
        else { return }
        giveUpRebuilding()
        positions.giveUpHole(before: index, through: readable)
    }

    /// What is fetched now lies behind a hole, or behind its first entry.
    private func isPassed(_ first: ClosedRange<LogIndex>) -> Bool {
        let begun = rebuilding.segment?.header.start.last.index.next ?? hole?.lowerBound
        return begun.map { $0 > first.lowerBound } ?? false
    }

    /// A piece of a segment in the making is being written, and its file is needed until that is done.
    private var isRebuildUnderWay: Bool {
        if case .rebuilds? = underWay?.work { true } else { false }
    }

    /// A segment without entries of the log is older than anything.
    private func isOutdated(before hole: ClosedRange<LogIndex>, _ time: Timestamp) -> Bool {
        // The others still have what was before the wanted entry a moment ago.
        if let segment = rebuilding.segment, segment.time >= time { return false }
        guard let at = positions.stretch(of: hole.lowerBound) else { return true }
        return positions.stretches[..<at].allSatisfy { stretch in
            segments.contains { $0.sequence == stretch.segment && $0.lastTime < time }
        }
    }

    /// Segments were removed, and with them perhaps what was being made again.
    mutating func giveUpOutdatedRebuilding() {
        let begun =
            rebuilding.segment?.header.start.last.index.next ?? rebuilding.waiting.first?.index
        guard let begun, positions.stretch(of: begun) == nil else { return }
        giveUpRebuilding()
        rebuilding.waiting = []
    }

    /// The first entry from this one on that is on this disk.
    package func nextEntry(from index: LogIndex) -> LogIndex {
        positions.entry(from: index) ?? readable.next
    }

    /// An entry that the log has is not on this disk: it was removed, or is still to be fetched.
    package func lacks(_ index: LogIndex) -> Bool {
        guard index > .zero, index <= readable else { return false }
        guard let at = positions.stretch(of: index) else { return true }
        return positions.stretches[at].isHole
    }

    /// The whole log is on this disk, from its first entry on.
    package var reachesBack: Bool {
        !lacks(LogIndex(1)) && holes.isEmpty && replaysFrom == .zero
    }

    // MARK: Writing

    /// The next piece of a segment in the making.
    ///
    /// Nothing counts on it before it is complete: where there is no room for a piece, it is given up.
    mutating func rebuildBatch() -> [DiskOperation]? {
        if let leftover = rebuilding.leftover {
            return [.remove(file: leftover), .syncDirectory]
        }
        guard !keepsPlaces, !rebuilding.waiting.isEmpty || rebuilding.endsHere, let hole else {
            return nil
        }
        guard var segment = rebuilding.segment else { return beginSegment(hole) }
        var operations: [DiskOperation] = []
        if !rebuilding.endsHere { write(rebuilding.waiting, to: &segment, &operations) }
        rebuilding.waiting = []
        rebuilding.finishes =
            segment.last.index == hole.upperBound || rebuilding.endsHere
            || segment.offset >= configuration.segmentSize && segment.through == nil
                && !isHole(behind: hole)
                && segment.last.index >= hole.lowerBound
                && hasNumber(segment.header.sequence + 1, in: hole)
        rebuilding.segment = segment
        if rebuilding.finishes { finish(segment, of: hole, &operations) }
        return operations
    }

    private func write(
        _ entries: [Entry],
        to segment: inout Rebuilding.Segment,
        _ operations: inout [DiskOperation]
    ) {
        let file = segment.file
        if segment.offset == Sector.size {
            operations.append(.write(file: file, offset: 0, bytes: segment.header.encoded()))
        }
        let offset = segment.offset
        operations.append(.write(file: file, offset: offset, bytes: batch(&segment, entries)))
        operations.append(.sync(file: file))
    }

    /// Makes the file of a segment.
    private mutating func beginSegment(_ hole: ClosedRange<LogIndex>) -> [DiskOperation]? {
        guard let place = place(of: hole), rebuilding.waiting.first?.index == place.first else {
            // Damage that was found since they came has others wanted first.
            rebuilding.waiting = []
            return nil
        }
        let previous = place.first.previous
        var header = SegmentHeader(
            configuration: configuration,
            sequence: place.sequence,
            firstBatch: 1,
            previousChecksum: 0,
            start: LogPoint(last: EntryID(term: terms.term(at: previous), index: previous))
        )
        header.flags = .rebuilt
        header.fileSize = 0
        let segment = Rebuilding.Segment(
            header: header,
            last: header.start.last,
            through: place.through
        )
        rebuilding.segment = segment
        rebuilding.found = []
        rebuilding.creates = true
        return [.create(file: segment.file, size: 0), .syncDirectory]
    }

    private func batch(_ segment: inout Rebuilding.Segment, _ entries: [Entry]) -> [UInt8] {
        var batch = PendingBatch()
        for entry in entries {
            batch.append(entry)
            segment.last = entry.id
            segment.time = max(segment.time, entry.time)
        }
        for case .entries(let first, let offset, let end) in batch.steps {
            segment.positions.append(
                EntryPositions.Span(
                    first: first,
                    segment: segment.header.sequence,
                    offset: segment.offset + offset,
                    end: segment.offset + end
                ),
                spacing: EntryPositions.sealedSpacing
            )
        }
        let (header, bytes) = batch.take(
            number: segment.nextBatch,
            salt: segment.header.salt,
            previousChecksum: segment.previousChecksum
        )
        segment.offset += bytes.count
        segment.nextBatch += 1
        segment.previousChecksum = header.checksum
        return bytes
    }

    /// Puts the segment in the place of the damaged one, which stays as evidence, or of a smaller one, all of whose entries
    /// it holds; with the last segment of a hole all that were damaged in it make way, also those whose entries are in
    /// another one now.
    ///
    /// So do segments without entries beside it: they say that the log went on from where entries were missing, and the
    /// next start would miss them again.
    private mutating func finish(
        _ segment: Rebuilding.Segment,
        of hole: ClosedRange<LogIndex>,
        _ operations: inout [DiskOperation]
    ) {
        let sequence = segment.header.sequence
        var around = sequence...sequence
        var lastEmpty = sequence
        if segment.through == nil {
            let first = min(sequence, segmentBefore(segment) + 1)
            var last = sequence
            if segment.last.index == hole.upperBound, !isHole(behind: hole) {
                last = max(sequence, segmentBehind(hole) - 1)
            }
            around = first...last
            // A start would take what begins before its end for what comes after that.
            lastEmpty = max(last, lastBegun(before: segment.last.index, in: hole))
        }
        // They are known until this is done: there may be no room for it yet.
        let ruins = rebuilding.ruins.keys.filter { around.contains($0) }.sorted()
        rebuilding.replaced = ruins
        let empties = around.lowerBound...lastEmpty
        for at in segments.indices where empties.contains(segments[at].sequence) {
            let empty = segments[at].sequence
            guard empty != sequence, positions.spans(in: empty).isEmpty,
                let through = breakEnd(at), through <= checkpoint
            else { continue }
            breaks.isMadeAgain(through: through)
            rebuilding.replaced.append(empty)
            operations.append(.remove(file: SegmentName.file(empty)))
            if segments[at].isIndexed {
                operations.append(.remove(file: SegmentName.index(empty)))
            }
        }
        for ruin in ruins { operations += operationsToSetAside(ruin) }
        if let at = segments.firstIndex(where: { $0.sequence == sequence }) {
            if let through = breakEnd(at) { breaks.isMadeAgain(through: through) }
            if segments[at].isIndexed {
                operations.append(.remove(file: SegmentName.index(sequence)))
            }
        }
        let file = SegmentName.file(sequence)
        operations.append(.rename(from: file + SegmentName.unfinished, to: file))
        operations.append(.syncDirectory)
    }

    /// The last segment without entries that lies in a hole and begins before an entry; 0 if none does.
    private func lastBegun(before index: LogIndex, in hole: ClosedRange<LogIndex>) -> UInt64 {
        let behind = segmentBehind(hole)
        return segments.last {
            $0.sequence < behind && $0.lastEntry.index < index
                && positions.spans(in: $0.sequence).isEmpty
        }?.sequence ?? 0
    }

    /// The last segment with entries before those of one in the making; where some are missing there, the one just
    /// before it.
    private func segmentBefore(_ segment: Rebuilding.Segment) -> UInt64 {
        let first = segment.header.start.last.index.next
        guard let at = positions.stretch(of: first), at > 0,
            positions.stretches[at].first == first, !positions.stretches[at - 1].isHole
        else { return segment.header.sequence - 1 }
        return positions.stretches[at - 1].segment
    }

    /// The file of a segment is about to be another one, or none, if it is not yet.
    func isBeingReplaced(_ sequence: UInt64) -> Bool {
        if case .removesSegments(let last)? = underWay?.work, sequence <= last { return true }
        guard rebuilding.finishes else { return false }
        return rebuilding.segment?.header.sequence == sequence
            || rebuilding.replaced.contains(sequence)
    }

    private func record(of segment: Rebuilding.Segment) -> Segment {
        Segment(
            sequence: segment.header.sequence,
            salt: segment.header.salt,
            capacity: segment.offset,
            used: segment.offset,
            lastBatch: segment.nextBatch - 1,
            lastChecksum: segment.previousChecksum,
            lastEntry: segment.last,
            lastTime: segment.time
        )
    }

    /// What `rebuildBatch` said is done.
    mutating func rebuilt() {
        if rebuilding.leftover != nil {
            rebuilding.leftover = nil
        } else if rebuilding.creates {
            rebuilding.creates = false
        } else if rebuilding.finishes, let segment = rebuilding.segment {
            rebuilding.finishes = false
            rebuilding.endsHere = false
            rebuilding.segment = nil
            rebuilding.foundRoom()
            for replaced in rebuilding.replaced {
                rebuilding.ruins[replaced] = nil
                rebuilding.lost.remove(replaced)
                let empty = segments.firstIndex { $0.sequence == replaced }
                if let empty { forgetSegment(empty) }
            }
            let smaller = segments.firstIndex { $0.sequence == segment.header.sequence }
            if let smaller { forgetSegment(smaller) }
            insertSegment(record(of: segment))
            let found = segment.positions.spans(in: segment.header.sequence)
            positions.fill(found, through: segment.last.index, of: readable)
        }
    }

    /// There was no room for what `rebuildBatch` said: it is begun anew when there is.
    mutating func giveUpRebuilding() {
        guard let segment = rebuilding.segment else { return }
        if !rebuilding.creates { rebuilding.leftover = segment.file }
        rebuilding.creates = false
        rebuilding.finishes = false
        rebuilding.endsHere = false
        rebuilding.segment = nil
        rebuilding.waiting = []
    }
}
