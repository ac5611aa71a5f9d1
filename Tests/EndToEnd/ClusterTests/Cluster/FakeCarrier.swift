@testable import TestSupport
import HTTP
import Reactor
import Testing

/// Twilio's create-call API on loopback; it only runs while `serve` is called.
final class FakeCarrier: TestCarrier {
    /// The whole response to the next requests; with `nil` it hangs.
    var reply: String?
    /// The fields of each request so far.
    private(set) var requests: [[String: String]] = []
    private(set) var authorizations: [String] = []
    private let listener: Listener
    private let poller: Poller
    private var streams: [(stream: ByteStream, parser: RequestParser)] = []

    init(_ status: Int?, _ body: String = "{}") throws {
        listener = try Listener(on: HostPort(host: "127.0.0.1", port: 0))
        poller = try Poller()
        if let status { answer(status, body) }
    }

    var api: String { "http://127.0.0.1:\(listener.port)" }

    func answer(_ status: Int, _ body: String) {
        reply =
            "HTTP/1.1 \(status) X\r\nContent-Type: application/json\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)"
    }

    func serve() throws {
        while case .connection(let accepted) = listener.accept() {
            streams.append((try ByteStream(accepted, poller: poller, token: 0), RequestParser()))
        }
        var buffer = [UInt8](repeating: 0, count: 8192)
        for at in streams.indices {
            let stream = streams[at].stream
            _ = stream.flush()
            guard case .bytes(let count) = stream.read(into: &buffer) else { continue }
            streams[at].parser.feed(Array(buffer[..<count]))
            guard case .request(let request) = streams[at].parser.next() else { continue }
            if request.method == .head {
                stream.output.bytes += "HTTP/1.1 405 X\r\n\r\n".utf8
                continue
            }
            authorizations.append(request.headers.first("authorization") ?? "")
            let isJSON = request.headers.hasMediaType("application/json")
            requests.append(try Form(isJSON ? [] : request.body).dictionary)
            stream.output.bytes += (reply ?? "").utf8
            _ = stream.flush()
        }
    }
}
