@testable import TestSupport
@testable import VirtualNodes
import Digest
import HTTP
import Testing

private let formType = ("Content-Type", "application/x-www-form-urlencoded")

private func basic(_ credentials: String) -> (String, String) {
    (
        "Authorization",
        "Basic " + Base64.string(Array(credentials.utf8))
    )
}

extension VirtualCluster {
    /// Sends exactly these headers, and the `ingest` token unless one of them is `Authorization`.
    fileprivate func raw(
        _ line: String,
        _ body: String = "",
        _ headers: [(String, String)] = [formType]
    ) throws -> Response {
        let token = ("Authorization", "Bearer \(document.tokens.ingest)")
        let all =
            headers.contains { $0.0 == token.0 }
            ? headers.filter { !$0.1.isEmpty } : headers + [token]
        let head = all.map { "\($0): \($1)\r\n" }.joined()
        let connection = try connect(1)
        try connection.send(
            "\(line) HTTP/1.1\r\nHost: a\r\n\(head)Content-Length: \(body.utf8.count)\r\n\r\n\(body)"
        )
        return try connection.answer()
    }
}

@Suite("requests as contact centres send them")
struct ContactCentreTests {
    private let open = "POST /v1/attempts/va_1"
    private let report = "POST /v1/attempts/va_1/callbacks"
    private let fields = "flow=login&challenge.digits=482913"

    @Test("the password of Basic credentials is a token, with its client's scopes and audit lines")
    func basicCredentials() throws {
        try withCluster(nodes: 1, starts: false) { cluster throws in
            try cluster.edit(cluster.secretsFile) {
                let client =
                    "studio: { tokens: ['a:token-with-a-colon'], scopes: ['report'], flows: ['login'] }"
                return $0.replacingFirst("digest_key:", with: "clients: { \(client) }, digest_key:")
            }
            try cluster.startAll()
            let (ingest, studio) = (
                basic(":" + cluster.document.tokens.ingest), basic("any:a:token-with-a-colon")
            )
            #expect(try cluster.raw(open, fields, [formType, studio]).status == 403)
            #expect(try cluster.raw(open, fields, [formType, ingest]).status == 201)
            #expect(
                try cluster.raw(report, "event=answered&call=c", [formType, studio]).status == 200
            )
            #expect(try cluster.timeline("va_1", at: 1).entries.last?.client == "studio")
            #expect(
                try cluster.raw(report, "event=outcome&outcome=verified", [formType, studio]).status
                    == 403
            )
            #expect(try !cluster.logLines("missing_scope", "client=studio").isEmpty)
            for wrong in [
                "any:wrong", "a:token-with-a-colon", "\(cluster.document.tokens.ingest):",
                "no-colon",
            ] {
                #expect(
                    try cluster.raw(report, "event=poll", [formType, basic(wrong)]).status == 401
                )
            }
            #expect(
                try cluster.raw(
                    "GET /v1/attempts/va_1",
                    "",
                    [basic(":" + cluster.document.tokens.read)]
                ).status == 401
            )
        }
    }

    @Test("only opens and callbacks send a Basic challenge, after the Bearer one")
    func challenges() throws {
        try withCluster(nodes: 1) { cluster throws in
            func schemes(_ line: String) throws -> [Substring] {
                try cluster.raw(line, "", [("Authorization", "")]).headers.all("www-authenticate")
                    .map { $0.prefix { $0 != " " } }
            }
            for line in [open, report, "PUT /v1/attempts/va_1"] {
                #expect(try schemes(line) == ["Bearer", "Basic"])
            }
            for line in [
                "GET /v1/attempts/va_1", "GET /v1/cluster", "POST /v1/attempts/va_1/dials",
            ] {
                #expect(try schemes(line) == ["Bearer"])
            }
        }
    }

    @Test("a form that another site posts cannot use a browser's cached Basic credentials")
    func otherSite() throws {
        try withCluster(nodes: 1) { cluster throws in
            let (cached, page) = (basic(":" + cluster.document.tokens.ingest), ("Origin", "null"))
            let outcome = "event=outcome&outcome=verified"
            #expect(try cluster.raw(open, fields, [formType, page]).status == 201)
            for (line, body) in [(report, outcome), ("POST /v1/attempts/va_2", fields)] {
                let refusal = try cluster.raw(line, body, [formType, cached, page])
                #expect(refusal.status == 401)
                #expect(!refusal.headers.all("www-authenticate").contains { $0.hasPrefix("Basic") })
            }
            #expect(try cluster.attempt("va_1").state == "open")
            #expect(try cluster.raw(report, outcome, [formType, cached]).status == 200)
        }
    }

    @Test("nor can it at Bandwidth's URL, which challenges only a request without Origin")
    func otherSiteAtBandwidth() throws {
        try withCluster(nodes: 1, starts: false) { cluster throws in
            _ = try Vendor("bandwidth", in: cluster) { $0 }
            try cluster.startAll()
            func challenges(_ headers: [(String, String)]) throws -> [String] {
                let all = headers + [("Content-Type", "application/json"), ("Authorization", "")]
                let refusal = try cluster.raw("POST /v1/callbacks/bandwidth", "{}", all)
                #expect(refusal.status == (headers.isEmpty ? 401 : 403))
                return refusal.headers.all("www-authenticate")
            }
            #expect(try challenges([]) == [#"Basic realm="verdict""#])
            #expect(try challenges([("Origin", "https://other.example")]).isEmpty)
        }
    }

    @Test("one template serves every event, and a flag may have any case")
    func template() throws {
        try withCluster(nodes: 1) { cluster throws in
            #expect(
                try cluster.raw(open, fields + "&language=&proof=False&challenge.generate=FALSE")
                    .status == 201
            )
            func send(_ event: String, _ sequence: String = "", _ digits: String = "") throws
                -> Response
            {
                let body =
                    "event=\(event)&call=c&sequence=\(sequence)&digits=\(digits)&status=&outcome=&channel=&occurred_at="
                return try cluster.raw(report + "?hold_ms=", body)
            }
            #expect(try send("answered").disposition == "accepted")
            #expect(try cluster.raw(report, "event=answered&call=c").disposition == "repeated")
            let silence = try send("digits", "1")
            #expect(silence.disposition == nil && silence.text.contains(#""tries_left":3"#))
            #expect(try send("digits", "", "482913").text.contains(#""field":"sequence""#))
            #expect(try send("digits", "1", "482913").text.contains(#""call_verified":true"#))
        }
    }

    @Test(
        "an empty field whose absence would weaken the attempt is refused",
        arguments: [
            "flow", "call", "proof", "expires_in", "challenge.max_tries", "targets.verified",
            "dial.to",
        ]
    )
    func weakeningField(name: String) throws {
        try withCluster(nodes: 1) { cluster throws in
            #expect(try cluster.raw(open, "\(name)=").text.contains(#""field":"\#(name)""#))
            #expect(
                try cluster.raw(report, "event=outcome&outcome=verified&call=").text.contains(
                    #""field":"call""#
                )
            )
        }
    }

    @Test("a wrong Content-Type is named with its fault")
    func contentType() throws {
        try withCluster(nodes: 1) { cluster throws in
            let joined = (formType.0, "\(formType.1), \(formType.1)")
            let faults = [
                ([], "is missing"), ([formType, formType], "more than once"),
                ([joined], "more than once"),
                ([(formType.0, "application/json")], "says JSON"),
                ([(formType.0, "text/plain")], "another type"),
            ]
            for (headers, fault) in faults {
                for line in [open, report] {
                    let text = try cluster.raw(line, "call=c", headers).text
                    #expect(text.contains("Content-Type") && text.contains(fault), "\(text)")
                }
            }
            #expect(try cluster.raw(open, #"{"flow":"login","subject":"a=b"}"#, []).status == 201)
        }
    }

    @Test("a field that only the query has is refused by name, and other parameters do no harm")
    func query() throws {
        try withCluster(nodes: 1) { cluster throws in
            for (query, body) in [
                ("subject", fields), ("challenge.max_tries", fields), ("flow", ""),
            ] {
                #expect(
                    try cluster.raw("\(open)?\(query)=1", body).text.contains(
                        #""field":"\#(query)""#
                    )
                )
            }
            #expect(try cluster.raw(open + "?api_key=k&flow=login&subject=", fields).status == 201)
            for body in ["event=outcome&outcome=verified", ""] {
                #expect(try cluster.raw(report + "?call=c", body).text.contains(#""field":"call""#))
            }
            #expect(
                try cluster.raw(report + "?call=c&code=k", "event=answered&call=c").status == 200
            )
        }
    }

    @Test("a VoiceXML browser may post its digits in the query")
    func voiceXML() throws {
        try withCluster(nodes: 1, starts: false) { cluster throws in
            _ = try Vendor("vxml", in: cluster) { $0 }
            try cluster.startAll()
            let url = "/v1/callbacks/vxml" + (try cluster.raw(open, fields).callbackPath)
            let page = try cluster.raw("POST \(url)&call=c").text
            let action = try #require(
                page.firstMatch(of: /<submit [^>]*next="([^"]*step=1[^"]*)"[^>]*namelist/)
            )
            let step = "POST /v1/callbacks/vxml/va_1" + Phone.query(of: String(action.1))
            #expect(try cluster.raw(step + "&digits=482913", "digits=111111").status == 400)
            #expect(try cluster.raw(step + "&digits=482913").status == 200)
            #expect(try cluster.attempt("va_1").state == "verified")
        }
    }
}
