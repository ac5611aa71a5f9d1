@testable import TestSupport
import Configuration
import ConfigurationIO
import FoundationEssentials
import Glibc
import HTTP
import Server
import TLS
import Testing

extension ClusterTests {
    @Suite("the feed")
    struct FeedOverHTTP {
        @Test("bad parameters get 400 with their name")
        func refusals() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.start(1)
                try cluster.awaitReady()
                try cluster.addOutcomes(0..<1)
                let cases = [
                    "after=1": "after", "after=-1": "after", "after=": "after",
                    "after=%2B0": "after",
                    "after=18446744073709551615": "after", "after=18446744073709551616": "after",
                    "after=0&after=0": "after", "after=1&wait=60": "after", "before=1": "before",
                    "order=desc&before=2": "before", "order=up": "order", "limit=0": "limit",
                    "order=desc&after=0": "order", "order=desc&wait=1": "order", "wait=61": "wait",
                    "limit=1001": "limit", "wait=0.5": "wait", "since=today": "since",
                    "after=0&since=2026-01-01T00:00:00Z": "since", "cursor=1": "cursor",
                    "after=%zz": "query",
                ]
                for (query, field) in cases {
                    let response = try cluster.get("/v1/feed?\(query)", at: 1)
                    #expect(response.status == 400, "\(query)")
                    #expect(response.text.contains(#""field":"\#(field)""#), "\(query)")
                }
                for query in ["wait=61", "wait=x", "wait=1&wait=2"] {
                    #expect(try cluster.get("/v1/attempts/va_0?\(query)", at: 1).status == 400)
                }
                for last in ["x", "1"] {
                    let stream = try FeedEventStream(cluster, headers: [("Last-Event-ID", last)])
                    try stream.read(until: #""field":"Last-Event-ID""#)
                }
            }
        }

        @Test("a forgotten cursor gets 410 with the oldest item that remains")
        func forgotten() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.configure(state: "retention_days: 1, forget_after_days: 2")
                let clock = try WrongClock(in: cluster.directory)
                try cluster.start(1, variables: clock.variables)
                try cluster.awaitReady()
                try cluster.addOutcomes(0..<3)
                try clock.advance(hours: 96, in: cluster)
                var count = 3
                let gone: Response = try eventually("the first items are forgotten") {
                    try cluster.addOutcomes(count..<count + 1)
                    count += 1
                    let response = try cluster.get("/v1/feed?after=0", at: 1)
                    return response.status == 410 ? response : nil
                }
                let oldest = try #require(try cluster.feedPage().sequences.first)
                #expect(oldest >= 3 && gone.text.contains(#""oldest":\#(oldest)"#), "\(gone.text)")
                #expect(try cluster.feedPage("?after=\(oldest - 1)").sequences.first == oldest)
            }
        }

        @Test("a stream resumes, follows, sends comments, and ends without a majority")
        func streams() throws {
            try withCluster { cluster in
                try cluster.addOutcomes(0..<3)
                let stream = try FeedEventStream(
                    cluster,
                    "?after=0",
                    at: 2,
                    headers: [("Last-Event-ID", "1")]
                )
                #expect(stream.text.contains("X-Accel-Buffering: no"))
                #expect(try stream.text.contains(cluster.feedPage().origin))
                try cluster.addOutcomes(3..<6)
                try stream.read(until: "va_5")
                try stream.read(until: ": keep-alive")

                let head = try FeedEventStream(cluster, method: "HEAD")
                try head.readToEnd()
                #expect(head.text.contains("text/event-stream") && head.text.hasSuffix("\r\n\r\n"))

                for node in [1, 3] { cluster.kill(node) }
                try stream.readToEnd()
                #expect(stream.sequences == [2, 3, 4, 5] && stream.text.hasSuffix("0\r\n\r\n"))
                #expect(try cluster.feedPage(at: 2).items.count == 6)
            }
        }

        @Test("a stream over TLS sends a backlog of several pages in order")
        func backlog() throws {
            try withCluster(nodes: 1, starts: false, https: true) { cluster in
                try cluster.start(1)
                let at = ["--cluster", cluster.clusterFile]
                try eventually("there are several pages", within: .seconds(120)) {
                    _ = try cluster.command(
                        ["bench", "--seconds", "3", "--warmup", "0", "--connections", "16"] + at
                    )
                    return try cluster.command(["feed", "--after", "1100"] + at).status == 0
                }
                let path = cluster.directory + "/ca"
                let authority = try PEMFiles.identity(
                    certificate: path + ".pem",
                    key: path + ".key"
                )
                let stream = try FeedEventStream(
                    cluster,
                    tls: TLSContext.client(trusting: [authority.certificate])
                )
                try stream.read(until: "id: 1100\ndata: ")
                #expect(stream.sequences.starts(with: 0...1100))
                let printed = try cluster.command(["feed", "--limit", "1050"] + at).output
                #expect(Self.sequences(in: printed) == Array(0..<1050))
            }
        }

        @Test("readers whose token is removed or has expired get no further item")
        func revoked() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.add(clients: [
                    "gone": "scopes: ['read']",
                    "old": "scopes: ['read'], expires_at: '2999-01-01T00:00:00Z'",
                ])
                try cluster.start(1)
                try cluster.awaitReady()
                let tokens = ["gone", "old"].map { LocalCluster.token(of: $0) }
                let streams = try tokens.map { try FeedEventStream(cluster, token: $0) }
                let poll = try cluster.startWaiting("/v1/feed?wait=60", token: tokens[0])
                try cluster.edit(cluster.secretsFile) {
                    $0.replacingFirst(tokens[0], with: LocalCluster.token(of: "successor"))
                        .replacingFirst("2999-01-01", with: "2020-01-01")
                }
                try cluster.signal(1, SIGHUP)
                try cluster.awaitLog("secrets reloaded", at: 1)
                try cluster.addOutcomes(0..<1)
                #expect(try poll.receive().response?.status == 401)
                for stream in streams {
                    try stream.readToEnd()
                    #expect(stream.sequences.isEmpty)
                }
            }
        }

        @Test("beyond the limit waits get 503; a disconnect frees a place; SIGTERM ends the rest")
        func limit() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacingFirst(
                        "journal: {",
                        with: "limits: { waiting_requests: 3 }, journal: {"
                    )
                }
                try cluster.start(1)
                try cluster.awaitReady()
                #expect(try cluster.open("va_9", at: 1).status == 201)
                let (attempt, feed) = ("/v1/attempts/va_9?wait=60", "/v1/feed?wait=60&after=0")
                let stream = try FeedEventStream(cluster)
                let wait = try cluster.startWaiting(attempt)
                var leaving: [any TestConnection] = [try cluster.startWaiting(attempt)]
                try cluster.addOutcomes(0..<1)
                for target in [attempt, feed] {
                    let refused = try cluster.get(target, at: 1)
                    #expect(refused.status == 503 && refused.text.contains(#""limit":3"#))
                }
                #expect(try FeedEventStream(cluster).text.hasPrefix("HTTP/1.1 503"))
                #expect(try cluster.feedPage("?wait=60").sequences == [0])
                leaving.removeAll()
                try cluster.awaitWaiting(2)
                _ = try FeedEventStream(cluster)
                try cluster.awaitWaiting(2)
                let poll = try cluster.startWaiting(feed)

                try cluster.signal(1, SIGTERM)
                #expect(try wait.receive().response?.text.contains(#""state":"open""#) == true)
                #expect(try poll.receive().response?.text.contains(#""items":[]"#) == true)
                try stream.readToEnd()
                #expect(try cluster.child(1).exitStatus() == 0)
                #expect(try cluster.log(1).contains("drained=true"))

                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacingFirst("waiting_requests: 3", with: "")
                }
                try cluster.start(1, descriptors: 784)
                try cluster.awaitReady()
                #expect(try cluster.gauge("verdict_waiting_requests_limit", at: 1) == 100)
            }
        }

        @Test("events carry the origin, and a cursor of another origin is refused")
        func origins() throws {
            try withCluster(nodes: 1) { cluster in
                try cluster.addOutcomes(0..<2)
                let (origin, other) = (try cluster.feedPage().origin, "verdict/a/0000000000000001")
                let resumed = [("Last-Event-ID", "0")]
                try FeedEventStream(cluster, "?origin=\(origin)", headers: resumed)
                    .read(until: #""origin":"\#(origin)"}"#)
                for path in ["/v1/feed", "/v1/alerts"] {
                    try FeedEventStream(cluster, "?origin=\(other)", of: path, headers: resumed)
                        .read(until: #""field":"origin""#)
                    #expect(try cluster.get("\(path)?origin=\(other)&wait=60", at: 1).status == 400)
                }
                for command in ["feed", "alerts"] {
                    let words = [command, "--cluster", cluster.clusterFile, "--origin"]
                    #expect(try cluster.command(words + [origin]).status == 0)
                    let refused = try cluster.command(words + [other])
                    #expect(refused.status == 1 && refused.output.isEmpty)
                }
            }
        }

        @Test("a draining node answers new streams and waits with 200")
        func draining() throws {
            try withCluster(nodes: 1, timers: "drain_ms: 300000") { cluster in
                try cluster.addOutcomes(0..<1)
                #expect(try cluster.open("va_9", at: 1).status == 201)
                try cluster.signal(1, SIGTERM)
                try cluster.awaitLog("stopping", at: 1)
                for target in ["/v1/feed?after=0&", "/v1/alerts?", "/v1/attempts/va_9?"] {
                    #expect(try cluster.get("\(target)wait=60", at: 1).status == 200)
                }
                for (path, sequences) in [("/v1/feed", [0]), ("/v1/alerts", [])] {
                    let stream = try FeedEventStream(cluster, of: path)
                    try stream.readToEnd()
                    #expect(stream.text.hasPrefix("HTTP/1.1 200") && stream.sequences == sequences)
                }
            }
        }

        @Test("verdict feed --follow outlasts each node, and stops at another origin")
        func follow() throws {
            try withCluster { cluster in
                let at = ["--cluster", cluster.clusterFile]
                let path = cluster.directory + "/follow"
                let follower = try Child(
                    ["feed", "--follow"] + at,
                    output: path + ".out",
                    errors: path + ".err"
                )
                defer { follower.end() }
                try cluster.addOutcomes(0..<3)
                try eventually("the command follows") { follower.output.contains("va_2") }
                for node in cluster.numbers {
                    cluster.kill(node)
                    try cluster.addOutcomes(node * 3..<node * 3 + 3, at: node % 3 + 1)
                    try eventually("the command has moved on") {
                        follower.output.contains("va_\(node * 3 + 2)")
                    }
                    try cluster.start(node)
                    try cluster.awaitReady()
                }
                #expect(Self.sequences(in: follower.output) == Array(0..<12))

                let json = try cluster.command(["feed", "--json", "--after", "10"] + at).output
                let page = try cluster.get("/v1/feed?after=10", at: 1).text
                #expect(page.contains("[\(json.dropLast())]"))
                #expect(try cluster.command(["feed", "--after", "12"] + at).status == 1)
                #expect(try cluster.command(["feed", "--since", "soon"] + at).status == 2)

                let name = try cluster.feedPage().origin.split(separator: "/")[1]
                let backup = cluster.directory + "/backup"
                #expect(try cluster.command(["backup", "--to", backup] + at).status == 0)
                for node in cluster.numbers { cluster.kill(node) }
                for node in cluster.numbers {
                    let data = cluster.dataDirectory(of: node)
                    try FileManager.default.moveItem(atPath: data, toPath: data + ".old")
                    let restored = try cluster.command([
                        "restore", "--from", backup, "--data", data, "--node", "\(node)",
                        "--cluster-name", String(name), "--segment-mib", "1",
                    ])
                    try #require(restored.status == 0, "\(restored.errors)")
                    try cluster.start(node)
                }
                #expect(try follower.exitStatus(within: .seconds(40)) == 1)
                #expect(follower.errors.contains("origin changed"))
                #expect(Self.sequences(in: follower.output) == Array(0..<12))
            }
        }

        private static func sequences(in output: String) -> [Int] {
            output.split(separator: "\n").compactMap { Int($0.prefix(while: \.isNumber)) }
        }
    }
}
