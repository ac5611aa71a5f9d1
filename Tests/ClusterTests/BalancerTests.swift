import Glibc
import HTTP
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
