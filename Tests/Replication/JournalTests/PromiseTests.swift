@testable import TestSupport
import Journal
import Raft
import Testing

/// A disk with a log that ends in a term and a vote, and some entries behind them.
private func promised() throws -> (disk: CrashDisk, model: ModelLog) {
    var disk = CrashDisk()
    var model = ModelLog()
    var journal = try LogJournal.recover(from: &disk, configuration: configuration()) { _ in }
        .takeJournal()
    for writes in lifeOfAFollower() {
        for write in writes {
            journal.append(write)
            model.apply(write)
        }
        _ = try journal.finish(on: &disk)
    }
    let vote = model.vote(100, term: 9, for: 2)
    journal.append(vote)
    model.apply(vote)
    _ = try journal.finish(on: &disk)
    for number in UInt64(101)...104 {
        let write = model.write(number, term: 9, from: model.last.number + 1, sizes: [20])
        journal.append(write)
        model.apply(write)
        _ = try journal.finish(on: &disk)
    }
    return (disk, model)
}

extension ModelLog {
    fileprivate func vote(_ number: UInt64, term: UInt64, for node: UInt32) -> LogWrite {
        LogWrite(
            number: WriteNumber(number),
            hardState: HardState(
                currentTerm: Term(term),
                votedFor: NodeID(node),
                commitIndex: hardState.commitIndex
            )
        )
    }
}

@Suite("term and vote")
struct PromiseTests {
    @Test("a copy that the power tore is no damage, and whole again with the next start")
    func torn() throws {
        let (whole, _) = try longLog()
        let bytes = try whole.contents("PROMISE")
        let copies = [0, 4096, 8192, 12_288].filter { bytes[$0] != 0 }
        #expect(copies.count == 4)
        for offset in copies {
            var disk = whole
            disk.flip("PROMISE", at: offset + 20)
            #expect(try LogInspection(&disk).damage.isEmpty, "copy at \(offset)")
            // Both places at once no write can tear.
            var damaged = disk
            damaged.flip("PROMISE", at: (offset + 4096) % 16_384 + 20)
            #expect(try LogInspection(&damaged).damage.map(\.file) == ["PROMISE"])
            #expect(try recover(&disk).log.lastIndex > .zero)
            #expect(try LogInspection(&disk).damage.isEmpty, "copy at \(offset)")
            for other in copies where other != offset {
                disk.flip("PROMISE", at: other + 20)
                #expect(try recover(&disk).log.lastIndex > .zero)
            }
        }
    }

    @Test("a bit that flips where none was ever written hides none")
    func blankPlace() throws {
        var disk = CrashDisk()
        var journal = try LogJournal.recover(from: &disk, configuration: configuration()) { _ in }
            .takeJournal()
        for number in UInt64(1)...2 {
            let from = number == 1 ? 1 : 2
            let hard = number == 1 ? UInt64(0) : nil
            journal.append(
                ModelLog().write(number, term: 1, from: UInt64(from), sizes: [20], commit: hard)
            )
            _ = try journal.finish(on: &disk)
        }
        let bytes = try disk.contents("PROMISE")
        let blank = try #require([0, 4096, 8192, 12_288].first { bytes[$0] == 0 })
        disk.flip("PROMISE", at: blank + 163)
        disk.flip("log-0000000000000001.seg", at: 591)
        let found = try open(&disk, after: .none).found
        #expect(found.log.hardState.isRepairing && found.log.hardState.currentTerm == Term(1))
    }

    @Test("a start writes both places: what it reads there may be in the page cache only")
    func bothPlaces() throws {
        var (disk, _) = try longLog()
        let before = try disk.contents("PROMISE")
        _ = try recover(&disk)
        let after = disk.afterPowerCut(.onlySynced, keepsNames: true)
        for copy in [0, 4096, 8192, 12_288] {
            let isNew =
                try after.contents("PROMISE")[copy..<copy + 512] != before[copy..<copy + 512]
            #expect(isNew, "copy at \(copy)")
        }
    }

    @Test("the file has all its room for good, wherever the start that made it had failed")
    func roomAfterFailedStart() throws {
        for operations in 0..<6 {
            var disk = CrashDisk()
            _ = try start(&disk, failingAfter: operations)
            _ = try recover(&disk)
            let after = disk.afterPowerCut(.onlySynced, keepsNames: true)
            #expect(try after.size(of: "PROMISE") == 16_384, "after \(operations) operations")
        }
    }

    @Test(
        "a file that was cut short gets its room back: a disk that fills up later has none",
        arguments: [0, 100, 4096, 9000, 12_800]
    )
    func cutShort(size: Int) throws {
        var (disk, model) = try promised()
        disk.replace("PROMISE", with: Array(try disk.contents("PROMISE").prefix(size)))
        #expect(try recover(&disk).log.hardState.votedFor == model.hardState.votedFor)
        let after = disk.afterPowerCut(.onlySynced, keepsNames: true)
        #expect(try after.size(of: "PROMISE") == 16_384)
    }

    @Test("whatever starts were writing when they failed, a damaged log is repaired after them")
    func startsAreTorn() throws {
        let (whole, _) = try longLog()
        let segment = try #require(
            try whole.list().last { try $0.hasSuffix(".seg") && whole.contents($0)[600] != 0 }
        )
        for isFoundFirst in [false, true] {
            var before = whole
            if isFoundFirst { before.flip(segment, at: 600) }
            var lost = 0
            for first in 0..<20 {
                var disk = before
                _ = try start(&disk, failingAfter: first)
                let seen = try disk.contents("PROMISE")
                let torn = try PromiseTests.unsynced(disk)
                guard !torn.isEmpty else { continue }
                lost += 1
                for second in 0..<40 {
                    // What the first one could not make durable is in the page cache, and counts as clean.
                    var disk = disk
                    let isDone = try start(&disk, failingAfter: second)
                    let more = try PromiseTests.unsynced(disk)
                    let now = try disk.contents("PROMISE")
                    var left = disk.afterPowerCut(.onlySynced, keepsNames: true)
                    let old = torn.filter { now[$0..<$0 + 512] == seen[$0..<$0 + 512] }
                    // Both at once is more than two places can bear.
                    for copy in old.isEmpty ? more : old { left.flip("PROMISE", at: copy + 20) }
                    if !isFoundFirst { left.flip(segment, at: 600) }
                    _ = try open(&left, after: .none).found
                    if isDone { break }
                }
            }
            #expect(lost >= 2)
        }
    }

    /// - Returns: whether the start came to its end.
    private func start(_ disk: inout CrashDisk, failingAfter count: Int) throws -> Bool {
        disk.failsAt = disk.performed + count
        defer { disk.failsAt = nil }
        do throws(JournalError) {
            _ = try open(&disk, after: .none).found
            return true
        } catch {
            guard case .disk = error else { throw error }
            return false
        }
    }

    /// Copies that were written and are not durable.
    private static func unsynced(_ disk: CrashDisk) throws -> [Int] {
        let now = try disk.contents("PROMISE")
        let kept = try disk.afterPowerCut(.onlySynced, keepsNames: true).contents("PROMISE")
        return [0, 4096, 8192, 12_288].filter { now[$0..<$0 + 512] != kept[$0..<$0 + 512] }
    }

    @Test("are durable in both places before anybody hears of them, with one more sync")
    func bothCopies() throws {
        var disk = CrashDisk()
        var journal = try LogJournal.recover(from: &disk, configuration: configuration()) { _ in }
            .takeJournal()
        _ = try journal.finish(on: &disk)
        journal.append(ModelLog().vote(1, term: 3, for: 2))
        let batch = try required(journal.nextBatch())
        let synced = batch.operations.compactMap { operation -> String? in
            if case .sync(let file) = operation { file } else { nil }
        }
        #expect(synced == ["log-0000000000000001.seg", "PROMISE"])
        for operation in batch.operations { try disk.perform(operation) }
        let durable = journal.completed(batch.number)
        #expect(durable == WriteNumber(1))
        // Entries and commit indexes are no promises: they cost what they did.
        journal.append(
            LogWrite(
                number: WriteNumber(2),
                hardState: HardState(currentTerm: Term(3), votedFor: NodeID(2))
            )
        )
        let second = try required(journal.nextBatch())
        #expect(second.operations.count == 2)
    }

    @Test("survive damage to any byte, any page and the whole of their second copy")
    func damagedMirror() throws {
        let (whole, model) = try promised()
        let size = try whole.contents("PROMISE").count
        for offset in stride(from: 0, to: size, by: 7) {
            var disk = whole
            disk.flip("PROMISE", at: offset)
            #expect(try recover(&disk).model == model)
        }
        for page in 0..<size / 4096 {
            var disk = whole
            disk.zero("PROMISE", page * 4096..<(page + 1) * 4096)
            #expect(try recover(&disk).model == model)
        }
        for size in [0, 100, 4096, 5000] {
            var disk = whole
            disk.replace("PROMISE", with: Array(try whole.contents("PROMISE").prefix(size)))
            #expect(try recover(&disk).model == model)
        }
        var disk = whole
        disk.lose("PROMISE")
        #expect(try recover(&disk).model == model)
        #expect(try recover(&disk).model == model)
    }

    @Test("survive damage to any byte of the log, as the node that repairs")
    func damagedLog() throws {
        let (whole, model) = try promised()
        var repairing = 0
        for file in whole.list() where file.hasSuffix(".seg") {
            let count = try whole.contents(file).count
            for offset in stride(from: 0, to: count, by: count > 5_000 ? 97 : 23) {
                var disk = whole
                disk.flip(file, at: offset)
                let found = try recover(&disk, configuration(canRepair: true))
                #expect(found.log.hardState.currentTerm == model.hardState.currentTerm)
                #expect(found.log.hardState.votedFor == model.hardState.votedFor)
                if found.log.hardState.isRepairing { repairing += 1 }
            }
        }
        #expect(repairing > 100)
    }

    @Test("survive the log's loss together with one page of their second copy")
    func bothHurt() throws {
        let (whole, model) = try promised()
        for page in 0..<4 {
            var disk = whole
            for file in whole.list() where file.hasSuffix(".seg") { disk.lose(file) }
            disk.zero("PROMISE", page * 4096..<(page + 1) * 4096)
            let found = try recover(&disk, configuration(canRepair: true))
            #expect(found.log.hardState.currentTerm == model.hardState.currentTerm)
            #expect(found.log.hardState.votedFor == model.hardState.votedFor)
            #expect(found.log.hardState.isRepairing)
        }
    }

    @Test("that neither copy has any more are a clear refusal, and nothing is changed")
    func bothLost() throws {
        let (whole, _) = try promised()
        var disk = whole
        disk.flip("log-0000000000000001.seg", at: 1024 + 60)
        for ruin in 0..<4 {
            var disk = disk
            switch ruin {
            case 0: disk.lose("PROMISE")
            case 1: disk.replace("PROMISE", with: [])
            // Both copies of a promise; which of the two was the newest, nobody can tell then.
            case 2: for page in [0, 2] { disk.flip("PROMISE", at: page * 4096 + 25) }
            default: for page in [1, 3] { disk.flip("PROMISE", at: page * 4096 + 25) }
            }
            let before = disk
            let error = #expect(throws: JournalError.self) {
                try recover(&disk, configuration(canRepair: true))
            }
            let text = error.map { "\($0)" } ?? ""
            #expect(text.contains("PROMISE") && text.contains("vote is unknown"))
            #expect(text.contains("log-0000000000000001.seg is corrupt at byte 1024"))
            for file in before.list() {
                #expect(try disk.contents(file) == before.contents(file), "\(file)")
            }
            #expect(disk.list() == before.list())
        }
    }

    @Test("of another node are refused")
    func otherNode() throws {
        var (disk, _) = try promised()
        for file in disk.list() where file.hasSuffix(".seg") { disk.lose(file) }
        let error = JournalError.otherNode(
            file: "PROMISE",
            found: NodeID(1),
            expected: NodeID(2)
        )
        #expect(throws: error) { try recover(&disk, configuration(node: 2)) }
    }
}
