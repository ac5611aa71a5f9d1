@testable import TestSupport
import Journal
import Raft
import Testing

@Suite("entries that nobody has for now")
struct UnavailableTests {
    /// Replicas that have all entries but some.
    struct Others {
        var model: ModelLog
        var lost: Set<UInt64> = []

        /// The first entry from one on that they have; the one behind the log if none.
        func first(from index: LogIndex) -> LogIndex {
            var next = index.number
            while lost.contains(next) { next += 1 }
            return LogIndex(next)
        }

        /// Fetches what they have, until nothing more can be had, or for so many `steps`.
        func mend(
            _ journal: inout LogJournal,
            on disk: inout CrashDisk,
            steps: Int = .max
        ) throws {
            var rounds = 0
            var before = Int.max
            while rounds < steps, let wanted = journal.wantedEntry {
                rounds += 1
                try #require(rounds < 2_000, "\(journal.holes), entry \(wanted)")
                let next = journal.lacks(wanted) ? first(from: wanted) : wanted
                if next > wanted {
                    if journal.pass(before: next) {
                        _ = try journal.finish(on: &disk)
                        continue
                    }
                    let left = missing(journal).count
                    // Nothing has come since the last rest.
                    if left == before { break }
                    before = left
                    continue
                }
                let from = Int(wanted.number) - 1
                let entries = model.entries[from..<min(from + 3, model.entries.count)]
                    .prefix { !journal.lacks($0.index) || !lost.contains($0.index.number) }
                guard journal.fill(Array(entries)) else {
                    throw Refused(entry: wanted, holes: journal.holes)
                }
                _ = try journal.finish(on: &disk)
            }
        }
    }

    struct Refused: Error {
        var entry: LogIndex
        var holes: [ClosedRange<LogIndex>]
    }

    /// A log that lacks entries, some of which nobody has.
    struct Gaps {
        var disk: CrashDisk
        let model: ModelLog
        let others: Others
        let holes: [ClosedRange<LogIndex>]
        /// The first entry that was not removed for its age.
        let oldest: UInt64
        var checkpoint: LogCheckpoint { model.checkpoint(at: model.hardState.commitIndex.number) }
        var gone: [UInt64] { holes.flatMap { $0.lowerBound.number...$0.upperBound.number } }

        /// The undamaged log depends only on the seed modulo 45, so each is written once.
        static let logs = (UInt64(0)..<45).map { seed in
            Result {
                try longLog(
                    truncating: seed % 3 == 0,
                    replacing: 1 + seed / 3 % 3 * 2,
                    pauses: seed % 5 == 0
                )
            }
        }

        init(_ seed: UInt64, _ random: inout Draws) throws {
            (disk, model) = try Gaps.logs[Int(seed % 45)].get()
            let checkpoint = model.checkpoint(at: model.hardState.commitIndex.number)
            var first: UInt64 = 1
            if seed % 4 == 0 {
                var opened = try open(&disk, after: checkpoint)
                opened.journal.removeSegments(before: model.entries[40].time)
                _ = try opened.journal.finish(on: &disk)
                first = opened.journal.firstIndex.number
            }
            oldest = first
            let segments = disk.list().filter { $0.hasSuffix(".seg") }.dropLast(4)
            for _ in 0...random.below(4) {
                let at = random.below(segments.count)
                for file in segments[at...min(at + random.below(3), segments.count - 1)]
                where disk.list().contains(file) {
                    if random.below(2) == 0 { disk.lose(file) } else { disk.flip(file, at: 30) }
                }
            }
            let opened = try open(&disk, after: checkpoint, salt: 7)
            holes = opened.journal.holes
            var others = Others(model: model)
            let gone = missing(opened.journal)
            // Segments without entries are not missed.
            for _ in 0...random.below(4) where !gone.isEmpty {
                let first = gone[random.below(gone.count)]
                others.lost.formUnion(first...first + UInt64(random.below(7)))
            }
            self.others = others
        }

        /// Once somebody has all entries this log has them, too, now and after the next start.
        func expectWhole(_ journal: inout LogJournal, on disk: inout CrashDisk) throws {
            try Others(model: model).mend(&journal, on: &disk)
            let commit = checkpoint.last.index.number
            let expected = ids(model.committed.filter { $0.index.number >= oldest })
            var read = try journal.read(oldest...commit, on: disk)
            #expect(ids(read) == expected)
            var last = try open(&disk, after: checkpoint, salt: 9)
            let rest = last.journal.holes
            #expect(rest.isEmpty && last.found.damage.isEmpty)
            read = try last.journal.read(oldest...commit, on: disk)
            #expect(ids(read) == expected)
        }
    }

    @Test(
        "keep no others from being fetched, and come when somebody has them",
        arguments: 0..<2500
    )
    func passedOver(seed: UInt64) throws {
        var random = Draws(state: seed)
        let gaps = try Gaps(seed, &random)
        var disk = gaps.disk
        var opened = try open(&disk, after: gaps.checkpoint, salt: 7)
        try gaps.others.mend(&opened.journal, on: &disk)
        let found = missing(opened.journal)
        // Between two places that nobody has there may be no number left for a segment.
        let left = gaps.gone.filter { index in
            let hole = gaps.holes.first { $0.contains(LogIndex(index)) }
            let lost = gaps.others.lost.filter { hole?.contains(LogIndex($0)) ?? false }
            let isBetween = lost.contains { $0 < index } && lost.contains { $0 > index }
            return lost.contains(index) || isBetween && found.contains(index)
        }
        // Where entries were replaced, what was in their place may have to be there first.
        #expect(seed % 3 == 0 ? Set(left).isSubset(of: found) : found == left)
        var again = try open(&disk, after: gaps.checkpoint, salt: 8)
        let later = missing(again.journal)
        // Where entries were replaced it may miss others.
        #expect(seed % 3 == 0 || later == left)
        #expect(!again.found.log.hardState.isRepairing)
        try gaps.expectWhole(&again.journal, on: &disk)
    }

    @Test(
        "do so whatever is found meanwhile, and wherever the power goes",
        arguments: 10000..<12500
    )
    func meanwhile(seed: UInt64) throws {
        var random = Draws(state: seed &+ 1 << 32)
        let gaps = try Gaps(seed, &random)
        var disk = gaps.disk
        var opened = try open(&disk, after: gaps.checkpoint, salt: 7)
        try gaps.others.mend(&opened.journal, on: &disk, steps: random.below(20))
        let segments = disk.list().filter { $0.hasSuffix(".seg") }.dropLast(4)
        let damaged = segments[random.below(segments.count)]
        disk.flip(damaged, at: 30)
        _ = opened.journal.foundDamage(in: damaged)
        disk.failsAt = disk.performed + random.below(30)
        do {
            try gaps.others.mend(&opened.journal, on: &disk)
        } catch is DiskError {}
        disk = disk.afterPowerCut(
            random.below(2) == 0 ? .onlySynced : .all,
            keepsNames: random.below(2) == 0
        )
        var again = try open(&disk, after: gaps.checkpoint, salt: 8)
        #expect(!again.found.log.hardState.isRepairing)
        try gaps.others.mend(&again.journal, on: &disk)
        try gaps.expectWhole(&again.journal, on: &disk)
    }
}

private func missing(_ journal: borrowing LogJournal) -> [UInt64] {
    journal.holes.flatMap { $0.lowerBound.number...$0.upperBound.number }
}
