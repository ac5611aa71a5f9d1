@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing

@Suite("the log of requests")
struct RequestLogTests {
    private static let traceID = "0123456789abcdef0123456789abcdef"
    private static let parentID = "00aa00bb00cc00dd"

    private func withLog(_ body: (VirtualCluster) throws -> Void) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.edit(cluster.configuration(of: 1)) {
                $0.replacingFirst(
                    "flows: {",
                    with: "log: { requests: true, level: 'error' }, flows: {"
                )
            }
            try cluster.startAll()
            try body(cluster)
        }
    }

    private func lastLine(_ cluster: VirtualCluster) throws -> Substring {
        try #require(cluster.logLines("message=request").last)
    }

    @Test("is off unless it is asked for")
    func off() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1")
            #expect(try !cluster.log(1).contains("message=request"))
        }
    }

    @Test("has one line for each request, with the entry that the response rests on")
    func fields() throws {
        try withLog { cluster in
            let before = try cluster.logLines("message=request").count
            try cluster.begin("va_1")
            let opened = try lastLine(cluster)
            let response = try cluster.reportOutcome("va_1", "verified")
            let index = try #require(response.text.part(after: #""index":"#, before: ","))
            #expect(try lastLine(cluster).contains("route=callback status=200 duration="))
            #expect(
                try lastLine(cluster).contains(
                    "client=ingest attempt=va_1 disposition=accepted index=\(index) "
                )
            )
            #expect(opened.contains("route=open_attempt status=201") && !opened.contains("index=0"))
            #expect(try cluster.get("/nowhere", at: 1).status == 404)
            #expect(try lastLine(cluster).contains("route=- status=404"))
            #expect(try cluster.logLines("message=request").count == before + 3)
        }
    }

    @Test("has no subject, digits, token or query, and does not tell a late right code")
    func secrets() throws {
        try withLog { cluster in
            try cluster.begin("va_1", #""subject":"annabel","#)
            try cluster.begin("va_2")
            try cluster.cancel("va_2")
            try cluster.guess(VirtualCluster.digits, "va_2")
            #expect(try lastLine(cluster).contains("disposition=late"))
            _ = try cluster.subject("annabel")
            _ = try cluster.find("subject=annabel")
            _ = try cluster.get("/v1/annabel?code=\(VirtualCluster.digits)", at: 1)
            let (log, tokens) = (try cluster.log(1), cluster.document.tokens)
            for secret in ["annabel", VirtualCluster.digits, tokens.ingest, tokens.read] {
                #expect(!log.contains(secret))
            }
        }
    }

    @Test(
        "has the trace ID only of a valid traceparent",
        arguments: [
            ("00-\(traceID)-\(parentID)-01", true), ("01-\(traceID)-\(parentID)-00-more", true),
            ("00-\(traceID)-\(parentID)-01-more", false), ("ff-\(traceID)-\(parentID)-01", false),
            ("00-\(traceID.uppercased())-\(parentID)-01", false), ("00-\(traceID)", false),
            ("00-\(traceID)-0000000000000000-01", false),
            ("00-\(String(repeating: "0", count: 32))-\(parentID)-01", false),
        ]
    )
    func trace(header: String, isValid: Bool) throws {
        try withLog { cluster in
            _ = try cluster.send(
                "GET",
                "/livez",
                at: 1,
                token: nil,
                headers: [("traceparent", header)]
            )
            #expect(try lastLine(cluster).contains("trace_id=\(isValid ? Self.traceID : "-") "))
        }
    }

    @Test("has a request's own ID as bounded text")
    func requestID() throws {
        try withLog { cluster in
            let id = #"a" level=error "# + String(repeating: "x", count: 5000)
            _ = try cluster.send(
                "GET",
                "/livez",
                at: 1,
                token: nil,
                headers: [("X-Request-Id", id)]
            )
            let line = try lastLine(cluster)
            #expect(line.contains(#"request_id="a\" level=error xxx"#) && line.count < 400)
        }
    }
}
