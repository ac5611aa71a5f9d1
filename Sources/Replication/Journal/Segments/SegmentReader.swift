/// Reads a segment file front to back, a piece at a time.
struct SegmentReader {
    static let pieceSize = 1024 * 1024

    let file: String
    let size: Int
    /// What was read last, and where in the file it begins.
    private(set) var bytes: [UInt8] = []
    private(set) var base = 0
    /// Before this place something cannot be read: no more is read there than is wanted, so that it costs only what it is
    /// part of.
    private var carefulUntil = 0

    init(_ file: String, on disk: inout some Disk) throws(JournalError) {
        self.file = file
        do { size = try disk.size(of: file) } catch { throw .disk(error) }
    }

    /// Has `bytes` hold `count` bytes from `offset` on.
    ///
    /// - Returns: their place in `bytes`, or nil if the file ends before.
    /// - Throws: `JournalError.damaged` if they cannot be read, or the disk's error.
    mutating func load(
        at offset: Int,
        count: Int,
        from disk: inout some Disk
    ) throws(JournalError) -> Int? {
        guard offset >= 0, count >= 0, offset <= size, count <= size - offset else { return nil }
        if offset < base || offset + count > base + bytes.count {
            if try !loadAhead(at: offset, count: count, from: &disk) {
                bytes = try disk.readPatiently(file, at: offset, count: count)
            }
            base = offset
        }
        return offset + count <= base + bytes.count ? offset - base : nil
    }

    /// Reads what probably comes next as well.
    ///
    /// - Returns: false if it is not to be, or cannot be read.
    private mutating func loadAhead(
        at offset: Int,
        count: Int,
        from disk: inout some Disk
    ) throws(JournalError) -> Bool {
        let ahead = min(Self.pieceSize, size - offset)
        // Of most segments only the header is wanted.
        guard offset > 0, offset >= carefulUntil, ahead > count else { return false }
        do {
            bytes = try disk.read(file, at: offset, count: ahead)
            return true
        } catch {
            guard error.isUnreadable else { throw .disk(error) }
            carefulUntil = offset + ahead
            return false
        }
    }

    /// Has what was read before be read again: a running node may have written since.
    mutating func forget() { bytes = [] }

    /// Reads the header; nil if there is none that is whole and can be read.
    mutating func header(from disk: inout some Disk) throws(JournalError) -> SegmentHeader? {
        do throws(JournalError) {
            guard let at = try load(at: 0, count: Sector.size, from: &disk) else { return nil }
            return try SegmentHeader(Array(bytes[at..<at + Sector.size]), file: file)
        } catch {
            guard case .damaged = error else { throw error }
            return nil
        }
    }
}
