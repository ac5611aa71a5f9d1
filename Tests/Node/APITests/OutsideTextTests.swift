@testable import TestSupport
@testable import VirtualNodes
import API
import Configuration
import HTTP
import Requests
import Testing
import Verification

/// The harmless texts that most resemble costly ones.
///
/// `Tests/interop sweep` counts the work for those.
@Suite("Text outside ASCII")
struct OutsideTextTests {
    private static let mostMarks = String(
        repeating: "\u{301}\u{316}",
        count: BodyLimits.subjectLength / 4
    )

    @Test(
        "a subject keeps its bytes, and its open can be repeated",
        arguments: [
            "क्षत्रिय ज़्याँ", "น้ำผึ้ง กิ๊ฟ", "مُحَمَّدٌ", "יִשְׂרָאֵ֑ל", "Nguy\u{1ec5}n", "Nguye\u{302}\u{303}n", "👩🏽‍👧 🇻🇳",
            mostMarks,
        ]
    )
    func subjects(subject: String) throws {
        try withCluster(nodes: 1) { cluster in
            let body = #"{"flow":"app","subject":"\#(subject)"}"#
            let first = try cluster.open("va_1", at: 1, body: body)
            #expect(first.status == 201)
            #expect(first.body.firstRange(of: Array(#""\#(subject)""#.utf8)) != nil)
            #expect(try cluster.open("va_1", at: 1, body: body).body == first.body)
            let query = PercentEncoding.encode(subject.utf8)
            #expect(try cluster.get("/v1/attempts?subject=\(query)", at: 1).text.contains("va_1"))
        }
    }

    @Test("a header that Verdict does not read may hold any text, but an idempotency key may not")
    func headers() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1")
            func send(_ name: String, _ value: String) throws -> Int {
                try cluster.send(
                    "POST",
                    "/v1/attempts/va_1/callbacks",
                    at: 1,
                    token: cluster.document.tokens.ingest,
                    headers: [(name, value)],
                    body: #"{"event":"answered","call":"c"}"#
                ).status
            }
            #expect(try send("X-Caller", "Zoë") == 200)
            #expect(try send("X-Caller", Fixture.marks(3000)) == 200)
            #expect(try send("Idempotency-Key", "Zoë") == 400)
        }
    }

    @Test("a log entry is read exactly, whatever text an older release has put there")
    func logged() throws {
        let attempt = try #require(AttemptID("va_1"))
        let body = #"{"flow":"login","challenge":{"digits":"482913"}}"#
        var open = try Fixture.reader().open(attempt, Fixture.request(body), origin: Fixture.origin)
            .open
        open.subject = Fixture.marks(100)
        var bytes: [UInt8] = []
        Command.open(open).encode(into: &bytes)
        var again: [UInt8] = []
        try Command(decoding: bytes[...]).encode(into: &again)
        #expect(again == bytes)
    }
}
