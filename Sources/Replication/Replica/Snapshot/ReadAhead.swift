import Raft
import Store

/// The chunks of one data file that a snapshot's download has requested, and not yet written.
struct ReadAhead {
    private struct Chunk {
        let range: Range<Int>
        let askedAt: Instant
        /// Empty if the source lacks it.
        var bytes: [UInt8]?
    }

    /// Together they are as large as the one request that a thin link allows.
    private static let minChunks = 4
    /// Requested or buffered; at most 8 MiB.
    private static let maxChunks = 128
    /// Verifying so many bytes takes a fraction of a loop iteration.
    private static let maxWriteBytes = 1024 * 1024

    private var file = ""
    private var chunks: [Chunk] = []
    private var window = TransferWindow(minChunks...maxChunks)

    var isWaiting: Bool { chunks.contains { $0.bytes == nil } }

    /// The ranges to request now, of the `rest` that is not written yet.
    mutating func requests(
        for rest: Range<Int>,
        of file: String,
        bytes: Int,
        at now: Instant
    ) -> [Range<Int>] {
        if file != self.file || chunks.first?.range.lowerBound != rest.lowerBound { chunks = [] }
        self.file = file
        let size = bytes / Self.minChunks
        let free = window.chunks - chunks.count { $0.bytes == nil }
        let room = Self.maxChunks - chunks.count
        let starts = stride(
            from: chunks.last?.range.upperBound ?? rest.lowerBound,
            to: rest.upperBound,
            by: size
        )
        let ranges = starts.prefix(max(0, min(free, room))).map {
            $0..<min($0 + size, rest.upperBound)
        }
        chunks += ranges.map { Chunk(range: $0, askedAt: now) }
        return ranges
    }

    /// - Returns: false if the chunk is not awaited.
    mutating func store(_ bytes: [UInt8], of file: String, offset: UInt64, at now: Instant) -> Bool
    {
        guard file == self.file,
            let place = chunks.firstIndex(where: {
                $0.range.lowerBound == offset && $0.bytes == nil
            })
        else { return false }
        chunks[place].bytes = bytes
        window.arrived(afterNanoseconds: now.nanoseconds(since: chunks[place].askedAt))
        return true
    }

    /// The bytes that have arrived from `offset` on; empty if the source lacks them.
    mutating func take(from offset: Int, of file: String) -> [UInt8]? {
        guard file == self.file, chunks.first?.range.lowerBound == offset,
            var bytes = chunks[0].bytes
        else { return nil }
        chunks.removeFirst()
        while bytes.count < Self.maxWriteBytes, let next = chunks.first,
            next.range.lowerBound == offset + bytes.count, let more = next.bytes, !more.isEmpty
        {
            bytes += more
            chunks.removeFirst()
        }
        return bytes
    }
}
