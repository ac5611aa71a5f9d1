@testable import TestSupport
import HTTP
import Testing

extension ClusterTests {
    @Suite("IVRs on the JSON API")
    struct IVR {
        @Test("a call with the longest SIP Call-ID passes by POST and forms alone, and is found")
        func formCall() throws {
            try withCluster { cluster in
                let end = #"+/%&="<\>@[2001:db8::1]:5060"#
                let call = String(repeating: "x", count: 256 - end.utf8.count) + end
                let field = "call=" + PercentEncoding.encode(call.utf8)
                let open = "flow=login&challenge.digits=004213&challenge.max_tries=2&\(field)"
                #expect(try cluster.post("va_1", form: open, at: 1).status == 201)
                #expect(try cluster.open("va_2", at: 1).status == 201)
                #expect(try cluster.post("va_1", form: open, at: 2).status == 200)
                let ringing = "event=ringing&\(field)"
                #expect(try cluster.post("va_2/callbacks", form: ringing, at: 1).status == 200)

                func enter(_ digits: String, step: Int, at node: Int) throws -> Response {
                    let form = "event=digits&\(field)&sequence=\(step)&digits=\(digits)"
                    return try cluster.post("va_1/callbacks", form: form, at: node)
                }
                for node in 1...3 {
                    let silence = try enter("", step: 1, at: node)
                    #expect(silence.text.contains(#""tries_left":2,"step":1"#), "\(silence.text)")
                }
                #expect(try enter("111111", step: 1, at: 1).text.contains(#""step":2"#))
                let right = try enter("004213", step: 2, at: 2)
                #expect(right.text.contains(#""call_verified":true"#), "\(right.text)")
                let again = try enter("004213", step: 2, at: 3)
                #expect(again.disposition == "repeated" && again.body == right.body)

                struct Page: Decodable {
                    var attempts: [AttemptDocument]
                    var next: String?
                }
                let search = "/v1/attempts?\(field)&limit=1"
                let first: Page = try cluster.decode(cluster.get(search, at: 3))
                let cursor = try #require(first.next)
                let second: Page = try cluster.decode(
                    cluster.get("\(search)&cursor=\(cursor)", at: 2)
                )
                #expect((first.attempts + second.attempts).map(\.attempt) == ["va_2", "va_1"])
                let found = try cluster.command([
                    "attempt", "find", "--call", call, "--cluster", cluster.clusterFile,
                ])
                #expect(found.status == 0 && found.output.contains("va_1"), "\(found)")
            }
        }

    }
}
