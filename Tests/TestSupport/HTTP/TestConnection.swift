import HTTP
import Testing

protocol TestConnection: AnyObject {
    func send(_ bytes: [UInt8]) throws
    func receive(within limit: Duration, isHead: Bool) throws -> Received
    func finishSending()
    /// Has the connection end with a reset, as when a platform gives a request up.
    func resetWhenClosed()
}

extension TestConnection {
    func send(_ text: String) throws { try send(Array(text.utf8)) }
    func receive(within limit: Duration = .seconds(15)) throws -> Received {
        try receive(within: limit, isHead: false)
    }
    func answer() throws -> Response { try #require(try receive().response) }
}

struct ConnectionFailure: Error, CustomStringConvertible {
    var description: String
}

/// How a response ended.
enum Received {
    case response(Response, keepsAlive: Bool)
    /// Closed before the first byte of a response.
    case closed
    var response: Response? {
        if case .response(let response, _) = self { response } else { nil }
    }
}
