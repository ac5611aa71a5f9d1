@testable import TestSupport
import Digest
import Journal
import Raft
import Replica
import Store
import Testing
import Verification

@Suite("A growing index")
struct IndexGrowthTests {
    private let base = IndexFileTests()

    /// Adds a second index file, which has a newer version of attempt `a3`.
    private func addFile(_ cluster: Cluster) throws {
        let first = base.indexFiles(cluster)
        try cluster.perform(.callback(Example.callback("a3", .ringing, key: "late")), at: 0)
        for number in 30..<33 { try cluster.verifyUnrelated("a\(number)") }
        cluster.run(for: .seconds(5))
        try #require(
            Array(base.indexFiles(cluster).dropLast()) == first,
            "the large file is not rewritten"
        )
    }

    private func expectNewestVersions(_ cluster: Cluster) {
        base.expectAllFound(cluster)
        let lengths = ["a3", "a4", "a32"].map {
            base.presence($0, cluster) == .resident ? cluster.timeline($0, at: 0).count : 0
        }
        #expect(lengths[0] == lengths[1] + 1 && lengths[2] == lengths[1])
    }

    @Test(
        "finds the newest versions after a restart, whichever file is lost",
        arguments: [nil, 0, 1]
    )
    func severalFiles(lost: Int?) throws {
        let cluster = try base.indexed()
        try addFile(cluster)
        let files = base.indexFiles(cluster)
        if let lost { try cluster.members[0].disk.perform(.remove(file: files[lost])) }
        try base.restart(cluster)
        #expect(base.indexFiles(cluster).contains(files[0]) == (lost != 0))
        expectNewestVersions(cluster)
    }

    @Test("keeps using a file of the first version")
    func firstVersion() throws {
        let cluster = try base.indexed()
        cluster.crash(0)
        let file = try #require(base.indexFiles(cluster).first)
        var bytes = try #require(cluster.members[0].disk.files[file])
        let lengths = (1...5).map { Int(bytes.uint64(at: bytes.count - 80 + 8 * $0)) }
        bytes.removeLast(80)
        let start = bytes.count - 8 * lengths.reduce(0, +)
        var filter = [UInt64](repeating: 0, count: lengths[2])
        // The attempts, their subject and their call.
        for entry in 0..<base.decided.count + 2 {
            let hash = bytes.uint64(at: entry / 2 * 64 + entry % 2 * 28)
            let word = Int(hash.multipliedFullWidth(by: bytes.uint64(at: start + 56)).high)
            for shift in [0, 6, 12, 18] { filter[word] |= 1 << (hash >> shift & 63) }
        }
        var encoded: [UInt8] = []
        for word in filter { encoded.append(littleEndian: word) }
        let at = start + 8 * (lengths[0] + lengths[1])
        bytes.replaceSubrange(at..<at + encoded.count, with: encoded)
        var trailer = Array("VDINDEX1".utf8)
        for length in lengths { trailer.append(littleEndian: UInt64(length)) }
        trailer.append(littleEndian: CRC32C.checksum(of: bytes[start...]))
        trailer.append(littleEndian: CRC32C.checksum(of: trailer))
        try cluster.members[0].disk.perform(.truncate(file: file, size: 0))
        try cluster.members[0].disk.perform(.write(file: file, offset: 0, bytes: bytes + trailer))
        try base.restart(cluster)
        try addFile(cluster)
        try base.restart(cluster)
        #expect(cluster.startupReports.isEmpty && base.indexFiles(cluster).first == file)
        expectNewestVersions(cluster)
    }

    @Test("writes each entry a bounded number of times, into few files")
    func writeAmplification() {
        let policy = IndexPolicy()
        var (sizes, written): ([Int], Int) = ([], 0)
        for round in 1...1000 {
            let added = policy.minRecords + round * 7919 % 100_000
            let merged = policy.filesToMerge(sizes, adding: added)
            let size = merged.reduce(added) { $0 + sizes[$1] }
            sizes = sizes.indices.filter { !merged.contains($0) }.map { sizes[$0] } + [size]
            written += size
            #expect(written <= 4 * sizes.reduce(0, +) && sizes.count <= 7 + round / 30)
        }
    }

    @Test("lets a follower evict while it catches up on entries that wait for reads")
    func catchingUp() throws {
        let cluster = try base.indexed(size: 3) { $0.state.index.filterBits = 0 }
        cluster.cutOff(2)
        try cluster.open("new", at: 0, subject: "newcomer")
        // Loaded for a request just before the entry blocks.
        for number in base.decided {
            _ = cluster.with(2) {
                $0.makeAvailable(
                    Example.id("a\(number)"),
                    context: UInt64(7000 + number),
                    at: cluster.now
                )
            }
        }
        cluster.members[2].holdsLoads = true
        cluster.heal()
        cluster.run(for: .seconds(1))
        let blocking = try #require(cluster.members[2].heldReads.last)
        cluster.members[2].heldReads.removeLast()
        cluster.releaseReads(2)
        cluster.run(for: .seconds(2))
        #expect(
            cluster.look(2) { $0.appliedIndex < $0.raft.commitIndex && $0.machine.loadCount >= 24 }
                == true
        )
        #expect(cluster.look(2) { $0.machine.cachedBytes } == 0)
        cluster.members[2].heldReads = [blocking]
        cluster.releaseReads(2)
        cluster.run(for: .seconds(1))
        #expect(cluster.view("new", at: 2)?.state == .open)
    }
}
