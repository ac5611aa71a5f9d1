@testable import TestSupport
import Outbound
import Raft
import Replica
import Testing

extension Cluster {
    /// Node 0 leads, and all round trips are measured.
    fileprivate static func measured(
        size: Int = 3,
        configure: @escaping (inout ReplicaConfiguration) -> Void = { _ in }
    ) throws -> Cluster {
        let cluster = try Cluster(size: size) {
            ($0.timing, $0.placement) = (TimingSettings(), PlacementSettings())
            configure(&$0)
        }
        try cluster.elect(0)
        for node in 0..<size { cluster.prefer(node) }
        cluster.run(for: .seconds(5))
        return cluster
    }

    fileprivate static func withLearner() throws -> Cluster {
        try measured(size: 4) {
            $0.raft.membership = Membership(
                voters: (1...3).map { NodeID($0) },
                learners: [NodeID(4)]
            )
        }
    }

    /// The counts are of unreachable services, out of one; `nil` is a node without any.
    fileprivate func prefer(
        _ node: Int,
        carriers: Int? = 0,
        receivers: Int? = 0,
        lead: Bool = true
    ) {
        var preference = LeaderPreference()
        if let carriers { preference.carriers = .init(reached: 1 - carriers, of: 1) }
        if let receivers { preference.receivers = .init(reached: 1 - receivers, of: 1) }
        preference.isOptedOut = !lead
        with(node) { $0.setLeaderPreference(preference, at: self.now) }
    }

    fileprivate func setLatency(_ milliseconds: @escaping ([Int]) -> Int) {
        intercept = { [unowned self] from, to, message in
            latency = .milliseconds(milliseconds([from, to]))
            return message
        }
    }

    fileprivate func leads(_ nodes: [Int], within time: Duration) -> Bool {
        run(atMost: time) { nodes.contains { look($0) { $0.isCurrentLeader } == true } }
    }

    fileprivate func keepsTerm(at node: Int, seconds: Int) -> Bool {
        let before = term(node)
        run(for: .seconds(seconds))
        return term(node) == before
    }
}

@Suite("The choice of a leader")
struct LeaderChoiceTests {
    @Test("each criterion outweighs all later ones")
    func order() {
        let flaws: [(inout LeaderRanking.Voter) -> Void] = [
            { $0.health = .damaged }, { $0.preference.isStopping = true },
            { $0.preference.carriers = .init(reached: 0, of: 1) },
            { $0.preference.receivers = .init(reached: 0, of: 1) },
            { $0.preference.isOptedOut = true }, { $0.unheardVoters = 1 },
            { $0.hasSlowDisk = true }, { $0.lacksEntries = true }, { $0.latency = 1 },
        ]
        for first in flaws.indices {
            var worse = LeaderRanking.Voter(NodeID(1))
            worse.preference.carriers = .init(reached: 1, of: 1)
            worse.preference.receivers = .init(reached: 1, of: 1)
            var better = worse
            better.node = NodeID(2)
            flaws[first](&worse)
            for flaw in flaws.dropFirst(first + 1) { flaw(&better) }
            #expect(LeaderRanking([worse, better]).best() == better.node, "\(first)")
        }
    }

    @Test("a transfer without a target goes to a voter with the whole log")
    func wholeLog() throws {
        let cluster = try Cluster.measured()
        cluster.intercept = { from, _, message in
            if case .raft = message, from == 1 { nil } else { message }
        }
        try cluster.open("a", at: 0)
        cluster.with(0) { _ = $0.transferLeadership(to: nil, at: cluster.now) }
        #expect(cluster.leads([2], within: .milliseconds(100)))
    }

    @Test("the best-placed node gives way while it cannot call out, and only that long")
    func lostEgress() throws {
        let cluster = try Cluster.measured()
        cluster.setLatency { $0.contains(0) ? 10 : 40 }
        cluster.prefer(0, carriers: 1)
        #expect(cluster.leads([1, 2], within: .seconds(6)))
        #expect(cluster.keepsTerm(at: 0, seconds: 90))
        cluster.prefer(0)
        #expect(cluster.leads([0], within: .seconds(15)))
    }

    @Test(
        "a carrier that is down moves nothing, and a lost receiver does not keep calls from a node"
    )
    func serviceIsDown() throws {
        let cluster = try Cluster.measured()
        cluster.prefer(2, carriers: nil, receivers: nil, lead: false)
        cluster.prefer(0, carriers: 1)
        cluster.run(for: Reachability().maxWait + .seconds(1))
        cluster.prefer(1, carriers: 1)
        #expect(cluster.keepsTerm(at: 0, seconds: 60) && cluster.leader == 0)
        cluster.prefer(1, receivers: 1)
        #expect(cluster.leads([1], within: .seconds(6)))
    }

    @Test("a tie-breaker in the middle campaigns last, and hands over while voters are down")
    func tieBreaker() throws {
        let cluster = try Cluster.measured(size: 5)
        cluster.setLatency { $0.contains(2) ? 5 : 30 }
        cluster.prefer(2, lead: false)
        #expect(cluster.keepsTerm(at: 0, seconds: 30))
        for node in [0, 1] { cluster.crash(node) }
        #expect(!cluster.leads([2], within: .seconds(3)))
        cluster.with(try #require(cluster.leader)) {
            _ = $0.transferLeadership(to: NodeID(3), at: cluster.now)
        }
        #expect(cluster.leads([2], within: .seconds(1)))
        #expect(cluster.leads([3, 4], within: .seconds(1)))
    }

    @Test("a tie-breaker's long timeout delays no failover", arguments: [false, true])
    func longTimeout(hasLongestLog: Bool) throws {
        let cluster = try Cluster.measured {
            if $0.raft.node == NodeID(3) { $0.timing?.fixedElectionTimeout = .seconds(20) }
        }
        cluster.prefer(2, lead: false)
        if hasLongestLog { cluster.intercept = { $0 == 0 && $1 == 1 ? nil : $2 } }
        try cluster.open("a", at: 0)
        cluster.intercept = { $0 == 0 || $1 == 0 ? nil : $2 }
        #expect(cluster.leads([1], within: .milliseconds(hasLongestLog ? 1500 : 600)))
    }

    @Test("a congested node that no majority needs delays no failover", arguments: [false, true])
    func congested(isVoter: Bool) throws {
        let cluster = try isVoter ? Cluster.measured(size: 5) : Cluster.withLearner()
        cluster.setLatency { $0.contains(3) ? 1500 : 1 }
        cluster.run(for: .seconds(30))
        let old = try #require(cluster.leader)
        let delay = cluster.intercept
        cluster.intercept = { $0 == old || $1 == old ? nil : delay($0, $1, $2) }
        #expect(cluster.leads([0, 1, 2].filter { $0 != old }, within: .milliseconds(600)))
    }

    @Test("leadership crosses a cut between the regions by the tie-breaker, but only for egress")
    func cutRegions() throws {
        let cluster = try Cluster.measured()
        cluster.prefer(2, carriers: nil, receivers: nil, lead: false)
        cluster.intercept = { $0 + $1 == 1 ? nil : $2 }
        #expect(cluster.keepsTerm(at: 0, seconds: 20))
        cluster.prefer(0, carriers: 1)
        #expect(cluster.leads([1], within: .seconds(6)))
        #expect(cluster.keepsTerm(at: 1, seconds: 30))
    }

    @Test("a learner forgets a leader that has gone silent")
    func learner() throws {
        let cluster = try Cluster.withLearner()
        #expect(cluster.look(3) { $0.raft.leader == NodeID(1) } == true)
        cluster.intercept = { $1 == 3 ? nil : $2 }
        #expect(
            cluster.run(atMost: .seconds(3)) { cluster.look(3) { $0.raft.leader == nil } == true }
        )
    }

}
