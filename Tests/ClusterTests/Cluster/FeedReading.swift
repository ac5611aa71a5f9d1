import HTTP
import Reactor
import TLS
import Testing

struct FeedPageDocument: Decodable, Equatable {
    struct Item: Decodable, Equatable {
        var sequence: Int
        var attempt: String
        var flow: String
        var state: String
        var decided_at: String
        var leaf: String
    }

    var origin: String
    var items: [Item]
    var sequences: [Int] { items.map(\.sequence) }
}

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

extension LocalCluster {
    func feedPage(_ query: String = "", at node: Int = 1) throws -> FeedPageDocument {
        let response = try get("/v1/feed\(query)", at: node)
        try #require(response.status == 200, "\(response.text)")
        return try decode(response)
    }

    /// Verifies the attempts `va_N`, and opens them first if necessary.
    func addOutcomes(_ numbers: Range<Int>, at node: Int = 1) throws {
        let digits = #"{"event":"digits","call":"c","sequence":1,"digits":"\#(Self.digits)"}"#
        for number in numbers {
            try eventually("va_\(number) is verified") {
                try open("va_\(number)", at: node).status < 300
                    && report("va_\(number)", digits, at: node).status == 200
            }
        }
    }

    /// Sends a request, and returns once the node holds it.
    func startWaiting(_ target: String, at node: Int = 1, token: String? = nil) throws -> Connection
    {
        let before = try gauge("verdict_waiting_requests", at: node)
        let connection = try Connection(port: httpPort(node))
        try connection.send(Wire.request("GET", target, token: token ?? document.tokens.read))
        try awaitWaiting(before + 1, at: node)
        return connection
    }

    func awaitWaiting(_ count: UInt64, at node: Int = 1) throws {
        try eventually("node \(node) has \(count) waiting requests") {
            try gauge("verdict_waiting_requests", at: node) == count
        }
    }
}
