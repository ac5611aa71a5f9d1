package import Raft

/// The durable log: turns `LogWrite` values into batches for a disk, and reads old entries back.
///
/// Pure: it says what is to be done on the disk and is told when it is. At most one batch is under
/// way; what is appended meanwhile goes into the next one, so that one sync serves all that wait
/// (group commit). docs/internals/storage.md describes the files and the argument on which recovery rests.
package struct LogJournal: ~Copyable {
    var configuration: JournalConfiguration

    /// The log with all that was appended, durable or not.
    var point: LogPoint
    var terms: TermRuns
    /// The newest log time of an entry.
    var lastTime = Timestamp.zero

    /// The log before the first pending record.
    var pointBeforePending: LogPoint
    var pending = PendingBatch()
    private var newestWrite: WriteNumber = .zero
    private var durableWrite: WriteNumber = .zero

    private(set) var underWay: UnderWay?
    private var diskBatches: UInt64 = 0
    private var reads: UInt64 = 0

    /// Number of the next batch in the log, and what it is chained to.
    private(set) var nextNumber: UInt64
    private var previousChecksum: UInt32

    var segments: [Segment]
    /// Bytes of the segment after the newest, which is made and empty; nil while there is none.
    var spareCapacity: Int?
    /// No file could be made for lack of room, and none has been since.
    var isOutOfRoom = false
    /// Set to try again although there was no room.
    var triesForRoom = false
    /// All segments before this position have their indexes on disk.
    var unindexed = 0
    /// Indexes take turns with writes, or a backlog of them would hold up the log of a slow disk.
    private var isWritesTurn = false
    /// Segments from the front that hold nothing newer are to be removed.
    var outdated: (time: Timestamp, through: LogIndex)?
    /// Segments stay though they are outdated: somebody copies the log.
    package var isHeld = false
    /// No segment takes the place of another: a start may be about to read those that there are from a checkpoint on that was
    /// chosen for them.
    package var keepsPlaces = false
    /// Entries through this one are stood for by a checkpoint.
    package internal(set) var checkpoint = LogIndex.zero
    /// What a start cannot read across.
    var breaks: LogBreaks
    /// A start from a checkpoint at this entry or a later one reads the log to its end.
    package var replaysFrom: LogIndex { breaks.replaysFrom }
    /// Makes segments again that are missing or damaged.
    var rebuilding = Rebuilding()
    package internal(set) var scrub = Scrub()
    /// Work on sealed segments found no room for its file.
    var keepingHouseWaits = false

    /// Term and vote as `PROMISE` has them, or will once the batch under way is done.
    var promise: Promise
    /// It is to be written again, in the place of the older copy, though it says nothing new.
    package var renewsPromise = false
    /// Set if the next batch begins a segment in which the log begins anew: the time of its start.
    var restartTime: Timestamp?
    /// The next batch begins a segment, if one can be made, whatever room the newest has.
    var leavesNewest = false

    var positions: EntryPositions
    /// Entries through this one are on disk and not about to be truncated.
    var readable: LogIndex
    /// As in `RaftNode`: without it each call of a method that does not change it copies all of it.
    private let place: (any Sendable)? = nil

    struct UnderWay {
        var number: UInt64
        var write: WriteNumber
        var last: LogIndex
        var steps: [PendingBatch.PositionStep]
        var segment: UInt64
        var offset: Int
        var work = Work.records
    }

    /// What a disk batch is for.
    enum Work {
        case records
        case makesSpare(capacity: Int)
        case removesSpare
        /// Of the segment with this sequence number.
        case index(UInt64)
        /// Through that with this sequence number.
        case removesSegments(through: UInt64)
        case rebuilds
        case setsAsideSegment
        case renewsPromise
    }

    /// Continues a log that was read from a disk.
    init(
        configuration: JournalConfiguration,
        replay: LogReplay,
        segments: [Segment],
        positions: EntryPositions,
        breaks: LogBreaks,
        promise: Promise
    ) {
        self.configuration = configuration
        self.breaks = breaks
        self.promise = promise
        point = replay.point
        pointBeforePending = replay.point
        terms = replay.terms
        nextNumber = replay.nextBatch
        previousChecksum = replay.previousChecksum
        self.positions = positions
        // Of the segment that the log goes on in perhaps nothing was read.
        lastTime = max(replay.lastTime, segments.last?.lastTime ?? .zero)
        readable = replay.point.last.index
        self.segments = segments
    }

    // MARK: Writing

    /// Adds a write to the batch in the making.
    ///
    /// - Precondition: writes come in the order of their numbers, entries are contiguous, nothing
    ///   committed is truncated, and neither term nor commit index goes back.
    package mutating func append(_ write: LogWrite) {
        invariant(
            write.number > newestWrite,
            "write \(write.number.number) after \(newestWrite.number)"
        )
        newestWrite = write.number
        let recordsBefore = pending.records
        if let after = write.truncateAfter, after < point.last.index { truncate(after: after) }
        for entry in write.entries { append(entry) }
        // A write that changes nothing must become durable like any other: repeat the hard state.
        let isEmpty = pending.records == recordsBefore
        if isEmpty || write.hardState != nil {
            replaceHardState(write.hardState ?? point.hardState)
        }
    }

    private mutating func truncate(after index: LogIndex) {
        invariant(
            index >= point.hardState.commitIndex,
            "truncation after \(index), committed through \(point.hardState.commitIndex)"
        )
        terms.truncate(after: index)
        point.last = EntryID(term: terms.last, index: index)
        pending.append(truncateAfter: index)
        readable = min(readable, index)
    }

    private mutating func append(_ entry: Entry) {
        invariant(
            entry.index == point.last.index.next,
            "entry \(entry.id) appended after \(point.last)"
        )
        invariant(entry.term >= point.last.term, "entry \(entry.id) appended after \(point.last)")
        // A segment goes when its newest entry is old enough, so a quiet log must not keep adding to one.
        if let span = configuration.segmentSpan, lastTime.milliseconds > 0,
            entry.time.milliseconds / span > lastTime.milliseconds / span
        {
            leavesNewest = true
        }
        point.last = entry.id
        lastTime = max(lastTime, entry.time)
        terms.append(entry.id)
        pending.append(entry)
    }

    mutating func replaceHardState(_ state: HardState) {
        let old = point.hardState
        invariant(
            state.currentTerm >= old.currentTerm && state.commitIndex >= old.commitIndex
                && state.commitIndex <= point.last.index,
            "hard state \(state) after \(old), last entry \(point.last)"
        )
        point.hardState = state
        pending.append(state)
    }

    /// The next work for the disk; nil if some is under way or none waits.
    ///
    /// Besides batches of records this makes the next segment ahead of its need, alone, so that
    /// hardly a commit ever waits for a file to be made, and records are only ever written into
    /// space that is reserved. Whatever it returns must be performed whole and then reported to
    /// `completed(_:)`, or to `foundNoRoom(_:)` if it is `DiskBatch.isUntouched`; if a step fails
    /// otherwise, the node must stop.
    package mutating func nextBatch() -> DiskBatch? {
        guard underWay == nil else { return nil }
        if let capacity = wantedSpare { return makeSpare(capacity) }
        if leavesNewest, spareCapacity != nil, pending.isEmpty { replaceHardState(point.hardState) }
        if pending.isEmpty || isSparing && !isWritesTurn, let batch = keepHouse() {
            isWritesTurn = true
            return batch
        }
        isWritesTurn = false
        guard !pending.isEmpty else { return nil }
        if pendingFitsNewest { return makeBatch() }
        // Out of room, which old log may have.
        guard let spareCapacity else { return removeOutdated() }
        return Sector.size + pending.size <= spareCapacity ? makeBatch() : removeSpare()
    }

    /// The newest segment has more than a quarter: what had to be done is done in any case.
    private var isSparing: Bool {
        guard let segment = segments.last else { return false }
        return segment.used >= segment.capacity / 4 && unindexed < segments.count - 1
    }

    /// The sequence number of the segment that comes next.
    var nextSequence: UInt64 {
        // Lower ones may be removed at any start, even if all segments were lost since.
        let next = max(segments.last?.sequence ?? 0, promise.firstSegment - 1) + 1
        // What lies between is fetched from others, into segments that go between.
        return restartTime == nil ? next : next + SegmentName.restartDistance
    }

    /// Size of the next segment, if it should be made now.
    private var wantedSpare: Int? {
        guard spareCapacity == nil, !isOutOfRoom || triesForRoom else { return nil }
        if !pending.isEmpty, leavesNewest || !pendingFitsNewest {
            // A batch lies in one segment: for a larger one the segment is larger.
            return max(configuration.segmentSize, Sector.size + pending.size)
        }
        guard let segment = segments.last, !triesForRoom, !leavesNewest else {
            return configuration.segmentSize
        }
        // From half full on when nothing waits, from three quarters on in any case.
        let fill = segment.used / (segment.capacity / 4)
        return fill >= (pending.isEmpty ? 2 : 3) ? configuration.segmentSize : nil
    }

    private mutating func makeSpare(_ capacity: Int) -> DiskBatch {
        triesForRoom = false
        let file = SegmentName.file(nextSequence)
        return housekeeping(
            .makesSpare(capacity: capacity),
            [.create(file: file, size: capacity), .sync(file: file), .syncDirectory]
        )
    }

    /// Makes way for a larger segment.
    private mutating func removeSpare() -> DiskBatch {
        housekeeping(
            .removesSpare,
            [.remove(file: SegmentName.file(nextSequence)), .syncDirectory]
        )
    }

    mutating func housekeeping(_ work: Work, _ operations: [DiskOperation]) -> DiskBatch {
        diskBatches += 1
        underWay = UnderWay(
            number: diskBatches,
            write: durableWrite,
            last: readable,
            steps: [],
            segment: 0,
            offset: 0,
            work: work
        )
        return DiskBatch(number: diskBatches, operations: operations)
    }

    mutating func makeBatch() -> DiskBatch {
        var operations: [DiskOperation] = []
        operations.reserveCapacity(5)
        if !pendingFitsNewest { roll(&operations) }
        let segment = segments[segments.count - 1]
        let file = SegmentName.file(segment.sequence)
        let (size, steps) = (pending.size, pending.steps)
        let (header, bytes) = pending.take(
            number: nextNumber,
            salt: segment.salt,
            previousChecksum: previousChecksum
        )
        operations.append(.write(file: file, offset: segment.used, bytes: bytes))
        operations.append(.sync(file: file))
        if !promise.agrees(with: point.hardState) {
            // Whoever waits for this batch hears of it when both copies are durable.
            promise = promise.next(
                point.hardState,
                batch: nextNumber,
                firstSegment: promise.firstSegment
            )
            promise.append(to: &operations, node: configuration.node)
        }

        diskBatches += 1
        underWay = UnderWay(
            number: diskBatches,
            write: newestWrite,
            last: point.last.index,
            steps: steps,
            segment: segment.sequence,
            offset: segment.used
        )
        segments[segments.count - 1].used += size
        segments[segments.count - 1].lastBatch = nextNumber
        segments[segments.count - 1].lastChecksum = header.checksum
        segments[segments.count - 1].lastEntry = point.last
        segments[segments.count - 1].lastTime = lastTime
        nextNumber += 1
        previousChecksum = header.checksum
        pointBeforePending = point
        return DiskBatch(number: diskBatches, operations: operations)
    }

    /// Goes on to the next segment, whose header is written together with its first batch.
    private mutating func roll(_ operations: inout [DiskOperation]) {
        guard let capacity = spareCapacity else {
            fatalError("invariant broken: no segment after \(nextSequence - 1) to go on in")
        }
        spareCapacity = nil
        let sequence = nextSequence
        var header = SegmentHeader(
            configuration: configuration,
            sequence: sequence,
            firstBatch: nextNumber,
            previousChecksum: previousChecksum,
            start: pointBeforePending,
            startTime: restartTime
        )
        // More than a segment where one batch needs it.
        header.fileSize = UInt64(capacity)
        operations.append(
            .write(file: SegmentName.file(sequence), offset: 0, bytes: header.encoded())
        )
        restartTime = nil
        leavesNewest = false
        segments.append(
            Segment(
                sequence: sequence,
                salt: configuration.salt,
                capacity: capacity,
                used: Sector.size
            )
        )
    }

    /// Takes note that a batch is durable.
    ///
    /// - Returns: the newest write that now is durable, with all before it.
    /// - Precondition: `number` is that of the batch under way.
    package mutating func completed(_ number: UInt64) -> WriteNumber {
        guard let done = underWay, done.number == number else {
            fatalError("invariant broken: disk batch \(number) completed but not under way")
        }
        underWay = nil
        switch done.work {
        case .records: break
        case .makesSpare(let capacity):
            spareCapacity = capacity
            isOutOfRoom = false
            return durableWrite
        case .removesSpare:
            spareCapacity = nil
            return durableWrite
        case .index(let sequence):
            if let at = segments.firstIndex(where: { $0.sequence == sequence }) {
                segments[at].isIndexed = true
            } else if rebuilding.ruins[sequence] != nil {
                rebuilding.ruins[sequence] = true
            }
            return durableWrite
        case .removesSegments(let last):
            segments.removeAll { $0.sequence <= last }
            unindexed = 0
            return durableWrite
        case .rebuilds:
            rebuilt()
            return durableWrite
        case .renewsPromise, .setsAsideSegment: return durableWrite
        }
        for step in done.steps {
            switch step {
            case .truncate(let index): positions.truncate(after: index)
            case .entries(let first, let offset, let end):
                positions.append(
                    EntryPositions.Span(
                        first: first,
                        segment: done.segment,
                        offset: done.offset + offset,
                        end: done.offset + end
                    )
                )
            }
        }
        readable = min(done.last, pending.cut ?? done.last)
        durableWrite = done.write
        return durableWrite
    }

    /// Takes note that the batch under way was not begun, since there is no room for the file that it
    /// makes; nothing is lost by it.
    ///
    /// - Precondition: `number` is that of the batch under way, which `DiskBatch.isUntouched`.
    package mutating func foundNoRoom(_ number: UInt64) {
        guard let tried = underWay, tried.number == number else {
            fatalError("invariant broken: disk batch \(number) is not under way")
        }
        underWay = nil
        if case .makesSpare = tried.work {
            isOutOfRoom = true
            return
        }
        keepingHouseWaits = true
        if case .rebuilds = tried.work {
            giveUpRebuilding()
            rebuilding.restFromLackOfRoom()
        }
    }

    mutating func nextRead() -> UInt64 {
        reads += 1
        return reads
    }
}
