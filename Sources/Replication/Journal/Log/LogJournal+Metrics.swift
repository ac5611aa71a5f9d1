package import Raft

extension LogJournal {
    /// Term and vote have been written once, so that they have a second copy.
    package var hasPromise: Bool { promise.sequence > 0 }
    /// The oldest entry that is on this disk.
    package var firstIndex: LogIndex { nextEntry(from: .zero) }

    /// Bytes that wait for the next batch.
    package var pendingBytes: Int { pending.isEmpty ? 0 : pending.bytes.count }
    /// The batch under way carries records, and with them all that was appended when it was made.
    @inline(__always)
    package var isWritingRecords: Bool {
        if case .records? = underWay?.work { true } else { false }
    }
    /// Whether a batch was handed out and is not completed.
    @inline(__always)
    package var isBatchUnderWay: Bool { underWay != nil }
    /// Segments that hold batches.
    package var segmentCount: Int { segments.count }
    /// Bytes of the newest segment that are taken.
    package var newestSegmentBytes: Int { segments.last?.used ?? 0 }
    /// Batches of records in the log since it was begun, the one under way included.
    package var batchCount: UInt64 { nextNumber - 1 }
    /// Whether the log still counts on what lies in a file from a place on; for checkers.
    package func hasBatches(in file: String, from offset: Int) -> Bool {
        segments.contains { SegmentName.file($0.sequence) == file && offset < $0.used }
    }
    /// The newest entry, durable or not.
    package var lastEntry: EntryID { point.last }
}
