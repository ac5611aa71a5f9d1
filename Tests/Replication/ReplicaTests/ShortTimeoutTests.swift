@testable import TestSupport
import Raft
import Replica
import Testing
import Verification

@Suite("An election timeout below the round trip")
struct ShortTimeoutTests {
    enum Setting: CaseIterable { case bothTimers, timeout, upperBound }

    private func regions(_ setting: Setting, _ milliseconds: Int) throws -> Cluster {
        let timeout = Duration.milliseconds(milliseconds)
        let cluster = try Cluster(starting: []) {
            $0.raft.electionTimeout = timeout
            $0.raft.heartbeatInterval = timeout / 3
            var timing = TimingSettings()
            switch setting {
            case .bothTimers: return
            case .timeout: timing.fixedElectionTimeout = timeout
            case .upperBound: (timing.least, timing.most) = (timeout, timeout)
            }
            $0.timing = timing
        }
        cluster.latency = .milliseconds(110)
        for node in 0..<3 { try cluster.start(node) }
        return cluster
    }

    @Test("elects, keeps, moves and replaces a leader", arguments: Setting.allCases, [20, 150])
    func elects(setting: Setting, milliseconds: Int) throws {
        let cluster = try regions(setting, milliseconds)
        let first = try cluster.awaitLeader()
        let term = cluster.look(first) { $0.raft.currentTerm }
        cluster.run(for: .seconds(10))
        #expect(cluster.leader == first && cluster.look(first) { $0.raft.currentTerm } == term)
        let second = (first + 1) % 3
        try cluster.elect(second)
        cluster.crash(second)
        try cluster.awaitLeader(otherThan: second)
        try cluster.perform(Example.open("a"), at: first)
    }

    @Test("settles soon after the round trip has grown", arguments: Setting.allCases)
    func slowerRoute(setting: Setting) throws {
        let cluster = try regions(setting, 150)
        cluster.latency = .milliseconds(1)
        cluster.run(for: .seconds(15))
        cluster.latency = .milliseconds(110)
        cluster.crash(try cluster.awaitLeader())
        cluster.run(for: .seconds(7))
        let leader = try #require(cluster.leader)
        let term = cluster.look(leader) { $0.raft.currentTerm }
        cluster.run(for: .seconds(5))
        #expect(cluster.leader == leader && cluster.look(leader) { $0.raft.currentTerm } == term)
    }

    @Test("elects a leader although one round trip is unknown", arguments: Setting.allCases)
    func oneNodeDown(setting: Setting) throws {
        let cluster = try regions(setting, 100)
        try cluster.restart(only: [0, 1])
        try cluster.perform(Example.open("a"), at: cluster.awaitLeader())
    }
}
