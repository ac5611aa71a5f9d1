@testable import TestSupport
@testable import VirtualNodes
import Digest
import HTTP
import Testing

@Suite("searches and the guess limit")
struct SearchTests {
    private static let ada = #""subject":"ada","#

    @Test("attempts are found by subject, by call and while open, newest first")
    func found() throws {
        try withCluster { cluster in
            for number in 1...5 {
                let call = number == 2 ? #""call":"CA7","# : ""
                try cluster.begin("va_\(number)", Self.ada + call, at: number % 3 + 1)
                try cluster.begin("other_\(number)", #""subject":"bob","#)
                try cluster.guess(VirtualCluster.digits, "other_\(number)")
            }
            try Phone(cluster, "va_4", call: "CA7").post()
            try cluster.guess(VirtualCluster.digits, "va_3")
            #expect(
                try cluster.find("subject=ada") == ["va_5", "va_4", "va_3", "va_2", "va_1"]
            )
            #expect(try cluster.find("call=CA7", limit: 1) == ["va_4", "va_2"])
            #expect(try cluster.find("state=open") == ["va_5", "va_4", "va_2", "va_1"])
            let shown = try cluster.get("/v1/attempts/va_5", at: 1).text
            let first = try cluster.get("/v1/attempts?subject=ada&limit=1", at: 2)
            #expect(first.text.hasPrefix(#"{"attempts":[\#(shown)],"next":""#))
            #expect(
                try cluster.get("/v1/attempts?call=CA8", at: 3).text
                    == #"{"attempts":[],"next":null}"#
            )
            let page: SearchPage = try cluster.decode(first)
            let cursor = try #require(page.next)
            for query in [
                "subject=bob&cursor=\(cursor)", "subject=ada&cursor=\(cursor.dropLast(2))",
            ] {
                #expect(
                    try cluster.get("/v1/attempts?\(query)", at: 1).problem?.field == "cursor"
                )
            }
        }
    }

    @Test("bad parameters are named, and a client limited to flows reads no subject")
    func refused() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.add(clients: ["desk": "scopes: ['read'], flows: ['login']"])
            try cluster.start(1)
            try cluster.awaitReady()
            let long = String(repeating: "a", count: 257)
            let queries = [
                ("", "query"), ("limit=1", "query"), ("subject=a&call=b", "query"),
                ("subject=%zz", "query"), ("state=open&%0a=1", "query"),
                ("subject=", "subject"), ("subject=%ff", "subject"),
                ("subject=\(long)", "subject"), ("subject=a&subject=a", "subject"),
                ("call=a%20b", "call"), ("state=verified", "state"),
                ("state=open&limit=0", "limit"), ("state=open&limit=1001", "limit"),
                ("state=open&limit=x", "limit"), ("state=open&cursor=", "cursor"),
                ("state=open&cursor=x", "cursor"), ("state=open&flow=login", "flow"),
            ]
            for (query, field) in queries {
                let response = try cluster.get("/v1/attempts?\(query)", at: 1)
                #expect(response.status == 400 && response.problem?.field == field, "\(query)")
            }
            for subject in ["%", "%ff", long] {
                #expect(
                    try cluster.get("/v1/subjects/\(subject)", at: 1).problem?.field
                        == "subject"
                )
            }
            let token = VirtualCluster.token(of: "desk")
            for (target, status) in [("/v1/attempts?state=open", 200), ("/v1/subjects/ada", 403)] {
                #expect(try cluster.send("GET", target, at: 1, token: token).status == status)
            }
            let read = cluster.document.tokens.read
            #expect(
                try cluster.send("POST", "/v1/subjects/a/unlock", at: 1, token: read).status
                    == 403
            )
        }
    }

    @Test("max_failures 0 counts and never locks")
    func unlimited() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.start(subjects: "max_failures: 0")
            for number in 0...100 {
                try cluster.begin("va_\(number)", Self.ada)
                try cluster.guess("000000", "va_\(number)")
            }
            let state = try cluster.subject("ada")
            #expect(state.failures == 101 && !state.locked)
        }
    }

}
