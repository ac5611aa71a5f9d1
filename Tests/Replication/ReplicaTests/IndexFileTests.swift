@testable import TestSupport
import Journal
import Raft
import Replica
import Requests
import Store
import Testing
import Verification

@Suite("The index file")
struct IndexFileTests {
    let decided = 0..<24

    /// A cluster whose decided attempts only the index files locate.
    func indexed(
        size: Int = 1,
        _ change: @escaping (inout ReplicaConfiguration) -> Void = { _ in }
    ) throws -> Cluster {
        let cluster = try Cluster(size: size) {
            $0.state.checkpointAttempts = 1
            $0.state.cacheBytes = 0
            $0.state.retryAfter = .milliseconds(200)
            $0.state.merge.maxSmallRuns = .max
            $0.state.index.minRecords = 8
            $0.state.index.pageEntries = 2
            $0.state.index.passRecords = 10
            change(&$0)
        }
        try cluster.elect(0)
        try StateScrubTests().decide(decided, cluster)
        cluster.run(for: .seconds(5))
        try #require(cluster.look(0) { $0.machine.unloadedPlaces.count } == 0)
        return cluster
    }

    func indexFiles(_ cluster: Cluster, _ node: Int = 0) -> [String] {
        cluster.members[node].disk.files.keys.filter { IndexName.number(of: $0) != nil }.sorted()
    }

    /// Loads an attempt as a request does; nil if the node cannot tell.
    func presence(_ name: String, _ cluster: Cluster) -> Presence? {
        let id = Example.id(name)
        cluster.forget(7)
        if cluster.with(0, { $0.makeAvailable(id, context: 7, at: cluster.now) }) != .ready {
            cluster.run(atMost: .seconds(2)) { cluster.loaded[7] != nil }
            guard cluster.loaded[7] == true else { return nil }
        }
        return cluster.with(0) { $0.presence(of: id) }
    }

    func expectAllFound(_ cluster: Cluster) {
        for number in decided { #expect(presence("a\(number)", cluster) == .resident, "\(number)") }
        #expect(presence("never", cluster) == .absent)
    }

    func restart(_ cluster: Cluster) throws {
        cluster.crash(0)
        try cluster.start(0)
        try cluster.awaitLeader()
    }

    @Test("finds every attempt, also after a restart", arguments: [64, 2], [8, 0])
    func finds(hashBits: Int, filterBits: Int) throws {
        let cluster = try indexed {
            $0.state.hashBits = hashBits
            $0.state.index.filterBits = filterBits
        }
        expectAllFound(cluster)
        try cluster.open("open", at: 0)
        cluster.run(for: .seconds(5))
        let files = indexFiles(cluster)
        #expect(!files.isEmpty)
        try restart(cluster)
        #expect(indexFiles(cluster) == files, "it is not rebuilt")
        #expect(cluster.view("open", at: 0)?.state == .open)
        #expect(cluster.look(0) { $0.machine.settledCount } == decided.count + 1)
        expectAllFound(cluster)
    }

    @Test("keeps an attempt's outcome when it is opened again and gets a late callback")
    func outcomeStands() throws {
        let cluster = try indexed()
        let again = try cluster.perform(Example.open("a3"), definition: Example.flow, at: 0)
        if case .opened(isNew: false, _) = again {} else { Issue.record("\(again)") }
        try cluster.perform(.callback(Example.callback("a3", .ringing, key: "late")), at: 0)
        cluster.run(for: .seconds(5))
        try restart(cluster)
        #expect(presence("a3", cluster) == .resident)
        #expect(cluster.view("a3", at: 0)?.state == .verified)
        #expect(cluster.look(0) { $0.machine.openedCount } == UInt64(decided.count))
    }

    enum Damage: CaseIterable { case missing, empty, truncated, summary, trailer }

    @Test("is rebuilt at startup, with progress", arguments: Damage.allCases)
    func rebuilt(damage: Damage) throws {
        let cluster = try indexed()
        cluster.crash(0)
        let file = try #require(indexFiles(cluster).first)
        let size = try cluster.members[0].disk.size(of: file)
        switch damage {
        case .missing: try cluster.members[0].disk.perform(.remove(file: file))
        case .empty: try cluster.members[0].disk.perform(.truncate(file: file, size: 0))
        case .truncated: try cluster.members[0].disk.perform(.truncate(file: file, size: size / 2))
        case .summary: try cluster.members[0].disk.flip(file, at: size - 70)
        case .trailer: try cluster.members[0].disk.flip(file, at: size - 20)
        }
        try restart(cluster)
        let passes = cluster.startupReports.count {
            if case .rebuilding = $0 { true } else { false }
        }
        #expect(passes > 1)
        #expect(
            cluster.startupReports.contains { if case .discarded = $0 { true } else { false } }
                == (damage != .missing)
        )
        expectAllFound(cluster)
        #expect(IndexInspection(indexFiles(cluster), on: &cluster.members[0].disk).damage.isEmpty)
    }

    @Test("never calls an attempt unknown when a page cannot be read", arguments: 0..<3)
    func unreadablePage(kind: Int) throws {
        let cluster = try indexed { $0.state.index.minRecords = 12 }
        let file = try #require(indexFiles(cluster).first)
        switch kind {
        case 0: try cluster.members[0].disk.flip(file, at: 5 * 64 + 3)
        case 1: cluster.members[0].disk.unreadable = (file, 5 * 64)
        default: try cluster.members[0].disk.perform(.remove(file: file))
        }
        let found = decided.map { presence("a\($0)", cluster) }
        #expect(!found.contains(.absent))
        cluster.run(for: .seconds(40))
        #expect(cluster.members[0].run == 2, "the node has restarted once")
        expectAllFound(cluster)
    }

    @Test("never calls an attempt unknown when pages of an older index file are copied over it")
    func overwritten() throws {
        let cluster = try indexed()
        let older = try #require(cluster.members[0].disk.files[indexFiles(cluster)[0]])
        try StateScrubTests().decide(30..<50, cluster)
        cluster.run(for: .seconds(5))
        let file = try #require(indexFiles(cluster).first)
        try cluster.members[0].disk.perform(
            .write(file: file, offset: 0, bytes: Array(older[..<640]))
        )
        let found = decided.map { presence("a\($0)", cluster) }
        #expect(!found.contains(.absent))
        cluster.run(for: .seconds(10))
        expectAllFound(cluster)
    }

    @Test("is rebuilt if a start reads a corrupt page")
    func corruptPageAtStartup() throws {
        let cluster = try indexed()
        for number in 0..<8 { try cluster.open("open\(number)", at: 0) }
        cluster.run(for: .seconds(5))
        cluster.crash(0)
        let file = try #require(indexFiles(cluster).first)
        for page in 0..<16 { try cluster.members[0].disk.flip(file, at: page * 64) }
        try restart(cluster)
        #expect(cluster.startupReports.contains { if case .discarded = $0 { true } else { false } })
        #expect(cluster.view("open5", at: 0)?.state == .open)
        expectAllFound(cluster)
    }

    @Test("stays in use when the disk is too full for the next one")
    func fullDisk() throws {
        let cluster = try indexed()
        let files = indexFiles(cluster)
        cluster.members[0].disk.fullFor = "INDEX"
        try StateScrubTests().decide(30..<50, cluster)
        cluster.run(for: .seconds(5))
        #expect(
            cluster.notices.contains { if case .storeFailed = $0.notice { true } else { false } }
        )
        try restart(cluster)
        expectAllFound(cluster)
        #expect(indexFiles(cluster).first == files.first)
        cluster.members[0].disk.fullFor = nil
        cluster.run(for: .seconds(5))
        #expect(indexFiles(cluster).count == 1 && indexFiles(cluster) != files)
        #expect(presence("a40", cluster) == .resident)
    }

    @Test("is not used with an older copy of the data directory")
    func olderDirectory() throws {
        let cluster = try indexed()
        try cluster.open("late", at: 0)
        cluster.run(for: .seconds(5))
        var older = cluster.members[0].disk
        try cluster.perform(
            .callback(Example.callback("late", .digits, digits: Example.right)),
            at: 0
        )
        try StateScrubTests().decide(30..<50, cluster)
        cluster.run(for: .seconds(5))
        let newer = try #require(indexFiles(cluster).first)
        let bytes = try #require(cluster.members[0].disk.files[newer])
        try older.perform(.create(file: newer, size: 0))
        try older.perform(.write(file: newer, offset: 0, bytes: bytes))
        cluster.crash(0)
        cluster.members[0].disk = older
        try restart(cluster)
        #expect(cluster.startupReports.isEmpty && !indexFiles(cluster).contains(newer))
        #expect(cluster.view("late", at: 0)?.state == .open)
    }

    @Test("loses no record to compaction, and then drops the entries of the removed files")
    func compaction() throws {
        var maxSmallRuns = Int.max
        let cluster = try indexed {
            $0.state.merge.maxSmallRuns = maxSmallRuns
            $0.state.index.minRecords = maxSmallRuns == 2 ? 1000 : 8
            $0.state.index.staleSeconds = 0
        }
        let files = indexFiles(cluster)
        maxSmallRuns = 2
        try restart(cluster)
        cluster.run(for: .seconds(10))
        #expect(cluster.look(0) { $0.stateFiles.count } == 1)
        #expect(indexFiles(cluster) != files)
        #expect(
            cluster.with(0) { $0.presence(of: Example.id("new")) } == .absent,
            "an empty file matches no key"
        )
        expectAllFound(cluster)
    }

    @Test(
        "lets the scrub repair a record, and a record index, of a covered file",
        arguments: [true, false]
    )
    func scrub(isRecord: Bool) throws {
        let cluster = try indexed(size: 3) {
            $0.scrubBytesPerSecond = 1 << 20
            $0.scrubInterval = .seconds(3)
            $0.digestInterval = .milliseconds(500)
        }
        let runs = try StateScrubTests().runs(cluster, 2)
        // The last data file has the decision of the last attempt.
        let file = try #require(runs.last)
        let sound = try #require(cluster.members[2].disk.files[file])
        try cluster.members[2].disk.flip(file, at: isRecord ? 64 + 8 + 30 : sound.count - 50)
        cluster.run(for: .seconds(40))
        #expect(
            StateScrubTests().remedies(cluster, 2)
                == (isRecord ? [.repaired] : [.kept, .madeAgain])
        )
        #expect(cluster.members[2].disk.files[file] == sound)
        #expect(cluster.members[2].run == (isRecord ? 1 : 2))
    }

    @Test("lets a single node repair the record index of a covered file")
    func scrubAlone() throws {
        let cluster = try indexed {
            $0.scrubBytesPerSecond = 1 << 20
            $0.scrubInterval = .seconds(3)
        }
        let file = try #require(try StateScrubTests().runs(cluster, 0).first)
        let sound = try #require(cluster.members[0].disk.files[file])
        try cluster.members[0].disk.flip(file, at: sound.count - 50)
        cluster.run(for: .seconds(30))
        #expect(cluster.members[0].disk.files[file] == sound)
        #expect(cluster.members[0].run == 2)
    }

    @Test("does not restart a node that the majority needs for a page that only a rewrite reads")
    func waitsForMajority() throws {
        let cluster = try indexed(size: 3)
        cluster.crash(2)
        let file = try #require(indexFiles(cluster, 1).first)
        try cluster.members[1].disk.flip(file, at: 3)
        try StateScrubTests().decide(30..<60, cluster)
        cluster.run(for: .seconds(10))
        #expect(cluster.members[1].run == 1)
        try cluster.start(2)
        #expect(cluster.run(atMost: .seconds(10)) { cluster.members[1].run == 2 })
    }

    @Test("does not age a queued callback whose unknown attempt the next filter matches")
    func queuedAcrossRewrite() throws {
        let cluster = try indexed(size: 3) {
            $0.state.index.minRecords = 1
            $0.state.index.filterBits = 0
            $0.state.retention = RetentionSettings(retentionSeconds: 900, forgetAfterSeconds: 900)
        }
        cluster.cutOff(2)
        try cluster.open("new", at: 0)
        let id = Example.id("new")
        var handler = RequestHandler(.read, of: id, context: 7000, arrivedAt: cluster.now)
        _ = cluster.with(2) { handler.admit(&$0, at: cluster.now) }
        cluster.run(atMost: .seconds(1)) { cluster.loaded[7000] == true }
        let callback = Example.callback("new", .digits, digits: Example.right)
        _ = cluster.with(2) {
            handler.start(.callback(IncomingCallback(callback)), &$0, at: cluster.now)
        }
        try #require(
            cluster.run(atMost: .seconds(4)) {
                cluster.look(2) { $0.machine.isUnloaded(.attempt(id)) } == true
            }
        )
        cluster.with(2) { handler.abandon(&$0, at: cluster.now) }
        try #require(cluster.intake(at: 2) == 1)
        cluster.heal()
        cluster.run(atMost: .seconds(10)) { cluster.intake(at: 2) == 0 }
        #expect(presence("new", cluster) == .resident)
        #expect(cluster.view("new", at: 0)?.state == .verified)
    }
}
