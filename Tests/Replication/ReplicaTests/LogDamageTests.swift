@testable import TestSupport
import Journal
import Raft
import Replica
import Testing
import Verification

@Suite("Damage in the log of a node that runs")
struct LogDamageTests {
    /// A leader that has forgotten what it wrote, and a peer that needs it.
    private func lagging() throws -> (cluster: Cluster, newest: String) {
        let cluster = try Cluster {
            $0.keepsLog = true
            $0.raft.maxCachedBytes = 0
            $0.state.checkpointBytes = 1 << 26
            $0.state.checkpointAttempts = 1_000_000
        }
        try cluster.elect(0)
        try cluster.open("z", at: 0)
        cluster.cutOff(2)
        for i in 0..<50 { try cluster.open("a\(i)", at: i % 2) }
        let disk = cluster.members[0].disk
        var files = disk
        let newest = try #require(try files.list().last { $0.hasSuffix(".seg") })
        return (cluster, newest)
    }

    private func hears(_ cluster: Cluster) -> Bool {
        cluster.run(atMost: .seconds(10)) {
            cluster.look(2) { $0.appliedIndex } == cluster.look(0) { $0.appliedIndex }
        }
    }

    @Test(
        "in its newest segment is mended, and a peer that needs it is not left behind",
        arguments: [true, false]
    )
    func newest(isUnreadable: Bool) throws {
        let (cluster, newest) = try lagging()
        if isUnreadable {
            cluster.members[0].disk.unreadable = (newest, 5000)
        } else {
            // Not between two batches, where nothing would be damaged.
            let bytes = try #require(cluster.members[0].disk.files[newest])
            let place = try #require(bytes[5000...].firstIndex { $0 != 0 })
            try cluster.members[0].disk.flip(newest, at: place)
        }
        cluster.heal()
        let isThere = hears(cluster)
        #expect(isThere)
        cluster.run(for: .seconds(5))
        cluster.expectEqualStates()
        #expect(cluster.leader == 0)
        #expect(cluster.look(0) { $0.journal.holes.isEmpty } == true)
        let evidence = try cluster.members[0].disk.list().filter { $0.hasPrefix("damaged-") }
        #expect(evidence.count == 1)
    }

    @Test("in its very last page is no torn tail, once that has been on the disk for a second")
    func lastPage() throws {
        let cluster = try Cluster {
            $0.scrubBytesPerSecond = 1 << 20
            $0.state.checkpointBytes = 1 << 26
        }
        try cluster.elect(0)
        // The promises of the election, and of the first round of the scrub, name earlier batches.
        cluster.run(for: .seconds(3))
        cluster.crash(2)
        try cluster.open("acknowledged", at: 0)
        cluster.run(for: .milliseconds(2500))
        for node in 0..<2 { cluster.crash(node) }
        let marker = Array("acknowledged".utf8)
        for (file, bytes) in cluster.members[1].disk.files where file.hasSuffix(".seg") {
            guard let place = bytes.firstRange(of: marker)?.lowerBound else { continue }
            let start = place / 512 * 512
            let zeroes = [UInt8](repeating: 0, count: bytes.count - start)
            try cluster.members[1].disk.perform(.write(file: file, offset: start, bytes: zeroes))
        }
        // Neither has the entry: they must not elect one of them.
        for node in 1..<3 { try cluster.start(node) }
        #expect(!cluster.run(atMost: .seconds(10)) { cluster.leader != nil })
        try cluster.start(0)
        cluster.run(for: .seconds(10))
        for node in 0..<3 { #expect(cluster.view("acknowledged", at: node) != nil) }
    }

    @Test("that only the lagging peer could help to mend does not keep it from the log")
    func uncommittedBehind() throws {
        let (cluster, newest) = try lagging()
        // With the one that is gone all is committed; with the one that lags nothing would be any more.
        cluster.run(for: .seconds(1))
        cluster.crash(1)
        cluster.members[0].disk.unreadable = (newest, 5000)
        let context = try cluster.submit(Example.open("waits"), at: 0)
        cluster.run(for: .milliseconds(200))
        #expect(cluster.completions[context] == nil)
        cluster.heal()
        let isThere = cluster.run(atMost: .seconds(30)) {
            cluster.look(2) { $0.appliedIndex } == cluster.look(0) { $0.appliedIndex }
        }
        #expect(isThere)
        #expect(try cluster.decides("new", at: 2))
    }

    @Test("a segment whose file somebody removes is made again, if nothing more is written to it")
    func removed() throws {
        let cluster = try Cluster {
            $0.keepLittleLog()
            $0.keepsLog = true
            $0.state.checkpointAttempts = 20
            $0.scrubBytesPerSecond = 1 << 20
            $0.scrubInterval = .seconds(1)
        }
        try cluster.elect(0)
        for i in 0..<100 { try cluster.open("a\(i)", at: i % 2) }
        cluster.run(for: .seconds(1))
        let segments = { try cluster.members[2].disk.list().filter { $0.hasSuffix(".seg") } }
        let written = try segments().dropLast()
        for file in [written[2], try #require(written.last)] {
            try cluster.members[2].disk.perform(.remove(file: file))
            // The log goes on in the next one first.
            for i in 0..<30 { try cluster.open("after-\(file)-\(i)", at: i % 2) }
            let isBack = cluster.run(atMost: .seconds(30)) {
                (try? segments().contains(file)) == true
                    && cluster.look(2) { $0.missingEntries } == 0
            }
            #expect(isBack, "\(file)")
        }
        cluster.crash(2)
        try cluster.start(2)
        #expect(cluster.look(2) { $0.missingEntries } == 0)
        cluster.run(for: .seconds(1))
        cluster.expectEqualStates()
    }

    @Test("a place that cannot be read for a while is no damage")
    func passing() throws {
        let (cluster, newest) = try lagging()
        cluster.members[0].disk.unreadable = (newest, 5000)
        cluster.heal()
        cluster.run(for: .milliseconds(250))
        #expect(cluster.diskReads > 0)
        cluster.members[0].disk.unreadable = nil
        let isThere = hears(cluster)
        #expect(isThere)
        let failures = cluster.notices.filter { notice in
            switch notice.notice {
            case .logDamaged, .journalReadFailed: true
            default: false
            }
        }
        #expect(failures.isEmpty, "\(failures)")
    }

    @Test("a node starts whatever place of its directory cannot be read, and is whole again")
    func starts() throws {
        let cluster = try Cluster(hasDirectories: true) {
            $0.raft.maxCachedBytes = 0
            $0.state.checkpointAttempts = 10
            $0.scrubBytesPerSecond = 1 << 20
            $0.scrubInterval = .seconds(1)
        }
        try cluster.elect(0)
        for i in 0..<25 { try cluster.open("a\(i)", at: i % 3) }
        cluster.run(for: .seconds(2))
        let files = try cluster.members[2].disk.list()
        #expect(files.contains("CHECKPOINT") && files.contains("IDENTITY"))
        for file in files {
            cluster.crash(2)
            let isThere = try cluster.members[2].disk.list().contains(file)
            cluster.members[2].disk.unreadable = isThere ? (file, 100) : nil
            try cluster.start(2)
            try cluster.open("behind-\(file)", at: 0)
            cluster.run(for: .seconds(15))
            cluster.expectEqualStates()
            #expect(cluster.look(2) { $0.condition } == .healthy, "\(file)")
        }
    }
}
