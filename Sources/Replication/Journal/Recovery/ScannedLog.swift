import Raft

/// The intact part of the log, from the segment that holds the checkpoint's entry on.
struct ScannedLog {
    /// The position of the first scanned segment in `LogDirectory.segmentFiles`.
    var firstFile = 0
    var segments: [LogJournal.Segment] = []
    var replay: LogReplay
    /// The log time of the entry after which the scan began.
    var startTime: Timestamp
    /// Why no further batch was read; empty if no segment was.
    var endReason = ""
    /// The bytes of the last intact batch, with its segment's header if they were written together.
    var lastBatch: Range<Int>?
    /// The entry after which the newest reset or rebuilt segment begins; no scan can read across it.
    var lastResetAfter = LogIndex.zero
    /// What follows the last intact batch.
    var remainder = LogRemainder()

    /// The position in `LogDirectory.segmentFiles` of the first file after the scanned segments.
    var nextFile: Int { firstFile + segments.count }

    var position: LogPosition {
        LogPosition(
            file: SegmentName.file(segments.last?.sequence ?? 1),
            offset: segments.last?.used ?? 0,
            reason: endReason.isEmpty ? "the log ends here" : endReason
        )
    }

    func reaches(_ index: LogIndex) -> Bool { replay.point.last.index >= index }

    func contains(_ entry: EntryID) -> Bool {
        reaches(entry.index) && replay.terms.term(at: entry.index) == entry.term
    }
}

/// The place after the last intact batch, and why no batch was read there.
struct LogPosition {
    let file: String
    let offset: Int
    let reason: String

    func corruption(shownBy proof: DurabilityProof) -> JournalError {
        .damaged(file: file, offset: offset, what: "\(reason), but \(proof)")
    }
}
