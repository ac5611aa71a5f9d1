import Digest
import Raft

/// Reads a segment batch by batch, checks all its checksums, and notes where its entries are.
///
/// Pure: it says which bytes it wants next and is given them, so that the same code serves recovery,
/// which reads at once, and the scrub, which reads a little at a time.
struct SegmentScan {
    let file: String
    private let header: SegmentHeader
    private var number: UInt64
    private var previous: UInt32
    private var offset = Sector.size
    /// The header of the batch whose records come next.
    private var batch: BatchHeader?
    private var positions = EntryPositions()
    private var last: EntryID
    private var time: Timestamp
    private var lastBatch: UInt64 = 0
    /// Where the segment ends, or what is read of it, if that is known.
    let end: Int?
    private(set) var isDone = false
    /// The term of this entry is noted, as the segment has it in the end.
    var wantedEntry: LogIndex?
    private(set) var foundTerm: Term?

    /// Begins with a segment's first batch; `end` is where its last one ends, nil to go on as far as
    /// batches follow.
    init(_ header: SegmentHeader, file: String, end: Int? = nil) {
        self.header = header
        self.file = file
        self.end = end
        number = header.firstBatch
        previous = header.previousChecksum
        last = header.start.last
        time = header.startTime
    }

    /// The bytes that are wanted next.
    var wanted: Range<Int> {
        guard let batch else { return offset..<offset + BatchHeader.size }
        return offset..<offset + BatchHeader.size + batch.length
    }

    /// The index of the segment, once all was read.
    var index: SegmentIndex {
        SegmentIndex(
            sequence: header.sequence,
            salt: header.salt,
            used: offset,
            lastBatch: lastBatch,
            lastChecksum: previous,
            last: last,
            time: time,
            spans: positions.spans(in: header.sequence)
        )
    }

    /// Takes the wanted bytes, which begin at a place in `bytes`.
    mutating func take(_ bytes: [UInt8], at: Int) throws(JournalError) {
        guard let batch else {
            try takeHeader(bytes, at: at)
            return
        }
        let body = at + BatchHeader.size..<at + BatchHeader.size + batch.length
        guard CRC32C.checksum(of: bytes, in: body) == batch.bodyChecksum else {
            throw damaged("checksum of batch \(batch.number) does not match")
        }
        do {
            try takeRecords(batch, bytes, body)
        } catch {
            throw damaged(error.what)
        }
        offset += Sector.roundUp(BatchHeader.size + batch.length)
        previous = batch.checksum
        lastBatch = batch.number
        number += 1
        self.batch = nil
        if offset == end { isDone = true }
    }

    private mutating func takeHeader(_ bytes: [UInt8], at: Int) throws(JournalError) {
        guard let found = BatchHeader(bytes, at: at), found.salt == header.salt else {
            // Behind the last batch are zeroes.
            guard end == nil, bytes[at..<at + BatchHeader.size].isBlank else {
                throw damaged("no whole header of batch \(number)")
            }
            isDone = true
            return
        }
        guard found.number == number, found.previousChecksum == previous else {
            throw damaged("batch \(found.number) stands where batch \(number) should be")
        }
        batch = found
    }

    /// The file ends before the wanted bytes.
    mutating func ended() throws(JournalError) {
        guard batch == nil, end == nil else { throw damaged("the file ends within a batch") }
        isDone = true
    }

    private mutating func takeRecords(
        _ batch: BatchHeader,
        _ bytes: [UInt8],
        _ body: Range<Int>
    ) throws(RecordFault) {
        var at = body.lowerBound
        for _ in 0..<batch.records {
            let extent = try Record.extent(in: bytes, at: at, isChecked: true)
            guard extent.upperBound <= body.upperBound else {
                throw RecordFault("record reaches beyond its batch")
            }
            switch try Record(in: bytes, extent: extent) {
            case .entry(let entry):
                let place = offset + BatchHeader.size + extent.lowerBound - body.lowerBound
                positions.append(
                    EntryPositions.Span(
                        first: entry.index,
                        segment: header.sequence,
                        offset: place,
                        end: place + extent.count
                    )
                )
                last = entry.id
                if entry.index == wantedEntry { foundTerm = entry.term }
                time = max(time, entry.time)
            case .truncate(let index):
                positions.truncate(after: index)
                // Its term is that of an entry before; only the index matters here.
                last.index = index
            case .hardState: break
            }
            at = (extent.upperBound + Record.alignment - 1) & ~(Record.alignment - 1)
        }
    }

    private func damaged(_ what: String) -> JournalError {
        .damaged(file: file, offset: offset, what: what)
    }
}
