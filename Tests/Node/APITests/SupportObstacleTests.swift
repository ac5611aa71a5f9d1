@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing

extension VirtualCluster {
    fileprivate func dialLimit(of subject: String, at node: Int = 1) throws -> String? {
        let response = try get("/v1/subjects/\(subject)", at: node)
        #expect(response.status == 200)
        return response.text.part(after: #""dial_limit_until":""#, before: "\"")
    }

    fileprivate func call(_ attempt: String, _ subject: String, _ number: String) throws -> Int {
        let body =
            #"{"subject":"\#(subject)","challenge":{"digits":"1"},"dial":{"to":"\#(number)"}}"#
        return try open(attempt, at: 1, body: body).status
    }
}

@Suite("what keeps a dialled customer from verifying")
struct SupportObstacleTests {
    private static let home = "+15005550006"
    private static let mobile = "+15005550007"

    @Test("a subject shows the limit of its newest dial's number, also after an unlock")
    func dialLimit() throws {
        try withCluster(starts: false) { cluster in
            try cluster.configure([cluster.carrier(201)], "max_calls: { count: 2, seconds: 60 },")
            try cluster.startAll()
            #expect(try cluster.call("va_1", "ann", Self.home) == 201)
            #expect(try cluster.dialLimit(of: "ann") == nil)
            // The number counts the calls of everybody who shares it.
            #expect(try cluster.call("va_2", "bob", Self.home) == 201)
            #expect(try cluster.open("va_3", at: 1, body: #"{"subject":"ann"}"#).status == 201)
            let end = try #require(try cluster.dialLimit(of: "ann"))
            let unlock = "/v1/subjects/ann/unlock"
            let token = cluster.document.tokens.operate
            #expect(try cluster.send("POST", unlock, at: 1, token: token).status == 200)
            let refusal = try cluster.dial("va_4", Self.home)
            #expect(refusal.status == 429 && refusal.text.contains(end))
            for node in cluster.numbers {
                #expect(try cluster.dialLimit(of: "ann", at: node) == end)
            }

            #expect(try cluster.call("va_5", "bob", Self.mobile) == 201)
            #expect(try cluster.dialLimit(of: "bob") == nil)
            #expect(try cluster.dialLimit(of: "nobody") == nil)
            cluster.replicas.run(for: .seconds(60))
            #expect(try cluster.dialLimit(of: "ann") == nil)
            #expect(try cluster.call("va_6", "ann", Self.home) == 201)
        }
    }

    @Test(
        "an open warns if nobody can judge the code that its call asks for",
        arguments: [
            ("web", #""flow":"login","dial":{"to":"+15005550006"}"#, true),
            ("judge", #""flow":"login","dial":{"to":"+15005550006"}"#, false),
            ("web", #""flow":"login""#, false),
            (
                "web",
                #""flow":"login","challenge":{"generate":true},"dial":{"to":"+15005550006"}"#, false
            ),
            ("web", #""flow":"app","dial":{"to":"+15005550006"}"#, false),
            ("web", #""flow":"pin","subject":"ann","dial":{"to":"+15005550006"}"#, false),
        ]
    )
    func missingChallenge(client: String, fields: String, isWarned: Bool) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.configure([cluster.carrier(201)])
            try cluster.configureChecker()
            try cluster.add(flows: "pin: { kind: 'code', checker: 'bank' }")
            try cluster.add(clients: [
                "web": "scopes: ['open', 'dial']", "judge": "scopes: ['open', 'dial', 'decide']",
            ])
            try cluster.startAll()
            let first = try cluster.send(as: client, "PUT", "/v1/attempts/va_1", "{\(fields)}")
            #expect(first.status == 201, "\(first.text)")
            let warning = first.headers.first("verdict-warning") ?? ""
            #expect(warning.contains("challenge is missing") == isWarned)
            #expect(!first.text.contains("warnings"), "release 0.9.0 has answered without them")
            let retry = try cluster.send(as: client, "PUT", "/v1/attempts/va_1", "{\(fields)}")
            #expect(retry.body == first.body)
        }
    }
}
