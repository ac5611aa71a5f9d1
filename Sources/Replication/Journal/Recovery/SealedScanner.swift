import Raft

/// Finds the entries in the segments that the checkpoint covers, from their headers and indexes.
///
/// A missing or corrupt segment among them endangers nothing that was decided. It leaves a gap in the entries'
/// positions, which the running node fills if it has peers. Only a corrupt one is also reported as damage.
struct SealedScanner {
    private let directory: LogDirectory
    private let checkpoint: LogCheckpoint
    /// The segments that recovery has already set aside.
    private let removedFiles: Set<String>
    /// The directory's files, without the corrupt indexes that this scan has removed.
    private var names: [String]
    private var damage: [LogDamage] = []

    private var files: [String] { directory.segmentFiles }

    init(_ directory: LogDirectory, without removedFiles: Set<String>, _ checkpoint: LogCheckpoint)
    {
        self.directory = directory
        self.checkpoint = checkpoint
        self.removedFiles = removedFiles
        names = directory.names
    }

    /// Returns the segments before `log`, with the positions of all entries, and the corruption among them.
    consuming func scan(before log: ScannedLog, on disk: inout some Disk)
        throws(JournalError) -> (sealed: SealedSegments, damage: [LogDamage])
    {
        var sealed = SealedSegments(terms: TermRuns(checkpoint.terms))
        guard log.firstFile > 0 || log.replay.base.index > .zero else {
            sealed.positions = log.replay.positions
            return (sealed, damage)
        }
        var isFirst = true
        var next = try sealedHeader(at: 0, &disk)
        for at in 0..<log.firstFile {
            let found = next
            next = try sealedHeader(at: at + 1, &disk)
            guard let header = found else {
                foundSealed(
                    .damaged(
                        file: files[at],
                        offset: 0,
                        what: "its header is not whole, or cannot be read"
                    ),
                    files[at],
                    &sealed
                )
                isFirst = false
                continue
            }
            var reader = try SegmentReader(files[at], on: &disk)
            let start = header.start.last.index
            if isFirst, isOldest(header) { sealed.end = start }
            isFirst = false
            try come(to: header, &sealed, &disk)
            sealed.mayBegin(after: header.start.last)
            // One that is missing between held no entry that counts, perhaps, but no start can read across that.
            if let next, next.sequence != header.sequence + 1 {
                sealed.breaksOff()
                sealed.lacksNext = true
            }
            do throws(JournalError) {
                var (index, isIndexed) = try index(of: header, &reader, on: &disk)
                if let next {
                    try check(index, header, continuedBy: next, file: files[at])
                    // One that was made again may be the first part of what is missing: what it does not reach is a hole.
                    let endsBefore =
                        header.flags.contains(.rebuilt) && index.last.index < next.start.last.index
                    if next.sequence == header.sequence + 1, !next.flags.contains(.rebuilt),
                        !endsBefore
                    {
                        index.last = next.start.last
                    }
                }
                sealed.add(index, after: start, capacity: reader.size, isIndexed: isIndexed)
                if header.flags.contains(.restart) { sealed.breaks.beginsAnew(after: start) }
                if header.flags.contains(.rebuilt) { sealed.breaksOff() }
            } catch {
                if case .disk = error { throw error }
                foundSealed(error, files[at], &sealed)
            }
        }
        if isFirst, next.map({ isOldest($0) }) ?? false { sealed.end = log.replay.base.index }
        if let next, next.start.last == log.replay.base {
            try come(to: next, &sealed, &disk)
        } else {
            sealed.comes(to: log.replay.base, anew: next?.flags.contains(.restart) ?? false)
        }
        sealed.mayBegin(after: log.replay.base)
        sealed.positions.append(contentsOf: log.replay.positions)
        return (sealed, damage)
    }

    /// The next segment is the one with this header.
    ///
    /// Those before it may end in entries that were replaced, and one that is missing between may have replaced what it goes
    /// on from as well. If the leader of one term appended both that entry and the last one there, it is there (Raft §5.3);
    /// else only a look tells.
    private func come(
        to header: SegmentHeader,
        _ sealed: inout SealedSegments,
        _ disk: inout some Disk
    ) throws(JournalError) {
        let start = header.start.last
        let isNew = header.flags.contains(.restart)
        var isThere = true
        if !isNew, start.index < sealed.end, sealed.endsInReplaced,
            sealed.lacksNext || header.flags.contains(.rebuilt),
            let last = sealed.segments.last, last.lastEntry.term != start.term
        {
            let holder = sealed.positions.span(of: start.index)?.segment
            let at =
                sealed.segments.firstIndex { $0.sequence == holder }
                ?? sealed.starts.lastIndex { $0 <= start.index }
            isThere =
                try at.map { at throws(JournalError) in
                    try has(start, in: SegmentName.file(sealed.segments[at].sequence), &disk)
                } ?? false
        }
        sealed.comes(to: start, anew: isNew, isThere: isThere)
    }

    /// Whether an entry is in a segment, whatever follows it there.
    private func has(
        _ entry: EntryID,
        in file: String,
        _ disk: inout some Disk
    ) throws(JournalError) -> Bool {
        var reader = try SegmentReader(file, on: &disk)
        guard let header = try reader.header(from: &disk) else { return false }
        if header.start.last == entry { return true }
        var scan = SegmentScan(header, file: file)
        scan.wantedEntry = entry.index
        do throws(JournalError) {
            try read(&scan, &reader, &disk)
        } catch {
            if case .disk = error { throw error }
            return false
        }
        return scan.foundTerm == entry.term
    }

    private func read(
        _ scan: inout SegmentScan,
        _ reader: inout SegmentReader,
        _ disk: inout some Disk
    ) throws(JournalError) {
        while !scan.isDone {
            let wanted = scan.wanted
            guard let at = try reader.load(at: wanted.lowerBound, count: wanted.count, from: &disk)
            else { return try scan.ended() }
            try scan.take(reader.bytes, at: at)
        }
    }

    /// Whether the log begins with a segment: what was removed for its age, or was never to be here, is not missing.
    private func isOldest(_ header: SegmentHeader) -> Bool {
        guard directory.oldestSequence > 1 else { return false }
        // A directory that was restored begins with a segment that begins anew.
        let oldest = directory.oldestSequence
        return header.sequence == oldest || oldest == 2 && header.flags.contains(.restart)
    }

    private func sealedHeader(
        at: Int,
        _ disk: inout some Disk
    ) throws(JournalError) -> SegmentHeader? {
        guard at < files.count, !removedFiles.contains(files[at]) else { return nil }
        var reader = try SegmentReader(files[at], on: &disk)
        guard let header = try reader.header(from: &disk),
            SegmentName.file(header.sequence) == files[at],
            header.node == directory.configuration.node,
            header.cluster == directory.configuration.cluster
        else { return nil }
        return header
    }

    /// A segment ends where the next one goes on, unless either was made again since.
    private func check(
        _ index: SegmentIndex,
        _ header: SegmentHeader,
        continuedBy next: SegmentHeader,
        file: String
    ) throws(JournalError) {
        if header.flags.contains(.rebuilt) || next.flags.contains(.rebuilt) { return }
        guard next.sequence == header.sequence + 1 || next.flags.contains(.restart),
            index.lastBatch + 1 == next.firstBatch
                || index.lastBatch == 0 && header.firstBatch == next.firstBatch,
            index.lastChecksum == next.previousChecksum
        else {
            // A segment that is missing between leaves a hole of its own.
            if next.sequence != header.sequence + 1 { return }
            throw .damaged(
                file: file,
                offset: index.used,
                what: "it ends with batch \(index.lastBatch), the next segment begins with batch "
                    + "\(next.firstBatch)"
            )
        }
    }

    private mutating func foundSealed(
        _ error: JournalError,
        _ file: String,
        _ sealed: inout SealedSegments
    ) {
        sealed.breaksOff()
        sealed.lacksNext = true
        if let sequence = SegmentName.sequence(file) {
            sealed.ruins[sequence] = names.contains(SegmentName.index(sequence))
        }
        damage.append(LogDamage(error: error, evidence: [], endsLog: false))
    }

    /// Where the entries of a segment are: from its index, or from the segment if there is none.
    private mutating func index(
        of header: SegmentHeader,
        _ reader: inout SegmentReader,
        on disk: inout some Disk
    ) throws(JournalError) -> (index: SegmentIndex, isIndexed: Bool) {
        if reader.size < Int(clamping: header.fileSize) {
            throw .damaged(
                file: reader.file,
                offset: reader.size,
                what: "the file was made with \(header.fileSize) bytes"
            )
        }
        let name = SegmentName.index(header.sequence)
        if names.contains(name) {
            if let index = try SegmentIndex.read(header.sequence, salt: header.salt, on: &disk) {
                guard index.used <= reader.size else {
                    throw .damaged(
                        file: reader.file,
                        offset: reader.size,
                        what: "\(name) says that it had \(index.used) bytes"
                    )
                }
                return (index, true)
            }
        }
        var scan = SegmentScan(header, file: reader.file)
        try read(&scan, &reader, &disk)
        if names.contains(name) {
            do { try disk.perform(.remove(file: name)) } catch { throw .disk(error) }
            names.removeAll { $0 == name }
        }
        return (scan.index, false)
    }
}
