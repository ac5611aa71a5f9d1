@testable import TestSupport
import Journal
import Raft
import Replica
import Testing
import Verification

extension Cluster {
    /// What lets a node in with the directory that another one refused.
    func readmission(of node: Int, by other: Int) throws -> Command {
        let id = members[node].id
        let knock = look(other) { $0.knock(of: id) } ?? nil
        let directory = try #require(knock, "n\(other + 1) has refused nobody")
        return .readmit(
            Readmission(
                node: id.number,
                high: directory.high,
                low: directory.low,
                replaces: look(other) { $0.directory(of: id) }?
                    .map { .init(high: $0.high, low: $0.low) },
                request: RequestID(node: 0, incarnation: 0, sequence: 0)
            )
        )
    }
}

/// Until all have heard of it there are two directories of one node, and majorities with either.
@Suite("a directory whose place another one takes")
struct ReadmissionTests {
    private func formed() throws -> Cluster {
        let cluster = try Cluster(hasDirectories: true)
        try cluster.elect(0)
        try cluster.open("a", at: 0)
        cluster.run(for: .seconds(1))
        return cluster
    }

    @Test("elects nobody with a node that has the entry, and has not heard that it is committed")
    func comesBack() throws {
        let cluster = try formed()
        cluster.crash(2)
        let former = cluster.members[2].disk
        cluster.members[2].disk = MemoryDisk()
        try cluster.start(2)
        cluster.run(for: .seconds(1))
        // The second node gets the entry, and then hears of nothing any more.
        cluster.cannotConnect = [(1, 2)]
        var isTold = false
        cluster.intercept = { from, to, message in
            guard to == 1 else { return message }
            if isTold { return nil }
            guard case .raft(let raft) = message, case .appendEntries(let append) = raft.body else {
                return message
            }
            isTold = append.entries.contains { Command.readmission(in: $0.payload) != nil }
            return message
        }
        let command = try cluster.readmission(of: 2, by: 0)
        #expect(try cluster.perform(command, at: 0) == .noted)
        #expect(isTold)
        cluster.run(for: .milliseconds(200))
        cluster.connect(2, 0)
        cluster.run(for: .seconds(1))
        #expect(cluster.look(2) { $0.condition } == .healthy)
        try cluster.open("b", at: 0)
        #expect(cluster.view("b", at: 1) == nil)

        // Both who have the attempt are gone, and the directory of before is there again.
        cluster.crash(0)
        cluster.crash(2)
        cluster.cannotConnect = []
        cluster.intercept = { $2 }
        cluster.members[2].disk = former
        try cluster.start(2)
        cluster.run(for: .seconds(10))
        #expect(cluster.leader == nil)
        let refusal = cluster.refusals.last { $0.judge == 1 }?.refusal
        guard case .beingReplaced? = refusal else {
            Issue.record("n2 lets it in: \(String(describing: refusal))")
            return
        }
        // A restart forgets nothing of it.
        cluster.crash(1)
        try cluster.start(1)
        cluster.run(for: .seconds(10))
        #expect(cluster.leader == nil)

        try cluster.start(0)
        try cluster.awaitLeader(knownTo: [0, 1])
        cluster.run(for: .seconds(1))
        #expect(cluster.view("b", at: 1) != nil)
    }

    @Test("has no say in it")
    func isThere() throws {
        let cluster = try formed()
        // Somebody starts an empty directory as the third node, beside the one that is well.
        var greeting = try #require(cluster.look(2) { $0.greeting } ?? nil)
        greeting.directory.low = 77
        let refusal = cluster.with(0) {
            $0.refusal(of: greeting, from: NodeID(3), run: 99, isRunning: true, at: cluster.now)
        }
        #expect((refusal ?? nil) != nil)
        let command = try cluster.readmission(of: 2, by: 0)
        cluster.cutOff(1)
        let context = try cluster.submit(command, at: 0)
        cluster.run(for: .seconds(3))
        #expect(cluster.completions[context] == nil)
        #expect(cluster.look(0) { $0.directory(of: NodeID(3)) } != greeting.directory)
        // Otherwise the second and third node could elect a leader that lacks the uncommitted entry.
        cluster.heal()
        cluster.cutOff(2)
        cluster.run(for: .seconds(5))
        cluster.heal()
        cluster.connect(0, 2)
        for node in 0..<2 {
            #expect(cluster.look(node) { $0.directory(of: NodeID(3)) } == greeting.directory)
        }
        #expect(cluster.look(2) { $0.condition } == .excluded)
        try cluster.open("b", at: 0)
    }

    @Test("counts again if the entry is lost")
    func staysAfterAll() throws {
        let cluster = try formed()
        var greeting = try #require(cluster.look(2) { $0.greeting } ?? nil)
        greeting.directory.low = 77
        _ = cluster.with(0) {
            $0.refusal(of: greeting, from: NodeID(3), run: 99, isRunning: true, at: cluster.now)
        }
        let command = try cluster.readmission(of: 2, by: 0)
        // Only the leader ever has it, and dies with the request.
        cluster.cutOff(0)
        _ = try cluster.submit(command, at: 0)
        cluster.run(for: .milliseconds(100))
        cluster.crash(0)
        cluster.heal()
        try cluster.elect(1)
        try cluster.open("b", at: 1)
        try cluster.start(0)
        cluster.run(for: .seconds(3))
        // The one who had refused it meanwhile takes it again.
        cluster.connect(0, 2)
        cluster.crash(1)
        try cluster.awaitLeader(knownTo: [0, 2])
        #expect(cluster.look(2) { $0.condition } == .healthy)
        try cluster.open("c", at: 2)
    }
}
