@testable import TestSupport
import Journal
import Raft
import Testing

/// A log of many segments, all but the last few of its entries committed.
///
/// `truncating`: now and then the last `replacing` entries, which were not committed, are replaced. `pauses`: nothing is
/// appended for a while in the middle, but for terms and votes.
func longLog(
    entries: Int = 120,
    truncating: Bool = true,
    replacing: UInt64 = 1,
    pauses: Bool = false
) throws -> (disk: CrashDisk, model: ModelLog) {
    var disk = CrashDisk()
    var model = ModelLog()
    var journal = try LogJournal.recover(from: &disk, configuration: configuration()) { _ in }
        .takeJournal()
    var number: UInt64 = 0
    while model.last.number < UInt64(entries) {
        number += 1
        let term = number / 10 + 1
        // Now and then an entry that was not committed is replaced.
        let replaces =
            truncating && number % 10 == 0
            && model.last.number >= model.hardState.commitIndex.number + replacing
        let commit = max(
            model.hardState.commitIndex.number,
            min(
                model.last.number - min(2, model.last.number),
                replaces ? model.last.number - replacing : .max
            )
        )
        let isPause = pauses && (20..<40).contains(number)
        let write = model.write(
            number,
            term: term,
            from: model.last.number + 1 - (replaces ? replacing : 0),
            sizes: isPause ? [] : [100, 300, 50],
            commit: commit,
            salt: UInt8(truncatingIfNeeded: number)
        )
        journal.append(write)
        model.apply(write)
        _ = try journal.finish(on: &disk)
    }
    return (disk, model)
}

/// A log with three sealed segments of several pieces, of which every batch is a little larger than a piece.
func largeLog() throws -> (disk: CrashDisk, model: ModelLog) {
    var disk = CrashDisk()
    var model = ModelLog()
    var journal = try LogJournal.recover(
        from: &disk,
        configuration: configuration(segmentSize: largeSegmentSize)
    ) { _ in }.takeJournal()
    while disk.list().filter({ $0.hasSuffix(".idx") }).count < 3 {
        let next = model.last.number + 1
        let write = model.write(
            next,
            term: 1,
            from: next,
            sizes: [Int](repeating: 66 * 1024, count: 4),
            commit: model.last.number
        )
        journal.append(write)
        model.apply(write)
        _ = try journal.finish(on: &disk)
    }
    return (disk, model)
}
private let largeSegmentSize = 600 * 1024

func openLarge(_ disk: inout CrashDisk, _ model: ModelLog) throws -> LogJournal {
    let commit = model.hardState.commitIndex.number
    return try LogJournal.recover(
        from: &disk,
        configuration: configuration(salt: 9, segmentSize: largeSegmentSize),
        after: model.checkpoint(at: commit)
    ) { _ in }.takeJournal()
}

/// Which entries these are, with a digest of each; short enough to be looked at.
func ids(_ entries: [Entry]) -> [String] {
    entries.map { "\($0.id):\($0.payload.count):\($0.payload.reduce(0) { $0 &* 31 &+ Int($1) })" }
}

extension ModelLog {
    func checkpoint(at index: UInt64) -> LogCheckpoint {
        let entry = entries[Int(index) - 1]
        return LogCheckpoint(
            last: entry.id,
            time: entry.time,
            terms: runs.filter { $0.first <= entry.index }
        )
    }
}

struct Opened: ~Copyable {
    var found: Found
    var journal: LogJournal
}

func open(
    _ disk: inout CrashDisk,
    after checkpoint: LogCheckpoint,
    salt: UInt64 = 0x5A17,
    segmentSize: Int = 4096,
    canRepair: Bool = true
) throws(JournalError) -> Opened {
    var committed: [Entry] = []
    let recovered = try LogJournal.recover(
        from: &disk,
        configuration: configuration(salt: salt, segmentSize: segmentSize, canRepair: canRepair),
        after: checkpoint
    ) {
        committed.append($0)
    }
    let found = Found(
        log: recovered.log,
        committed: committed,
        tornTail: recovered.tornTail,
        damage: recovered.damage
    )
    return Opened(found: found, journal: recovered.takeJournal())
}

extension LogJournal {
    /// All entries of a range, read as a lagging follower is served.
    mutating func read(
        _ range: ClosedRange<UInt64>,
        on disk: CrashDisk
    ) throws -> [Entry] {
        var entries: [Entry] = []
        var next = LogIndex(range.lowerBound)
        while next.number <= range.upperBound {
            guard let read = planRead(from: next, maxBytes: 2_000) else { return entries }
            let bytes = try disk.read(read.file, at: read.offset, count: read.count)
            let more = try self.entries(in: .success(bytes), of: read, from: next, maxBytes: 2_000)
            entries += more
            next = LogIndex(next.number + UInt64(more.count))
        }
        return entries.filter { $0.index.number <= range.upperBound }
    }

    /// Fetches what is missing from somebody who has it, some entries at a time.
    mutating func refill(
        from model: ModelLog,
        by count: Int = 5,
        on disk: inout CrashDisk
    ) throws {
        var rounds = 0
        while let wanted = wantedEntry {
            rounds += 1
            try #require(rounds < 1_000)
            let from = Int(wanted.number) - 1
            let taken = fill(Array(model.entries[from..<min(from + count, model.entries.count)]))
            try #require(taken, "entry \(wanted) for \(holes)")
            _ = try finish(on: &disk)
        }
    }
}
