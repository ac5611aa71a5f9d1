@testable import TestSupport
import Journal
import Raft
import Testing

@Suite("a look into a data directory finds damaged what a start of it does, and nothing else")
struct InspectionAgreementTests {
    @Test("not a log that came in by a checkpoint and fetched the segments before that")
    func fetchedBefore() throws {
        let (_, model) = try longLog()
        let commit = model.hardState.commitIndex.number
        var disk = CrashDisk()
        var journal = try LogJournal.recover(from: &disk, configuration: configuration()) { _ in }
            .takeJournal()
        journal.append(ModelLog().write(1, term: 1, from: 1, sizes: [], commit: 0))
        _ = try journal.finish(on: &disk)
        var fetched = model.checkpoint(at: commit)
        fetched.isFetched = true
        var opened = try open(&disk, after: fetched)
        let next = model.write(1, term: 90, from: commit + 1, sizes: [10, 20], commit: commit)
        opened.journal.append(LogWrite(number: next.number, entries: next.entries))
        _ = try opened.journal.finish(on: &disk)
        try opened.journal.refill(from: model, on: &disk)
        let inspection = try LogInspection(&disk)
        #expect(inspection.segments.count > 5)
        #expect(inspection.damage.isEmpty, "\(inspection.damage)")
        #expect(inspection.lastEntry.index.number == commit + 2)
        let again = try open(&disk, after: fetched, salt: 8)
        let holes = again.journal.holes
        #expect(again.found.damage.isEmpty && holes.isEmpty)
    }

    @Test("nor one of which two damaged segments were made again as one")
    func fewerThanBefore() throws {
        let (whole, model) = try longLog(truncating: false)
        let checkpoint = model.checkpoint(at: model.hardState.commitIndex.number)
        let segments = whole.list().filter { $0.hasSuffix(".seg") }
        var fewer = 0
        for at in 1..<segments.count - 5 {
            var disk = whole
            for file in segments[at...at + 1] { disk.lose(file) }
            #expect(try LogInspection(&disk).damage.map(\.file) == [segments[at]])
            var opened = try open(&disk, after: checkpoint)
            try opened.journal.refill(from: model, by: 100, on: &disk)
            let inspection = try LogInspection(&disk)
            if inspection.segments.count < segments.count { fewer += 1 }
            #expect(inspection.damage.isEmpty, "\(segments[at]): \(inspection.damage)")
        }
        #expect(fewer > 3)
    }

    /// Damages a segment behind everyone's back, such that a start that looks at it finds that.
    private func harm(
        _ file: String,
        _ disk: inout CrashDisk,
        _ random: inout Draws
    ) throws {
        switch random.below(3) {
        case 0: disk.lose(file)
        case 1: disk.flip(file, at: random.below(508))
        default: disk.replace(file, with: Array(try disk.contents(file).prefix(900)))
        }
    }

    @Test("through any row of damages that are mended", arguments: 0..<80 as Range<UInt64>)
    func anyDamage(seed: UInt64) throws {
        var random = Draws(state: seed)
        var (disk, log) = try longLog(truncating: seed % 2 == 0, pauses: seed % 3 == 0)
        for round in 1...4 as ClosedRange<UInt64> {
            let segments = disk.list().filter { $0.hasSuffix(".seg") }
            for _ in 0...random.below(3) {
                let file = segments[random.below(segments.count)]
                if disk.list().contains(file) { try harm(file, &disk, &random) }
            }
            let commit = log.hardState.commitIndex.number
            let words = "seed \(seed), round \(round)"
            let before = try LogInspection(&disk, after: LogIndex(commit))
            var opened = try open(&disk, after: log.checkpoint(at: commit), salt: seed << 8 + round)
            // That the log once reached further may be known to the checkpoint alone; and what is missing where it begins
            // anew may still be on its way.
            if before.damage.isEmpty, before.lastEntry.index.number >= commit {
                #expect(opened.found.damage.isEmpty, "\(words)")
            }
            // What the node lacks at the end its leader sends again, and a little more; the rest it fetches.
            let last = opened.found.log.lastIndex
            let next = log.write(
                round,
                term: 90 + round,
                from: log.last.number + 1,
                sizes: [10, 900, 20],
                commit: log.last.number
            )
            log.apply(next)
            opened.journal.append(
                LogWrite(
                    number: next.number,
                    entries: log.entries.filter { $0.index > last },
                    hardState: next.hardState
                )
            )
            _ = try opened.journal.finish(on: &disk)
            try opened.journal.refill(from: log, by: 1 + random.below(40), on: &disk)
            if random.below(100) < 30 {
                opened.journal.removeSegments(before: log.entries[random.below(60)].time)
                _ = try opened.journal.finish(on: &disk)
            }
            let after = try LogInspection(&disk, after: LogIndex(commit))
            #expect(after.damage.isEmpty, "\(words): \(after.damage)")
            #expect(after.tornTail == nil && after.lastEntry.index == log.last, "\(words)")
            var copy = disk
            let again = try open(&copy, after: log.checkpoint(at: log.last.number - 3), salt: seed)
            let left = again.journal.holes
            #expect(
                again.found.damage.isEmpty && left.isEmpty,
                "\(words): \(again.found.damage) \(left)"
            )
        }
    }
}
