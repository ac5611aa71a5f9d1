@testable import TestSupport
import Journal
import Raft
import Testing

@Suite("entries that are missing between two segments with neighbouring numbers")
struct GapTests {
    /// A log that lacks entries between two segments, with no number left for one between them.
    struct Gap {
        var disk: CrashDisk
        var model: ModelLog
        /// The segment before the gap.
        var before: String
        var checkpoint: LogCheckpoint { model.checkpoint(at: model.hardState.commitIndex.number) }
    }

    /// Where two segments are made again together, the second begins with another entry than it did: if that is a later
    /// one, it leaves a gap behind what the first one was.
    ///
    /// `count` entries get a batch in segments that are made again: the fewer, the earlier a segment is full.
    static func gaps(in whole: CrashDisk, _ model: ModelLog, by count: Int = 5) throws -> [Gap] {
        let segments = whole.list().filter { $0.hasSuffix(".seg") }
        let checkpoint = model.checkpoint(at: model.hardState.commitIndex.number)
        var gaps: [Gap] = []
        for at in 3..<segments.count - 5 {
            var made = whole
            for file in segments[at...at + 1] { made.lose(file) }
            var opened = try open(&made, after: checkpoint)
            try opened.journal.refill(from: model, by: count, on: &made)
            let late = segments[at + 1]
            guard made.list().contains(late) else { continue }
            var disk = whole
            disk.replace(late, with: try made.contents(late))
            disk.lose(late.replacing(".seg", with: ".idx"))
            var copy = disk
            let holes = try open(&copy, after: checkpoint, salt: 7).journal.holes
            guard !holes.isEmpty else { continue }
            gaps.append(Gap(disk: disk, model: model, before: segments[at]))
        }
        return gaps
    }

    /// Nothing is missing, now and after the next start.
    private func expectWhole(
        _ journal: inout LogJournal,
        on disk: CrashDisk,
        _ gap: Gap
    ) throws {
        let committed = ids(gap.model.committed)
        let commit = gap.checkpoint.last.index.number
        #expect(ids(try journal.read(1...commit, on: disk)) == committed)
        var disk = disk
        var again = try open(&disk, after: gap.checkpoint, salt: 8)
        let holes = again.journal.holes
        #expect(holes.isEmpty && again.found.damage.isEmpty, "behind \(gap.before)")
        #expect(ids(try again.journal.read(1...commit, on: disk)) == committed)
    }

    @Test("go into the one before, whose own entries are there all the time")
    func larger() throws {
        let (whole, model) = try longLog(truncating: false)
        let gaps = try Self.gaps(in: whole, model)
        #expect(!gaps.isEmpty)
        for gap in gaps {
            var disk = gap.disk
            var opened = try open(&disk, after: gap.checkpoint, salt: 7)
            let hole = try #require(opened.journal.holes.first)
            while let wanted = opened.journal.wantedEntry {
                let read = try opened.journal.read(1...hole.lowerBound.number - 1, on: disk)
                #expect(read.last?.index == hole.lowerBound.previous, "while \(wanted) is missing")
                let taken = opened.journal.fill([model.entries[Int(wanted.number) - 1]])
                try #require(taken)
                _ = try opened.journal.finish(on: &disk)
            }
            try expectWhole(&opened.journal, on: disk, gap)
        }
    }

    @Test("are fetched once, also where a segment without entries lies between")
    func emptyBetween() throws {
        let (whole, model) = try longLog(truncating: false, pauses: true)
        let gaps = try Self.gaps(in: whole, model, by: 1).filter { gap in
            var copy = gap.disk
            return try LogInspection(&copy).segments
                .contains { $0.file == gap.before && $0.firstEntry == nil }
        }
        #expect(!gaps.isEmpty)
        for gap in gaps {
            var disk = gap.disk
            var opened = try open(&disk, after: gap.checkpoint, salt: 7)
            try opened.journal.refill(from: model, on: &disk)
            try expectWhole(&opened.journal, on: disk, gap)
        }
    }

    @Test("stay closed where segments without entries lay between two damaged ones")
    func emptyBetweenDamaged() throws {
        let (whole, model) = try longLog(pauses: true)
        var copy = whole
        let parts = try LogInspection(&copy).segments
        let empty = try #require(parts.firstIndex { $0.firstEntry == nil })
        let behind = try #require(parts[empty...].first { $0.firstEntry != nil })
        let gap = Gap(disk: whole, model: model, before: parts[empty - 1].file)
        var disk = whole
        var opened = try open(&disk, after: gap.checkpoint, salt: 7)
        for file in [gap.before, behind.file] {
            let isSealed = opened.journal.foundDamage(in: file)
            #expect(isSealed)
        }
        try opened.journal.refill(from: model, on: &disk)
        try expectWhole(&opened.journal, on: disk, gap)
    }

    @Test("are fetched once, also if damage is found before the larger segment")
    func damageBefore() throws {
        let (whole, model) = try longLog(truncating: false)
        for gap in try Self.gaps(in: whole, model) {
            var disk = gap.disk
            var opened = try open(&disk, after: gap.checkpoint, salt: 7)
            let missing = try required(opened.journal.wantedEntry)
            var taken = opened.journal.fill([model.entries[Int(missing.number) - 1]])
            // Somebody has it: then those before it are written again.
            let wanted = try required(opened.journal.wantedEntry)
            #expect(taken && wanted < missing)
            let from = Int(wanted.number) - 1
            taken = opened.journal.fill(Array(model.entries[from..<from + 2]))
            #expect(taken)
            _ = try opened.journal.finish(on: &disk)
            let before = try #require(disk.list().last { $0.hasSuffix(".seg") && $0 < gap.before })
            let isSealed = opened.journal.foundDamage(in: before)
            #expect(isSealed)
            // The larger one is completed first.
            while let next = opened.journal.wantedEntry, next >= wanted {
                let taken = opened.journal.fill([model.entries[Int(next.number) - 1]])
                try #require(taken)
                _ = try opened.journal.finish(on: &disk)
            }
            let left = opened.journal.holes
            #expect(left.map(\.upperBound) == [wanted.previous], "behind \(gap.before)")
            try opened.journal.refill(from: model, on: &disk)
            try expectWhole(&opened.journal, on: disk, gap)
        }
    }

    @Test("leave the log whole after a crash at any step of that")
    func crash() throws {
        let (whole, model) = try longLog(truncating: false)
        let gap = try #require(try Self.gaps(in: whole, model).first)
        for keepsNames in [false, true] {
            var steps = 0
            while true {
                var disk = gap.disk
                var opened = try open(&disk, after: gap.checkpoint, salt: 7)
                disk.failsAt = disk.performed + steps
                let isDone = (try? opened.journal.refill(from: model, on: &disk)) != nil
                disk = disk.afterPowerCut(.onlySynced, keepsNames: keepsNames)
                var again = try open(&disk, after: gap.checkpoint, salt: 9)
                #expect(again.found.damage.isEmpty, "after \(steps) steps")
                try again.journal.refill(from: model, on: &disk)
                try expectWhole(&again.journal, on: disk, gap)
                if isDone { break }
                steps += 1
            }
            #expect(steps > 6)
        }
    }

    @Test("have a read of the one before that is under way find nothing, and no damage")
    func readMeanwhile() throws {
        let (whole, model) = try longLog(truncating: false)
        let gap = try #require(try Self.gaps(in: whole, model).first)
        var disk = gap.disk
        var opened = try open(&disk, after: gap.checkpoint, salt: 7)
        let last = try #require(opened.journal.holes.first).lowerBound.previous
        let plan = try required(opened.journal.planRead(from: last, maxBytes: 500))
        let old = try disk.read(plan.file, at: plan.offset, count: plan.count)
        var found: Set<[EntryID]> = []
        /// The read was done before the file was replaced, or is only now.
        func look(_ journal: borrowing LogJournal, _ disk: CrashDisk) throws {
            for bytes in [old, try disk.read(plan.file, at: plan.offset, count: plan.count)] {
                let entries = try journal.entries(
                    in: .success(bytes),
                    of: plan,
                    from: last,
                    maxBytes: 1
                )
                found.insert(entries.map(\.id))
            }
        }
        while let wanted = opened.journal.wantedEntry {
            let from = Int(wanted.number) - 1
            let taken = opened.journal.fill(Array(model.entries[from..<from + 2]))
            try #require(taken)
            while let batch = opened.journal.nextBatch() {
                #expect(try disk.perform(batch))
                try look(opened.journal, disk)
                _ = opened.journal.completed(batch.number)
                try look(opened.journal, disk)
            }
        }
        #expect(found == [[], [model.entries[Int(last.number) - 1].id]])
    }

    @Test(
        "before the first segment go into that, made again, and are given up once nobody has them"
    )
    func beforeFirst() throws {
        let (whole, model) = try longLog(truncating: false)
        let checkpoint = model.checkpoint(at: model.hardState.commitIndex.number)
        var disk = whole
        disk.lose("log-0000000000000001.seg")
        var opened = try open(&disk, after: checkpoint)
        opened.journal.giveUp(before: LogIndex(3), keptFrom: .zero)
        try opened.journal.refill(from: model, on: &disk)
        // The next start does not know that they were given up.
        var again = try open(&disk, after: checkpoint, salt: 7)
        var holes = again.journal.holes
        #expect(holes == [LogIndex(1)...LogIndex(2)])
        var copy = disk
        again.journal.giveUp(before: LogIndex(3), keptFrom: .zero)
        holes = again.journal.holes
        #expect(holes.isEmpty)

        var other = try open(&copy, after: checkpoint, salt: 8)
        try other.journal.refill(from: model, on: &copy)
        try expectWhole(
            &other.journal,
            on: copy,
            Gap(disk: copy, model: model, before: "log-0000000000000001.seg")
        )
    }

    @Test("are not given up while some of them are being written, but right after")
    func givenUpMeanwhile() throws {
        let (whole, model) = try longLog(truncating: false)
        var disk = whole
        disk.lose("log-0000000000000001.seg")
        let checkpoint = model.checkpoint(at: model.hardState.commitIndex.number)
        var opened = try open(&disk, after: checkpoint)
        let hole = try #require(opened.journal.holes.first)
        let time = model.entries[3].time
        let taken = opened.journal.fill(Array(model.entries[..<2]))
        #expect(taken)
        // The segment's file is made, then the entries are written.
        for _ in 0..<2 {
            let batch = try required(opened.journal.nextBatch())
            #expect(try disk.perform(batch))
            opened.journal.giveUp(before: LogIndex(4), keptFrom: time)
            let holes = opened.journal.holes
            #expect(holes == [hole])
            _ = opened.journal.completed(batch.number)
        }
        // Those that came are not too old by themselves: only the next one is missing.
        opened.journal.giveUp(before: LogIndex(4), keptFrom: .zero)
        let holes = opened.journal.holes
        #expect(holes == [hole])
        opened.journal.giveUp(before: LogIndex(4), keptFrom: time)
        let left = opened.journal.holes
        #expect(left == [LogIndex(4)...hole.upperBound])
        try opened.journal.refill(from: model, on: &disk)
        #expect(!disk.list().contains { $0.hasSuffix(".new") })
    }
}

@Suite("damage that is found while a segment is made again")
struct DamageMeanwhileTests {
    @Test("in an earlier one has both made again, each once", arguments: [2, 5])
    func earlier(damaged: Int) throws {
        let (whole, model) = try longLog(truncating: false)
        let commit = model.hardState.commitIndex.number
        let segments = whole.list().filter { $0.hasSuffix(".seg") }
        // Found when the first entries have come, when their file is made, and when it has some of them.
        for steps in 0..<3 {
            var disk = whole
            disk.lose(segments[6])
            var opened = try open(&disk, after: model.checkpoint(at: commit))
            let wanted = try required(opened.journal.wantedEntry)
            let from = Int(wanted.number) - 1
            let taken = opened.journal.fill(Array(model.entries[from..<from + 2]))
            #expect(taken)
            for _ in 0..<steps {
                let batch = try required(opened.journal.nextBatch())
                #expect(try disk.perform(batch))
                _ = opened.journal.completed(batch.number)
            }
            let isSealed = opened.journal.foundDamage(in: segments[damaged])
            #expect(isSealed)
            _ = try opened.journal.finish(on: &disk)
            try opened.journal.refill(from: model, on: &disk)
            let read = try opened.journal.read(1...commit, on: disk)
            #expect(ids(read) == ids(model.committed), "after \(steps) steps")
            let again = try open(&disk, after: model.checkpoint(at: commit), salt: 8)
            let holes = again.journal.holes
            #expect(holes.isEmpty && again.found.damage.isEmpty, "after \(steps) steps")
            let parts = try LogInspection(&disk).segments
            for (part, next) in zip(parts, parts.dropFirst()) {
                #expect(try #require(part.lastEntry) < #require(next.firstEntry), "\(next.file)")
            }
        }
    }
}
