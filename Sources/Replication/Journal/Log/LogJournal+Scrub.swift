import Raft

/// Where the slow reading of all segments has come to.
package struct Scrub: Sendable {
    /// Segments checked since the start, damaged ones included.
    package var segments: UInt64 = 0
    package var bytes: UInt64 = 0
    /// Whole rounds.
    package var rounds: UInt64 = 0
    package var damages: UInt64 = 0

    static let pieceSize = 256 * 1024
    /// The segment that is read, by its sequence number.
    var sequence: UInt64 = 0
    var scan: SegmentScan?
    var isReading = false

    /// Goes on with the next segment.
    mutating func endSegment() {
        segments += 1
        scan = nil
        sequence += 1
    }

    /// A segment's file is not what it was: what was read of it, or is being read, says nothing of what takes its place.
    mutating func leaveSegment(_ left: UInt64) {
        if sequence == left { endSegment() }
    }
}

extension LogJournal {
    /// What is read next is the first piece of a round.
    package var beginsScrubRound: Bool {
        guard !scrub.isReading, scrubbed(from: 0) != nil else { return false }
        return scrub.sequence == 0 || scrubbed(from: scrub.sequence) == nil
    }

    /// The first segment from a sequence number on of which something is durable.
    private func scrubbed(from sequence: UInt64) -> Int? {
        segments.firstIndex { $0.sequence >= sequence && durableEnd(of: $0) > Sector.size }
    }

    /// Where that ends which is not being written any more: the newest segment goes on meanwhile.
    private func durableEnd(of segment: Segment) -> Int {
        guard let underWay, case .records = underWay.work, underWay.segment == segment.sequence
        else { return segment.used }
        return underWay.offset
    }

    /// Plans to read the next piece of the segments, to see whether they still are what was
    /// written; nil if there are none, or a piece is being read.
    ///
    /// `number` of the read is the caller's to choose.
    package mutating func planScrub() -> DiskRead? {
        guard !scrub.isReading, let first = scrubbed(from: 0) else { return nil }
        let next = scrubbed(from: scrub.sequence)
        if next == nil {
            if scrub.segments > 0 { scrub.rounds += 1 }
            scrub.scan = nil
        }
        let segment = segments[next ?? first]
        if segment.sequence != scrub.sequence { scrub.scan = nil }
        scrub.sequence = segment.sequence
        scrub.isReading = true
        let wanted = scrub.scan?.wanted ?? 0..<Sector.size
        let end = scrub.scan?.end ?? durableEnd(of: segment)
        return DiskRead(
            number: 0,
            file: SegmentName.file(segment.sequence),
            offset: wanted.lowerBound,
            count: min(
                max(wanted.count, Scrub.pieceSize),
                max(wanted.count, end - wanted.lowerBound)
            )
        )
    }

    /// Looks at a piece that was read, or that could not be though it was tried again.
    ///
    /// - Throws: what is wrong with the segment; `foundDamage(in:)` decides what is done about it.
    package mutating func scrubbed(
        _ result: Result<[UInt8], DiskError>,
        of read: DiskRead
    ) throws(JournalError) {
        scrub.isReading = false
        guard let at = segments.firstIndex(where: { $0.sequence == scrub.sequence }),
            SegmentName.file(scrub.sequence) == read.file, !isBeingReplaced(scrub.sequence)
        else { return }  // removed meanwhile, or made again
        do throws(JournalError) {
            switch result {
            case .success(let bytes):
                scrub.bytes += UInt64(bytes.count)
                try scrub(bytes, of: read, segments[at])
            case .failure(let error): throw JournalError(error, reading: read.file, at: read.offset)
            }
        } catch {
            if case .disk = error {} else { scrub.damages += 1 }
            scrub.endSegment()
            throw error
        }
    }

    private mutating func scrub(
        _ bytes: [UInt8],
        of read: DiskRead,
        _ segment: Segment
    ) throws(JournalError) {
        var scan: SegmentScan
        if let begun = scrub.scan {
            scan = begun
        } else {
            guard bytes.count >= Sector.size,
                let header = try SegmentHeader(Array(bytes[..<Sector.size]), file: read.file),
                header.sequence == segment.sequence, header.salt == segment.salt
            else {
                throw .damaged(file: read.file, offset: 0, what: "its header is not whole")
            }
            scan = SegmentScan(header, file: read.file, end: durableEnd(of: segment))
        }
        while !scan.isDone {
            let wanted = scan.wanted
            let at = wanted.lowerBound - read.offset
            guard at + wanted.count <= bytes.count else {
                // Where it is the piece that ends, and not the file, the next one begins here and is as large as is wanted.
                if bytes.count < read.count { try scan.ended() }
                break
            }
            try scan.take(bytes, at: at)
        }
        scrub.scan = scan
        guard scan.isDone else { return }
        let index = scan.index
        // What was written to the newest segment since is for the next round.
        guard
            index.used < segment.used
                || index.lastBatch == segment.lastBatch
                    && index.lastChecksum == segment.lastChecksum
        else {
            throw .damaged(
                file: read.file,
                offset: index.used,
                what: "it ends with batch \(index.lastBatch), not \(segment.lastBatch)"
            )
        }
        scrub.endSegment()
    }
}
