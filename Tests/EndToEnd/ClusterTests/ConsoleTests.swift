@testable import TestSupport
import FoundationEssentials
import HTTP
import Testing

extension ClusterTests {
    @Suite("the console's server side")
    struct ConsoleServing {
        private struct Overview: Decodable {
            struct Link: Decodable {
                var from: Int
                var to: Int
                var up: Bool?
                var round_trip_ms: Double?
            }
            struct Node: Decodable {
                var intake: [String: Int]?
                var certificates: [[String: String]]?
            }
            var cluster: String
            var links: [Link]
            var nodes: [Node]
        }

        private func overview(_ cluster: LocalCluster, at node: Int) throws -> Overview {
            try cluster.decode(cluster.get("/v1/cluster", at: node))
        }

        private func post(_ action: String, _ body: String, _ cluster: LocalCluster, at node: Int)
            throws -> Response
        {
            let token = cluster.document.tokens.operate
            return try cluster.send(
                "POST",
                "/v1/cluster/\(action)",
                at: node,
                token: token,
                body: body
            )
        }

        @Test("a node without a quorum serves every file unchanged, without a token")
        func files() throws {
            let cluster = try LocalCluster(starts: false)
            try cluster.start(1)
            let page = try eventually("node 1 listens") { () -> Response? in
                try cluster.get("/console/?x=1", at: 1, token: nil)
            }
            let web =
                URL(filePath: #filePath).deletingLastPathComponent().path
                + "/../../../Sources/Runtime/Console/web/"
            #expect(page.body == Array(try Data(contentsOf: URL(filePath: web + "index.html"))))
            let types = [
                "html": "text/html", "css": "text/css", "js": "text/javascript",
                "svg": "image/svg+xml",
            ]
            for name in try FileManager.default.contentsOfDirectory(atPath: web)
            where !name.hasPrefix(".") {
                let file = URL(filePath: web + name)
                let response = try cluster.get("/console/\(name)", at: 1, token: nil)
                let headers = response.headers
                let type = try #require(types[file.pathExtension], "\(name) is not embedded")
                #expect(response.body == Array(try Data(contentsOf: file)), "\(name)")
                #expect(headers.first("content-type") == "\(type); charset=utf-8")
                #expect(headers.first("x-content-type-options") == "nosniff")
                #expect(headers.first("referrer-policy") == "no-referrer")
                #expect(
                    headers.first("content-security-policy")
                        == "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"
                )
            }
            let connection = try Connection(port: cluster.httpPort(1))
            try connection.send("HEAD /console/ HTTP/1.1\r\nHost: a\r\n\r\n")
            let head = try #require(try connection.receive(isHead: true).response)
            #expect(head.status == 200)
            #expect(head.headers.first("content-length") == "\(page.body.count)")

            for path in ["/", "/console"] {
                let redirect = try cluster.get(path, at: 1, token: nil)
                #expect(redirect.status == 308 && redirect.headers.first("location") == "console/")
            }
            for path in ["none.js", "..", "../ConsoleFile.swift", "index.html/", "/", "%2e%2e"] {
                #expect(try cluster.get("/console/\(path)", at: 1, token: nil).status == 404)
            }
        }

        @Test("one node tells of all links, certificates and intakes")
        func others() throws {
            let cluster = try LocalCluster()
            let whole = try eventually("node 1 knows all") { () -> Overview? in
                let view = try overview(cluster, at: 1)
                let isWhole =
                    view.links.allSatisfy { $0.up == true && $0.round_trip_ms != nil }
                    && view.nodes.allSatisfy { $0.intake != nil }
                return isWhole ? view : nil
            }
            #expect(!whole.cluster.isEmpty)
            #expect(whole.links.map { $0.from * 10 + $0.to } == [12, 13, 21, 23, 31, 32])
            let own = try #require(try overview(cluster, at: 3).nodes[2].certificates)
            #expect(own.map { $0["use"] } == ["peer", "ca"])
            #expect(whole.nodes[2].certificates == own)

            cluster.kill(3)
            let broken = try eventually("both others miss node 3") { () -> Overview? in
                let view = try overview(cluster, at: 1)
                return view.links.map(\.up) == [true, false, true, false, nil, nil] ? view : nil
            }
            #expect(broken.links.allSatisfy { $0.up == true || $0.round_trip_ms == nil })
            #expect(broken.nodes[2].intake == nil && broken.nodes[2].certificates == own)
        }

        @Test("a follower forwards a leadership transfer only if asked to")
        func forwardedTransfer() throws {
            let cluster = try LocalCluster()
            // To the asked follower, to the other follower, and to the leader itself.
            for offset in 0..<3 {
                try eventually("a follower has had leadership moved", within: .seconds(60)) {
                    let leader = try cluster.leader()
                    let (asked, target) = (leader % 3 + 1, (leader + offset) % 3 + 1)
                    let body = #"{"node":\#(target),"forward":true}"#
                    let response = try post("leader", body, cluster, at: asked)
                    #expect(response.status == 200 || response.text.contains("not-handed-over"))
                    return response.text.hasPrefix(#"{"leader":\#(target),"#)
                }
            }
            for body in [#"{"node":1}"#, #"{"node":1,"forward":false}"#] {
                try eventually("a follower refuses") {
                    try post("leader", body, cluster, at: cluster.leader() % 3 + 1).status == 409
                }
            }
            #expect(try post("leader", #"{"node":1,"forward":1}"#, cluster, at: 1).status == 400)
            #expect(
                try post("rebuild", #"{"node":1,"forward":true}"#, cluster, at: 1).status == 400
            )

            let leader = try cluster.leader()
            let (asked, dead) = (leader % 3 + 1, (leader + 1) % 3 + 1)
            cluster.kill(dead)
            try eventually("the transfer to a dead node fails") {
                let response = try post(
                    "leader",
                    #"{"node":\#(dead),"forward":true}"#,
                    cluster,
                    at: asked
                )
                return response.status == 503 && response.text.contains("not-handed-over")
            }
        }

        @Test("the timeline has the next step that each callback got")
        func answers() throws {
            let cluster = try LocalCluster(nodes: 1)
            try #require(try cluster.open("va_1", at: 1).status == 201)
            var expected: [Substring] = []
            for (key, digits) in [("a", "000000"), ("b", LocalCluster.digits)] {
                let response = try eventually("callback \(key) is decided") { () -> Response? in
                    let response = try cluster.send(
                        "POST",
                        "/v1/attempts/va_1/callbacks",
                        at: 1,
                        token: cluster.document.tokens.ingest,
                        headers: [("Idempotency-Key", key)],
                        body: #"{"event":"digits","call":"c","digits":"\#(digits)"}"#
                    )
                    return response.status == 503 ? nil : response
                }
                expected.append(try #require(response.text.firstMatch(of: /"next":(\{.*?\})/)).1)
            }
            #expect(expected[0] == #"{"action":"gather","digits":6,"tries_left":2,"step":2}"#)
            let timeline = try cluster.timelineResponse("va_1", at: 1).text
            #expect(timeline.matches(of: /"answer":(\{.*?\})/).map(\.1) == expected)
        }

        @Test("the welcome text leads to the console")
        func welcome() throws {
            let cluster = try LocalCluster(nodes: 1)
            let text = try cluster.command("local", "welcome", "--dir", cluster.directory).output
            #expect(text.contains("\(try cluster.member(1).http)/console/\n"))
            #expect(text.contains("verdict local token read --dir "))
        }
    }
}
