@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing
import Text
import Verification

@Suite("the log of a cluster without log_days")
struct ErasedLogTests {
    /// Lets days pass, which an operator confirms.
    private func pass(days: UInt64, in cluster: VirtualCluster) throws {
        try cluster.restart(afterSeconds: days * 86_400)
        try eventually("the date is confirmed", on: cluster.clock) {
            let now = RFC3339.string(milliseconds: cluster.replicas.wall(0).milliseconds)
            let token = cluster.document.tokens.operate
            return try cluster.send("POST", "/v1/cluster/clock?now=\(now)", at: 1, token: token)
                .status == 200
        }
        cluster.replicas.run(for: .seconds(5))
    }

    @Test(
        "is kept for 19 days if it has ever erased somebody, and otherwise for the retention time",
        arguments: [false, true]
    )
    func kept(erases: Bool) throws {
        try withCluster(nodes: 1) { cluster in
            let subject = "ann@example.com"
            try cluster.begin("va_1", #""subject":"\#(subject)","#)
            try cluster.cancel("va_1")
            #expect(try cluster.erase(erases ? "attempts/va_1" : "subjects/mistyped").status == 200)
            var isInLog: Bool {
                cluster.replicas.members[0].disk.files.contains {
                    $0.key.hasPrefix("log-") && $0.value.contains(subject.utf8)
                }
            }
            for _ in 0..<9 { try pass(days: 2, in: cluster) }
            #expect(isInLog)
            for _ in 0..<2 { try pass(days: 2, in: cluster) }
            #expect(isInLog != erases)
        }
    }
}
