@testable import TestSupport
import Journal
import Raft
import Testing

/// A disk on which a script was carried out.
private func disk(with script: [[LogWrite]]) throws -> (disk: CrashDisk, model: ModelLog) {
    var disk = CrashDisk()
    var model = ModelLog()
    var journal = try LogJournal.recover(from: &disk, configuration: configuration()) { _ in }
        .takeJournal()
    for writes in script {
        for write in writes {
            journal.append(write)
            model.apply(write)
        }
        _ = try journal.finish(on: &disk)
    }
    return (disk, model)
}

@Suite("Looking into a data directory")
struct InspectionTests {
    @Test("shows the log as recovery would find it")
    func whole() throws {
        var (disk, model) = try disk(with: lifeOfAFollower())
        let inspection = try LogInspection(&disk, entries: 1...1_000_000)
        #expect(inspection.damage.isEmpty && inspection.tornTail == nil)
        #expect(inspection.places.map(\.entry) == model.entries)
        #expect(inspection.lastEntry == model.entries.last?.id)
        #expect(inspection.hardState.currentTerm == model.hardState.currentTerm)
        #expect(inspection.hardState.commitIndex == model.hardState.commitIndex)
        #expect(inspection.segments.reduce(0) { $0 + $1.entries } >= model.entries.count)
        let some = try LogInspection(&disk, entries: 2...3)
        #expect(
            some.places.map(\.entry) == model.entries.filter { (2...3).contains($0.index.number) }
        )
    }

    /// A disk whose owner writes on: what is read first is older than what is read next.
    private struct WrittenMeanwhile: Disk {
        var disk: CrashDisk
        /// From here on nothing was there yet.
        let end: Int
        var reads = 0

        func list() -> [String] { disk.list() }
        func size(of file: String) throws(DiskError) -> Int { try disk.size(of: file) }
        mutating func read(
            _ file: String,
            at offset: Int,
            count: Int
        ) throws(DiskError) -> [UInt8] {
            var bytes = try disk.read(file, at: offset, count: count)
            guard file.hasSuffix(".seg"), offset > 0 else { return bytes }
            reads += 1
            if reads == 1 { for at in max(0, end - offset)..<bytes.count { bytes[at] = 0 } }
            return bytes
        }
        mutating func perform(_ operation: DiskOperation) throws(DiskError) {
            try disk.perform(operation)
        }
    }

    @Test("finds no damage in what a running node has written since it was read")
    func writtenMeanwhile() throws {
        var disk = CrashDisk()
        var model = ModelLog()
        let configuration = configuration(segmentSize: 4 << 20)
        var journal = try LogJournal.recover(from: &disk, configuration: configuration) { _ in }
            .takeJournal()
        for number in UInt64(1)...10 {
            let write = model.write(number, term: 1, from: number, sizes: [200_000], commit: number)
            journal.append(write)
            model.apply(write)
            _ = try journal.finish(on: &disk)
        }
        let whole = try LogInspection(&disk)
        #expect(whole.segments.count { $0.batches > 0 } == 1)
        var running = WrittenMeanwhile(disk: disk, end: 800_000)
        let inspection = try LogInspection(&running)
        #expect(inspection.damage.isEmpty, "\(inspection.damage)")
        #expect(inspection.lastEntry == whole.lastEntry)
        #expect(inspection.segments.map(\.batches) == whole.segments.map(\.batches))
    }

    @Test("changes nothing")
    func readsOnly() throws {
        var (disk, _) = try disk(with: lifeOfAFollower())
        let before = disk.performed
        _ = try LogInspection(&disk)
        #expect(disk.performed == before)
    }

    @Test("names each damaged place, and goes on behind it")
    func damage() throws {
        var (disk, _) = try disk(with: lifeOfAFollower())
        let segments = try LogInspection(&disk).segments.filter { $0.batches > 1 }
        let files = segments.map(\.file)
        #expect(files.count > 1)
        // Within the first batch of each segment but the last.
        let hit = files.dropLast()
        for file in hit { disk.flip(file, at: 512 + 60) }
        let inspection = try LogInspection(&disk)
        #expect(inspection.damage.map(\.file) == Array(hit))
        #expect(inspection.damage.allSatisfy { $0.offset == 512 })
        #expect(inspection.lastEntry.index > .zero)
        // What lies behind the damage is seen all the same.
        for segment in inspection.segments where hit.contains(segment.file) {
            #expect(segment.batches > 0)
        }
    }

    @Test("an unfinished write at the end is no damage")
    func tornTail() throws {
        var (disk, _) = try disk(with: lifeOfAFollower())
        let last = try required(LogInspection(&disk).segments.last { $0.batches > 0 })
        disk.flip(last.file, at: last.used - 512)
        let inspection = try LogInspection(&disk)
        #expect(inspection.damage.isEmpty)
        #expect(inspection.tornTail?.file == last.file)
    }

    @Test("a segment that is not there is damage")
    func missing() throws {
        var (disk, _) = try disk(with: lifeOfAFollower())
        let files = try LogInspection(&disk).segments.map(\.file)
        #expect(files.count > 2)
        disk.lose(files[1])
        let inspection = try LogInspection(&disk)
        #expect(inspection.damage.contains { $0.file == files[1] })
    }

    @Test("a promise that was never made is no damage; one that is gone is")
    func blankPromise() throws {
        var fresh = CrashDisk()
        _ = try LogJournal.recover(from: &fresh, configuration: configuration()) { _ in }
        // Whose it is has to be known, or the promise is not looked at.
        _ = try IdentityFile.open(
            on: &fresh,
            configuration: configuration(),
            members: [],
            fresh: DirectoryID(high: 1, low: 2),
            place: 0,
            run: 1,
            hasLog: false
        )
        #expect(try fresh.contents("PROMISE").allSatisfy { $0 == 0 })
        #expect(try LogInspection(&fresh).damage.isEmpty)

        var (disk, _) = try disk(with: lifeOfAFollower())
        let size = try disk.contents("PROMISE").count
        disk.zero("PROMISE", 0..<size)
        #expect(try LogInspection(&disk).damage.map(\.file) == ["PROMISE"])
    }
}
