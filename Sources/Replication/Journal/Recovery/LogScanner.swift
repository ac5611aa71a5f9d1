import Digest
import Raft

/// The first step of recovery: reads the log up to its first fault, and reports what it has found.
///
/// It writes nothing and decides nothing.
struct LogScanner {
    /// Why a pass over the segments has ended.
    private enum Stop {
        /// No further intact batch follows.
        case lastBatch
        case fault(LogEvidence.End)
        /// The pass began after entries that were replaced later, so an earlier segment may help.
        case startedTooLate(JournalError)

        static func corrupt(_ file: String, at offset: Int = 0, _ what: String) -> Stop {
            .fault(.corruptSegment(.damaged(file: file, offset: offset, what: what)))
        }
    }

    private let directory: LogDirectory
    private let checkpoint: LogCheckpoint
    private var log: ScannedLog

    /// `committed` gets each committed entry after the checkpoint once; `known` is as in `LogJournal.recover`.
    static func scan(
        _ directory: LogDirectory,
        on disk: inout some Disk,
        after checkpoint: LogCheckpoint,
        through known: EntryID? = nil,
        _ committed: (Entry) -> Void
    ) throws(JournalError) -> (log: ScannedLog, evidence: LogEvidence) {
        var scanner = LogScanner(directory, checkpoint)
        let end: LogEvidence.End
        do throws(JournalError) {
            end =
                if let fault = try scanner.readLog(on: &disk, committed) { fault } else {
                    try scanner.examineRemainder(through: known, on: &disk)
                }
        } catch {
            // A read reports a page that stays unreadable, or a file that has vanished, as an error.
            switch error {
            case .damaged: end = .corruptSegment(error)
            case .missing(let file): end = .missingSegment(file: file)
            default: throw error
            }
        }
        let log = scanner.log
        let evidence = LogEvidence(
            end: end,
            checkpoint: scanner.locateCheckpoint(),
            position: log.position,
            hasPeers: directory.configuration.canRepair,
            isVoteKnown: directory.certainPromise != nil,
            voteConflict: directory.promise.newest?.conflict(with: log.replay.point.hardState)
        )
        return (log, evidence)
    }

    private init(_ directory: LogDirectory, _ checkpoint: LogCheckpoint) {
        self.directory = directory
        self.checkpoint = checkpoint
        let replay = LogReplay(directory.configuration, floor: checkpoint.last.index)
        log = ScannedLog(replay: replay, startTime: checkpoint.time)
    }

    private mutating func examineRemainder(
        through known: EntryID?,
        on disk: inout some Disk
    ) throws(JournalError) -> LogEvidence.End {
        log.remainder = try LogRemainder(after: log, in: directory, on: &disk)
        if let proof = log.remainder.proof { return .lostWrites(proof) }
        if let known, !log.contains(known) { return .lostWrites(.knownEntry(known)) }
        if log.remainder.leftovers.isEmpty { return .clean }
        let position = log.position
        return .brokenBatch(
            TornTail(file: position.file, offset: position.offset, what: position.reason)
        )
    }

    private func locateCheckpoint() -> LogEvidence.Checkpoint {
        let entry = checkpoint.last
        if log.contains(entry) { return .inLog }
        // `PROMISE` records the first start after an install, and from then on the log must have the entry.
        if checkpoint.isFetched, let promise = directory.certainPromise,
            promise.restartedAfter < entry.index
        {
            return .justInstalled
        }
        return .lost(
            log.reaches(entry.index) ? .differentCheckpoint(entry) : .laterCheckpoint(entry)
        )
    }

    // MARK: Segments

    /// Returns the fault that has ended the scan, or `nil` if it has merely run out of intact batches.
    private mutating func readLog(
        on disk: inout some Disk,
        _ committed: (Entry) -> Void
    ) throws(JournalError) -> LogEvidence.End? {
        var limit = directory.segmentFiles.count
        while true {
            let first = try firstFile(before: limit, on: &disk)
            switch try readSegments(from: first, on: &disk, committed) {
            case .lastBatch: return nil
            case .fault(let end): return end
            case .startedTooLate(let error):
                guard first > 0 else { return .corruptSegment(error) }
                limit = first
            }
        }
    }

    /// Finds the newest segment that begins no later than just after the checkpoint's entry.
    ///
    /// A file with another segment's content is skipped, because its header would hide the segments between.
    private func firstFile(before limit: Int, on disk: inout some Disk) throws(JournalError) -> Int
    {
        guard checkpoint.last.index > .zero else { return 0 }
        for (at, file) in directory.segmentFiles.prefix(limit).enumerated().reversed() {
            var reader = try SegmentReader(file, on: &disk)
            guard let header = try reader.header(from: &disk),
                SegmentName.file(header.sequence) == file
            else { continue }
            let start = header.start.last
            if start.index < checkpoint.last.index || start == checkpoint.last { return at }
        }
        return 0
    }

    private mutating func readSegments(
        from first: Int,
        on disk: inout some Disk,
        _ committed: (Entry) -> Void
    ) throws(JournalError) -> Stop {
        log.firstFile = first
        log.segments = []
        log.lastBatch = nil
        log.lastResetAfter = .zero
        // A repeated pass must not hand out an entry again.
        log.replay = LogReplay(directory.configuration, floor: log.replay.handedOut)
        for file in directory.segmentFiles.dropFirst(first) {
            if let stop = try readSegment(file, on: &disk, committed) { return stop }
        }
        return .lastBatch
    }

    /// Returns `nil` if the next segment may continue the log.
    private mutating func readSegment(
        _ file: String,
        on disk: inout some Disk,
        _ committed: (Entry) -> Void
    ) throws(JournalError) -> Stop? {
        var reader = try SegmentReader(file, on: &disk)
        let found = try reader.header(from: &disk)
        if let missing = missingSegment(before: file, found) {
            return .fault(.missingSegment(file: missing))
        }
        guard let header = found else {
            if log.endReason.isEmpty { log.endReason = "the header of \(file) is not whole" }
            return .lastBatch
        }
        try checkOwner(of: header, in: file)
        guard SegmentName.file(header.sequence) == file else {
            return .corrupt(file, "this is the content of segment \(header.sequence)")
        }
        if log.segments.isEmpty, let stop = startReplay(at: header, in: file) { return stop }
        if let stop = discontinuity(at: header, in: file) { return stop }

        if !header.flags.isDisjoint(with: [.restart, .rebuilt]) {
            log.lastResetAfter = header.start.last.index
        }
        log.segments.append(
            LogJournal.Segment(
                sequence: header.sequence,
                salt: header.salt,
                capacity: reader.size,
                used: Sector.size,
                // These two hold even if the segment's first batch is broken.
                lastChecksum: header.previousChecksum,
                lastEntry: header.start.last
            )
        )
        var stop: Stop?
        while stop == nil { stop = try readBatch(&reader, on: &disk, committed) }
        guard case .lastBatch = stop else { return stop }
        if reader.size < Int(clamping: header.fileSize) {
            return .corrupt(
                file,
                at: reader.size,
                "the file was made with \(header.fileSize) bytes"
            )
        }
        return nil
    }

    /// The name of the segment that should come before `file`, if it is not the one that was read last.
    private func missingSegment(before file: String, _ header: SegmentHeader?) -> String? {
        // A reset skips numbers, to leave room for the entries that are fetched later.
        guard let sequence = SegmentName.sequence(file), header?.flags.contains(.restart) != true
        else { return nil }
        // The segments that a checkpoint covers are left to `SealedScanner`.
        if log.segments.isEmpty, checkpoint.last != .zero { return nil }
        let expected = log.segments.last.map { $0.sequence + 1 } ?? directory.oldestSequence
        let isTornReset = header == nil && sequence == expected + SegmentName.restartDistance
        return sequence == expected || isTornReset ? nil : SegmentName.file(expected)
    }

    private func checkOwner(of header: SegmentHeader, in file: String) throws(JournalError) {
        let own = directory.configuration
        guard header.cluster == own.cluster else {
            throw .otherCluster(file: file, found: header.cluster, expected: own.cluster)
        }
        guard header.node == own.node else {
            throw .otherNode(file: file, found: header.node, expected: own.node)
        }
    }

    /// The first segment must begin within the log that the checkpoint covers.
    private mutating func startReplay(at header: SegmentHeader, in file: String) -> Stop? {
        let start = header.start.last
        guard start.index <= checkpoint.last.index else {
            let what = "the log begins after \(start), and no state stands for what came before"
            return .corrupt(file, what)
        }
        var terms = TermRuns(checkpoint.terms)
        terms.truncate(after: start.index)
        guard terms.term(at: start.index) == start.term else {
            let what = "it begins after \(start), which is not in the log that the checkpoint is of"
            return .startedTooLate(.damaged(file: file, offset: 0, what: what))
        }
        if header.flags.contains(.restart) { log.startTime = header.startTime }
        log.replay.start(at: header, terms: terms)
        return nil
    }

    /// Returns `nil` if a segment continues the log that was read so far.
    private func discontinuity(at header: SegmentHeader, in file: String) -> Stop? {
        let replay = log.replay
        let start = header.start.last
        let isReset = header.flags.contains(.restart)
        // A header is written only when all batches before it are durable.
        if header.firstBatch > replay.nextBatch, let last = log.segments.last {
            let what = "\(log.endReason), but \(file) begins with batch \(header.firstBatch)"
            return .corrupt(SegmentName.file(last.sequence), at: last.used, what)
        }
        let term = replay.terms.term(at: start.index)
        let isStartReplaced = term > .zero && term != start.term
        if isReset, !log.reaches(start.index) || isStartReplaced {
            let last = replay.point.last
            return .corrupt(
                file,
                "the log goes on after \(start), and what came before ends at \(last)"
            )
        }
        guard header.firstBatch == replay.nextBatch,
            header.previousChecksum == replay.previousChecksum,
            header.start == replay.point || isReset
        else { return .corrupt(file, "it does not continue the log at batch \(replay.nextBatch)") }
        return nil
    }

    // MARK: Batches

    /// Replays the next batch of the last segment; returns `nil` if it was intact.
    private mutating func readBatch(
        _ reader: inout SegmentReader,
        on disk: inout some Disk,
        _ committed: (Entry) -> Void
    ) throws(JournalError) -> Stop? {
        var segment = log.segments[log.segments.count - 1]
        let offset = segment.used
        let number = log.replay.nextBatch
        guard let at = try reader.load(at: offset, count: BatchHeader.size, from: &disk),
            let header = BatchHeader(reader.bytes, at: at), header.salt == segment.salt
        else { return stop(because: "no whole header of batch \(number)") }
        guard header.number == number, header.previousChecksum == log.replay.previousChecksum else {
            let what =
                "batch \(header.number) stands where batch \(number) should be, "
                + "or does not belong to the batch before it"
            return .corrupt(reader.file, at: offset, what)
        }
        let size = BatchHeader.size + header.length
        guard let start = try reader.load(at: offset, count: size, from: &disk) else {
            return stop(because: "batch \(number) of \(header.length) bytes is not whole")
        }
        let body = start + BatchHeader.size..<start + size
        guard CRC32C.checksum(of: reader.bytes, in: body) == header.bodyChecksum else {
            return stop(because: "checksum of batch \(number) does not match")
        }
        do {
            try log.replay.apply(
                header,
                body: body,
                of: reader.bytes,
                segment: segment.sequence,
                offset: reader.base,
                committed: committed
            )
        } catch {
            let fault = JournalError.damaged(file: reader.file, offset: offset, what: error.what)
            return log.replay.wentBehindBase
                ? .startedTooLate(fault) : .fault(.contradiction(fault))
        }
        segment.used = offset + Sector.roundUp(size)
        segment.lastBatch = header.number
        segment.lastChecksum = header.checksum
        segment.lastEntry = log.replay.point.last
        segment.lastTime = log.replay.lastTime
        log.segments[log.segments.count - 1] = segment
        log.lastBatch = (offset == Sector.size ? 0 : offset)..<offset + size
        return nil
    }

    private mutating func stop(because reason: String) -> Stop {
        log.endReason = reason
        return .lastBatch
    }
}
