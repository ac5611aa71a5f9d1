@testable import TestSupport
import Journal
import Raft
import Testing

@Suite("damage in the newest segment")
struct NewestSegmentTests {
    private struct Started: ~Copyable {
        var disk: CrashDisk
        var model: ModelLog
        var journal: LogJournal
        var newest: String
    }

    /// A log whose newest segment holds several batches.
    private func start(batches: UInt64 = 14) throws -> Started {
        var (disk, model) = try longLog(truncating: false)
        var opened = try open(
            &disk,
            after: model.checkpoint(at: model.hardState.commitIndex.number),
            salt: 7,
            segmentSize: 16 * 1024
        )
        for number in 1...batches {
            let write = model.write(
                number,
                term: model.hardState.currentTerm.number,
                from: model.last.number + 1,
                sizes: [700],
                commit: model.last.number
            )
            opened.journal.append(write)
            model.apply(write)
            _ = try opened.journal.finish(on: &disk)
        }
        let begun = try disk.list().last { try $0.hasSuffix(".seg") && disk.contents($0)[0] != 0 }
        let newest = try #require(begun)
        return Started(disk: disk, model: model, journal: opened.journal, newest: newest)
    }

    @Test("is none where the power left only its header, and the log goes on behind it")
    func onlyHeader() throws {
        var (disk, model) = try longLog(truncating: false)
        var checkpoint = model.checkpoint(at: model.hardState.commitIndex.number)
        var opened = try open(&disk, after: checkpoint, salt: 7)
        var number: UInt64 = 0
        func next(_ size: Int) -> LogWrite {
            number += 1
            return model.write(
                number,
                term: model.hardState.currentTerm.number,
                from: model.last.number + 1,
                sizes: [size],
                commit: model.last.number
            )
        }
        var isCut = false
        while !isCut {
            let write = next(700)
            opened.journal.append(write)
            while !isCut, let batch = opened.journal.nextBatch() {
                for operation in batch.operations where !isCut {
                    try disk.perform(operation)
                    if case .write(let file, 0, _) = operation, file.hasPrefix("log-") {
                        isCut = true
                    }
                }
                if !isCut { _ = opened.journal.completed(batch.number) }
            }
            if !isCut { model.apply(write) }
        }

        var again = try open(&disk, after: checkpoint, salt: 8)
        // More than that segment holds, so that the next one is begun.
        for size in [6000, 700] {
            let write = next(size)
            again.journal.append(write)
            model.apply(write)
            _ = try again.journal.finish(on: &disk)
        }
        checkpoint = model.checkpoint(at: model.last.number - 1)
        let found = try open(&disk, after: checkpoint, salt: 9).found
        #expect(found.damage.isEmpty, "\(found.damage)")
        #expect(found.log.lastIndex == model.last)
    }

    @Test(
        "is found, has the log go on in the next one, and is mended once a checkpoint stands for it"
    )
    func mended() throws {
        var log = try start()
        log.disk.flip(log.newest, at: 512 + 60)
        let found = try log.journal.scrubRound(on: log.disk)
        let damage = try #require(found.first)
        guard case .damaged(let file, _, _) = damage, file == log.newest else { throw damage }
        var isMendable = log.journal.foundDamage(in: log.newest)
        #expect(!isMendable)
        log.journal.postpone(damage)
        var waiting = log.journal.postponedDamage
        #expect(waiting == nil, "no checkpoint helps as long as it is the newest")
        // Nothing else is to be written.
        _ = try log.journal.finish(on: &log.disk)
        waiting = log.journal.postponedDamage
        #expect(waiting == damage)
        isMendable = log.journal.foundDamage(in: log.newest)
        #expect(!isMendable, "a start would still read it")
        log.journal.checkpointed(through: log.model.last)
        isMendable = log.journal.foundDamage(in: log.newest)
        #expect(isMendable)
        waiting = log.journal.postponedDamage
        #expect(waiting == nil)
        try log.journal.refill(from: log.model, on: &log.disk)
        let read = try log.journal.read(1...log.model.last.number, on: log.disk)
        #expect(ids(read) == ids(log.model.entries))
        let left = try log.journal.scrubRound(on: log.disk)
        #expect(left.isEmpty)
        let again = try open(
            &log.disk,
            after: log.model.checkpoint(at: log.model.last.number),
            salt: 8,
            segmentSize: 16 * 1024
        )
        #expect(again.found.damage.isEmpty && again.found.log.lastIndex == log.model.last)
        #expect(!again.found.log.hardState.isRepairing)
    }

    @Test("has the log go on where it is while there is no room for another segment")
    func full() throws {
        // So few that the next segment is not made yet.
        var log = try start(batches: 7)
        log.disk.isFull = true
        log.journal.postpone(.damaged(file: log.newest, offset: 512, what: "test"))
        for number in UInt64(101)...102 {
            let write = log.model.write(
                number,
                term: 99,
                from: log.model.last.number + 1,
                sizes: [9]
            )
            log.journal.append(write)
            log.model.apply(write)
            let durable = try log.journal.finish(on: &log.disk)
            #expect(durable == WriteNumber(number))
        }
        #expect(log.disk.list().last { $0.hasSuffix(".seg") } == log.newest)
        log.disk.isFull = false
        log.journal.tryForRoom()
        _ = try log.journal.finish(on: &log.disk)
        let waiting = log.journal.postponedDamage
        #expect(waiting != nil)
    }

    @Test("is not seen in what is being written")
    func underWay() throws {
        var log = try start()
        for cut in stride(from: 0, through: 1400, by: 100) {
            let next = log.model.last.number + 1
            let write = log.model.write(next + 100, term: 99, from: next, sizes: [1200])
            log.journal.append(write)
            log.model.apply(write)
            while let batch = log.journal.nextBatch() {
                if case .write(let file, let offset, let bytes) = batch.operations[0] {
                    let begun = Array(bytes.prefix(cut))
                    try log.disk.perform(.write(file: file, offset: offset, bytes: begun))
                }
                for _ in 0..<2 {
                    let found = try log.journal.scrubRound(on: log.disk)
                    #expect(found.isEmpty, "\(found)")
                }
                let isDone = try log.disk.perform(batch)
                #expect(isDone)
                _ = log.journal.completed(batch.number)
            }
        }
    }
}

extension LogJournal {
    /// Reads what is left of a round, and says what is damaged.
    fileprivate mutating func scrubRound(on disk: CrashDisk) throws -> [JournalError] {
        var found: [JournalError] = []
        let rounds = scrub.rounds
        while scrub.rounds == rounds {
            let read = try required(planScrub())
            let result: Result<[UInt8], DiskError> = .success(
                try disk.read(read.file, at: read.offset, count: read.count)
            )
            do throws(JournalError) { try scrubbed(result, of: read) } catch { found.append(error) }
        }
        return found
    }
}
