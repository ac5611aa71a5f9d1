import HTTP
import Testing

@Suite("a response of somebody else's server counts from its final status on")
struct LenientResponseTests {
    /// Status, body, and whether it is complete and its connection reusable.
    private func read(_ text: String, inPiecesOf size: Int) -> String {
        var parser = LenientResponseParser(maxBodyBytes: 4)
        var rest = Array(text.utf8)[...]
        do {
            while !rest.isEmpty, try !parser.feed(rest.prefix(size)) { rest = rest.dropFirst(size) }
        } catch { return "failed" }
        parser.finish()
        guard let response = parser.response else { return "none" }
        return "\(response.status) \(String(decoding: response.body, as: UTF8.self))"
            + (parser.isComplete ? " complete" : "") + (parser.keepsAlive ? " reusable" : "")
    }

    @Test(
        "what follows the status decides only about the body and the connection",
        arguments: [
            ("Content-Length: 2\r\n\r\nab", "ab complete reusable"),
            ("A: 1\r\n 2\r\nContent-Length: 2\r\n\r\nab", "ab complete reusable"),
            ("Set-Cookie: \u{1}\nContent-Length: 2, 2\n\nab", "ab complete reusable"),
            ("Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n", "ab complete reusable"),
            (
                "Content-Length: 9\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n",
                "a complete"
            ),
            ("nonsense\r\nContent-Length: 2\r\n\r\nab", "ab complete"),
            ("Connection: Close\r\nContent-Length: 2\r\n\r\nab", "ab complete"),
            ("\r\nab", "ab complete"),
            ("Content-Length: 9\r\n\r\nabcdefghi", "abcd"),
            ("Content-Length: 3\r\n\r\nab", "ab"),
            ("Content-Length: 1\r\nContent-Length: 2\r\n\r\nab", ""),
            ("Content-Length: -1\r\n\r\n", ""),
            ("Transfer-Encoding: chunked\r\n\r\nzz", ""),
            ("A: cut", ""),
        ]
    )
    func oddities(rest: String, expected: String) {
        for size in [1, 7, 1000] {
            let text = "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\n\(rest)"
            #expect(read(text, inPiecesOf: size) == "200 \(expected)")
        }
    }

    @Test("without a final status there is no response")
    func noStatus() {
        let interim = String(repeating: "HTTP/1.1 100 Continue\r\n\r\n", count: 3000)
        for text in ["SSH-2.0\r\n", "HTTP/1.1 2000 OK\r\n", "HTTP/1.1 101 Up\r\n", interim] {
            #expect(read(text, inPiecesOf: 4096) == "failed")
        }
        #expect(read("HTTP/1.1 200", inPiecesOf: 1) == "none")
    }

    @Test("text outside ASCII in a header spoils no response, and is not kept")
    func marks() throws {
        let marks = String(repeating: "\u{301}\u{316}", count: 8000)
        let head = "HTTP/1.1 200 OK\r\nConnection: a\(marks)\r\nContent-Length: 0\r\n\r\n"
        var parser = LenientResponseParser(maxBodyBytes: 0)
        #expect(try parser.feed(Array(head.utf8)))
        #expect(parser.response?.status == 200 && parser.isComplete)
        #expect(parser.response?.headers.fields.first?.value.utf8.max() == UInt8(ascii: "a"))
    }

    @Test("a folded value is joined")
    func folding() throws {
        var parser = LenientResponseParser(maxBodyBytes: 0)
        _ = try parser.feed(Array("HTTP/1.1 204\r\nRetry-After:\r\n\ta,\r\n b\r\n\r\n".utf8))
        #expect(parser.response?.headers.first("retry-after") == "a, b")
    }
}
