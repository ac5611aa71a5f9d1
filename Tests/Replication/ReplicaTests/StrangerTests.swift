@testable import TestSupport
import Journal
import Raft
import Replica
import Testing

@Suite("a stranger that says it is a member")
struct StrangerTests {
    enum Stranger: CaseIterable {
        case hasAnotherKey
        case hasAnotherDirectory
        case hasOtherPeers
    }

    /// Nodes 1 and 2 refuse a process that greets them as node 3, while node 3 is well.
    ///
    /// With `isHeard` false node 3 was silent just then.
    @Test(
        "is refused, and the member itself counts as before",
        arguments: Stranger.allCases,
        [true, false]
    )
    func refused(_ stranger: Stranger, isHeard: Bool) throws {
        let cluster = try Cluster(hasDirectories: true)
        try cluster.awaitLeader()
        try cluster.open("a", at: 0)
        cluster.run(for: .seconds(1))
        var greeting = try #require(cluster.look(2) { $0.greeting } ?? nil)
        switch stranger {
        case .hasAnotherKey: greeting.digestKeyMark = 9
        case .hasAnotherDirectory:
            greeting.directory = DirectoryID(high: 7, low: 7)
            greeting.isFormed = false
        case .hasOtherPeers: greeting.members.removeFirst()
        }
        for judge in 0...1 {
            let refusal = cluster.with(judge) {
                $0.refusal(
                    of: greeting,
                    from: NodeID(3),
                    run: 999_999,
                    isRunning: isHeard,
                    at: cluster.now
                )
            }
            #expect((refusal ?? nil) != nil, "n\(judge + 1) lets it in")
        }
        cluster.run(for: .seconds(1))
        for judge in 0...1 {
            let states = try #require(cluster.look(judge) { $0.peerStates })
            // A node that was silent has to greet anew, for which its old link has to go.
            #expect(states.first { $0.node == NodeID(3) }?.isConnected == isHeard)
            if !isHeard { cluster.connect(judge, 2) }
        }
        cluster.run(for: .seconds(10))
        // With one of the others gone, the member is needed for a majority.
        cluster.crash(1)
        cluster.run(for: .seconds(10))
        #expect(cluster.leader != nil)
    }
}
