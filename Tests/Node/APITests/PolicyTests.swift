@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing

@Suite("decisions of the request path that no single feature owns")
struct PolicyTests {
    @Test("a call moves to no node that lacks a majority too")
    func unreadyPeer() throws {
        try withCluster(timers: "request_hold_ms: 600") { cluster in
            try cluster.begin("va_1")
            let phone = Phone(cluster, "va_1")
            try phone.post()
            for node in 0..<3 { cluster.replicas.cutOff(node) }
            // Until the leader notices the cut, it is ready.
            cluster.replicas.run(for: .seconds(1))
            try phone.press(VirtualCluster.digits)
            for _ in 0..<10 { #expect(try phone.follow().isHold && phone.node == 1) }
            cluster.replicas.heal()
            try eventually("the call passes", on: cluster.clock) { try phone.follow().passes }
        }
    }

    @Test("an error at the fallback URL is an apology, since the platform has nowhere else to go")
    func apology() throws {
        try withCluster(nodes: 1) { cluster in
            let failure = ["ErrorCode": "11200", "ErrorUrl": Phone.verifiedTarget]
            let response = try Phone(cluster, "unknown").post("", failure)
            #expect(response.status == 200 && response.text.contains("try again later"))
        }
    }

    @Test(
        "fraud keys without # at a node that is cut off are asked for again where the call moves to",
        arguments: [false, true]
    )
    func loneKeyInMovedCall(hangsUp: Bool) throws {
        try withCluster { cluster in
            try cluster.replicas.elect(1)
            try cluster.begin(
                "va_1",
                flow: "transfer",
                #""variables":{"amount":"5 EUR","payee":"Shop"},"#
            )
            let phone = Phone(cluster, "va_1")
            try phone.post()
            cluster.replicas.cutOff(0)
            cluster.replicas.run(for: .seconds(5))
            let hold = try phone.post("?step=1", ["Digits": "99", "FinishedOnKey": ""])
            let url = try #require(hold.redirect)
            let next = try #require(cluster.document.nodes.first { url.hasPrefix($0.public) })
            try #require(next.node != 1)
            if !hangsUp {
                let answer = try Phone(cluster, "va_1", at: next.node).post(Phone.query(of: url))
                #expect(answer.text.contains("<Gather"), "\(answer.text)")
            }
            cluster.replicas.heal()
            cluster.replicas.run(for: .seconds(10))
            #expect(cluster.replicas.intake(at: 0) == 0)
            #expect(try cluster.get("/v1/alerts", at: 2).text.contains("fraud_reported") == hangsUp)
        }
    }

    @Test("a waiting reader whose token was removed gets no outcome")
    func revokedReader() throws {
        try withCluster(nodes: 1) { cluster in
            let waiting = try cluster.startWaiting("/v1/feed?wait=20")
            try cluster.edit(cluster.secretsFile) {
                $0.replacing(cluster.document.tokens.read, with: "another-read-token")
            }
            try cluster.reload(1)
            try cluster.addOutcomes(0..<1)
            #expect(try waiting.answer().status == 401)
        }
    }
}
