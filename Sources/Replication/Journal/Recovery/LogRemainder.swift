import Digest

/// What the segment files hold after the last intact batch.
struct LogRemainder {
    /// The ranges at the end of the last scanned segment that are not all zeroes.
    private(set) var leftovers: [Range<Int>] = []
    /// The size of the next segment, if it was preallocated and is still empty.
    private(set) var spareCapacity: Int?
    /// Set if the log once went further; the search then has stopped early.
    private(set) var proof: DurabilityProof?

    init() {}

    /// Searches the rest of the last scanned segment, all later files, `PROMISE` and the last index.
    init(
        after log: ScannedLog,
        in directory: LogDirectory,
        on disk: inout some Disk
    ) throws(JournalError) {
        if let last = log.segments.last {
            var reader = try SegmentReader(directory.segmentFiles[log.nextFile - 1], on: &disk)
            leftovers = try search(&reader, from: last.used, salt: last.salt, log, on: &disk)
        }
        for file in directory.segmentFiles.dropFirst(log.nextFile) where proof == nil {
            var reader = try SegmentReader(file, on: &disk)
            guard try reader.header(from: &disk) == nil else {
                proof = .laterSegment(file: file)
                return
            }
            let isBlank = try search(&reader, from: 0, salt: nil, log, on: &disk).isEmpty
            let isNext =
                log.segments.last.map { file == SegmentName.file($0.sequence + 1) } ?? false
            if isBlank, isNext, reader.size >= directory.configuration.segmentSize {
                spareCapacity = reader.size
            }
        }
        if proof == nil { proof = try Self.proofInOtherFiles(log, directory, on: &disk) }
    }

    /// Looks for the header of a later batch, and returns the pieces of the file that are not all zeroes.
    ///
    /// A header must have the segment's secret `salt` if that is known, so that no payload can imitate one.
    private mutating func search(
        _ reader: inout SegmentReader,
        from start: Int,
        salt: UInt64?,
        _ log: ScannedLog,
        on disk: inout some Disk
    ) throws(JournalError) -> [Range<Int>] {
        var written: [Range<Int>] = []
        for offset in stride(from: start, to: reader.size, by: SegmentReader.pieceSize) {
            let count = min(SegmentReader.pieceSize, reader.size - offset)
            guard try reader.load(at: offset, count: count, from: &disk) != nil else { break }
            if reader.bytes[...].isBlank { continue }
            written.append(offset..<offset + count)
            proof =
                reader.size < Sector.size
                ? .shortenedFile(reader.file, size: reader.size)
                : Self.batch(after: log.replay.nextBatch, salt: salt, in: reader)
            if proof != nil { break }
        }
        return written
    }

    private static func batch(after number: UInt64, salt: UInt64?, in reader: SegmentReader)
        -> DurabilityProof?
    {
        for at in stride(from: 0, to: reader.bytes.count, by: Sector.size) {
            guard let header = BatchHeader(reader.bytes, at: at), header.number > number,
                salt == nil || salt == header.salt
            else { continue }
            return .laterBatch(header.number, file: reader.file, offset: reader.base + at)
        }
        return nil
    }

    private static func proofInOtherFiles(
        _ log: ScannedLog,
        _ directory: LogDirectory,
        on disk: inout some Disk
    ) throws(JournalError) -> DurabilityProof? {
        if let promise = directory.promise.newest, promise.batch >= log.replay.nextBatch {
            return .promisedBatch(promise.batch)
        }
        guard let last = log.segments.last, directory.hasIndex(of: last.sequence),
            try SegmentIndex.read(last.sequence, salt: last.salt, on: &disk) != nil
        else { return nil }
        return .segmentIndex(file: SegmentName.index(last.sequence))
    }
}
