@testable import TestSupport
import Journal
import Raft
import Replica
import Store
import Testing
import Verification

@Suite("A corrupt or unreadable index page")
struct IndexDamageTests {
    private let base = IndexFileTests()

    private func corruptAllPages(_ cluster: Cluster, _ node: Int) throws {
        let file = try #require(base.indexFiles(cluster, node).first)
        for page in 0..<12 { try cluster.members[node].disk.flip(file, at: page * 64) }
    }

    @Test("fails only its reads while the majority needs the node")
    func keepsMajority() throws {
        let cluster = try base.indexed(size: 3) { $0.timing = TimingSettings() }
        cluster.crash(2)
        try corruptAllPages(cluster, 0)
        #expect(base.presence("a3", cluster) == nil)
        cluster.run(for: .seconds(10))
        for attempt in ["a30", "a31"] { try cluster.verifyUnrelated(attempt) }
        #expect(cluster.members[0].run == 1)
        cluster.cannotConnect = [(1, 2)]
        try cluster.start(2)
        cluster.run(for: .seconds(10))
        #expect(cluster.members[0].run == 1, "the others do not hear each other")
        cluster.cannotConnect = []
        cluster.connect(1, 2)
        cluster.run(for: .seconds(10))
        #expect(cluster.members[0].run == 2)
        base.expectAllFound(cluster)
    }

    @Test("is rebuilt at once if a committed entry needs it")
    func neededToApply() throws {
        let cluster = try base.indexed(size: 3)
        cluster.crash(2)
        try corruptAllPages(cluster, 1)
        try cluster.perform(.callback(Example.callback("a3", .ringing, key: "late")), at: 0)
        cluster.run(for: .seconds(10))
        #expect(cluster.members[1].run == 2)
        #expect(cluster.look(1) { $0.appliedIndex } == cluster.look(0) { $0.appliedIndex })
    }

    @Test("restarts no node for a passing EIO or a lasting EMFILE", arguments: [(5, 10), (24, 60)])
    func passingError(code: Int, seconds: Int) throws {
        let cluster = try base.indexed(size: 3)
        cluster.members[0].disk.unreadable = (try #require(base.indexFiles(cluster).first), 0)
        cluster.members[0].disk.unreadableBytes = 1 << 20
        cluster.members[0].disk.unreadableCode = Int32(code)
        #expect(base.presence("a3", cluster) == nil)
        cluster.run(for: .seconds(seconds))
        cluster.members[0].disk.unreadable = nil
        cluster.run(for: .seconds(40))
        #expect(cluster.members[0].run == 1)
        base.expectAllFound(cluster)
    }

    @Test("is found by an inspection, and by the scrub before any request")
    func scrubbed() throws {
        let cluster = try base.indexed(size: 3) {
            $0.scrubBytesPerSecond = 1 << 20
            $0.scrubInterval = .seconds(3)
            $0.state.index.pagesPerRead = 5
        }
        let files = base.indexFiles(cluster, 1)
        try cluster.members[1].disk.flip(files[0], at: 11 * 64 + 3)
        #expect(
            IndexInspection(files, on: &cluster.members[1].disk).damage.map(\.offset) == [11 * 64]
        )
        cluster.run(for: .seconds(20))
        #expect(cluster.members.map(\.run) == [1, 2, 1])
    }
}
