import CLI
import Client
import FoundationEssentials
import Testing

@Suite("status --can-stop")
struct StopCheckTests {
    /// Node 1 leads, and `own` has what a node says of itself, if that is unusual.
    private func reasons(
        stopping node: Int,
        of count: Int = 3,
        down: Set<Int> = [],
        refusingToken: Set<Int> = [],
        learners: Set<Int> = [],
        cut: [Set<Int>] = [],
        own: [Int: String] = [:]
    ) throws -> [String] {
        let listed = (1...count).map {
            ClusterFile.Node(
                node: $0,
                region: "r\($0)",
                http: "",
                public: "",
                peer: "",
                pid: nil,
                data: ""
            )
        }
        let answers = try (1...count).filter { !down.contains($0) }.map { observer in
            let rows = (1...count).map { other in
                let isHeard = !down.contains(other) && !cut.contains([observer, other])
                let state = own[other] ?? #""condition":"healthy","caught_up":true"#
                let role = learners.contains(other) ? "learner" : "follower"
                return
                    #"{"node":\#(other),"role":"\#(role)","commit_index":9,"reachable":\#(isHeard),\#(state)}"#
            }
            let text = #"{"leader":1,"term":1,"nodes":[\#(rows.joined(separator: ","))]}"#
            return (observer, try JSONDecoder().decode(ClusterView.self, from: Data(text.utf8)))
        }
        return ClusterSummary(
            listed,
            answers: answers.filter { !refusingToken.contains($0.0) },
            failures: [:],
            refusingToken: refusingToken
        ).reasonsNotToStop(node)
    }

    @Test("allows any node of a healthy cluster, and the faulty node itself")
    func allowed() throws {
        #expect(try reasons(stopping: 1).isEmpty)
        #expect(try reasons(stopping: 3, down: [3]).isEmpty)
        #expect(try reasons(stopping: 2, cut: [[2, 3]]).isEmpty)
        #expect(try reasons(stopping: 1, of: 5, down: [5]).isEmpty)
        #expect(try reasons(stopping: 1, of: 5, cut: [[2, 3]]).isEmpty)
        #expect(try reasons(stopping: 2, of: 2, learners: [2]).isEmpty)
    }

    @Test("names what the others lack")
    func refused() throws {
        #expect(try reasons(stopping: 2, down: [3]) == ["node 3 does not respond"])
        #expect(try reasons(stopping: 2, down: [1]) == ["the leader, node 1, does not respond"])
        #expect(
            try reasons(stopping: 1, cut: [[2, 3]]) == ["the link between nodes 2 and 3 is broken"]
        )
        #expect(
            try reasons(
                stopping: 1,
                own: [2: #""caught_up":false"#, 3: #""condition":"repairing""#]
            )
                == ["node 2 has not caught up", "node 3 is repairing"]
        )
        #expect(try reasons(stopping: 1, learners: [3]) == ["a majority needs 2 of the 2 voters"])
    }

    @Test("tells a refused token from a node that is down")
    func refusedToken() throws {
        let refusal = "refuses tokens.read of the cluster file"
        #expect(try reasons(stopping: 2, refusingToken: [3]) == ["node 3 \(refusal)"])
        #expect(try reasons(stopping: 2, refusingToken: [1]) == ["the leader, node 1, \(refusal)"])
        #expect(
            try reasons(stopping: 1, down: [2], refusingToken: [3])
                == ["node 2 does not respond", "node 3 \(refusal)"]
        )
    }

}
