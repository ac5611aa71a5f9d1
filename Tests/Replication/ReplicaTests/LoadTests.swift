@testable import TestSupport
import Journal
import Raft
import Replica
import Testing
import Verification

@Suite("Records that are read from the state")
struct LoadTests {
    @Test("who waits for one that is forgotten meanwhile is told, also if its read fails")
    func forgotten() throws {
        let cluster = try Cluster(size: 1) {
            $0.requestHold = .seconds(3600)
            $0.state.checkpointAttempts = 1
            $0.state.cacheBytes = 0
            $0.state.retention = RetentionSettings(retentionSeconds: 10, forgetAfterSeconds: 10)
        }
        try cluster.awaitLeader()
        try cluster.open("old", at: 0)
        let right = Example.callback("old", .digits, digits: Example.right)
        try cluster.perform(.callback(right), at: 0)
        let id = Example.id("old")
        cluster.run(for: .seconds(2))
        try #require(cluster.with(0) { $0.presence(of: id) } == .unloaded)
        cluster.members[0].holdsLoads = true
        #expect(cluster.with(0) { $0.makeAvailable(id, context: 7, at: cluster.now) } == .loading)
        cluster.run(for: .milliseconds(1))
        try #require(!cluster.members[0].heldReads.isEmpty)
        let read = cluster.members[0].heldReads.removeFirst()
        cluster.releaseReads(0)
        // Time passes, and a merge drops the record.
        for number in 0..<40 where cluster.with(0, { $0.presence(of: id) }) == .unloaded {
            try cluster.open("a\(number)", at: 0)
            cluster.run(for: .seconds(1))
        }
        try #require(cluster.with(0) { $0.presence(of: id) } == .absent)
        #expect(cluster.loaded.isEmpty)
        let error = DiskError(operation: "read \(read.file)", code: 5)
        cluster.with(0) { $0.readCompleted(read.number, .failure(error), at: cluster.now) }
        cluster.run(for: .milliseconds(10))
        #expect(cluster.loaded == [7: true])
    }
}

extension LoadTests {
    @Test("one that is damaged costs who asks for it an answer, and nobody else")
    func damaged() throws {
        let cluster = try Cluster(size: 1) {
            $0.state.checkpointAttempts = 1
            $0.state.cacheBytes = 0
            $0.keepsLog = false
        }
        try cluster.awaitLeader()
        for name in ["bad", "good"] { try cluster.verifyUnrelated(name) }
        cluster.run(for: .seconds(2))
        let disk = cluster.members[0].disk
        for (file, bytes) in disk.files where file.hasSuffix(".run") {
            guard let place = bytes.firstRange(of: Array("bad".utf8)) else { continue }
            try cluster.members[0].disk.flip(file, at: place.lowerBound)
        }
        for context in UInt64(7)...9 {
            if context == 9 {
                // An entry waits for another record meanwhile.
                cluster.members[0].holdsLoads = true
                _ = try cluster.submit(
                    .callback(
                        Example.callback("good", .digits, key: "late", digits: Example.right)
                    ),
                    at: 0
                )
                cluster.run(for: .milliseconds(20))
                try #require(!cluster.members[0].heldReads.isEmpty)
                cluster.members[0].holdsLoads = false
            }
            _ = cluster.with(0) {
                $0.makeAvailable(Example.id("bad"), context: context, at: cluster.now)
            }
            #expect(cluster.run(atMost: .seconds(2)) { cluster.loaded[context] == false })
        }
        cluster.releaseReads(0)
        cluster.run(for: .seconds(5))
        #expect(cluster.members[0].run == 1, "the node goes on")
        #expect(cluster.look(0) { $0.isServing } == true)
        let good = cluster.with(0) {
            $0.makeAvailable(Example.id("good"), context: 10, at: cluster.now)
        }
        #expect(good == .ready || cluster.run(atMost: .seconds(1)) { cluster.loaded[10] == true })
        try cluster.open("new", at: 0)
    }
}

extension LoadTests {
    @Test("one that cannot be read is no matter while the whole state is on its way")
    func uselessState() throws {
        let cluster = try Cluster(size: 3) {
            $0.state.checkpointAttempts = 1
            $0.state.cacheBytes = 0
            $0.raft.maxCachedBytes = 0
        }
        try cluster.elect(0)
        try cluster.open("bad", at: 0)
        try cluster.perform(
            .callback(Example.callback("bad", .digits, digits: Example.right)),
            at: 0
        )
        cluster.run(for: .seconds(3))
        let id = Example.id("bad")
        try #require(cluster.with(2) { $0.presence(of: id) } == .unloaded)
        cluster.members[2].holdsLoads = true
        cluster.with(2) { _ = $0.makeAvailable(id, context: 7, at: cluster.now) }
        cluster.intercept = { from, to, message in
            if case .pull = message, from == 2 || to == 2 { nil } else { message }
        }
        #expect(cluster.with(2) { $0.rebuild(at: cluster.now) } == .begun)
        for i in 0..<20 { try cluster.open("a\(i)", at: 0) }
        cluster.run(for: .seconds(1))
        for _ in 0..<3 {
            cluster.run(atMost: .seconds(2)) { !cluster.members[2].heldReads.isEmpty }
            let held = cluster.members[2].heldReads.popLast()
            let read = try #require(held)
            let error = DiskError(operation: "read \(read.file)", code: 5)
            cluster.with(2) { $0.readCompleted(read.number, .failure(error), at: cluster.now) }
        }
        #expect(cluster.run(atMost: .seconds(1)) { cluster.loaded[7] == false })
        cluster.intercept = { $2 }
        cluster.releaseReads(2)
        #expect(cluster.run(atMost: .seconds(30)) { cluster.look(2) { $0.condition } == .healthy })
        try cluster.open("new", at: 2)
    }
}

@Suite("Deadlines that passed while nobody led")
struct OutageTests {
    @Test("are passed some a turn, in as many turns as each node likes, and all come to the same")
    func slices() throws {
        let cluster = try Cluster {
            $0.digestInterval = .milliseconds(500)
            $0.state.checkpointAttempts = 10
            $0.state.deadlinesPerTurn = [1, 7, 1000][Int($0.raft.node.number) - 1]
        }
        try cluster.elect(0)
        for number in 0..<60 { try cluster.open("a\(number)", at: 0, expiresIn: 5) }
        for node in 0..<3 { cluster.crash(node) }
        cluster.run(for: .seconds(20))
        for node in 0..<3 { try cluster.start(node) }
        // Some turn ends in the middle.
        let isSeen = cluster.run(atMost: .seconds(10)) {
            cluster.look(0) { $0.machine.isBetweenEntries } == true
        }
        #expect(isSeen)
        cluster.run(for: .seconds(10))
        for node in 0..<3 {
            #expect(cluster.look(node) { $0.machine.counters.attempts(in: .expired) } == 60)
            #expect(cluster.look(node) { $0.isServing } == true)
        }
        #expect(cluster.look(0) { $0.machine.counters.checkedDigests } ?? 0 > 0)
    }
}
