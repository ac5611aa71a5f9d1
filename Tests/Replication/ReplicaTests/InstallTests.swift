@testable import TestSupport
import Journal
import Raft
import Replica
import Store
import Testing
import Verification

@Suite("A checkpoint that is fetched")
struct InstallTests {
    /// A cluster whose last node is down, and lacks more than the others' logs still have.
    private func cluster(
        configure: @escaping (inout ReplicaConfiguration) -> Void
    ) throws -> Cluster {
        let cluster = try Cluster {
            $0.state.checkpointBytes = 1
            $0.keepLittleLog()
            configure(&$0)
        }
        try cluster.elect(0)
        cluster.crash(2)
        for i in 0..<40 {
            try cluster.open("a\(i)", at: 0)
            cluster.run(for: .milliseconds(50))
        }
        return cluster
    }

    @Test("stays whole while newer ones are made, and its runs are merged")
    func pinned() throws {
        let cluster = try cluster {
            $0.state.merge.maxSmallRuns = 2
            $0.state.merge.minDeadBytes = 1
        }
        let before = try #require(cluster.look(0) { $0.counters.merges })
        // Runs do not arrive for a while.
        var isHeld = true
        cluster.intercept = { _, to, message in
            guard isHeld, to == 2, case .pull(.file(let file, _, _)) = message,
                file.hasPrefix("state-")
            else { return message }
            return nil
        }
        try cluster.start(2)
        cluster.run(for: .seconds(1))
        for i in 40..<80 {
            try cluster.open("a\(i)", at: 0)
            cluster.run(for: .milliseconds(50))
        }
        #expect(try #require(cluster.look(0) { $0.counters.merges }) > before)
        isHeld = false
        let isThere = cluster.run(atMost: .seconds(20)) {
            cluster.look(2) { $0.appliedIndex } == cluster.look(0) { $0.appliedIndex }
        }
        #expect(isThere)
        for (node, notice) in cluster.notices where node == 2 {
            if case .installAbandoned(let reason) = notice { Issue.record("\(reason)") }
        }
        #expect(cluster.notices.contains { if case .installed = $0.notice { true } else { false } })
        cluster.run(for: .seconds(1))
        cluster.expectEqualStates()
        // Nobody asks any more: its files go.
        cluster.run(for: .seconds(40))
        try cluster.open("last", at: 0)
        cluster.run(for: .seconds(2))
        let files = try cluster.members[0].disk.list().filter { $0.hasPrefix("state-") }
        #expect(files.count == cluster.look(0) { $0.stateFiles.count })
    }

    @Test("takes the place of the state: whoever waits is told before the node starts anew")
    func whoWaits() throws {
        let cluster = try cluster { $0.requestHold = .seconds(60) }
        var isHeld = true
        cluster.intercept = { _, to, message in
            if isHeld, to == 2, case .pull(.file) = message { return nil }
            return message
        }
        try cluster.start(2)
        cluster.run(for: .seconds(1))
        let request = try cluster.submit(.callback(Example.callback("a1", .cancel)), at: 2)
        let read = cluster.beginRead(at: 2)
        isHeld = false
        let isThere = cluster.run(atMost: .seconds(20)) {
            cluster.notices.contains { if case .installed = $0.notice { true } else { false } }
        }
        try #require(isThere)
        #expect(cluster.completions[request]?.result == .timedOut)
        #expect(cluster.reads[read] == false)
        cluster.run(for: .seconds(2))
        #expect(cluster.look(2) { $0.appliedIndex } == cluster.look(0) { $0.appliedIndex })
    }

    @Test("that is older than the log of the node that needs it: the leader makes another")
    func tooOld() throws {
        let cluster = try Cluster {
            $0.digestInterval = .milliseconds(500)
            $0.keepLittleLog()
            $0.state.checkpointAttempts = $0.raft.node == NodeID(3) ? 1 : 10
        }
        try cluster.elect(0)
        for i in 0..<18 { try cluster.open("a\(i)", at: 0) }
        cluster.run(for: .seconds(1))
        let old = try #require(cluster.look(0) { $0.checkpoint } ?? nil)
        let newer = try #require(cluster.look(2) { $0.checkpoint } ?? nil)
        #expect(old.index < newer.index)
        #expect(cluster.with(2) { $0.rebuild(at: cluster.now) } == .begun)
        cluster.run(for: .seconds(15))
        let isOfNoUse = cluster.notices.contains {
            $0.notice == .installAbandoned("the snapshot is not newer than the local state")
        }
        #expect(isOfNoUse)
        #expect(cluster.look(2) { $0.isServing } == true)
        cluster.expectEqualStates()
    }

    /// A cluster of which the last node was away for long: several runs are there to be fetched.
    private func behind() throws -> Cluster {
        let cluster = try Cluster {
            $0.state.checkpointAttempts = 4
            $0.state.merge.maxSmallRuns = 100
            $0.keepLittleLog()
        }
        try cluster.elect(0)
        cluster.crash(2)
        for i in 0..<24 {
            try cluster.open("a\(i)", at: 0)
            cluster.run(for: .milliseconds(50))
        }
        cluster.run(for: .seconds(1))
        return cluster
    }

    private func count(_ cluster: Cluster, _ isMeant: (Notice) -> Bool) -> Int {
        cluster.notices.count { isMeant($0.notice) }
    }

    private func isThere(_ cluster: Cluster) -> Bool {
        cluster.run(atMost: .seconds(30)) {
            cluster.look(2) { $0.appliedIndex } == cluster.look(0) { $0.appliedIndex }
                && cluster.look(2) { $0.isFetchingCheckpoint } == false
        }
    }

    @Test("comes from a disk that takes seconds for a piece, in one go")
    func slowSource() throws {
        let cluster = try behind()
        var pieces = 0
        cluster.intercept = { from, _, message in
            if from == 0, case .pull(.file(let file, _, _)) = message, file.hasPrefix("state-") {
                pieces += 1
                if pieces == 2 { cluster.members[0].holdsLoads = true }
            }
            return message
        }
        try cluster.start(2)
        try #require(cluster.run(atMost: .seconds(5)) { !cluster.members[0].heldReads.isEmpty })
        cluster.run(for: .seconds(5))
        cluster.releaseReads(0)
        #expect(isThere(cluster))
        #expect(count(cluster) { if case .installBegun = $0 { true } else { false } } == 1)
        #expect(count(cluster) { if case .installAbandoned = $0 { true } else { false } } == 0)
        cluster.run(for: .seconds(1))
        cluster.expectEqualStates()
    }

    @Test("goes on where it was when its source has forgotten what it offered")
    func forgottenOffer() throws {
        let cluster = try behind()
        var fetched: [String: Int] = [:]
        var isLost = true
        cluster.intercept = { from, _, message in
            guard from == 0, case .pull(.file(let file, let offset, let bytes)) = message,
                file.hasPrefix("state-"), bytes != nil
            else { return message }
            if isLost, fetched.count == 3 {
                isLost = false
                return .pull(.file(file, offset: offset, nil))
            }
            fetched[file, default: 0] += 1
            return message
        }
        try cluster.start(2)
        #expect(isThere(cluster))
        #expect(!isLost)
        #expect(fetched.count > 4)
        #expect(fetched.values.allSatisfy { $0 == 1 }, "\(fetched)")
        #expect(count(cluster) { if case .installBegun = $0 { true } else { false } } == 2)
        cluster.run(for: .seconds(1))
        cluster.expectEqualStates()
    }

    @Test("is requested several chunks at a time, survives lost ones, and reports its progress")
    func readAhead() throws {
        let cluster = try cluster {
            $0.maxSnapshotRequestBytes = 128
        }
        var inFlight = 0
        var mostInFlight = 0
        var answers = 0
        cluster.intercept = { _, _, message in
            if case .pull(.fileWanted) = message { inFlight += 1 }
            guard case .pull(.file) = message else { return message }
            mostInFlight = max(mostInFlight, inFlight)
            inFlight -= 1
            answers += 1
            return [50, 100].contains(answers) ? nil : message
        }
        try cluster.start(2)
        var seen: [SnapshotProgress] = []
        let isInstalled = cluster.run(atMost: .seconds(60)) {
            if case let progress?? = cluster.look(2, { $0.snapshotProgress(at: cluster.now) }) {
                seen.append(progress)
            }
            return cluster.notices.contains {
                if case .installed = $0.notice { true } else { false }
            }
        }
        #expect(isInstalled && answers > 100)
        #expect(mostInFlight >= 4)
        #expect(seen.map(\.bytes) == seen.map(\.bytes).sorted())
        #expect(seen.last?.bytes == seen.last?.totalBytes && seen.last?.secondsLeft == 0)
        cluster.run(for: .seconds(3))
        cluster.expectEqualStates()
    }

    @Test("goes on where it was however often its node starts anew")
    func restarts() throws {
        let cluster = try behind()
        let needed = try runs(cluster, 0).reduce(0) {
            try $0 + cluster.members[0].disk.size(of: $1)
        }
        let largest = 200
        var sent = 0
        var pieces = 0
        cluster.intercept = { from, to, message in
            switch message {
            case .pull(.fileWanted(let file, let offset, _)) where RunName.sequence(file) != nil:
                return .pull(.fileWanted(file, offset: offset, count: UInt32(largest)))
            case .pull(.file(let file, _, let bytes)) where RunName.sequence(file) != nil:
                sent += bytes?.count ?? 0
                pieces += 1
            default: break
            }
            return message
        }
        try cluster.start(2)
        var starts = 0
        while true {
            let before = pieces
            let isDone = cluster.run(atMost: .seconds(30)) {
                pieces >= before + 5
                    || cluster.notices.contains {
                        if case .installed = $0.notice { true } else { false }
                    }
            }
            try #require(isDone)
            if pieces < before + 5 { break }
            cluster.crash(2)
            try cluster.start(2)
            starts += 1
            try #require(starts < 100)
        }
        #expect(starts > 3)
        // The piece under way is lost, and the beginning of a record, each time.
        #expect(
            sent <= needed + starts * 3 * largest,
            "\(sent) bytes for \(needed), \(starts) starts"
        )
        #expect(isThere(cluster))
        cluster.run(for: .seconds(1))
        cluster.expectEqualStates()
        #expect(try !cluster.members[2].disk.list().contains(FetchFile.name))
    }

    @Test("makes way at a start that needs its room, and begins again")
    func startWithoutRoom() throws {
        let cluster = try behind()
        var pieces = 0
        cluster.intercept = { _, to, message in
            if to == 2, case .pull(.file(let file, _, _)) = message, RunName.sequence(file) != nil {
                pieces += 1
            }
            return message
        }
        try cluster.start(2)
        try #require(cluster.run(atMost: .seconds(30)) { pieces == 4 })
        cluster.crash(2)
        #expect(try cluster.members[2].disk.list().contains(FetchFile.name))
        // It has to be made again.
        let whole = cluster.members[2].disk.bytes
        try cluster.members[2].disk.perform(.remove(file: "PROMISE"))
        cluster.members[2].disk.capacity = whole - 1
        try cluster.start(2)
        #expect(try !cluster.members[2].disk.list().contains(FetchFile.name))
        cluster.members[2].disk.capacity = .max
        #expect(isThere(cluster))
        cluster.run(for: .seconds(1))
        cluster.expectEqualStates()
    }

    @Test("goes on once there is room to say how far it is")
    func noRoomForList() throws {
        let cluster = try behind()
        let last = try #require(runs(cluster, 0).max())
        var offsets: [Int] = []
        cluster.intercept = { from, to, message in
            switch message {
            case .pull(.fileWanted(let file, let offset, _)) where RunName.sequence(file) != nil:
                return .pull(.fileWanted(file, offset: offset, count: 200))
            case .pull(.file(last, let offset, _)):
                offsets.append(Int(offset))
                // It is there in part, and the source has forgotten what it offered.
                if offsets.count == 3 { return .pull(.file(last, offset: offset, nil)) }
            default: break
            }
            return message
        }
        try cluster.start(2)
        try #require(cluster.run(atMost: .seconds(30)) { offsets.count == 3 })
        cluster.members[2].disk.fullFor = String(RunName.temporary(1 << 62).dropLast(12))
        cluster.run(for: .seconds(30))
        cluster.members[2].disk.fullFor = nil
        #expect(cluster.run(atMost: .seconds(30)) { offsets.count == 6 })
        #expect(offsets == [0, 200, 400, 400, 600, 800])
        #expect(isThere(cluster))
    }

    @Test("and is given up leaves nothing behind")
    func leftovers() throws {
        let cluster = try behind()
        var pieces = 0
        cluster.intercept = { from, to, message in
            guard from == 0, to == 2 else { return message }
            if case .pull(.file(let file, let offset, _)) = message, file.hasPrefix("state-") {
                pieces += 1
                if pieces > 3 { return .pull(.file(file, offset: offset, nil)) }
            }
            return message
        }
        try cluster.start(2)
        cluster.run(for: .seconds(20))
        let begun = count(cluster) { if case .installBegun = $0 { true } else { false } }
        #expect(begun > 1)
        let runs = { try cluster.members[2].disk.list().count { $0.hasPrefix("state-") } }
        // Each try goes on with what is here.
        #expect(try runs() == 3)
        // Nobody offers anything any more: what is here goes after a while.
        cluster.intercept = { from, to, message in
            if from == 0, to == 2, case .pull = message { nil } else { message }
        }
        cluster.run(for: .seconds(200))
        #expect(try runs() == 0)
        #expect(try !cluster.members[2].disk.list().contains(FetchFile.name))
    }

    /// There is no room for another file from when the first runs have come.
    private func filling() throws -> Cluster {
        let cluster = try behind()
        cluster.intercept = { _, to, message in
            if to == 2, case .pull(.file(let file, _, _)) = message, RunName.sequence(file) != nil {
                cluster.members[2].disk.fullFor = String(RunName.temporary(1 << 62).dropLast(12))
                cluster.intercept = { $2 }
            }
            return message
        }
        try cluster.start(2)
        return cluster
    }

    @Test("for which there was no room at the very end is put in place by a later try")
    func noRoomForManifest() throws {
        let cluster = try filling()
        let isTried = cluster.run(atMost: .seconds(20)) {
            count(cluster) { if case .installAbandoned = $0 { true } else { false } } > 1
        }
        #expect(isTried)
        cluster.run(for: .seconds(1))
        // A try leaves its runs to the next one, and nothing else: else it fills the disk that is full.
        let files = try cluster.members[2].disk.list()
        let runs = files.filter { $0.hasPrefix("state-") }
        let wanted = try cluster.members[0].disk.list().filter { $0.hasPrefix("state-") }
        #expect(runs.count <= wanted.count, "\(runs) of \(wanted)")
        let others = files.filter { $0.hasPrefix(RunName.manifest + "-") }
        #expect(others == [FetchFile.name])
        cluster.members[2].disk.fullFor = nil
        #expect(isThere(cluster))
        cluster.run(for: .seconds(1))
        cluster.expectEqualStates()
    }

    private func runs(_ cluster: Cluster, _ node: Int) -> [String] {
        let files = (try? cluster.members[node].disk.list()) ?? []
        return files.filter { RunName.sequence($0) != nil }
    }

    @Test("does not keep the disk full for ever while its manifest finds no room")
    func noRoomForLong() throws {
        let cluster = try filling()
        let before = runs(cluster, 2).count
        try #require(cluster.run(atMost: .seconds(20)) { runs(cluster, 2).count > before })
        #expect(cluster.run(atMost: .seconds(150)) { runs(cluster, 2).count == before })
    }

    @Test(
        "and does not fit beside the state that is there takes up no room, and comes when there is some"
    )
    func noRoom() throws {
        let cluster = try behind()
        let needed = try runs(cluster, 0).reduce(0) {
            try $0 + cluster.members[0].disk.size(of: $1)
        }
        var pieces = 0
        cluster.intercept = { _, to, message in
            if to == 2, case .pull(.file(let file, _, _)) = message, file.hasPrefix("state-") {
                pieces += 1
            }
            return message
        }
        try cluster.start(2)
        let before = runs(cluster, 2)
        let used = cluster.members[2].disk.bytes
        cluster.members[2].disk.capacity = used + needed - 1
        cluster.run(for: .seconds(60))
        let refusals = cluster.notices.count {
            guard case .installAbandoned(let reason) = $0.notice else { return false }
            return reason.contains("not enough free space")
        }
        #expect((1...7).contains(refusals))
        #expect(pieces == 0, "nothing is fetched that finds no room")
        #expect(runs(cluster, 2) == before)
        #expect(cluster.members[2].disk.bytes <= used + 3 * 4096, "the log alone may have grown")
        cluster.members[2].disk.capacity = .max
        cluster.run(for: .seconds(15))
        #expect(isThere(cluster))
        cluster.run(for: .seconds(1))
        cluster.expectEqualStates()
    }

    @Test("is not put in place before the log on the disk has its entry")
    func beforeItsLog() throws {
        let cluster = try Cluster { $0.state.checkpointAttempts = 4 }
        try cluster.elect(0)
        for i in 0..<12 { try cluster.open("a\(i)", at: 0) }
        cluster.run(for: .seconds(1))
        #expect(cluster.look(2) { $0.checkpoint } != .some(nil))
        // From here on the last node has its log in memory only.
        cluster.members[2].holdsDisk = true
        for i in 12..<24 { try cluster.open("a\(i)", at: 0) }
        cluster.run(for: .milliseconds(500))
        let newest = try #require(cluster.look(0) { $0.checkpoint } ?? nil)
        try #require(cluster.look(2) { $0.raft.durableIndex } ?? .zero < newest.index)
        #expect(cluster.with(2) { $0.rebuild(at: cluster.now) } == .begun)
        cluster.run(for: .seconds(5))
        #expect(cluster.look(2) { $0.isFetchingCheckpoint } == true)
        cluster.crash(2)
        cluster.members[2].holdsDisk = false
        try cluster.start(2)
        #expect(cluster.look(2) { $0.raft.isRepairing } == false)
        for (node, notice) in cluster.notices where node == 2 {
            if case .logDamaged(let damage) = notice { Issue.record("\(damage)") }
        }
        cluster.run(for: .seconds(1))
        cluster.expectEqualStates()
    }
}
