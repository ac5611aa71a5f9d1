@testable import TestSupport
import Journal
import Raft
import Replica
import Store
import Testing
import Verification

@Suite("A state that is built anew because an operator says so")
struct RebuildTests {
    /// Nodes that make a checkpoint after each entry, with some decided attempts.
    private func cluster(size: Int = 3, caches: Bool = true) throws -> Cluster {
        let cluster = try Cluster(size: size) {
            $0.digestInterval = .milliseconds(500)
            $0.state.checkpointBytes = 1
            if !caches { $0.raft.maxCachedBytes = 0 }
        }
        try cluster.elect(0)
        for i in 0..<4 {
            try cluster.open("a\(i)", at: 0)
            try cluster.perform(.callback(Example.callback("a\(i)", .answered, key: "k")), at: 0)
        }
        cluster.run(for: .seconds(3))
        for node in 0..<size { #expect(cluster.look(node) { $0.checkpoint != nil } == true) }
        return cluster
    }

    private func rebuild(_ node: Int, _ cluster: Cluster) -> RebuildAnswer? {
        cluster.with(node) { $0.rebuild(at: cluster.now) }
    }

    private func areAllServing(_ cluster: Cluster) -> Bool {
        cluster.members.indices.allSatisfy { node in
            cluster.look(node) { $0.condition } == .healthy
        }
    }

    @Test("is refused by a node that is alone: it goes on with what it has")
    func alone() throws {
        let cluster = try cluster(size: 1)
        #expect(rebuild(0, cluster) == .refused(.isAlone))
        #expect(areAllServing(cluster))
        try cluster.open("b", at: 0)
    }

    @Test("is refused while another node builds its own anew: one after the other can")
    func oneAtATime() throws {
        let cluster = try cluster()
        #expect(rebuild(0, cluster) == .begun)
        // Long before the next ping.
        cluster.run(for: .milliseconds(10))
        for node in 1..<3 {
            #expect(rebuild(node, cluster) == .refused(.isNeeded(serving: 1, needed: 2)))
        }
        #expect(rebuild(0, cluster) == .underWay)
        #expect(cluster.run(atMost: .seconds(20)) { areAllServing(cluster) })
        // They tell each other with their pings.
        cluster.run(for: .seconds(1))
        #expect(rebuild(1, cluster) == .begun)
        #expect(cluster.run(atMost: .seconds(20)) { areAllServing(cluster) })
        try cluster.open("b", at: 1)
        cluster.expectEqualStates()
    }

    @Test("by all nodes at the same moment ends with what they had")
    func allAtOnce() throws {
        let cluster = try cluster()
        for node in 0..<3 { #expect(rebuild(node, cluster) == .begun) }
        #expect(cluster.run(atMost: .seconds(15)) { areAllServing(cluster) })
        try cluster.awaitLeader()
        try cluster.open("b", at: 1)
        cluster.expectEqualStates()
    }

    /// What differs between what a node keeps as evidence and the present state on a disk.
    private func differences(_ node: Int, _ cluster: Cluster, from other: Int) throws
        -> StateComparison
    {
        var present = cluster.members[other].disk
        var kept = try #require(try KeptStateView(of: cluster.members[node].disk))
        #expect(try StateInspection(&kept).damage.isEmpty)
        return try StateComparison(&kept, &present)
    }

    @Test("leaves the one that differed to be looked at, however long the node goes on")
    func evidence() throws {
        let cluster = try cluster()
        var callback = Example.callback("a2", .outcome, key: "lost")
        callback.outcome = .verified
        try cluster.perform(.callback(callback), at: 0)
        let lost = try #require(cluster.look(0) { $0.appliedIndex.number })
        cluster.run(for: .milliseconds(50))
        cluster.missLast(2) { if case .callback = $0 { true } else { false } }
        try cluster.open("b", at: 0)
        let isKept = cluster.run(atMost: .seconds(5)) {
            cluster.notices.contains {
                if case .digest(.evidenceKept) = $0.notice { $0.node == 2 } else { false }
            }
        }
        try #require(isKept)
        #expect(cluster.look(2) { $0.condition } == .quarantined)
        #expect(rebuild(2, cluster) == .begun)
        #expect(cluster.run(atMost: .seconds(20)) { areAllServing(cluster) })
        // It goes on, merges and starts again.
        for i in 0..<12 { try cluster.open("c\(i)", at: 2) }
        cluster.run(for: .seconds(20))
        cluster.crash(2)
        try cluster.start(2)
        cluster.run(for: .seconds(2))
        for other in [0, 2] {
            let found = try differences(2, cluster, from: other)
            #expect(found.count == 1 && found.attempts >= 4)
            let difference = try #require(found.differences.first)
            #expect(difference.attempt == Example.id("a2"))
            #expect(difference.from.number == lost)
            #expect(difference.one?.state == .open && difference.other?.state == .verified)
        }
    }

    @Test("waits for what differed to be kept, also where the power goes first", arguments: 1...12)
    func evidenceBeforePowerCut(milliseconds: Int) throws {
        let cluster = try cluster()
        var callback = Example.callback("a2", .outcome, key: "lost")
        callback.outcome = .verified
        try cluster.perform(.callback(callback), at: 0)
        cluster.run(for: .milliseconds(50))
        cluster.missLast(2) { if case .callback = $0 { true } else { false } }
        try cluster.open("b", at: 0)
        try #require(
            cluster.run(atMost: .seconds(5)) { cluster.look(2) { $0.condition } == .quarantined }
        )
        func isKept() -> Bool {
            cluster.notices.contains {
                if case .digest(.evidenceKept) = $0.notice { $0.node == 2 } else { false }
            }
        }
        #expect(rebuild(2, cluster) == .begun)
        cluster.run(for: .milliseconds(milliseconds))
        cluster.crash(2)
        try cluster.start(2)
        #expect(cluster.run(atMost: .seconds(10)) { isKept() })
        #expect(try differences(2, cluster, from: 0).count == 1)
    }

    @Test("lets no memory be filled meanwhile, however long it takes")
    func memory() throws {
        let cluster = try cluster(caches: false)
        cluster.intercept = { _, to, message in
            if to == 2, case .pull = message { nil } else { message }
        }
        #expect(rebuild(2, cluster) == .begun)
        let applied = cluster.look(2) { $0.appliedIndex }
        for i in 0..<20 { try cluster.open("c\(i)", at: 0) }
        cluster.run(for: .milliseconds(100))
        #expect(cluster.look(2) { $0.appliedIndex } == applied)
        #expect(cluster.look(2) { $0.raft.cachedBytes } ?? .max < 1000)
        cluster.intercept = { $2 }
        #expect(cluster.run(atMost: .seconds(20)) { areAllServing(cluster) })
        cluster.expectEqualStates()
    }

    @Test("is not given up while the others are out of reach: what was wrong does not come back")
    func outOfReach() throws {
        let cluster = try cluster()
        #expect(rebuild(2, cluster) == .begun)
        cluster.cutOff(2)
        cluster.run(for: .seconds(30))
        #expect(cluster.look(2) { $0.condition } == .rebuilding)
        cluster.heal()
        #expect(cluster.run(atMost: .seconds(20)) { areAllServing(cluster) })
        cluster.expectEqualStates()
    }

    @Test("is not forgotten by a node that loses its power before it has another one")
    func powerCut() throws {
        let cluster = try cluster()
        cluster.intercept = { _, to, message in
            if to == 2, case .pull = message { nil } else { message }
        }
        #expect(rebuild(2, cluster) == .begun)
        cluster.run(for: .milliseconds(100))
        for _ in 0..<2 {
            cluster.crash(2)
            try cluster.start(2)
            cluster.run(for: .seconds(1))
            #expect(cluster.look(2) { $0.condition } == .rebuilding)
        }
        cluster.intercept = { $2 }
        #expect(cluster.run(atMost: .seconds(20)) { areAllServing(cluster) })
        #expect(cluster.notices.contains { $0.node == 2 && $0.notice.isInstall })
        // And that is over.
        cluster.crash(2)
        try cluster.start(2)
        #expect(cluster.look(2) { $0.condition } == .healthy)
        cluster.expectEqualStates()
    }

    @Test("by all nodes, which then all lose their power, ends with states, too")
    func allWithoutPower() throws {
        let cluster = try cluster()
        for node in 0..<3 { #expect(rebuild(node, cluster) == .begun) }
        cluster.run(for: .milliseconds(100))
        for node in 0..<3 { cluster.crash(node) }
        for node in 0..<3 { try cluster.start(node) }
        #expect(cluster.run(atMost: .seconds(30)) { areAllServing(cluster) })
        try cluster.awaitLeader()
        try cluster.open("b", at: 1)
        cluster.expectEqualStates()
    }

    @Test("begins by itself once too much has changed to stay in memory")
    func withoutBeingAsked() throws {
        let cluster = try Cluster {
            $0.digestInterval = .milliseconds(500)
            $0.state.quarantinedAttempts = 20
        }
        try cluster.elect(0)
        for i in 0..<4 { try cluster.open("a\(i)", at: 0) }
        cluster.run(for: .milliseconds(50))
        cluster.missLastOpen(2)
        try cluster.open("b", at: 0)
        cluster.run(for: .seconds(30))
        #expect(cluster.look(2) { $0.condition } == .quarantined, "it waits for an operator")
        for i in 0..<20 { try cluster.open("c\(i)", at: 0) }
        #expect(cluster.run(atMost: .seconds(20)) { areAllServing(cluster) })
        cluster.expectEqualStates()
    }

    @Test("also where there was no checkpoint yet")
    func evidenceWithoutCheckpoint() throws {
        let cluster = try Cluster { $0.digestInterval = .milliseconds(500) }
        try cluster.elect(0)
        for i in 0..<4 { try cluster.open("a\(i)", at: 0) }
        cluster.run(for: .milliseconds(50))
        cluster.missLastOpen(2)
        try cluster.open("b", at: 0)
        let isFound = cluster.run(atMost: .seconds(5)) {
            cluster.look(2) { $0.condition } == .quarantined
        }
        try #require(isFound)
        // Before any of it is on the disk.
        #expect(rebuild(2, cluster) == .begun)
        #expect(cluster.run(atMost: .seconds(10)) { areAllServing(cluster) })
        #expect(cluster.look(2) { $0.checkpoint } == .some(nil))
        var kept = try #require(try KeptStateView(of: cluster.members[2].disk))
        let state = try StateInspection(&kept)
        // The last of them is missing, and "b" came since.
        #expect(state.damage.isEmpty && state.attempts == 4)
    }
}

extension Notice {
    fileprivate var isInstall: Bool { if case .installed = self { true } else { false } }
}
