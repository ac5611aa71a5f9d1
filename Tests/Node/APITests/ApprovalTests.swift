@testable import TestSupport
@testable import VirtualNodes
import Digest
import FoundationEssentials
import HTTP
import Testing

@Suite("approvals, alerts and protections")
struct ApprovalTests {
    @Test("on the JSON API a final # ends an entry, unless the code has symbols")
    func terminator() throws {
        try withCluster { cluster in
            func enter(_ keys: String, _ attempt: String, at node: Int = 2) throws -> String {
                try cluster.report(
                    attempt,
                    #"{"event":"digits","call":"c","sequence":1,"digits":"\#(keys)"}"#,
                    at: node
                ).text
            }
            try cluster.pay("report")
            try cluster.report("report", #"{"event":"answered","call":"c"}"#)
            let reported = try enter("9#", "report")
            #expect(
                try reported.contains(#""reason":"fraud""#)
                    && enter("9#", "report", at: 3) == reported
            )
            for (attempt, code) in [("plain", "4821"), ("symbols", "4821#")] {
                try cluster.begin(attempt, code: code)
                #expect(try enter("4821#", attempt).contains(#""state":"verified""#))
            }
        }
    }

    @Test("a second check at the fixed URL judges its own code, at any node")
    func secondCheck() throws {
        try withCluster { cluster in
            for number in 1...9 {
                try cluster.begin(
                    "va_\(number)",
                    code: "11111\(number)",
                    #""call":"CA1","#,
                    at: number % 3 + 1
                )
                let phone = Phone(cluster, "", at: (number + 1) % 3 + 1)
                #expect(try !phone.post("", ["Digits": "000000"]).passes)
                #expect(try phone.post("", ["Digits": "11111\(number)"]).passes)
                #expect(try cluster.attempt("va_\(number)").state == "verified")
            }
        }
    }

    @Test("a key counts after a first request that could not be read")
    func unreadableFirstRequest() throws {
        try withCluster { cluster in
            try cluster.pay("va_1")
            let phone = Phone(cluster, "va_1")
            try phone.post("", ["Digits": "1w"])
            try phone.press("9")
            #expect(
                try cluster.get("/v1/attempts/va_1", at: 1).text.contains("fraud_reported_at")
            )
        }
    }

    @Test("once a late report is acknowledged, no node lets its call pass")
    func lateReport() throws {
        try withCluster { cluster in
            for number in 1...12 {
                try cluster.pay("va_\(number)")
                let phone = Phone(cluster, "va_\(number)")
                try phone.post()
                try cluster.report("va_\(number)", #"{"event":"outcome","outcome":"verified"}"#)
                try phone.press("9")
                phone.node = number % 3 + 1
                #expect(try !phone.post("?poll=1").passes)
                #expect(
                    try cluster.get("/v1/attempts/va_\(number)", at: 1).text.contains(
                        "fraud_reported_at"
                    )
                )
            }
        }
    }

    @Test(
        "a client that is limited to flows takes neither all waiting places nor another flow's call"
    )
    func limitedClient() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.add(clients: ["shop": "scopes: ['open', 'read'], flows: ['login']"])
            try cluster.edit(cluster.configuration(of: 1)) {
                $0.replacingFirst("flows: {", with: "limits: { waiting_requests: 4 }, flows: {")
            }
            try cluster.start(1)
            try cluster.awaitReady()
            try cluster.pay("va_1", #""call":"CA1","#)
            let taken = try cluster.send(
                as: "shop",
                "PUT",
                "/v1/attempts/va_2",
                #"{"flow":"login","call":"CA1"}"#
            )
            #expect(taken.problem?.name == "call-in-use")

            #expect(try cluster.open("va_3", at: 1).status == 201)
            let repeated = try cluster.send(
                as: "shop",
                "PUT",
                "/v1/attempts/va_3",
                VirtualCluster.openBody
            )
            #expect(repeated.status == 409 && repeated.text.contains(#""differs":["client"]"#))

            let target = "/v1/attempts/va_3?wait=60"
            var waiting = try (0..<2).map { _ in
                try cluster.startWaiting(target, token: VirtualCluster.token(of: "shop"))
            }
            #expect(try cluster.send(as: "shop", "GET", target).problem?.name == "overloaded")
            waiting += try (0..<2).map { _ in try cluster.startWaiting(target) }
            #expect(waiting.count == 4)
        }
    }

}
