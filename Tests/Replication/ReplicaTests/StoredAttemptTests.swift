@testable import TestSupport
import Raft
import Replica
import Testing
import Verification

@Suite("Late callbacks and repeats for attempts that are in the data files")
struct StoredAttemptTests {
    private static let count = 60

    private func digits(_ number: Int) -> Callback {
        Example.callback("a\(number)", .digits, sequence: 1, digits: Example.right)
    }

    private func hangUp(_ number: Int) -> Callback {
        Example.callback("a\(number)", .ended, sequence: 9)
    }

    /// Has decided attempts, and a checkpoint of exactly those.
    private func cluster(
        size: Int = 3,
        configure: @escaping (inout ReplicaConfiguration) -> Void
    ) throws -> Cluster {
        let cluster = try Cluster(size: size) {
            $0.state.checkpointAttempts = Self.count + 1
            configure(&$0)
        }
        try cluster.elect(0)
        for number in 0..<Self.count {
            try cluster.open("a\(number)", at: 0)
            try cluster.perform(.callback(digits(number)), at: 0)
        }
        try cluster.open("last", at: 0)
        cluster.run(for: .seconds(1))
        try #require(checkpoints(cluster) == 1)
        return cluster
    }

    private func checkpoints(_ cluster: Cluster) -> UInt64 {
        cluster.look(0) { $0.counters.checkpoints } ?? 0
    }

    private func dirtyCount(_ cluster: Cluster) -> Int {
        cluster.look(0) { $0.machine.dirtyCount } ?? 0
    }

    @Test("make a checkpoint due by their attempts' memory, which recent attempts do not")
    func checkpoint() throws {
        let cluster = try cluster(size: 1) { $0.state.checkpointRewrittenBytes = 10_000 }
        for number in 100..<130 {
            try cluster.open("a\(number)", at: 0)
            try cluster.perform(.callback(digits(number)), at: 0)
            try cluster.perform(.callback(hangUp(number)), at: 0)
        }
        #expect(checkpoints(cluster) == 1)
        for number in 0..<15 { try cluster.perform(.callback(hangUp(number)), at: 0) }
        cluster.run(for: .seconds(1))
        #expect(checkpoints(cluster) == 2)
    }

    @Test(
        "are replayed at startup with checkpoints, or without them on a full disk",
        arguments: [false, true]
    )
    func replay(isDiskFull: Bool) throws {
        var rewrittenBytes = Int.max
        let cluster = try cluster(size: 1) {
            $0.state.cacheBytes = 0
            $0.state.checkpointRewrittenBytes = rewrittenBytes
        }
        for number in 0..<Self.count { try cluster.perform(.callback(hangUp(number)), at: 0) }
        cluster.run(for: .seconds(2))
        cluster.crash(0)
        rewrittenBytes = 5000
        cluster.members[0].disk.isFull = isDiskFull
        try cluster.start(0)
        let resident = try #require(cluster.look(0) { $0.machine.residentCount })
        #expect(isDiskFull ? resident > Self.count - 5 : resident < 25)
        #expect(isDiskFull ? checkpoints(cluster) == 0 : checkpoints(cluster) >= 4)
        cluster.members[0].disk.isFull = false
        cluster.run(for: .seconds(15))
        #expect(cluster.look(0) { $0.machine.counters.callbacks(.late) } == UInt64(Self.count))
    }

    @Test(
        "wait at a node whose checkpoint is overrun, but not at one whose checkpoints fail",
        arguments: [false, true]
    )
    func slowFollower(isDiskFull: Bool) throws {
        let cluster = try cluster { $0.state.checkpointRewrittenBytes = 5000 }
        let late = { (node: Int) in cluster.look(node) { $0.machine.counters.callbacks(.late) } ?? 0
        }
        cluster.members[2].stateWriteTime = isDiskFull ? .zero : .seconds(2)
        cluster.members[2].disk.isFull = isDiskFull
        for number in 0..<Self.count { try cluster.perform(.callback(hangUp(number)), at: 0) }
        cluster.run(for: .milliseconds(200))
        #expect(late(1) == Self.count)
        #expect(isDiskFull ? late(2) == Self.count : late(2) < 25)
        cluster.members[2].stateWriteTime = .zero
        cluster.members[2].disk.isFull = false
        cluster.run(for: .seconds(15))
        #expect(late(2) == Self.count)
        cluster.expectEqualStates()
    }

    @Test("leave the intake a few at a time, and all arrive", arguments: [false, true])
    func drain(areRecent: Bool) throws {
        let cluster = try cluster { $0.intake.maxEvictedUnderWay = 5 }
        let numbers = areRecent ? 100..<130 : 0..<30
        for number in numbers where areRecent {
            try cluster.open("a\(number)", at: 0)
            try cluster.perform(.callback(digits(number)), at: 0)
        }
        cluster.expectEqualStates()
        cluster.cutOff(2)
        cluster.run(for: .seconds(3))
        for number in numbers { _ = cluster.takeIn(hangUp(number), at: 2) }
        cluster.run(for: .seconds(1))
        var largest = 0
        cluster.intercept = { _, _, message in
            if case .forward(let forward) = message {
                largest = max(largest, forward.requests.count)
            }
            return message
        }
        cluster.heal()
        cluster.run(for: .seconds(5))
        #expect(largest == (areRecent ? 30 : 5))
        #expect(cluster.intake(at: 2) == 0)
        #expect(cluster.look(0) { $0.machine.counters.callbacks(.late) } == 30)
    }

    @Test("are reported a few at a time, and a recent repeat does not wait for them")
    func repeats() throws {
        let cluster = try cluster { $0.maxEvictedRepeats = 4 }
        try cluster.open("a100", at: 0)
        try cluster.perform(.callback(digits(100)), at: 0)
        for number in Array(0..<40) + [100] {
            try #require(cluster.with(0) { $0.answerLocally(digits(number)) != nil } == true)
        }
        cluster.run(atMost: .seconds(2)) { dirtyCount(cluster) > 1 }
        #expect(dirtyCount(cluster) == 5)
        #expect(cluster.timeline("a100", at: 0).last?.repeats == 1)
        cluster.run(for: .seconds(2))
        #expect(cluster.look(1) { $0.machine.counters.callbacks(.repeated) } == 41)
    }

    @Test("are all reported during an orderly stop, also if a report is in flight")
    func repeatsAtStop() throws {
        let cluster = try cluster { $0.maxEvictedRepeats = 1 }
        for number in 0..<40 {
            try #require(cluster.with(0) { $0.answerLocally(digits(number)) != nil } == true)
            if number == 1 || number == 39 { cluster.with(0) { $0.reportRepeats(at: cluster.now) } }
        }
        cluster.run(for: .milliseconds(1500))
        #expect(cluster.look(1) { $0.machine.counters.callbacks(.repeated) } == 40)
    }
}
