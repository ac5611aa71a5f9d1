package import Raft

extension LogJournal {
    /// Finds the end of the log as `recover` does, without writing to the disk.
    ///
    /// - Returns: the last entry, the term of every index through it, and the persisted hard state.
    /// - Throws: `JournalError` if a node without peers could not start on this log.
    package static func end(
        on disk: inout some Disk,
        configuration: JournalConfiguration,
        after checkpoint: LogCheckpoint
    ) throws(JournalError) -> (last: EntryID, terms: [TermRun], hardState: HardState) {
        let directory = try LogDirectory(on: &disk, configuration)
        var (log, evidence) = try LogScanner.scan(directory, on: &disk, after: checkpoint) { _ in }
        evidence.hasPeers = false
        // The survivor's new cluster takes over no vote.
        evidence.voteConflict = nil
        switch RecoveryDecision(evidence) {
        case .resume:
            log.replay.commit(through: checkpoint.last.index) { _ in }
            return (log.replay.point.last, log.replay.terms.runs, log.replay.point.hardState)
        case .reset: return (checkpoint.last, checkpoint.terms, log.replay.point.hardState)
        case .repair(let error), .repairAndReset(let error), .refuse(let error): throw error
        }
    }
}

extension LogInspection {
    /// Reads the entries of an intact log in the order of their writing, including those that were replaced later.
    package func forEachEntry(
        on disk: inout some Disk,
        _ body: (Entry) throws(JournalError) -> Void
    ) throws(JournalError) {
        for segment in segments {
            var reader = try SegmentReader(segment.file, on: &disk)
            var offset = Sector.size
            while offset < segment.used {
                guard let at = try reader.load(at: offset, count: BatchHeader.size, from: &disk),
                    let header = BatchHeader(reader.bytes, at: at),
                    let whole = try reader.load(
                        at: offset,
                        count: BatchHeader.size + header.length,
                        from: &disk
                    )
                else { throw .damaged(file: segment.file, offset: offset, what: "no whole batch") }
                var next = whole + BatchHeader.size
                for _ in 0..<header.records {
                    let record: Record
                    do throws(RecordFault) {
                        let extent = try Record.extent(in: reader.bytes, at: next)
                        record = try Record(in: reader.bytes, extent: extent)
                        next = (extent.upperBound + Record.alignment - 1) & ~(Record.alignment - 1)
                    } catch { throw .damaged(file: segment.file, offset: offset, what: error.what) }
                    if case .entry(let entry) = record { try body(entry) }
                }
                offset += Sector.roundUp(BatchHeader.size + header.length)
            }
        }
    }
}
