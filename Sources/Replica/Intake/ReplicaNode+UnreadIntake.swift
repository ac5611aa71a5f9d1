import Journal
import Raft
import Verification

/// A part of the intake that the start could not read, and that is read again page by page.
struct IntakeReading {
    let part: UnreadIntake
    /// All of it, with filler where pages are missing.
    var bytes: [UInt8]
    /// Where the missing pages begin in the file; the next one to be read is first.
    var missing: [Page]
    /// Pages have come since their records were last looked for.
    var hasNews = false

    struct Page {
        var offset: Int
        var failures = 0
    }

    init(_ part: UnreadIntake) {
        self.part = part
        let range = part.place.range
        bytes = [UInt8](repeating: UnreadIntake.filler, count: range.count)
        let first = range.lowerBound / UnreadIntake.pageSize * UnreadIntake.pageSize
        missing = stride(from: first, to: range.upperBound, by: UnreadIntake.pageSize)
            .map { Page(offset: max($0, range.lowerBound)) }
    }

    /// What the next read is of.
    var next: Range<Int>? {
        guard let page = missing.first else { return nil }
        let end = (page.offset / UnreadIntake.pageSize + 1) * UnreadIntake.pageSize
        return page.offset..<min(end, part.place.range.upperBound)
    }

    /// - Returns: whether the page that was read is there.
    mutating func nextIsRead(_ result: Result<[UInt8], DiskError>) -> Bool {
        guard let place = next else { return false }
        var page = missing.removeFirst()
        if case .success(let read) = result, read.count == place.count {
            let start = place.lowerBound - part.place.range.lowerBound
            bytes.replaceSubrange(start..<start + read.count, with: read)
            hasNews = true
            return true
        }
        page.failures += 1
        missing.append(page)
        return false
    }
}

/// Parts of the intake that the disk did not give back at the start.
///
/// The callbacks in them were acknowledged and may be nowhere else: a disk that was away for a while does not cost them.
extension ReplicaNode {
    /// A place that could not be read for so long is lost.
    static let patienceWithIntake = Duration.seconds(600)

    /// Part of the house-keeping: goes on with the next part.
    mutating func readIntakeAgain(at now: Instant) {
        guard !intakeReadings.isEmpty, nextIntakeReadAt <= now else { return }
        for case .intake in diskReads.owners { return }
        // In turn, so that a page which is lost for good keeps no other part waiting.
        intakeReadings.append(intakeReadings.removeFirst())
        takeInWhatWasRead(at: now)
        readNextPage(at: now)
    }

    private mutating func readNextPage(at now: Instant) {
        guard let reading = intakeReadings.first, let place = reading.next else { return }
        let read = DiskRead(reading.part.place.file, at: place.lowerBound, count: place.count)
        diskReads.issue(read, for: .intake(began: now), into: &output)
    }

    mutating func intakeReadCompleted(
        _ result: Result<[UInt8], DiskError>,
        began: Instant,
        at now: Instant
    ) {
        if intakeReadings[0].nextIsRead(result) {
            if intakeReadings[0].next != nil { return readNextPage(at: now) }
        } else {
            // A bad place may take seconds, and other reads wait behind it.
            let took = Duration.nanoseconds(Int64(clamping: now.nanoseconds(since: began)))
            let rest = max(.milliseconds(500), min(took * 10, .seconds(30)))
            nextIntakeReadAt = now.advanced(by: rest)
        }
        takeInWhatWasRead(at: now)
    }

    /// Takes in the records of the first part, as far as its pages are there.
    private mutating func takeInWhatWasRead(at now: Instant) {
        let reading = intakeReadings[0]
        let isWhole = reading.missing.isEmpty
        let isLast =
            isWhole
            || startedAt.advanced(by: ReplicaNode.patienceWithIntake) <= now
                && reading.missing.allSatisfy { $0.failures > 0 }
        // A batch that finds no room takes back what was noted meanwhile.
        guard isLast || reading.hasNews, !intake.isWriting else { return }
        intakeReadings[0].hasNews = false
        do {
            let found = try intake.read(
                reading.bytes,
                of: reading.part,
                isWhole: isWhole,
                isLast: isLast
            )
            output.notices += intake.restore(found.records)
            output.notices += found.damage.map { .intakeDamaged($0) }
            if isLast { intakeReadings.removeFirst() }
        } catch {
            // Another node's, or of a newer version: it stays, and the next start says so and ends.
            output.notices.append(.intakeDamaged(reading.part.place))
            intakeReadings.removeFirst()
        }
    }
}

extension Intake {
    var unread: [UnreadIntake] { journal.unread }

    /// Takes in what was found on the disk.
    ///
    /// - Returns: what an operator would want to know of it.
    mutating func restore(_ records: [IntakeJournal.IntakeRecord]) -> [Notice] {
        var notices: [Notice] = []
        var count = 0
        for record in records {
            guard case .callback(let callback)? = try? Command(decoding: record.payload) else {
                notices.append(.intakeUndecodable(number: record.number))
                continue
            }
            restore(record.number, callback, payload: record.payload)
            count += 1
        }
        if count > 0 { notices.append(.intakeRecovered(records: count)) }
        return notices
    }
}
