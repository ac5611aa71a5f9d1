import Digest

/// Looks ahead, and behind damage.
extension LogInspection {
    /// The header of the first of some segments that has a whole one.
    func firstHeader(
        _ files: [String],
        _ disk: inout some Disk
    ) throws(JournalError) -> SegmentHeader? {
        for file in files {
            var reader = try SegmentReader(file, on: &disk)
            if let header = try reader.header(from: &disk) { return header }
        }
        return nil
    }

    /// The first place after a broken batch where a later one begins.
    func nextBatch(
        after offset: Int,
        number: UInt64,
        salt: UInt64?,
        in reader: inout SegmentReader,
        disk: inout some Disk
    ) throws(JournalError) -> Int? {
        var at = Sector.roundUp(offset + 1)
        while at + Sector.size <= reader.size {
            let count = min(SegmentReader.pieceSize, reader.size - at)
            guard let start = try reader.load(at: at, count: count, from: &disk) else { return nil }
            for place in stride(from: start, to: start + count, by: Sector.size) {
                guard let header = BatchHeader(reader.bytes, at: place), header.number > number,
                    salt == nil || header.salt == salt
                else { continue }
                return at + place - start
            }
            at += count
        }
        return nil
    }

    func hasBatch(
        after offset: Int,
        number: UInt64,
        salt: UInt64?,
        in reader: inout SegmentReader,
        disk: inout some Disk
    ) throws(JournalError) -> Bool {
        try nextBatch(after: offset, number: number, salt: salt, in: &reader, disk: &disk) != nil
    }

    func isBlank(
        from offset: Int,
        _ reader: inout SegmentReader,
        _ disk: inout some Disk
    ) throws(JournalError) -> Bool {
        var at = offset
        while at < reader.size {
            let count = min(SegmentReader.pieceSize, reader.size - at)
            guard let start = try reader.load(at: at, count: count, from: &disk) else {
                return true
            }
            if !reader.bytes[start..<start + count].isBlank { return false }
            at += count
        }
        return true
    }
}
