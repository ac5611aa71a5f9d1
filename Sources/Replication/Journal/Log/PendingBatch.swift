import Digest
import Raft

/// A batch in the making: room for its header, then records.
struct PendingBatch: Sendable {
    private(set) var bytes: [UInt8] = []
    private(set) var records: UInt32 = 0
    private(set) var steps: [PositionStep] = []
    /// The lowest index that it truncates after.
    private(set) var cut: LogIndex?

    /// How a batch changes the places of entries, offsets counted from the batch's start.
    enum PositionStep {
        case truncate(after: LogIndex)
        case entries(first: LogIndex, offset: Int, end: Int)
    }

    @inline(__always)
    var isEmpty: Bool { records == 0 }
    /// Bytes that it takes up in a segment.
    var size: Int { Sector.roundUp(bytes.count) }

    mutating func append(_ entry: Entry) {
        beginRecord()
        let offset = bytes.count
        Record.append(entry, to: &bytes)
        if case .entries(let first, let start, let end) = steps.last, end == offset,
            offset - start < EntryPositions.spacing
        {
            steps[steps.count - 1] = .entries(first: first, offset: start, end: bytes.count)
        } else {
            steps.append(.entries(first: entry.index, offset: offset, end: bytes.count))
        }
    }

    mutating func append(truncateAfter index: LogIndex) {
        beginRecord()
        Record.append(truncateAfter: index, to: &bytes)
        steps.append(.truncate(after: index))
        cut = min(cut ?? index, index)
    }

    mutating func append(_ state: HardState) {
        beginRecord()
        Record.append(state, to: &bytes)
    }

    private mutating func beginRecord() {
        if bytes.isEmpty { bytes.append(zeroes: BatchHeader.size) }
        records += 1
    }

    /// Drops all that was appended.
    mutating func removeAll() {
        bytes.removeAll(keepingCapacity: true)
        records = 0
        steps.removeAll(keepingCapacity: true)
        cut = nil
    }

    /// Completes the batch, and begins the next one.
    ///
    /// - Returns: its header, and all its bytes, padding included.
    mutating func take(
        number: UInt64,
        salt: UInt64,
        previousChecksum: UInt32
    ) -> (header: BatchHeader, bytes: [UInt8]) {
        let end = bytes.count
        let length = end - BatchHeader.size
        invariant(length <= Int(UInt32.max), "batch of \(length) bytes")
        bytes.append(zeroes: size - end)
        var header = BatchHeader(
            number: number,
            salt: salt,
            length: length,
            records: records,
            previousChecksum: previousChecksum,
            bodyChecksum: CRC32C.checksum(of: bytes, in: BatchHeader.size..<end)
        )
        header.write(into: &bytes)
        // The buffer itself goes to the disk; the next one starts with as much room.
        var taken: [UInt8] = []
        taken.reserveCapacity(min(bytes.count, 1024 * 1024))
        swap(&taken, &bytes)
        removeAll()
        return (header, taken)
    }
}
