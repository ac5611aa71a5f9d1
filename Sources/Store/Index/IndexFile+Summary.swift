import Digest
import Journal
import Verification

/// The summary follows the pages: five sections of 64-bit words, then a trailer with their lengths.
extension IndexFile {
    private static let magic: UInt64 = 0x3158_4544_4e49_4456  // "VDINDEX1"
    private static let sectionCount = 5
    private static let trailerSize = 8 + 8 * sectionCount + 8
    private static let fixedWords = 9
    private static let sourceWords = 5
    private static let wordsPerRead = 1 << 17

    var sections: [[UInt64]] {
        var head = [
            hash.key, UInt64(hash.bits), checkpoint.index, checkpoint.time, checkpoint.nextRun,
            UInt64(pageEntries), UInt64(count), UInt64(filter.size), UInt64(salt),
        ]
        for source in sources {
            head += [
                source.sequence, UInt64(source.checksum), UInt64((source.firstBit ?? -1) + 1),
                UInt64(source.liveBytes), UInt64(source.attempts),
            ]
        }
        return [head, fences, filter.words, live, open]
    }

    /// `checksum` is that of the sections.
    func trailer(checksum: UInt32) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(littleEndian: Self.magic)
        for section in sections { bytes.append(littleEndian: UInt64(section.count)) }
        bytes.append(littleEndian: checksum)
        bytes.append(littleEndian: CRC32C.checksum(of: bytes))
        return bytes
    }

    /// Reads the summary; pages are verified when they are read.
    init(_ name: String, on disk: inout some Disk) throws(JournalError) {
        let size: Int
        do { size = try disk.size(of: name) } catch { throw .disk(error) }
        let end = max(0, size - Self.trailerSize)
        let trailer = try disk.readPatiently(name, at: end, count: Self.trailerSize)
        guard trailer.count == Self.trailerSize, trailer.uint64(at: 0) == Self.magic,
            CRC32C.checksum(of: trailer.dropLast(4)) == trailer.uint32(at: Self.trailerSize - 4)
        else { throw .damaged(file: name, offset: end, what: "it is incomplete") }
        let lengths = (1...Self.sectionCount).map { Int(trailer.uint64(at: 8 * $0)) }
        let start = end - 8 * lengths.reduce(0, +)
        let damage = JournalError.damaged(
            file: name,
            offset: max(0, start),
            what: "the checksum of its summary does not match"
        )
        guard start >= 0 else { throw damage }
        var (offset, checksum): (Int, UInt32) = (start, 0)
        var sections: [[UInt64]] = []
        for length in lengths {
            var words: [UInt64] = []
            words.reserveCapacity(length)
            while words.count < length {
                let count = 8 * min(length - words.count, Self.wordsPerRead)
                let bytes = try disk.readPatiently(name, at: offset, count: count)
                guard bytes.count == count else { throw damage }
                checksum = CRC32C.checksum(of: bytes, continuing: checksum)
                for at in stride(from: 0, to: count, by: 8) { words.append(bytes.uint64(at: at)) }
                offset += count
            }
            sections.append(words)
        }
        guard checksum == trailer.uint32(at: Self.trailerSize - 8) else { throw damage }
        self.init(name, sections: sections)
    }

    private init(_ name: String, sections: [[UInt64]]) {
        let head = sections[0]
        func number(_ at: Int) -> Int { Int(head[at]) }
        self.init(
            name: name,
            hash: AttemptHash(key: head[0], bits: number(1)),
            checkpoint: (head[2], head[3], head[4]),
            pageEntries: number(5),
            salt: UInt32(truncatingIfNeeded: head[8]),
            count: number(6),
            fences: sections[1],
            filter: HashFilter(size: number(7), words: sections[2]),
            live: sections[3],
            open: sections[4]
        )
        for at in stride(from: Self.fixedWords, to: head.count, by: Self.sourceWords) {
            var source = Source(sequence: head[at], checksum: UInt32(head[at + 1]))
            source.firstBit = number(at + 2) == 0 ? nil : number(at + 2) - 1
            (source.liveBytes, source.attempts) = (number(at + 3), number(at + 4))
            sources.append(source)
        }
    }
}
