@testable import TestSupport
import Journal
import Raft
import Testing

/// A disk whose reads fail for a while, and that counts what is read.
private struct FlakyDisk: Disk {
    var disk: CrashDisk
    /// The reads of these numbers fail.
    var failing = 0..<0
    private(set) var reads = 0
    private(set) var bytesRead: [String: Int] = [:]

    init(_ disk: CrashDisk) { self.disk = disk }

    func list() -> [String] { disk.list() }
    func size(of file: String) throws(DiskError) -> Int { try disk.size(of: file) }
    mutating func perform(_ operation: DiskOperation) throws(DiskError) {
        try disk.perform(operation)
    }
    mutating func read(_ file: String, at offset: Int, count: Int) throws(DiskError) -> [UInt8] {
        reads += 1
        if failing.contains(reads) { throw DiskError(operation: "read \(file)", code: 5) }
        bytesRead[file, default: 0] += count
        return try disk.read(file, at: offset, count: count)
    }
}

@Suite("pages that cannot be read")
struct UnreadableTests {
    @Test("cost a start what is in them, and no more, wherever they are")
    func everywhere() throws {
        let (whole, model) = try longLog()
        let commit = model.hardState.commitIndex.number
        var repairs = 0
        var gaps = 0
        for file in whole.list() {
            for offset in stride(from: 0, to: try whole.size(of: file), by: 4096) {
                var disk = whole
                disk.losePage(file, at: offset)
                var opened = try open(&disk, after: model.checkpoint(at: commit), salt: 3)
                let place = "\(file) at \(offset)"
                #expect(opened.found.log.hardState.currentTerm == model.hardState.currentTerm)
                #expect(opened.found.log.hardState.votedFor == model.hardState.votedFor)
                #expect(opened.found.tornTail == nil, "\(place)")
                if opened.found.log.hardState.isRepairing {
                    repairs += 1
                } else {
                    #expect(opened.found.log.lastIndex == model.last, "\(place)")
                    if opened.journal.wantedEntry != nil { gaps += 1 }
                    try opened.journal.refill(from: model, on: &disk)
                    let read = try opened.journal.read(1...commit, on: disk)
                    #expect(ids(read) == ids(model.committed), "\(place)")
                }
                _ = try opened.journal.finish(on: &disk)
                let again = try open(&disk, after: model.checkpoint(at: commit), salt: 4)
                #expect(again.found.damage.isEmpty, "\(place)")
            }
        }
        #expect(repairs > 0 && gaps > 10)
    }

    @Test("are named where nobody else has the log, and nothing changes")
    func alone() throws {
        let (whole, model) = try longLog()
        let segments = whole.list().filter { $0.hasSuffix(".seg") }
        for file in segments where try whole.contents(file).contains(where: { $0 != 0 }) {
            var disk = whole
            disk.losePage(file, at: 0)
            do {
                _ = try recover(&disk)
                Issue.record("\(file) cannot be read, and the log counts as whole")
            } catch {
                #expect("\(error)".contains("cannot be read"), "\(error)")
                #expect("\(error)".contains(file), "\(error)")
            }
            #expect(disk.performed == whole.performed)
        }
        var found = whole
        #expect(try recover(&found).log.lastIndex == model.last)
    }

    @Test("take the batches with them that they are part of, and none before")
    func narrow() throws {
        var whole = CrashDisk()
        var model = ModelLog()
        let configuration = configuration(segmentSize: 64 * 1024, canRepair: true)
        var journal = try LogJournal.recover(from: &whole, configuration: configuration) { _ in }
            .takeJournal()
        var ends: [Int] = []
        for number in UInt64(1)...15 {
            let sizes = [Int(number) * 300]
            let write = model.write(number, term: 1, from: number, sizes: sizes, commit: number - 1)
            journal.append(write)
            model.apply(write)
            _ = try journal.finish(on: &whole)
            ends.append(journal.newestSegmentBytes)
        }
        let segment = try #require(whole.list().first { $0.hasSuffix(".seg") })
        for page in stride(from: 0, to: 64 * 1024, by: 4096) {
            var disk = whole
            disk.losePage(segment, at: page)
            let found = try recover(&disk, configuration)
            #expect(found.log.hardState.isRepairing)
            #expect(Int(found.log.lastIndex.number) == ends.count { $0 <= page }, "at \(page)")
        }
    }

    @Test("are told from reads that fail for a while")
    func passing() throws {
        let (whole, model) = try longLog()
        let checkpoint = model.checkpoint(at: model.hardState.commitIndex.number)
        var isDone = false
        var first = 1
        while !isDone {
            var disk = FlakyDisk(whole)
            disk.failing = first..<first + 3
            do throws(JournalError) {
                let recovered = try LogJournal.recover(
                    from: &disk,
                    configuration: configuration(salt: 3, canRepair: true),
                    after: checkpoint
                ) { _ in }
                let (damage, last) = (recovered.damage, recovered.log.lastIndex)
                #expect(damage.isEmpty && last == model.last)
            } catch {
                // What was read before and is copied now is not tried again: the next start is.
                guard case .disk = error else { throw error }
            }
            isDone = disk.reads < first
            first += 1
        }
        #expect(first > 20)
    }

    @Test("of most segments a start reads the header only")
    func headersOnly() throws {
        let (whole, model) = try largeLog()
        var disk = FlakyDisk(whole)
        let commit = model.hardState.commitIndex.number
        _ = try LogJournal.recover(
            from: &disk,
            configuration: configuration(salt: 3, segmentSize: 600 * 1024, canRepair: true),
            after: model.checkpoint(at: commit)
        ) { _ in }.takeJournal().isHeld
        let segments = whole.list().filter { $0.hasSuffix(".seg") }
        for file in segments.prefix(2) {
            #expect((512...2048).contains(disk.bytesRead[file] ?? 0), "\(file)")
        }
    }

    @Test("the promise needs none of its pages, and each can be written again", arguments: 0..<4)
    func promise(page: Int) throws {
        var (disk, model) = try longLog()
        disk.losePage("PROMISE", at: page * 4096)
        var opened = try open(&disk, after: .none, salt: 3)
        #expect(opened.found.log.hardState == model.hardState)
        for number in UInt64(1)...4 {
            var state = model.hardState
            state.currentTerm = Term(state.currentTerm.number + number)
            opened.journal.append(LogWrite(number: WriteNumber(number), hardState: state))
            _ = try opened.journal.finish(on: &disk)
        }
        let inspection = try LogInspection(&disk)
        #expect(inspection.damage.isEmpty, "\(inspection.damage)")
    }

    @Test("are told by who looks into a directory, with all else that is there")
    func inspection() throws {
        let (whole, model) = try longLog()
        let file = try #require(whole.list().first { $0.hasSuffix(".seg") })
        var worn = whole
        worn.losePage(file, at: 0)
        var disk = ReadableDisk(worn)
        let inspection = try LogInspection(&disk)
        #expect(inspection.lastEntry.index == model.last)
        #expect(disk.damage.map(\.file) == [file])
        #expect(!inspection.damage.isEmpty)
    }
}
