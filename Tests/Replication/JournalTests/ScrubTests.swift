@testable import TestSupport
import Journal
import Raft
import Testing

@Suite("reading the log now and then")
struct ScrubTests {
    @Test("takes a batch that is larger than the piece it begins for whole")
    func largeBatches() throws {
        var (disk, model) = try largeLog()
        var journal = try openLarge(&disk, model)
        try journal.scrubRound(on: disk)
        let segments = journal.scrub.segments
        #expect(segments == 4, "the newest one too")
    }

    @Test("takes no segment for damaged that was made again while it was read", arguments: 1...4)
    func madeAgainMeanwhile(pieces: Int) throws {
        var (disk, model) = try largeLog()
        var journal = try openLarge(&disk, model)
        let file = try #require(disk.list().first { $0.hasSuffix(".seg") })
        for _ in 1..<pieces { try journal.scrubPiece(on: disk) }
        // Its last piece is being read when somebody else finds damage.
        let read = try required(journal.planScrub())
        let found = disk.result(of: read)
        let isSealed = journal.foundDamage(in: file)
        #expect(isSealed)
        try journal.refill(from: model, on: &disk)
        try journal.scrubbed(found, of: read)
        for _ in 0..<2 { try journal.scrubRound(on: disk) }
    }

    /// Whether the read comes too early, and finds damage there, or too late, and finds what has taken its place.
    @Test("tells no damage while a larger one takes a segment's place", arguments: [true, false])
    func replacedMeanwhile(isEarly: Bool) throws {
        let (whole, model) = try longLog(truncating: false)
        let gap = try #require(try GapTests.gaps(in: whole, model).first)
        var disk = gap.disk
        var opened = try open(&disk, after: gap.checkpoint, salt: 7)
        var read = try required(opened.journal.planScrub())
        while read.file != gap.before {
            try opened.journal.scrubbed(disk.result(of: read), of: read)
            read = try required(opened.journal.planScrub())
        }
        var hurt = disk
        hurt.flip(gap.before, at: 700)
        let early = hurt.result(of: read)
        var isReplaced = false
        while let wanted = opened.journal.wantedEntry {
            let taken = opened.journal.fill([model.entries[Int(wanted.number) - 1]])
            try #require(taken)
            while let batch = opened.journal.nextBatch() {
                let before = disk.result(of: read)
                #expect(try disk.perform(batch))
                if disk.result(of: read) != before {
                    isReplaced = true
                    try opened.journal.scrubbed(isEarly ? early : disk.result(of: read), of: read)
                }
                _ = opened.journal.completed(batch.number)
            }
        }
        #expect(isReplaced)
    }

    @Test("minds no segment that was removed for its age before it could be read")
    func removedMeanwhile() throws {
        var (disk, model) = try largeLog()
        var journal = try openLarge(&disk, model)
        journal.removeSegments(before: model.entries[model.entries.count - 1].time)
        var removed = 0
        while let batch = journal.nextBatch() {
            // Until the batch is done, the segments are in the list.
            let read = try required(journal.planScrub())
            #expect(try disk.perform(batch))
            _ = journal.completed(batch.number)
            if !disk.list().contains(read.file) { removed += 1 }
            try journal.scrubbed(disk.result(of: read), of: read)
        }
        #expect(removed > 0)
    }
}

extension CrashDisk {
    fileprivate func result(of read: DiskRead) -> Result<[UInt8], DiskError> {
        do throws(DiskError) {
            return .success(try self.read(read.file, at: read.offset, count: read.count))
        } catch {
            return .failure(error)
        }
    }
}

extension LogJournal {
    fileprivate mutating func scrubPiece(on disk: CrashDisk) throws {
        let read = try required(planScrub())
        try scrubbed(disk.result(of: read), of: read)
    }

    /// Reads all sealed segments that are left of a round.
    fileprivate mutating func scrubRound(on disk: CrashDisk) throws {
        let rounds = scrub.rounds
        while scrub.rounds == rounds { try scrubPiece(on: disk) }
    }
}
