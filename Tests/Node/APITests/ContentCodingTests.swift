@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing

@Suite("content codings")
struct ContentCodingTests {
    @Test("a compressed body gets 415 with the encoding's name, on every kind of route")
    func refused() throws {
        try withCluster(nodes: 1) { cluster in
            func send(_ method: String, _ path: String, _ coding: String) throws -> Response {
                try cluster.send(
                    method,
                    path,
                    at: 1,
                    token: cluster.document.tokens.ingest,
                    headers: [("Content-Encoding", coding)],
                    body: VirtualCluster.openBody
                )
            }
            for (method, path) in [
                ("PUT", "/v1/attempts/va_1"), ("POST", "/v1/attempts/va_1/callbacks"),
                ("POST", "/v1/callbacks/twilio/va_1"),
            ] {
                let response = try send(method, path, "identity, GZIP")
                #expect(response.status == 415 && response.text.contains("gzip"))
                #expect(response.headers.first("accept-encoding") == "identity")
            }
            #expect(try send("PUT", "/v1/attempts/va_1", "other").status == 415)
            #expect(try send("PUT", "/v1/attempts/va_1", "identity").status == 201)
            #expect(try send("PUT", "/v1/attempts/va_2", "UTF-8").status == 201)
        }
    }

}
