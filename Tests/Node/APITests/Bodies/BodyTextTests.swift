import HTTP
import API
import Testing
import Verification

@Suite("The text of a body")
struct BodyTextTests {
    /// The refusal as `field: detail`; a body with an event is a callback.
    private func refusal(_ bytes: [UInt8]) throws -> String {
        let attempt = try #require(AttemptID("va_1"))
        let flows = ["login": ConfiguredFlow(definition: Fixture.flow, targets: [])]
        let reader = BodyReader(
            flow: { flows[$0 ?? "login"] },
            allowsTarget: { _ in true },
            keys: Fixture.keys
        )
        let request = Request(method: .post, target: "/", body: bytes)
        let problem = try #require(throws: Problem.self) {
            if bytes.starts(with: #"{"event""#.utf8) {
                _ = try reader.callback(attempt, request, origin: Fixture.origin).callback
            } else {
                _ = try reader.open(attempt, request, origin: Fixture.origin)
            }
        }
        #expect(problem.status == 400)
        #expect(problem.body.count < 400)
        return "\(problem.field ?? ""): \(problem.detail)"
    }

    @Test(
        "a refusal names the rule that was broken",
        arguments: [
            (
                #"{"event":"outcome","outcome":"verified","outcome":"rejected"}"#,
                "outcome: must appear only once"
            ),
            (#"{"event":"poll","\u0065vent":"poll"}"#, "event: must appear only once"),
            (#"{"flow":null,"flow":"login"}"#, "flow: must appear only once"),
            (#"{"challenge":{"digits":"1","digits":"2"}}"#, "challenge.digits: must appear only"),
            (#"{"targets":{"verified":"a","verified":"b"}}"#, "targets.verified: must appear only"),
            (#"{"subject":"\ud83d"}"#, "subject: contains half of a surrogate pair"),
            (#"{"subject":"BANK\jose"}"#, "subject: contains an invalid escape"),
            ("{\"subject\":\"a\tb\"}", "subject: contains a control character"),
            ("{\"subject\":\"a\nb\"}", "a line break in it must be written"),
            (#"{"expires_in":"1m"}"#, "expires_in: must be whole seconds"),
            (#"{"event":"poll","occurred_at":"2026-11-03T11:04:00"}"#, "2026-11-03T11:04:00+01:00"),
            (
                "{\n“flow”:1}",
                "line 2: a field's name in double quotes is expected; replace the curly"
            ),
            (#"{"flow":'login'}"#, "JSON strings need double quotes"),
            ("{} // none", "JSON has no comments"),
        ]
    )
    func cause(body: String, cause: String) throws {
        #expect(try refusal(Array(body.utf8)).contains(cause))
    }

    @Test("Latin-1 is refused as not UTF-8, in a value and in a name")
    func latin1() throws {
        let value = Array(#"{"subject":"Jos"#.utf8) + [0xe9] + #""}"#.utf8
        #expect(try refusal(value).hasPrefix("subject: is not UTF-8"))
        let name = Array(#"{"Jos"#.utf8) + [0xe9] + #"":1}"#.utf8
        #expect(try refusal(name).contains("a field's name is not UTF-8"))
    }

    /// Normalizing this text even once takes minutes.
    @Test(
        "combining marks are refused without being normalized",
        .timeLimit(.minutes(1)),
        arguments: [
            #"{"event":"@"}"#, #"{"event":"ended","status":"@"}"#, #"{"event":"poll","call":"@"}"#,
            #"{"event":"outcome","outcome":"@"}"#, #"{"flow":"@"}"#, #"{"subject":"@"}"#,
            #"{"@":1}"#, #"{"challenge":{"@":"\x"}}"#, #"{"targets":{"verified":"@"}}"#,
        ]
    )
    func marks(template: String) throws {
        let body = template.utf8.split(separator: UInt8(ascii: "@"))
            .joined(separator: Fixture.marks(250_000).utf8)
        #expect(try !refusal(Array(body)).hasPrefix("body"))
    }
}
