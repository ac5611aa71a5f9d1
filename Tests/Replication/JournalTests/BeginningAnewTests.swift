@testable import TestSupport
import Journal
import Raft
import Testing

@Suite("a log that begins anew after a checkpoint that was fetched")
struct BeginningAnewTests {
    /// The own log, and a checkpoint of what the others have come to meanwhile.
    private func behind() throws -> (disk: CrashDisk, checkpoint: LogCheckpoint) {
        let (disk, _) = try longLog(entries: 40)
        let (_, others) = try longLog()
        var checkpoint = others.checkpoint(at: others.hardState.commitIndex.number)
        checkpoint.isFetched = true
        return (disk, checkpoint)
    }

    @Test("is whole after a crash at any moment")
    func crashes() throws {
        let (before, checkpoint) = try behind()
        var isDone = false
        var operations = 0
        while !isDone {
            var disk = before
            disk.failsAt = disk.performed + operations
            do throws(JournalError) {
                _ = try open(&disk, after: checkpoint).found
                isDone = true
            } catch {
                guard case .disk = error else { throw error }
            }
            disk.failsAt = nil
            for keepsNames in [false, true] {
                var left = disk.afterPowerCut(.onlySynced, keepsNames: keepsNames)
                let found = try open(&left, after: checkpoint, salt: 9).found
                let what = "crash at operation \(operations), names kept: \(keepsNames)"
                #expect(found.damage.isEmpty, "\(what): \(found.damage)")
                #expect(!found.log.hardState.isRepairing, "\(what)")
                #expect(found.log.lastIndex == checkpoint.last.index, "\(what)")
            }
            operations += 1
        }
        #expect(operations > 8)
    }

    @Test(
        "of an emptied node seems damaged to nobody, though the others have removed the oldest entries"
    )
    func oldestAreGone() throws {
        let (_, others) = try longLog(truncating: false)
        var checkpoint = others.checkpoint(at: others.hardState.commitIndex.number)
        checkpoint.isFetched = true
        var disk = CrashDisk()
        var fresh = try open(&disk, after: .none)
        fresh.journal.append(ModelLog().write(1, term: 1, from: 1, sizes: [], commit: 0))
        _ = try fresh.journal.finish(on: &disk)
        var opened = try open(&disk, after: checkpoint)
        var holes = opened.journal.holes
        try #require(holes.first?.lowerBound == LogIndex(1))
        let oldest = LogIndex(30)
        let time = others.entries[28].time
        opened.journal.giveUp(before: oldest, keptFrom: time)
        opened.journal.removeSegments(before: time)
        try opened.journal.refill(from: others, on: &disk)
        let seen = try LogInspection(&disk, after: checkpoint.last.index)
        #expect(seen.damage.isEmpty, "\(seen.damage)")
        // Nor is anything missed by the next start.
        var again = try open(&disk, after: checkpoint, salt: 9)
        holes = again.journal.holes
        #expect(holes.isEmpty && again.found.damage.isEmpty)
        let read = try again.journal.read(30...checkpoint.last.index.number, on: disk)
        #expect(ids(read) == ids(others.committed.filter { $0.index >= oldest }))
    }

    /// A log that was restored from a backup at entry 30, and has all that the others have come to since.
    private func restoredLog(
        segmentSize: Int = 4096
    ) throws -> (disk: CrashDisk, others: ModelLog, backup: LogCheckpoint) {
        let (_, others) = try longLog(truncating: false)
        let backup = others.checkpoint(at: 30)
        var disk = CrashDisk()
        var journal = try LogJournal.begin(
            on: &disk,
            configuration: configuration(segmentSize: segmentSize),
            after: backup.last,
            time: backup.time,
            terms: backup.terms
        )
        for (at, entry) in others.entries[30...].enumerated() {
            let hard = HardState(currentTerm: entry.term, votedFor: nil, commitIndex: entry.index)
            let number = WriteNumber(UInt64(at + 1))
            journal.append(LogWrite(number: number, entries: [entry], hardState: hard))
            _ = try journal.finish(on: &disk)
        }
        return (disk, others, backup)
    }

    @Test("since it was restored misses nothing once its first segment was made again")
    func restored() throws {
        var (disk, others, backup) = try restoredLog()
        let checkpoint = others.checkpoint(at: others.hardState.commitIndex.number)
        let first = try #require(disk.list().first { $0.hasSuffix(".seg") })
        var opened = try open(&disk, after: checkpoint)
        let isSealed = opened.journal.foundDamage(in: first)
        try #require(isSealed)
        var holes = opened.journal.holes
        try #require(holes.first?.lowerBound == backup.last.index.next)
        try opened.journal.refill(from: others, on: &disk)
        let again = try open(&disk, after: checkpoint, salt: 9)
        holes = again.journal.holes
        #expect(holes.isEmpty && again.found.damage.isEmpty)
    }

    @Test(
        "since it was restored, and lost all of that, misses it at each start until it has it again"
    )
    func restoredAndLost() throws {
        var (disk, others, _) = try restoredLog(segmentSize: 1 << 16)
        let checkpoint = others.checkpoint(at: others.hardState.commitIndex.number)
        let first = try #require(disk.list().first { $0.hasSuffix(".seg") })
        disk.flip(first, at: 30)
        for salt in 7..<10 {
            let opened = try open(&disk, after: checkpoint, salt: UInt64(salt))
            let holes = opened.journal.holes
            #expect(holes.last?.upperBound == checkpoint.last.index, "\(holes)")
        }
        var opened = try open(&disk, after: checkpoint, salt: 10)
        try opened.journal.refill(from: others, on: &disk)
        let holes = try open(&disk, after: checkpoint, salt: 11).journal.holes
        #expect(holes.isEmpty)
    }

    @Test("is repaired where nothing says any more what the checkpoint stood for")
    func withoutCheckpoint() throws {
        var (disk, checkpoint) = try behind()
        _ = try open(&disk, after: checkpoint).found
        var others = disk
        let found = try open(&disk, after: .none).found
        #expect(found.log.hardState.isRepairing && !found.damage.isEmpty)
        #expect(found.log.lastIndex < checkpoint.last.index && found.log.lastIndex > .zero)
        #expect(try open(&disk, after: .none, salt: 9).found.log.hardState.isRepairing)
        // Alone, nothing is changed.
        let before = try others.list().map { try others.contents($0) }
        #expect(throws: JournalError.self) {
            _ = try open(&others, after: .none, canRepair: false).found
        }
        #expect(try others.list().map { try others.contents($0) } == before)
    }

    @Test("and is damaged at once, while what lies before is still missing, goes on all the same")
    func damaged() throws {
        let (before, checkpoint) = try behind()
        var whole = before
        _ = try open(&whole, after: checkpoint).found
        let newest = try whole.list().last {
            try $0.hasSuffix(".seg") && whole.contents($0)[0] != 0
        }
        let file = try #require(newest)
        for offset in [20, 512 + 20, 512 + 60] {
            var disk = whole
            disk.flip(file, at: offset)
            var opened = try open(&disk, after: checkpoint, salt: 9)
            #expect(opened.found.log.lastIndex == checkpoint.last.index)
            let holes = opened.journal.holes
            #expect(holes.count == 1)
            let next = ModelLog().write(
                1,
                term: 99,
                from: checkpoint.last.index.number + 1,
                sizes: [9],
                commit: 0
            )
            opened.journal.append(LogWrite(number: next.number, entries: next.entries))
            _ = try opened.journal.finish(on: &disk)
            let again = try open(&disk, after: checkpoint, salt: 10)
            #expect(again.found.log.lastIndex == checkpoint.last.index.next, "bit at \(offset)")
            #expect(again.found.damage.isEmpty)
        }
    }

    @Test(
        "keeps no segment before a gap that was given up, however young the replaced entries in it",
        arguments: [78, 50]
    )
    func replacedBeforeGap(keptFrom: Int) throws {
        var (disk, own) = try longLog(entries: 40, truncating: false)
        let (_, others) = try longLog(truncating: false)
        let stale = own.write(1, term: 2, from: 43, sizes: [Int](repeating: 9, count: 18))
        try #require(stale.entries.last?.term != others.entries[59].term)
        var away = try open(&disk, after: .none)
        away.journal.append(stale)
        _ = try away.journal.finish(on: &disk)

        var checkpoint = others.checkpoint(at: others.hardState.commitIndex.number)
        checkpoint.isFetched = true
        var opened = try open(&disk, after: checkpoint, salt: 8)
        let (oldest, time) = (LogIndex(80), others.entries[keptFrom].time)
        opened.journal.giveUp(before: oldest, keptFrom: time)
        var holes = opened.journal.holes
        try #require(holes == [oldest...checkpoint.last.index])
        opened.journal.removeSegments(before: time)
        try opened.journal.refill(from: others, on: &disk)

        let seen = try LogInspection(&disk, after: checkpoint.last.index)
        #expect(seen.damage.isEmpty, "\(seen.damage)")
        #expect(seen.segments.first?.firstEntry?.index == oldest)
        var again = try open(&disk, after: checkpoint, salt: 9)
        holes = again.journal.holes
        #expect(holes.isEmpty && again.found.damage.isEmpty)
        let read = try again.journal.read(80...checkpoint.last.index.number, on: disk)
        #expect(ids(read) == ids(others.committed.filter { $0.index >= oldest }))
    }
}
