import Findings
import CLI
import Client
import Testing

@Suite("the node that a backup copies")
struct BackupSourceTests {
    @Test(
        "is the nearest that has caught up, or without a leader the newest",
        arguments: [("3", [2, 3, 1]), ("null", [3, 2, 1])]
    )
    func order(leader: String, expected: [Int]) {
        let sources = (1...3).map { node in
            let own =
                #""node":\#(node),"condition":"healthy","disk":"good","applied_index":\#(node),"caught_up":\#(node > 1)"#
            let view: ClusterView? = JSON.decode(
                Array(#"{"leader":\#(leader),"term":1,"nodes":[{\#(own)}]}"#.utf8)
            )
            return BackupSource(node, view, responseTime: .milliseconds(100 * node))
        }
        #expect(BackupSource.order(sources) == expected)
    }

    @Test("shows its progress with the time left")
    func progress() {
        #expect(
            "\(TransferProgress(bytes: 5_000_000, of: 900_000_000, secondsLeft: 190))"
                == "5 of 900 MB, about 3 min left"
        )
    }
}
