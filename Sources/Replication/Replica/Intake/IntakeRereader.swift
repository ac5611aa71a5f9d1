import Journal
import Raft

/// Retries the parts of the intake's files that startup could not read, one page at a time.
///
/// Their callbacks were acknowledged and may exist nowhere else, so a passing disk fault must not
/// lose them. It owns the pages read so far, and `Intake` runs it with the periodic tasks.
struct IntakeRereader {
    struct Progress {
        var records: [IntakeJournal.IntakeRecord] = []
        var lost: [IntakePlace] = []
        var nextRead: DiskRead?
    }

    private struct Part {
        let source: UnreadIntake
        /// With filler where pages are missing.
        var bytes: [UInt8]
        /// Byte ranges of the file, in the order in which they are tried.
        var missing: [(range: Range<Int>, hasFailed: Bool)]
        var hasNewPages = false

        init(_ source: UnreadIntake) {
            self.source = source
            let (range, size) = (source.place.range, UnreadIntake.pageSize)
            bytes = [UInt8](repeating: UnreadIntake.filler, count: range.count)
            missing = stride(from: range.lowerBound / size * size, to: range.upperBound, by: size)
                .map { (($0..<$0 + size).clamped(to: range), false) }
        }
    }

    /// The first part is being read.
    private var parts: [Part]
    private var readStartedAt: Instant?
    private var nextReadAt: Instant
    /// Pages that are still unreadable by then are lost.
    private let deadline: Instant

    init(_ unread: [UnreadIntake], at now: Instant) {
        parts = unread.map(Part.init)
        nextReadAt = now
        deadline = now.advanced(by: .seconds(600))
    }

    var isDone: Bool { parts.isEmpty }

    mutating func tick(_ journal: inout IntakeJournal, isWriting: Bool, at now: Instant) -> Progress
    {
        guard !isDone, readStartedAt == nil, nextReadAt <= now else { return Progress() }
        // Round robin, so that a bad page keeps no other part waiting.
        parts.append(parts.removeFirst())
        var progress = decode(&journal, isWriting: isWriting, at: now)
        progress.nextRead = startRead(at: now)
        return progress
    }

    /// Takes the result of `Progress.nextRead`.
    mutating func take(
        _ result: Result<[UInt8], DiskError>,
        _ journal: inout IntakeJournal,
        isWriting: Bool,
        at now: Instant
    ) -> Progress {
        guard let started = readStartedAt.take() else { return Progress() }
        let page = parts[0].missing.removeFirst().range
        if case .success(let bytes) = result, bytes.count == page.count {
            let start = page.lowerBound - parts[0].source.place.range.lowerBound
            parts[0].bytes.replaceSubrange(start..<start + bytes.count, with: bytes)
            parts[0].hasNewPages = true
            if let read = startRead(at: now) { return Progress(nextRead: read) }
        } else {
            parts[0].missing.append((page, true))
            // A bad sector may take seconds, and other reads queue behind it.
            let took = Duration.nanoseconds(Int64(clamping: now.nanoseconds(since: started)))
            nextReadAt = now.advanced(by: max(.milliseconds(500), min(took * 10, .seconds(30))))
        }
        return decode(&journal, isWriting: isWriting, at: now)
    }

    private mutating func startRead(at now: Instant) -> DiskRead? {
        guard let part = parts.first, let page = part.missing.first?.range else { return nil }
        readStartedAt = now
        return DiskRead(part.source.place.file, at: page.lowerBound, count: page.count)
    }

    /// Extracts the new records of the first part, and drops the part once no more can be read.
    private mutating func decode(_ journal: inout IntakeJournal, isWriting: Bool, at now: Instant)
        -> Progress
    {
        let part = parts[0]
        let isWhole = part.missing.isEmpty
        let isLast = isWhole || deadline <= now && part.missing.allSatisfy(\.hasFailed)
        // A write that finds the disk full rolls the journal back.
        guard isLast || part.hasNewPages, !isWriting else { return Progress() }
        parts[0].hasNewPages = false
        let found = try? journal.read(part.bytes, of: part.source, isWhole: isWhole, isLast: isLast)
        if isLast || found == nil { parts.removeFirst() }
        // The file is another node's or a newer release's. It stays, and the next start refuses it.
        guard let found else { return Progress(lost: [part.source.place]) }
        return Progress(records: found.records, lost: found.damage)
    }
}
