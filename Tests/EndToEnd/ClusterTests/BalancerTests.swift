@testable import TestSupport
import Glibc
import HTTP
import Providers
import Testing

extension ClusterTests {
    @Suite("behind a load balancer")
    struct Balancer {
        @Test("HEAD gets the head of GET, and never records a callback")
        func head() throws {
            try withCluster(nodes: 1) { cluster in
                try cluster.begin("va_1")
                let connection = try Connection(port: cluster.httpPort(1))
                try connection.send(Wire.request("HEAD", "/readyz", token: nil))
                let head = try #require(try connection.receive(isHead: true).response)
                #expect(head.status == 200 && head.headers.first("content-length") == "6")
                // A body behind that head would spoil this response.
                let callback = try cluster.request(.voice(), of: "va_1", at: 1)
                try connection.send(callback.replacingFirst("POST", with: "HEAD"))
                #expect(try connection.receive(isHead: true).response?.status == 405)
                #expect(try cluster.timeline("va_1", at: 1).entries.count == 1)
                #expect(try cluster.send("OPTIONS", "/readyz", at: 1, token: nil).status == 200)
            }
        }

        @Test("no cache may keep a poll, a read or a refusal")
        func noStore() throws {
            try withCluster(nodes: 1) { cluster in
                try cluster.begin("va_1")
                let poll = "/v1/callbacks/twilio/va_1?CallSid=CA1&poll=1"
                let signature = TwilioSignature.sign(
                    url: try cluster.member(1).public + poll,
                    form: [],
                    authToken: cluster.document.providers.twilio.secret
                )
                let responses =
                    try [
                        cluster.send(
                            "GET",
                            poll,
                            at: 1,
                            token: nil,
                            headers: [("X-Twilio-Signature", signature)]
                        )
                    ]
                    + [
                        "/v1/attempts/va_1", "/v1/attempts/va_1/timeline", "/v1/cluster", "/readyz",
                        "/v1/attempts/va_2",
                    ].map { try cluster.get($0, at: 1) }
                #expect(responses.map(\.status) == [200, 200, 200, 200, 200, 404])
                #expect(responses.allSatisfy { $0.headers.first("cache-control") == "no-store" })
            }
        }

        @Test("a node without a majority stays in rotation")
        func withoutMajority() throws {
            try withCluster { cluster in
                for node in [1, 2] { cluster.kill(node) }
                try eventually("node 3 cannot commit") {
                    try cluster.get("/readyz", at: 3, token: nil).status == 503
                }
                #expect(try cluster.get("/routez", at: 3, token: nil).status == 200)
            }
        }

        @Test("during the drain period the checks fail and requests are served")
        func drain() throws {
            try withCluster(nodes: 1, timers: "drain_ms: 300000") { cluster in
                try cluster.signal(1, SIGTERM)
                try cluster.awaitLog("stopping", at: 1)
                for check in ["/routez", "/readyz"] {
                    #expect(try cluster.get(check, at: 1, token: nil).problem?.name == "stopping")
                }
                #expect(try cluster.open("va_1", at: 1).status == 201)
                try cluster.signal(1, SIGTERM)
                #expect(try cluster.child(1).exitStatus() == 0)
            }
        }
    }
}
