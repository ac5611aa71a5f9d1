@testable import TestSupport
import Journal
import Raft
import Store
import Testing
import Verification

@Suite("The file CHECKPOINT")
struct ManifestFileTests {
    private func manifest(head: Int) -> Manifest {
        Manifest(
            cluster: "test",
            node: NodeID(1),
            entry: EntryID(term: Term(2), index: LogIndex(7)),
            time: Timestamp(milliseconds: 9),
            terms: [TermRun(term: Term(2), first: LogIndex(1))],
            hashKey: 5,
            attempts: 0,
            nextRun: 1,
            runs: [],
            head: (0..<head).map { UInt8(truncatingIfNeeded: $0 &* 31) }
        )
    }

    private func disk(_ bytes: [UInt8]) throws -> CrashDisk {
        var disk = CrashDisk()
        try disk.perform(.create(file: RunName.manifest, size: 0))
        try disk.perform(.write(file: RunName.manifest, offset: 0, bytes: bytes))
        return disk
    }

    @Test("is read whatever its size, and though any of its pages is gone")
    func onePage() throws {
        // The manifest itself has 140 bytes besides its head.
        for head in [0, 1, 3955, 3956, 3957, 4096, 8051, 8052, 8053, 20_000] {
            let manifest = manifest(head: head)
            let content = manifest.fileContent
            var whole = try disk(content)
            let found = try Manifest.read(RunName.manifest, on: &whole)
            #expect(found.manifest == manifest && found.damage == nil, "\(head)")
            for page in stride(from: 0, to: content.count, by: 4096) {
                var bytes = content
                for at in page..<min(page + 4096, bytes.count) { bytes[at] = 0 }
                var hurt = try disk(bytes)
                let found = try Manifest.read(RunName.manifest, on: &hurt)
                #expect(found.manifest == manifest, "\(head), page at \(page)")
            }
        }
    }

    @Test("of which one copy is damaged is written anew by the next start")
    func mended() throws {
        let content = manifest(head: 100).fileContent
        var disk = try disk(content)
        disk.flip(RunName.manifest, at: 5000 - 900)
        let store = try StateStore.open(on: &disk, cluster: "test", node: NodeID(1))
        #expect(store.mended.count == 1)
        #expect(disk.list() == [RunName.manifest])
        #expect(try disk.read(RunName.manifest, at: 0, count: .max / 2) == content)
        // Whatever a start that ended on the way has left.
        for operations in 0..<6 {
            var cut = disk
            cut.flip(RunName.manifest, at: 5000 - 900)
            let first = cut.performed
            cut.failsOnceAt = first + operations
            _ = try? StateStore.open(on: &cut, cluster: "test", node: NodeID(1))
            cut.failsOnceAt = nil
            _ = try StateStore.open(on: &cut, cluster: "test", node: NodeID(1))
            #expect(try cut.read(RunName.manifest, at: 0, count: .max / 2) == content)
            #expect(cut.list() == [RunName.manifest])
        }
        // Where there is no room the other copy has to do.
        disk.flip(RunName.manifest, at: 5000 - 900)
        disk.failsOnceAt = disk.performed
        let again = try StateStore.open(on: &disk, cluster: "test", node: NodeID(1))
        #expect(again.mended.isEmpty && again.manifest == store.manifest)
    }

    @Test("is read as soon as it can be, wherever reading it has failed before")
    func readsFail() throws {
        let manifest = manifest(head: 100)
        for failures in 0..<15 {
            var disk = FailingDisk(disk: try disk(manifest.fileContent), failures: failures)
            #expect(try Manifest.read(RunName.manifest, on: &disk).manifest == manifest)
        }
    }

    @Test("is damaged where both copies are; one that an earlier version wrote is one copy")
    func bothCopies() throws {
        let manifest = manifest(head: 100)
        var disk = try disk(manifest.fileContent)
        disk.flip(RunName.manifest, at: 4100)
        disk.flip(RunName.manifest, at: 8200)
        #expect(throws: JournalError.self) { try Manifest.read(RunName.manifest, on: &disk) }
        for head in [100, 9000] {
            let old = self.manifest(head: head)
            var single = try self.disk(old.encoded())
            #expect(try Manifest.read(RunName.manifest, on: &single).manifest == old)
        }
    }
}

/// A disk whose first reads fail.
private struct FailingDisk: Disk {
    var disk: CrashDisk
    var failures: Int

    func list() -> [String] { disk.list() }
    func size(of file: String) throws(DiskError) -> Int { try disk.size(of: file) }
    mutating func perform(_ operation: DiskOperation) throws(DiskError) {
        try disk.perform(operation)
    }
    mutating func read(_ file: String, at offset: Int, count: Int) throws(DiskError) -> [UInt8] {
        guard failures == 0 else {
            failures -= 1
            throw DiskError(operation: "read \(file)", code: 5)
        }
        return try disk.read(file, at: offset, count: count)
    }
}
