import Journal
import Verification

/// One entry of the index file: where the newest version of a record was when the file was written.
struct IndexEntry: Sendable {
    static let size = 28
    private static let openBit: UInt32 = 1 << 31

    let hash: UInt64
    let ordinal: UInt64
    /// The position of its data file in `IndexFile.sources`.
    var source: UInt16
    /// In the units of a data file's record index.
    private let length: UInt16
    private let offset: UInt32
    private let positionAndFlag: UInt32

    init(_ entry: FooterEntry, position: Int, source: Int) {
        (hash, ordinal, self.source) = (entry.hash, entry.ordinal, UInt16(source))
        length = UInt16(entry.length / FooterEntry.lengthUnit)
        offset = UInt32(entry.offset / FooterEntry.offsetUnit)
        positionAndFlag = UInt32(position) | (entry.isOpen ? Self.openBit : 0)
    }

    init(_ bytes: [UInt8], at start: Int) {
        hash = bytes.uint64(at: start)
        ordinal = bytes.uint64(at: start + 8)
        source = bytes.uint16(at: start + 16)
        length = bytes.uint16(at: start + 18)
        offset = bytes.uint32(at: start + 20)
        positionAndFlag = bytes.uint32(at: start + 24)
    }

    func encode(into bytes: inout [UInt8]) {
        bytes.append(littleEndian: hash)
        bytes.append(littleEndian: ordinal)
        bytes.append(littleEndian: UInt64(source) | UInt64(length) << 16 | UInt64(offset) << 32)
        bytes.append(littleEndian: positionAndFlag)
    }

    /// Among the records of its data file.
    var position: Int { Int(positionAndFlag & ~Self.openBit) }

    /// What the record index of its data file says.
    var listed: FooterEntry {
        FooterEntry(
            hash: hash,
            ordinal: ordinal,
            offset: Int(offset) * FooterEntry.offsetUnit,
            length: Int(length) * FooterEntry.lengthUnit,
            isOpen: positionAndFlag & Self.openBit != 0
        )
    }
}
