@testable import TestSupport
import HTTP
import Reactor
import TLS
import Testing

/// A stream of the feed, whose response head has arrived.
final class FeedEventStream {
    private let connection: BlockingConnection
    private(set) var text = ""

    init(
        _ cluster: LocalCluster,
        _ query: String = "",
        of path: String = "/v1/feed",
        at node: Int = 1,
        method: String = "GET",
        token: String? = nil,
        headers: [(String, String)] = [],
        tls: TLSContext? = nil
    ) throws {
        connection = try BlockingConnection(
            to: HostPort(host: "127.0.0.1", port: cluster.httpPort(node)),
            tls: tls,
            timeout: .seconds(60)
        )
        let request = Wire.request(
            method,
            path + query,
            token: token ?? cluster.document.tokens.read,
            headers: [("Accept", "text/event-stream")] + headers
        )
        connection.send(Array(request.utf8))
        try read(until: "\r\n\r\n")
    }

    var sequences: [Int] { text.matches(of: #/id: (\d+)\ndata: /#).compactMap { Int($0.1) } }

    func read(until part: String) throws {
        while !text.contains(part) {
            let isOpen = try readMore()
            try #require(isOpen, "the stream ended without \(part): \(text)")
        }
    }

    func readToEnd() throws { while try readMore() {} }

    private func readMore() throws -> Bool {
        let bytes = try connection.receive()
        text += String(decoding: bytes, as: UTF8.self)
        return !bytes.isEmpty
    }
}
