@testable import TestSupport
import Digest
import Journal
import Raft
import Testing

@Suite("an impossible number in a segment's files, with a correct checksum")
struct SegmentNumberTests {
    private static let headerBytes = 512

    /// Replaces a word of a block that ends with its checksum.
    private func replace(_ bytes: inout [UInt8], at offset: Int, with value: UInt64, end: Int) {
        bytes.replace(at: offset, littleEndian: value)
        bytes.replace(at: end - 4, littleEndian: CRC32C.checksum(of: bytes[..<(end - 4)]))
    }

    @Test(
        "has an index made again",
        // The last batch and log index; the first span's log index, offset and end.
        arguments: [(40, .max), (48, .max), (80, 0), (80, .max), (88, 1 << 62), (96, 1 << 62)]
            as [(Int, UInt64)]
    )
    func index(offset: Int, value: UInt64) throws {
        var (disk, model) = try longLog()
        let file = try #require(disk.list().first { $0.hasSuffix(".idx") })
        var bytes = try disk.contents(file)
        replace(&bytes, at: offset, with: value, end: bytes.count)
        disk.replace(file, with: bytes)
        let commit = model.hardState.commitIndex.number
        var opened = try open(&disk, after: model.checkpoint(at: commit))
        #expect(opened.found.damage.isEmpty)
        #expect(ids(try opened.journal.read(1...commit, on: disk)) == ids(model.committed))
        #expect((try? disk.contents(file)) != bytes)
    }

    @Test("makes a header corrupt", arguments: [32, 48, 64, 72])
    func header(offset: Int) throws {
        var (disk, model) = try longLog()
        let file = SegmentName.file(2)
        var bytes = try disk.contents(file)
        replace(&bytes, at: offset, with: .max, end: Self.headerBytes)
        disk.replace(file, with: bytes)
        let commit = model.hardState.commitIndex.number
        let opened = try open(&disk, after: model.checkpoint(at: commit))
        #expect(opened.found.damage.contains { "\($0.error)".contains(file) })
    }

    @Test(
        "makes an entry's record corrupt",
        arguments: [(1, 0), (1, 1 << 63), (1, .max), (.max, 1)] as [(UInt64, UInt64)]
    )
    func record(term: UInt64, index: UInt64) {
        let id = EntryID(term: Term(term), index: LogIndex(index))
        var bytes: [UInt8] = []
        EntryRecords.append(Entry(id: id, time: .zero, kind: .noop, payload: []), to: &bytes)
        #expect(throws: JournalError.self) { try EntryRecords.entries(in: bytes, from: "log") }
    }
}
