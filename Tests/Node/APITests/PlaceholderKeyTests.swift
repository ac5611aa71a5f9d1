@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing

private func entry(_ digits: String, sequence: Int) -> String {
    #"{"event":"digits","call":"c","sequence":\#(sequence),"digits":"\#(digits)"}"#
}

@Suite("an idempotency key that is the placeholder of an unset variable")
struct PlaceholderKeyTests {
    private func withPINAttempt(_ body: (VirtualCluster) throws -> Void) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.configureChecker()
            try cluster.start(flows: "standing: { kind: 'code', checker: 'bank' }")
            try cluster.ask("va_1", flow: "standing")
            try body(cluster)
        }
    }

    /// Enters the right PIN, which the checker confirms.
    private func verify(_ body: String, key: String, in cluster: VirtualCluster) throws -> Response
    {
        let connection = try cluster.connect(1)
        try connection.send(
            Wire.request(
                "POST",
                "/v1/attempts/va_1/callbacks",
                token: cluster.document.tokens.ingest,
                headers: [("Idempotency-Key", key)],
                body: body
            )
        )
        try cluster.checker.next().answer(right: true)
        let response = try connection.answer()
        try #require(response.text.contains(#""call_verified":true"#), "\(response.text)")
        return response
    }

    @Test(
        "does not make another caller's wrong PIN a repeat of the right one",
        arguments: ["undefined", #""null""#, "${key}", "00000000-0000-0000-0000-000000000000"]
    )
    func wrongPIN(key: String) throws {
        try withPINAttempt { cluster in
            let right = entry("482913", sequence: 1)
            let first = try verify(right, key: key, in: cluster)
            #expect(try cluster.report("va_1", right, key: key).body == first.body)

            let other = entry("111111", sequence: 1).replacingFirst(#""c""#, with: #""other""#)
            #expect(
                try cluster.report("va_1", other, key: key).text.contains(#""call_verified":false"#)
            )
            let bare = try cluster.report(
                "va_1",
                #"{"event":"digits","digits":"111111"}"#,
                key: key
            )
            let short = #"{"event":"digits","call":"c","digits":"11"}"#
            #expect(try cluster.report("va_1", short, key: key).status == 400)
            #expect(bare.status == 400 && bare.text.contains("placeholder"), "\(bare.text)")
        }
    }

    @Test("a key that only resembles one identifies its entry")
    func lookalike() throws {
        try withPINAttempt { cluster in
            let body = #"{"event":"digits","digits":"482913"}"#
            let first = try verify(body, key: "nullarbor-7", in: cluster)
            #expect(try cluster.report("va_1", body, key: "nullarbor-7").body == first.body)
        }
    }

    @Test(
        "loses no outcome and no fraud report",
        arguments: [entry("9#", sequence: 1), #"{"event":"digits","call":"c","digits":"9#"}"#]
    )
    func reports(fraudKey: String) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.start(flows: "pin: { kind: 'code', full_prompt: true, fraud_key: '9' }")
            for attempt in ["va_1", "va_2"] {
                try cluster.begin(attempt, flow: "pin")
                try cluster.report(attempt, #"{"event":"answered","call":"c"}"#, key: "undefined")
            }
            let fraud = try cluster.report("va_1", fraudKey, key: "undefined")
            #expect(fraud.text.contains(#""fraud_reported":true"#), "\(fraud.text)")
            try cluster.report(
                "va_2",
                #"{"event":"outcome","outcome":"rejected"}"#,
                key: "undefined"
            )
            #expect(try cluster.attempt("va_2").state == "rejected")
        }
    }

    @Test("asks for no further call, since a repeat could not be told from a new request")
    func dial() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1")
            let refusal = try cluster.send(
                "POST",
                "/v1/attempts/va_1/dials",
                at: 1,
                token: cluster.document.tokens.ingest,
                headers: [("Idempotency-Key", "undefined")],
                body: "{}"
            )
            #expect(
                refusal.status == 400 && refusal.text.contains("placeholder"),
                "\(refusal.text)"
            )
        }
    }
}
