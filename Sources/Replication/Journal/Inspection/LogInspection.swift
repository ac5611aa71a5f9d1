import Digest
package import Raft

/// What the log files of a data directory hold, read without changing anything and without a node.
///
/// Recovery stops where the log cannot be continued; this goes on behind damage, to say all of it.
package struct LogInspection: Sendable {
    package struct Segment: Sendable {
        package var file: String
        package var bytes: Int
        /// Bytes up to the end of its last whole batch.
        package var used = 0
        package var node: NodeID?
        package var cluster: String?
        /// Numbers of its first and last whole batch; nil if it holds none.
        package var firstBatch: UInt64?
        package var lastBatch: UInt64?
        package var batches = 0
        package var records = 0
        package var entries = 0
        package var firstEntry: EntryID?
        package var lastEntry: EntryID?
    }

    /// A place that is not what was written.
    package struct Damage: Hashable, Sendable {
        package var file: String
        package var offset: Int
        package var what: String

        package init(file: String, offset: Int, what: String) {
            self.file = file
            self.offset = offset
            self.what = what
        }
    }

    /// An entry, and where it lies.
    package struct Place: Sendable {
        package var entry: Entry
        package var file: String
        package var offset: Int
    }

    package struct PromiseFile: Hashable, Sendable {
        package var term: Term
        package var vote: NodeID?
        package var isRepairing: Bool
    }

    package private(set) var segments: [Segment] = []
    package private(set) var damage: [Damage] = []
    /// An unfinished write at the end, which a start cuts off; no damage.
    package private(set) var tornTail: Damage?
    package private(set) var hardState = HardState()
    package private(set) var lastEntry = EntryID.zero
    /// Entries in the range that was asked for, superseded ones left out.
    package private(set) var places: [Place] = []
    package private(set) var promise: PromiseFile?
    package private(set) var identity: DirectoryIdentity?
    /// Files that are none of ours, and evidence of earlier damage.
    package private(set) var otherFiles: [String] = []

    private let wanted: ClosedRange<UInt64>?
    private let checkpoint: LogIndex
    /// The segment that the log should begin with, by the promise.
    private var oldest: UInt64?
    private var expected: UInt64?
    private var previousChecksum: UInt32 = 0
    /// The batch that is read, and the one with which this node promised something for the first time.
    private var batch: UInt64 = 0
    private var firstPromiseIn: UInt64?
    /// The segment before, and whether it was made again.
    private var before: (sequence: UInt64, isRebuilt: Bool)?
    /// The segment that was read last was made again.
    private var isRebuilt = false
    /// Entries that no segment had so far, and which segment began behind them.
    private var missing: [(entries: ClosedRange<UInt64>, file: String)] = []
    /// The newest segment with a whole header, by its position, and its salt.
    private var newest: (at: Int, salt: UInt64)?

    /// Reads all files, and keeps the entries whose indexes are wanted.
    ///
    /// - Parameters:
    ///   - disk: the files.
    ///   - wanted: of which entries to say where they are.
    ///   - checkpoint: the last entry that a state stands for. Before it no more than entries can be missing: terms and
    ///     votes are of no use there.
    /// - Throws: `JournalError` if a file cannot be read, or is of a newer version.
    package init(
        _ disk: inout some Disk,
        entries wanted: ClosedRange<UInt64>? = nil,
        after checkpoint: LogIndex = .zero
    ) throws(JournalError) {
        self.wanted = wanted
        self.checkpoint = checkpoint
        let names: [String]
        do { names = try disk.list() } catch { throw .disk(error) }
        try readIdentity(&disk)
        var files = names.compactMap { name in SegmentName.sequence(name).map { ($0, name) } }
            .sorted { $0.0 < $1.0 }
        // First, since a running node writes on: what it promises is in the log before.
        let reading = try readPromise(&disk, names, files.map(\.1))
        oldest = reading?.newest?.firstSegment
        // Those before are being removed for their age, or a power cut has brought some of them back.
        files.removeAll { $0.0 < oldest ?? 1 }
        for (at, (sequence, file)) in files.enumerated() {
            try read(file, isLast: at == files.count - 1, disk: &disk, later: files[(at + 1)...])
            before = (sequence, isRebuilt)
        }
        for (entries, file) in missing {
            let what = "entries \(entries.lowerBound)-\(entries.upperBound) before it are missing"
            damage.append(Damage(file: file, offset: 0, what: what))
        }
        if let reading { try check(reading, names, &disk) }
        let known = Set([IdentityFile.name, Promise.file, DigestKeyMark.file, "LOCK", "log"])
        otherFiles = names.filter { name in
            !known.contains(name) && SegmentName.sequence(name) == nil
                && !(name.hasPrefix("log-") && name.hasSuffix(".idx"))
        }
    }

    /// Whether a file is one of a data directory's log: a segment, the promise, or the identity.
    package static func isOfLog(_ file: String) -> Bool {
        file == IdentityFile.name || file == Promise.file || SegmentName.sequence(file) != nil
    }

    /// Whether a file is the promise: the one that a first start makes before the directory has a name.
    package static func isPromise(_ file: String) -> Bool { file == Promise.file }

    private mutating func readIdentity(_ disk: inout some Disk) throws(JournalError) {
        let found = try IdentityFile.load(from: &disk)
        identity = found.file?.identity
        if let what = found.damage {
            damage.append(Damage(file: IdentityFile.name, offset: 0, what: what))
        }
    }

    /// The promise, if it is known whose it should be.
    private mutating func readPromise(
        _ disk: inout some Disk,
        _ names: [String],
        _ segments: [String]
    ) throws(JournalError) -> PromiseReading? {
        var owner = identity?.node
        if owner == nil { owner = try firstHeader(segments, &disk)?.node }
        guard let node = owner else { return nil }
        let configuration = JournalConfiguration(cluster: "-", node: node, salt: 0)
        let reading = try PromiseReading(from: &disk, names: names, configuration: configuration)
        if let newest = reading.newest {
            promise = PromiseFile(
                term: newest.term,
                vote: newest.vote,
                isRepairing: newest.isRepairing
            )
        }
        return reading
    }

    /// Holds the promise against the log, which was read since.
    private mutating func check(
        _ reading: PromiseReading,
        _ names: [String],
        _ disk: inout some Disk
    ) throws(JournalError) {
        // A node that has not taken part yet has promised nothing; a log with a term has.
        let isUnused = reading.isBlank && hardState == HardState()
        // The first promise has no other beside it; the log says that it was being written if that was its last word.
        let isFirst = (reading.newest?.sequence ?? 1) == 1 && firstPromiseIn == batch
        if reading.hasDamage, !reading.isUnfinished, !isUnused, !isFirst {
            damage.append(Damage(file: Promise.file, offset: 0, what: "a copy is not whole"))
        }
        guard let newest else {
            if let promise = reading.newest, promise.batch > 0 { miss(promise.firstSegment) }
            return
        }
        guard let expected else { return }
        let last = segments[newest.at]
        // As for a start: what was durable once and is gone was no unfinished write.
        if let promise = reading.newest, promise.batch >= expected {
            wentOn(behind: last, "\(Promise.file) names batch \(promise.batch)")
        } else if let sequence = SegmentName.sequence(last.file),
            names.contains(SegmentName.index(sequence)),
            try SegmentIndex.read(sequence, salt: newest.salt, on: &disk) != nil
        {
            wentOn(behind: last, "\(SegmentName.index(sequence)) says that another one follows")
        }
    }

    private mutating func wentOn(behind segment: Segment, _ evidence: String) {
        let what = "\(tornTail?.what ?? "the log ends here"), but \(evidence)"
        damage.append(Damage(file: segment.file, offset: segment.used, what: what))
        tornTail = nil
    }

    // MARK: Segments

    private mutating func read(
        _ file: String,
        isLast: Bool,
        disk: inout some Disk,
        later: ArraySlice<(UInt64, String)>
    ) throws(JournalError) {
        isRebuilt = false
        var reader = try SegmentReader(file, on: &disk)
        var segment = Segment(file: file, bytes: reader.size)
        guard let at = try reader.load(at: 0, count: Sector.size, from: &disk) else {
            // It may have been made a moment before the power went.
            if !isLast {
                let what = "the file has no room for a header"
                damage.append(Damage(file: file, offset: 0, what: what))
            }
            segments.append(segment)
            return
        }
        guard let header = try SegmentHeader(Array(reader.bytes[at..<at + Sector.size]), file: file)
        else {
            // As for a start: its first batch, or a part of it, may have come to the disk before the header.
            let first = expected ?? 1
            if try hasBatch(after: 0, number: first, salt: nil, in: &reader, disk: &disk) || !isLast
            {
                damage.append(Damage(file: file, offset: 0, what: "the header is not whole"))
                expected = nil
                try readBatches(&segment, from: Sector.size, nil, &reader, &disk, hasLater: !isLast)
            }
            segments.append(segment)
            return
        }
        segment.node = header.node
        segment.cluster = header.cluster
        segment.used = Sector.size
        checkStart(header, file)
        isRebuilt = header.flags.contains(.rebuilt)
        newest = (segments.count, header.salt)
        expected = header.firstBatch
        previousChecksum = header.previousChecksum
        hardState = header.start.hardState
        lastEntry = header.start.last
        // Where this one was made again, nothing else says that those behind it were replaced.
        places.removeAll { $0.entry.index > lastEntry.index }
        // Then all of this one was durable.
        let hasLater = try firstHeader(later.map(\.1), &disk) != nil
        try readBatches(
            &segment,
            from: Sector.size,
            header.salt,
            &reader,
            &disk,
            hasLater: hasLater
        )
        if segment.bytes < Int(clamping: header.fileSize) {
            let what = "the file was made with \(header.fileSize) bytes"
            damage.append(Damage(file: file, offset: segment.bytes, what: what))
        }
        segments.append(segment)
    }

    /// Whether a segment goes on where the one before it ends.
    ///
    /// Batches are counted through, and so are segments, but for two cases. Where the log begins anew, a checkpoint stands
    /// for what lies between. And a segment that was made again from the others' entries has batches of its own, and its
    /// number may have been the first free one, or that of several: there the entries say whether anything is missing.
    private mutating func checkStart(_ header: SegmentHeader, _ file: String) {
        guard !header.flags.contains(.restart) else { return }
        guard let before else {
            if let oldest, oldest < header.sequence, !header.flags.contains(.rebuilt) {
                miss(oldest)
            }
            return
        }
        let isNext = before.sequence + 1 == header.sequence
        let start = header.start.last
        if before.isRebuilt || header.flags.contains(.rebuilt) {
            // What a later entry replaces is in none that was made again.
            guard start.index > lastEntry.index else { return }
            missing.append((lastEntry.index.next.number...start.index.number, file))
        } else if !isNext {
            // Nor was an entry in it that is not replaced by now.
            guard start.index > min(lastEntry.index, checkpoint) else { return }
            miss(before.sequence + 1)
        } else if let expected, header.firstBatch != expected {
            let what = "it begins with batch \(header.firstBatch), \(expected) is next"
            damage.append(Damage(file: file, offset: 0, what: what))
        }
    }

    private mutating func miss(_ sequence: UInt64) {
        let file = SegmentName.file(sequence)
        damage.append(Damage(file: file, offset: 0, what: "the file is missing"))
    }

    private mutating func readBatches(
        _ segment: inout Segment,
        from start: Int,
        _ salt: UInt64?,
        _ reader: inout SegmentReader,
        _ disk: inout some Disk,
        hasLater: Bool
    ) throws(JournalError) {
        var offset = start
        while offset < reader.size {
            var fault = try readBatch(&segment, at: &offset, salt, &reader, &disk)
            guard fault != nil else { continue }
            let next = try nextBatch(
                after: offset,
                number: expected ?? 0,
                salt: salt,
                in: &reader,
                disk: &disk
            )
            if next != nil {
                // A running node has written it since it was read: it is durable before the one behind it is begun.
                reader.forget()
                fault = try readBatch(&segment, at: &offset, salt, &reader, &disk)
            }
            guard let fault else { continue }
            if let next {
                damage.append(Damage(file: segment.file, offset: offset, what: fault))
                expected = nil
                offset = next
                continue
            }
            let isBlank = try isBlank(from: offset, &reader, &disk)
            if hasLater, !isBlank {
                damage.append(Damage(file: segment.file, offset: offset, what: fault))
                expected = nil
            } else if !isBlank {
                tornTail = Damage(file: segment.file, offset: offset, what: fault)
            }
            return
        }
    }

    /// Reads a batch and moves behind it.
    ///
    /// - Returns: what is wrong with it; then `offset` stays.
    private mutating func readBatch(
        _ segment: inout Segment,
        at offset: inout Int,
        _ salt: UInt64?,
        _ reader: inout SegmentReader,
        _ disk: inout some Disk
    ) throws(JournalError) -> String? {
        guard let at = try reader.load(at: offset, count: BatchHeader.size, from: &disk),
            let header = BatchHeader(reader.bytes, at: at), salt == nil || header.salt == salt
        else { return "no whole batch header" }
        if let expected {
            guard header.number == expected else {
                return "batch \(header.number) where batch \(expected) should be"
            }
            guard header.previousChecksum == previousChecksum else {
                return "batch \(header.number) does not continue the one before it"
            }
        }
        let size = BatchHeader.size + header.length
        guard let whole = try reader.load(at: offset, count: size, from: &disk) else {
            return "batch \(header.number) of \(header.length) bytes is not whole"
        }
        let body = whole + BatchHeader.size..<whole + size
        guard CRC32C.checksum(of: reader.bytes, in: body) == header.bodyChecksum else {
            return "checksum of batch \(header.number) does not match"
        }
        if let fault = take(header, body, of: reader, &segment) {
            return "batch \(header.number): \(fault)"
        }
        segment.batches += 1
        segment.firstBatch = segment.firstBatch ?? header.number
        segment.lastBatch = header.number
        offset += Sector.roundUp(size)
        segment.used = offset
        expected = header.number + 1
        previousChecksum = header.checksum
        return nil
    }

    /// Takes a batch's records in.
    ///
    /// - Returns: what is wrong with one.
    private mutating func take(
        _ header: BatchHeader,
        _ body: Range<Int>,
        of reader: SegmentReader,
        _ segment: inout Segment
    ) -> String? {
        var at = body.lowerBound
        batch = header.number
        for _ in 0..<header.records {
            do throws(RecordFault) {
                let extent = try Record.extent(in: reader.bytes, at: at)
                guard extent.upperBound <= body.upperBound else {
                    return "a record reaches beyond its batch"
                }
                take(
                    try Record(in: reader.bytes, extent: extent),
                    offset: reader.base + extent.lowerBound,
                    &segment
                )
                at = (extent.upperBound + Record.alignment - 1) & ~(Record.alignment - 1)
            } catch {
                return error.what
            }
        }
        return nil
    }

    private mutating func take(_ record: Record, offset: Int, _ segment: inout Segment) {
        segment.records += 1
        switch record {
        case .entry(let entry):
            segment.entries += 1
            segment.firstEntry = segment.firstEntry ?? entry.id
            segment.lastEntry = entry.id
            lastEntry = entry.id
            replace(from: entry.index.number)
            guard let wanted, wanted.contains(entry.index.number) else { return }
            places.append(Place(entry: entry, file: segment.file, offset: offset))
        case .truncate(let index):
            places.removeAll { $0.entry.index > index }
            replace(from: index.number + 1)
            // Its term is known again with the next entry.
            lastEntry.index = min(lastEntry.index, index)
        case .hardState(let state):
            if hardState == HardState() { firstPromiseIn = batch }
            hardState = state
        }
    }

    /// What the log had from an entry on is superseded: it is not missing.
    private mutating func replace(from index: UInt64) {
        while let last = missing.last, last.entries.upperBound >= index {
            missing.removeLast()
            guard last.entries.lowerBound < index else { continue }
            missing.append((last.entries.lowerBound...index - 1, last.file))
        }
    }
}
