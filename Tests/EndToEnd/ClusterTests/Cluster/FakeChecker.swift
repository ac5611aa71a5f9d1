@testable import TestSupport
import FoundationEssentials
import HTTP
import Reactor
import TLS
import Testing

/// A checker on loopback whose requests the test answers one by one.
final class FakeChecker {
    struct Question {
        struct Body: Decodable {
            var type: String
            var data: [String: String]
        }
        let request: Request
        /// `nil` if the request is no check, such as a webhook.
        let body: Body?
        fileprivate unowned let stream: ByteStream

        var id: String? { request.headers.first("webhook-id") }

        func answer(_ status: Int, _ body: String) {
            stream.output.bytes +=
                "HTTP/1.1 \(status) X\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)".utf8
            _ = stream.flush()
        }

        func answer(right: Bool) { answer(200, #"{"right":\#(right)}"#) }
    }

    private(set) var questions: [Question] = []
    private var taken = 0
    private let listener: Listener
    private let poller: Poller
    private var streams: [(stream: ByteStream, parser: RequestParser)] = []
    private let tls: TLSContext?

    init(tls: TLSContext? = nil) throws {
        self.tls = tls
        listener = try Listener(on: HostPort(host: "127.0.0.1", port: 0))
        poller = try Poller()
    }

    var url: String { "\(tls == nil ? "http" : "https")://127.0.0.1:\(listener.port)/check" }

    func next() throws -> Question {
        try eventually("the checker has another request") {
            try serve()
            return questions.count > taken
        }
        taken += 1
        return questions[taken - 1]
    }

    func serve() throws {
        while case .connection(let accepted) = listener.accept() {
            let stream = try ByteStream(accepted, poller: poller, token: 0)
            if let tls { stream.startTLS(TLSSession(tls, as: .server)) }
            streams.append((stream, RequestParser()))
        }
        var buffer = [UInt8](repeating: 0, count: 2 * TLSSession.maxRecordBytes)
        for at in streams.indices {
            let stream = streams[at].stream
            let transfer = stream.read(into: &buffer)
            _ = stream.flush()
            guard case .bytes(let count) = transfer else { continue }
            streams[at].parser.feed(Array(buffer[..<count]))
            guard case .request(let request) = streams[at].parser.next() else { continue }
            let body = try? JSONDecoder().decode(Question.Body.self, from: Data(request.body))
            if request.method == .head {
                stream.output.bytes += "HTTP/1.1 405 X\r\n\r\n".utf8
                _ = stream.flush()
                continue
            }
            questions.append(Question(request: request, body: body, stream: stream))
        }
    }

    /// Ends the idle connections, as a server does after a while.
    func closeAll() {
        for (stream, _) in streams { stream.close() }
        streams = []
    }
}
