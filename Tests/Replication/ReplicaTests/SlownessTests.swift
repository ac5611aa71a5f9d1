@testable import TestSupport
import Raft
import Replica
import Testing
import Verification

@Suite("Slow nodes and links")
struct SlownessTests {
    private func cluster(size: Int = 3) throws -> Cluster {
        let cluster = try Cluster(hasDirectories: true, size: size) {
            ($0.timing, $0.placement) = (TimingSettings(), PlacementSettings())
            $0.requestHold = .seconds(60)
        }
        try cluster.elect(0)
        cluster.run(for: .seconds(5))
        return cluster
    }

    @Test(
        "one term replaces a leader, whichever disks are slow",
        arguments: [[1], [2], [1, 2]],
        [300, 1500, 3000]
    )
    func failover(slow: [Int], milliseconds: Int) throws {
        let cluster = try cluster()
        let term = cluster.term(0)
        for node in slow { cluster.members[node].syncTime = .milliseconds(milliseconds) }
        cluster.crash(0)
        for number in 0..<5 {
            let context = try cluster.submit(
                Example.open("a\(number)"),
                definition: Example.flow,
                at: 1
            )
            cluster.run(atMost: .milliseconds(12 * milliseconds)) {
                cluster.completions[context] != nil
            }
            _ = try cluster.applied(context)
        }
        #expect(cluster.term(1) == term.next)
    }

    @Test(
        "peers learn of a slow disk and of its recovery, and a transfer avoids it",
        arguments: [1, 2]
    )
    func slowDiskIsKnown(slow: Int) throws {
        let cluster = try cluster()
        func slowPeers(after prefix: String) throws -> [Int]? {
            for number in 0..<2 { #expect(try cluster.decides("\(prefix)\(number)", at: 0)) }
            return cluster.look(0) {
                $0.peerStates.filter { $0.vitals?.isDiskSlow == true }.map {
                    Int($0.node.number) - 1
                }
            }
        }
        cluster.members[slow].syncTime = .milliseconds(300)
        #expect(try slowPeers(after: "a") == [slow])
        cluster.with(0) { _ = $0.transferLeadership(to: nil, at: cluster.now) }
        #expect(try cluster.awaitLeader(otherThan: 0) == 3 - slow)
        cluster.members[slow].syncTime = .zero
        #expect(try slowPeers(after: "b") == [])
    }

    @Test(
        "the election timeout outlasts a starved voter's pauses only if the other has a slow disk",
        arguments: [false, true]
    )
    func starvedVoter(isDiskSlow: Bool) throws {
        let cluster = try cluster()
        let pause: UInt64 = 600_000_000
        if isDiskSlow { cluster.members[1].syncTime = .milliseconds(300) }
        cluster.intercept = { from, _, message in
            let wait = from == 2 ? pause - cluster.now.nanoseconds % pause : 0
            cluster.latency = .milliseconds(5) + .nanoseconds(wait)
            return message
        }
        for number in 0..<10 {
            try cluster.open("a\(number)", at: 0)
            cluster.run(for: .seconds(1))
        }
        let timeout = try #require(cluster.look(0) { $0.raft.timing.electionTimeout })
        #expect((timeout > pause) == isDiskSlow)
    }

    @Test(
        "only the wait for votes covers their syncs, and only if every majority has a slow disk",
        arguments: [[1], [1, 2]]
    )
    func voteTimeout(slow: [Int]) throws {
        let cluster = try cluster()
        let before = try #require(cluster.look(0) { $0.raft.timing })
        for node in slow { cluster.members[node].syncTime = .milliseconds(700) }
        for number in 0..<10 {
            try cluster.open("a\(number)", at: 0)
            cluster.run(for: .seconds(1))
        }
        let timing = try #require(cluster.look(0) { $0.raft.timing })
        #expect((timing.voteTimeout > 1_400_000_000) == (slow.count == 2))
        // The reply time also says how soon a node without a majority moves its calls.
        #expect(timing.replyTimeout == before.replyTimeout)
    }

    @Test("a minority does not wait for its slow disks")
    func slowMinority() throws {
        let cluster = try cluster(size: 5)
        for node in 1...3 { cluster.members[node].syncTime = .milliseconds(700) }
        for number in 0..<10 {
            try cluster.open("a\(number)", at: 0)
            cluster.run(for: .seconds(1))
        }
        #expect(cluster.look(0) { $0.raft.timing.voteSyncs > 0 } == true)
        for node in 2...4 { cluster.crash(node) }
        #expect(cluster.run(atMost: .seconds(2)) { cluster.look(0) { $0.raft.role } != .leader })
    }

    @Test(
        "a stalled node that a majority needs takes part in elections until its disk hangs",
        arguments: [false, true]
    )
    func stalledVoter(isNeeded: Bool) throws {
        let cluster = try cluster()
        if isNeeded { cluster.crash(2) }
        cluster.members[1].syncTime = .seconds(60)
        _ = try cluster.submit(Example.open("a"), definition: Example.flow, at: 0)
        cluster.run(for: .seconds(5))
        #expect(cluster.look(1) { $0.isLogStalled } == true)
        #expect(cluster.look(1) { $0.raft.isDiskStuck } == !isNeeded)
        cluster.run(for: .seconds(6))
        #expect(cluster.look(1) { $0.raft.isDiskStuck } == true)
    }

    @Test("a restarted node is never caught up before it has the leader's entries")
    func restart() throws {
        let cluster = try cluster()
        cluster.crash(2)
        try cluster.open("a", at: 0)
        // Without its replies, the leader never learns where its log ends.
        cluster.intercept = { from, to, message in
            guard case .raft(let raft) = message else { return message }
            if case .appendEntries(let append) = raft.body, to == 2, !append.entries.isEmpty {
                return nil
            }
            return from == 2 ? nil : message
        }
        try cluster.start(2)
        func lag() -> ReplicationLag? { cluster.look(2) { $0.lag(at: cluster.now) } }
        #expect(cluster.run(atMost: .seconds(1)) { lag() != .unknown })
        #expect(!cluster.run(atMost: .seconds(12)) { lag() != .behind })
        #expect(cluster.look(1) { $0.peerStates.last?.vitals?.isCaughtUp } == false)
        cluster.intercept = { $2 }
        #expect(cluster.run(atMost: .seconds(1)) { lag() == .caughtUp })
        #expect(cluster.view("a", at: 2) != nil)
    }

    @Test("no node counts as behind during a failover, or without a majority")
    func outage() throws {
        let cluster = try cluster()
        func isBehind() -> Bool {
            (0..<3).contains { cluster.look($0) { $0.lag(at: cluster.now) } == .behind }
        }
        for node in [0, 1] {
            cluster.crash(node)
            #expect(!cluster.run(atMost: .seconds(10), until: isBehind))
        }
    }

    @Test("a node that no longer hears its leader does not count as behind")
    func silentLeader() throws {
        let cluster = try Cluster { $0.raft.electionTimeout = .seconds(5) }
        cluster.run(for: .seconds(20))
        let follower = (try #require(cluster.leader) + 1) % 3
        cluster.cutOff(follower)
        let isBehind = cluster.run(atMost: .seconds(10)) {
            cluster.look(follower) { $0.lag(at: cluster.now) } == .behind
        }
        #expect(!isBehind)
    }

    @Test("a follower whose link to each leader is congested moves leadership once at most")
    func congestion() throws {
        let cluster = try cluster()
        let term = cluster.term(0)
        cluster.intercept = { from, to, message in
            let isSilent = cluster.now.nanoseconds / 100_000_000 % 15 > 1
            return to == 2 && from == cluster.leader && isSilent ? nil : message
        }
        cluster.run(for: .seconds(90))
        #expect(cluster.term(0) <= term.next)
    }

    @Test("late reports about a dead follower do not move leadership")
    func lateReports() throws {
        let cluster = try cluster()
        let term = cluster.term(0)
        cluster.crash(2)
        // In steps, so that no silence reaches the election timeout.
        for milliseconds in [100, 200, 300] {
            cluster.latency = .milliseconds(milliseconds)
            cluster.run(for: .milliseconds(400))
        }
        cluster.run(for: .seconds(5))
        #expect(cluster.term(0) == term)
    }

    @Test("a leader that is always overloaded still gives a follower its snapshot")
    func snapshotUnderOverload() throws {
        let cluster = try Cluster {
            $0.state.checkpointBytes = 2000
            $0.keepLittleLog()
            $0.digestInterval = .seconds(10)
            $0.raft.maxUncommittedBytes = 1
        }
        try cluster.elect(0)
        cluster.crash(2)
        // An odd time, so that no commit coincides with the periodic tasks.
        cluster.members[1].syncTime = .nanoseconds(40_123_457)
        for number in 0..<1000 {
            if number == 300 { try cluster.start(2) }
            _ = try cluster.submit(Example.open("a\(number)"), definition: Example.flow, at: 0)
            cluster.run(for: .milliseconds(10))
            try #require(cluster.look(0) { $0.raft.proposalRefusal } == .overloaded)
            if cluster.notices.contains(where: {
                if case .installed = $0.notice { true } else { false }
            }) {
                return
            }
        }
        Issue.record("the follower got no snapshot")
    }
}
