import Raft

/// The last step of recovery: carries out a `RecoveryDecision`, and makes the running journal.
///
/// Call `truncate` or `setAside`, and then `open`.
struct LogOpener {
    private let directory: LogDirectory
    private let checkpoint: LogCheckpoint
    private var log: ScannedLog
    /// The hard state that the log itself holds.
    private let loggedState: HardState
    /// The hard state with which the node starts.
    private var hardState = HardState()
    /// The log continues after the checkpoint's entry, and not after its own last one.
    private var resetsLog = false
    private var tornTail: TornTail?
    /// The corruption at which the log now ends.
    private var corruption: LogDamage?
    private var removedFiles: Set<String> = []

    init(_ log: ScannedLog, in directory: LogDirectory, after checkpoint: LogCheckpoint) {
        self.directory = directory
        self.checkpoint = checkpoint
        self.log = log
        loggedState = log.replay.point.hardState
    }

    /// Ends the log after its last intact batch, when nothing durable is lost.
    mutating func truncate(_ torn: TornTail?, resetsLog: Bool, on disk: inout some Disk)
        throws(JournalError)
    {
        tornTail = torn
        chooseHardState(resetsLog: resetsLog)
        let cleanup = LogCleanup(directory)
        do {
            try cleanup.prepare(&disk)
            try cleanup.truncate(after: log, keepsSpare: spareCapacity != nil, on: &disk)
        } catch { throw .disk(error) }
    }

    /// Ends the log where its corruption begins, and marks the node as repairing.
    mutating func setAside(_ error: JournalError, resetsLog: Bool, on disk: inout some Disk)
        throws(JournalError)
    {
        chooseHardState(resetsLog: resetsLog)
        hardState.isRepairing = true
        let cleanup = LogCleanup(directory)
        do throws(DiskError) {
            try cleanup.prepare(&disk)
            // The mark comes first, so that no crash can leave a shorter log that looks intact.
            try write(nextPromise, to: &disk)
            let (gone, copies) = try cleanup.setAside(after: &log, on: &disk)
            removedFiles = gone
            corruption = LogDamage(error: error, evidence: copies, endsLog: true)
        } catch { throw .disk(error) }
    }

    /// The checkpoint's entries are committed, even if the log does not say so yet.
    private mutating func chooseHardState(resetsLog: Bool) {
        self.resetsLog = resetsLog
        hardState = loggedState
        if resetsLog {
            hardState.commitIndex = checkpoint.last.index
        } else {
            log.replay.commit(through: checkpoint.last.index) { _ in }
            hardState = log.replay.point.hardState
        }
        hardState = directory.promise.newest?.merged(into: hardState) ?? hardState
    }

    private var spareCapacity: Int? {
        corruption == nil && !resetsLog ? log.remainder.spareCapacity : nil
    }

    /// Adds the segments that the checkpoint covers, and writes the term and the vote to both their copies.
    consuming func open(on disk: inout some Disk) throws(JournalError) -> Recovered {
        let scanner = SealedScanner(directory, without: removedFiles, checkpoint)
        var (sealed, damage) = try scanner.scan(before: log, on: &disk)
        sealed.breaks.beginsAnew(after: log.lastResetAfter)
        do {
            try setAsideEmptyRuins(of: &sealed, on: &disk)
            if log.segments.isEmpty, !resetsLog { try continueInLast(of: &sealed, on: &disk) }
        } catch { throw .disk(error) }
        try verifyIndexes(on: &disk)
        damage.insert(contentsOf: [corruption].compactMap(\.self), at: 0)
        let recovered = recoveredLog
        do {
            let promise = try renewPromise(hasSealedSegments: !sealed.segments.isEmpty, on: &disk)
            let journal = try startJournal(sealed, promise, on: &disk)
            return Recovered(log: recovered, tornTail: tornTail, damage: damage, journal: journal)
        } catch { throw .disk(error) }
    }

    private var recoveredLog: RecoveredLog {
        guard resetsLog else {
            var recovered = log.replay.recovered(startTime: log.startTime)
            recovered.hardState = hardState
            return recovered
        }
        return RecoveredLog(
            hardState: hardState,
            terms: checkpoint.terms,
            lastIndex: checkpoint.last.index,
            start: checkpoint.last,
            startTime: checkpoint.time
        )
    }

    // MARK: Segments

    /// Renames corrupt sealed segments that held only terms and votes.
    ///
    /// They leave no gap, so nothing would ever rebuild them, and each start would report them again.
    private func setAsideEmptyRuins(of sealed: inout SealedSegments, on disk: inout some Disk)
        throws(DiskError)
    {
        let empty = sealed.ruins.keys.filter { !sealed.positions.isHole(before: $0) }
        for sequence in empty.sorted() {
            let file = SegmentName.file(sequence)
            if sealed.ruins[sequence] == true {
                try disk.perform(.remove(file: SegmentName.index(sequence)))
            }
            try disk.perform(.rename(from: file, to: directory.diagnosticName(for: file)))
            sealed.ruins[sequence] = nil
        }
        if !empty.isEmpty { try disk.perform(.syncDirectory) }
    }

    /// Unseals the last sealed segment if no later one is left, or resets the log if a gap follows that segment.
    private mutating func continueInLast(of sealed: inout SealedSegments, on disk: inout some Disk)
        throws(DiskError)
    {
        guard let last = sealed.segments.last else { return }
        let replay = log.replay
        guard last.lastEntry == replay.point.last, last.lastBatch + 1 == replay.nextBatch,
            last.lastChecksum == replay.previousChecksum
        else {
            resetsLog = true
            return
        }
        // An index says that another segment follows.
        guard last.isIndexed else { return }
        try disk.perform(.remove(file: SegmentName.index(last.sequence)))
        try disk.perform(.syncDirectory)
        sealed.segments[sealed.segments.count - 1].isIndexed = false
    }

    /// Removes the corrupt indexes of the scanned segments; the running journal writes them again.
    private mutating func verifyIndexes(on disk: inout some Disk) throws(JournalError) {
        for (at, segment) in log.segments.enumerated().dropLast()
        where directory.hasIndex(of: segment.sequence) {
            if try SegmentIndex.read(segment.sequence, salt: segment.salt, on: &disk) != nil {
                log.segments[at].isIndexed = true
            } else {
                let name = SegmentName.index(segment.sequence)
                do { try disk.perform(.remove(file: name)) } catch { throw .disk(error) }
            }
        }
    }

    // MARK: Term and vote

    private var nextPromise: Promise {
        (directory.promise.newest ?? Promise()).next(
            hardState,
            batch: log.replay.nextBatch - 1,
            firstSegment: directory.oldestSequence
        )
    }

    /// Rewrites both slots of `PROMISE`, because after a failed sync either may be only in the page cache.
    private func renewPromise(hasSealedSegments: Bool, on disk: inout some Disk)
        throws(DiskError) -> Promise
    {
        let isNewDirectory =
            log.segments.isEmpty && directory.promise.newest == nil && hardState == HardState()
        if isNewDirectory { return Promise() }
        var first = nextPromise
        // A restore sets `firstSegment` to 2, so that the entries before the backup do not count as missing. Once
        // the whole restored log is lost, they do.
        if resetsLog, first.firstSegment == 2, log.segments.isEmpty, !hasSealedSegments {
            first.firstSegment = 1
        }
        try write(first, to: &disk)
        let second = first.next(hardState, batch: first.batch, firstSegment: first.firstSegment)
        try write(second, to: &disk)
        return second
    }

    /// Syncs one copy before it writes the other, so that a crash cannot make the vote look lost.
    private func write(_ promise: Promise, to disk: inout some Disk) throws(DiskError) {
        var operations: [DiskOperation] = []
        promise.append(to: &operations, node: directory.configuration.node, inTurn: true)
        for operation in operations { try disk.perform(operation) }
    }

    // MARK: The journal

    private mutating func startJournal(
        _ sealed: SealedSegments,
        _ promise: Promise,
        on disk: inout some Disk
    ) throws(DiskError) -> LogJournal {
        log.replay.replaceHardState(loggedState)
        var journal = LogJournal(
            configuration: directory.configuration,
            replay: log.replay,
            segments: sealed.segments + log.segments,
            positions: sealed.positions,
            breaks: sealed.breaks,
            promise: promise
        )
        journal.spareCapacity = spareCapacity
        if resetsLog {
            journal.restart(
                after: checkpoint.last,
                time: checkpoint.time,
                terms: checkpoint.terms,
                keeping: lastIndexSharedWithCheckpoint
            )
        }
        if corruption != nil || resetsLog || !promise.agrees(with: loggedState) {
            let batch = journal.hardStateBatch(hardState)
            for operation in batch.operations { try disk.perform(operation) }
            _ = journal.completed(batch.number)
        }
        if checkpoint.isFetched, promise.restartedAfter < checkpoint.last.index {
            for operation in journal.noteRestart(after: checkpoint.last.index) {
                try disk.perform(operation)
            }
        }
        journal.rebuilding.ruins = sealed.ruins
        journal.checkpointed(through: checkpoint.last.index)
        return journal
    }

    private var lastIndexSharedWithCheckpoint: LogIndex {
        let last = log.replay.point.last
        let terms = TermRuns(checkpoint.terms)
        if last.index <= checkpoint.last.index, terms.term(at: last.index) == last.term {
            return last.index
        }
        return min(log.replay.base.index, checkpoint.last.index)
    }
}
