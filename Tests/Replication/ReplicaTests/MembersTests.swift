@testable import TestSupport
import Journal
import Raft
import Replica
import Testing
import Verification

/// Two lists of members have majorities that share nobody: what one decides the other would not know.
@Suite("a list of members that is changed")
struct MembersTests {
    /// The list that each node is started with.
    private final class Lists {
        var byNode: [Int: [Int]] = [:]
    }

    private func cluster(size: Int, _ lists: Lists, starting: [Int]? = nil) throws -> Cluster {
        try Cluster(hasDirectories: true, size: size, starting: starting) {
            guard let list = lists.byNode[Int($0.raft.node.number)] else { return }
            $0.raft.membership = Membership(voters: list.map { NodeID(UInt32($0)) })
        }
    }

    private func conditions(_ cluster: Cluster) -> [NodeCondition?] {
        cluster.members.indices.map { node in cluster.look(node) { $0.condition } }
    }

    @Test(
        "a node of a formed cluster does not start with it, and with the old one it does",
        arguments: [
            [1, 2, 3], [1], [1, 2, 3, 4, 5, 6], [1, 2, 3, 4, 6],
        ]
    )
    func formed(_ list: [Int]) throws {
        let lists = Lists()
        let cluster = try cluster(size: 5, lists)
        try cluster.awaitLeader()
        try cluster.open("a", at: 0)
        cluster.run(for: .seconds(1))
        cluster.crash(0)
        let files = cluster.members[0].disk.files
        lists.byNode[1] = list
        let refusal = JournalError.otherMembers(
            file: IdentityFile.name,
            found: cluster.members.map(\.id),
            expected: list.map { NodeID(UInt32($0)) }
        )
        #expect(throws: refusal) { try cluster.start(0) }
        #expect("\(refusal)".contains("put the old list back"))
        #expect(cluster.members[0].disk.files == files)
        lists.byNode = [:]
        try cluster.start(0)
        cluster.run(for: .seconds(1))
        #expect(conditions(cluster).allSatisfy { $0 == .healthy })
    }

    @Test("a node that the cluster has shut out does not go on alone")
    func shutOut() throws {
        let lists = Lists()
        let cluster = try cluster(size: 3, lists)
        try cluster.awaitLeader()
        let copy = cluster.members[2].disk
        for number in 0..<5 { try cluster.open("more\(number)", at: number % 3) }
        cluster.run(for: .seconds(1))
        cluster.crash(2)
        cluster.members[2].disk = copy
        try cluster.start(2)
        cluster.run(for: .seconds(1))
        #expect(conditions(cluster)[2] == .excluded)
        cluster.crash(2)
        lists.byNode[3] = [3]
        #expect(throws: JournalError.self) { try cluster.start(2) }
    }

    @Test("nodes that do not agree on it form no cluster, and say why; once they do, it is formed")
    func forming() throws {
        let lists = Lists()
        lists.byNode = [1: [1, 2, 3], 2: [1, 2, 3], 3: [1, 2, 3, 4, 5]]
        let cluster = try cluster(size: 5, lists)
        cluster.run(for: .seconds(5))
        #expect(conditions(cluster).allSatisfy { $0 == .forming })
        for (judge, node) in [(0, 2), (2, 0), (1, 2), (2, 1)] {
            let refusal = try #require(
                cluster.refusals.first { $0.judge == judge && $0.node == node }?.refusal
            )
            guard case .otherMembers = refusal else {
                Issue.record("n\(judge + 1) refuses n\(node + 1): \(refusal)")
                continue
            }
            #expect("\(refusal)".contains("give all nodes the same list"))
        }
        // The third one was right. None of them has promised anything.
        lists.byNode = [:]
        for node in 0..<2 {
            cluster.crash(node)
            try cluster.start(node)
        }
        try cluster.awaitLeader()
        cluster.run(for: .seconds(1))
        #expect(conditions(cluster).allSatisfy { $0 == .healthy })
    }

    @Test(
        "an emptied node with it is refused for it, and cannot be let in before it has the right one"
    )
    func emptied() throws {
        let lists = Lists()
        let cluster = try cluster(size: 3, lists)
        try cluster.awaitLeader()
        cluster.run(for: .seconds(1))
        cluster.crash(2)
        cluster.members[2].disk = MemoryDisk()
        lists.byNode[3] = [2, 3]
        try cluster.start(2)
        cluster.run(for: .seconds(1))
        guard case .otherMembers? = cluster.refusals.first(where: { $0.judge == 1 })?.refusal else {
            Issue.record("\(cluster.refusals)")
            return
        }
        #expect(conditions(cluster)[2] == .forming)
        #expect(cluster.look(1) { $0.knock(of: NodeID(3)) } == .some(nil))
        lists.byNode = [:]
        cluster.crash(2)
        try cluster.start(2)
        cluster.run(for: .seconds(1))
        #expect(conditions(cluster)[2] == .excluded)
        #expect(cluster.look(1) { $0.knock(of: NodeID(3)) } != .some(nil))
    }
}
