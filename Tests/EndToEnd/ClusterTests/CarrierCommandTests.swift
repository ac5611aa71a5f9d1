@testable import TestSupport
import FoundationEssentials
import Glibc
import HTTP
import Testing

private let number = "+15005550006"

/// One run of `verdict carrier test`, up to the carrier's response.
private struct TestCall {
    let cluster: LocalCluster
    let child: Child
    let attempt: String
    let query: String

    init(_ cluster: LocalCluster, _ carrier: FakeCarrier, _ options: String...) throws {
        self.cluster = cluster
        let (path, before) = ("\(cluster.directory)/\(UUID())", carrier.requests.count)
        // As on a machine without the nodes' secrets.
        let nodes = cluster.document.nodes.map { #"{"node":\#($0.node),"http":"\#($0.http)"}"# }
        let tokens = cluster.document.tokens
        let file =
            #"{"nodes":[\#(nodes.joined(separator: ","))],"tokens":{"ingest":"\#(tokens.ingest)","read":"\#(tokens.read)"}}"#
        try Data(file.utf8).write(to: URL(filePath: path))
        child = try Child(
            ["carrier", "test", number, "--cluster", path] + options,
            output: path + ".out",
            errors: path + ".err"
        )
        let url: String = try eventually("the carrier is asked") {
            try carrier.serve()
            return carrier.requests.dropFirst(before).first?["Url"]
        }
        let parts = try #require(url.firstMatch(of: /twilio\/([^?]+)(\?[^#]*)/))
        (attempt, query) = (String(parts.1), String(parts.2))
    }

    func answer() throws -> Phone {
        let phone = Phone(cluster, attempt)
        #expect(try phone.post(query).text.contains("This is a test call"))
        return phone
    }

    /// Sends a callback that the node must refuse, and returns the response's body.
    @discardableResult
    func refused(
        of other: String? = nil,
        at node: Int = 1,
        secret: String? = nil,
        origin: String? = nil,
        header: String = "Host: node"
    ) throws -> String {
        _ = try cluster.attempt(attempt, at: node)
        let request = try cluster.request(
            .voice(),
            of: other ?? attempt,
            at: node,
            secret: secret,
            origin: origin
        )
        let connection = try Connection(port: cluster.httpPort(node))
        try connection.send(request.replacingFirst("Host: node", with: header))
        let response = try connection.answer()
        #expect(response.status == 403)
        return response.text
    }

    func ends(passing count: Int, _ texts: String...) throws {
        #expect(
            try child.exitStatus(within: .seconds(60)) == (count == 5 ? 0 : 1),
            "\(child.errors)"
        )
        let stages = ["credentials", "response", "callback", "signature", "key"]
        #expect(
            child.output.matches(of: /\nok +(\w+)/).map { String($0.1) }
                == Array(stages.prefix(count))
        )
        for text in texts { #expect(child.output.contains(text)) }
        #expect(try cluster.attempt(attempt).state != "open")
    }
}

extension LocalCluster {
    fileprivate func start(_ carriers: [FakeCarrier], _ settings: String) throws {
        try configure(carriers, settings)
        for node in numbers { try start(node) }
        try awaitReady()
    }

    fileprivate func output(_ words: String..., status: Int32 = 0) throws -> String {
        let run = try command(words + ["--cluster", clusterFile])
        #expect(run.status == status, "\(run.errors)")
        return run.output + run.errors
    }
}

extension ClusterTests {
    @Suite("verdict carrier test")
    struct CarrierCommand {
        private let placed = #"{"sid":"CA1"}"#

        @Test("no failover hides a carrier's refusal, and the limits hold")
        func refusals() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let (broken, good) = (try FakeCarrier(401), try FakeCarrier(201, placed))
                try cluster.start([broken, good], "max_calls: { count: 5, seconds: 600 },")
                try TestCall(cluster, broken).ends(
                    passing: 0,
                    "FAILED  credentials",
                    "wrong token",
                    "carriers.c0"
                )
                broken.answer(400, #"{"code":21210}"#)
                try TestCall(cluster, broken).ends(passing: 1, "unverified caller ID", "\"from\"")
                broken.answer(400, #"{"code":21205}"#)
                try TestCall(cluster, broken).ends(passing: 0, "FAILED  response", "\"public\"")
                broken.answer(500, "{}")
                try TestCall(cluster, broken).ends(passing: 0, "FAILED  response", "\"api\"")
                let call = try TestCall(cluster, good, "--carrier", "c1")
                try call.refused(of: "carrier-test-other", secret: "wrong")
                #expect(try call.answer().press("1").text.contains("The test is complete"))
                try call.ends(passing: 5)
                #expect(good.requests.count == 1)

                #expect(
                    try cluster.output("carrier", "test", number, status: 1).contains("max_calls")
                )
                #expect(
                    try cluster.output("carrier", "test", "+18765550101", status: 1).contains(
                        "blocked_prefixes"
                    )
                )
                #expect(try cluster.output("carrier", "test", "555", status: 2).contains("dial.to"))
                #expect(
                    try cluster.output("carrier", "test", number, "--carrier", "c2", status: 2)
                        .contains("c0, c1")
                )
            }
        }

        @Test("only the operator learns whether the token or the URL of a signature is wrong")
        func signatures() throws {
            try withCluster(starts: false) { cluster in
                let carrier = try FakeCarrier(201, placed)
                try cluster.start([carrier], "max_calls: { count: 9, seconds: 600 },")
                #expect(try !cluster.output("status", "--json").contains("callback_trouble"))
                let first = try TestCall(cluster, carrier)
                let response = try first.refused(at: 2, secret: "wrong")
                try first.ends(passing: 3, "wrong token", "providers.twilio", "another URL")
                for (origin, header) in [
                    ("https://a.example", "Host: a.example"),
                    (
                        "http://b.example/v",
                        "Host: node\r\nX-Forwarded-Host: b.example, c\r\nX-Forwarded-Prefix: /v"
                    ),
                    (
                        "https://c.example:8443",
                        "Host: node\r\nForwarded: for=x;host=\"c.example:8443\""
                    ),
                    (try cluster.member(1).public, "Host: node"),
                ] {
                    let call = try TestCall(cluster, carrier)
                    #expect(try call.refused(at: 2, origin: origin, header: header) == response)
                    try call.ends(
                        passing: 3,
                        "node 2 refused",
                        "another URL, at \(origin).",
                        "\"public\""
                    )
                    #expect(!call.child.output.contains("token"))
                }
                #expect(
                    try cluster.output("status").contains("node 2 refused 5 signatures of twilio")
                )
            }
        }

        @Test("a call without a callback or a key fails, and no attempt stays open")
        func silences() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let (foreign, carrier) = (try FakeCarrier(nil), try FakeCarrier(201, placed))
                try cluster.configure([foreign, carrier], "ring_seconds: 5,")
                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacing("name: 'c0',", with: "name: 'c0', prefixes: ['+1202'],")
                }
                try cluster.start(1)
                try cluster.awaitReady()
                let silent = try TestCall(cluster, carrier)

                let keyless = try TestCall(cluster, carrier)
                try keyless.answer().hangUp()
                try keyless.ends(passing: 4, "no key arrived")
                let interrupted = try TestCall(cluster, carrier)
                try eventually("the stage is reported") {
                    interrupted.child.output.contains("placed")
                }
                interrupted.child.send(SIGINT)
                try interrupted.ends(passing: 2)

                try silent.ends(
                    passing: 2,
                    "cannot reach the public origin (\(cluster.member(1).public))"
                )
                #expect(silent.child.errors.contains("waiting for the first callback"))
                for path in [
                    "attempts/\(silent.attempt)", "attempts/\(silent.attempt)/timeline", "feed",
                ] {
                    #expect(
                        try cluster.get("/v1/\(path)", at: 1).text.contains(
                            #""reason":"no_callback""#
                        )
                    )
                }
                for view in ["show", "timeline"] {
                    #expect(
                        try cluster.output("attempt", view, silent.attempt).contains(
                            "verdict carrier test"
                        )
                    )
                }
                #expect(
                    try cluster.output("status").contains(
                        "carrier c1: 1 of its recent calls never reported"
                    )
                )
            }
        }
    }
}
