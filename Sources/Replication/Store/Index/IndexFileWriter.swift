import Digest
import Journal
import Verification

/// Writes an index file from entries in hash order, in pieces.
struct IndexFileWriter: Sendable {
    private(set) var file: IndexFile
    /// All operations have been handed out.
    private(set) var isDone = false
    private let pieceSize: Int
    /// Reserved when the file is created, so that a full disk fails at once and leaves the log its room.
    private var reservation: Int?
    private var buffer: [UInt8] = []
    private var written = 0
    private var unsynced = 0
    private var roomInPage = 0
    /// Set once all entries are added: what is left of the summary.
    private var sections: [ArraySlice<UInt64>]?
    private var checksum: UInt32 = 0
    private var ordinals = OrdinalSet()

    /// `file` is without entries; at most `limit` will come.
    init(_ file: consuming IndexFile, limit: Int, pieceSize: Int) {
        let pages = limit / file.pageEntries + 1
        reservation =
            pages * (file.pageSize + 8) + 8 * (file.filter.size + file.live.count) + 2 * limit
        self.file = file
        self.file.fences.reserveCapacity(pages)
        // The summary's first section names the data files, which determine the entries.
        var head: [UInt8] = []
        for word in self.file.sections[0] { head.append(littleEndian: word) }
        self.file.salt = CRC32C.checksum(of: head)
        self.pieceSize = pieceSize
    }

    var isSealed: Bool { sections != nil }
    var wantsEntries: Bool { !isSealed && buffer.count < 2 * pieceSize + file.pageSize }

    mutating func append(_ entry: IndexEntry) {
        if roomInPage == 0 {
            file.fences.append(entry.hash)
            roomInPage = file.pageEntries
        }
        entry.encode(into: &buffer)
        let (listed, source) = (entry.listed, Int(entry.source))
        let bit = (file.sources[source].firstBit ?? 0) + entry.position
        file.live[bit / 64] |= 1 &<< UInt64(bit)
        file.sources[source].liveBytes += listed.length
        file.sources[source].attempts += listed.isIndex ? 0 : 1
        if listed.isOpen { file.open.append(entry.hash) }
        file.filter.insert(entry.hash)
        if !file.predecessors.isEmpty { _ = ordinals.insert(entry.ordinal) }
        file.count += 1
        roomInPage -= 1
        if roomInPage == 0 { endPage() }
    }

    /// All entries are added; to be called until `isSealed`, as it works in slices.
    mutating func seal() {
        if roomInPage > 0 { endPage() }
        for chunk in ordinals.chunks.dropFirst(file.ordinals.ends.count).prefix(64) {
            file.ordinals.append(chunk)
        }
        guard file.ordinals.ends.count == ordinals.chunks.count else { return }
        sections = file.sections.map { $0[...] }
    }

    private mutating func endPage() {
        buffer.append(zeroes: roomInPage * IndexEntry.size + 4)
        let page = buffer.suffix(file.pageSize - 4)
        let checksum = file.checksum(of: consume page, page: file.fences.count - 1)
        buffer.append(littleEndian: checksum)
        roomInPage = 0
    }

    /// The next piece; nil while more entries are needed for it.
    mutating func nextOperations() -> [DiskOperation]? {
        if let size = reservation.take() { return [.create(file: file.name, size: size)] }
        guard !isDone, isSealed || buffer.count >= pieceSize else { return nil }
        let isLast = isSealed && encodeSummary()
        // An unfinished page stays, for its checksum.
        let unfinished = roomInPage == 0 ? 0 : (file.pageEntries - roomInPage) * IndexEntry.size
        var piece = Array(buffer.suffix(unfinished))
        piece.reserveCapacity(buffer.count + file.pageSize)
        swap(&piece, &buffer)
        piece.removeLast(unfinished)
        guard isLast || !piece.isEmpty else { return nil }
        var operations = [DiskOperation.write(file: file.name, offset: written, bytes: piece)]
        written += piece.count
        unsynced += piece.count
        if isLast || unsynced >= RunWriter.syncEvery {
            operations.append(.sync(file: file.name))
            unsynced = 0
        }
        guard isLast else { return operations }
        isDone = true
        // The trailer comes after a sync, so that a file that has one is complete.
        return operations + [
            .truncate(file: file.name, size: written),
            .write(file: file.name, offset: written, bytes: file.trailer(checksum: checksum)),
            .sync(file: file.name), .syncDirectory,
        ]
    }

    /// Adds a piece of the summary to the buffer; returns whether it was the last.
    private mutating func encodeSummary() -> Bool {
        let start = buffer.count
        var room = pieceSize / 8
        while room > 0, let section = sections?.first {
            for word in section.prefix(room) { buffer.append(littleEndian: word) }
            sections?[0] = section.dropFirst(room)
            if section.count <= room { sections?.removeFirst() }
            room -= section.count
        }
        checksum = CRC32C.checksum(of: buffer[start...], continuing: checksum)
        return sections?.isEmpty == true
    }
}
