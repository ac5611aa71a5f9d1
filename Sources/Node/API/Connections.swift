package import HTTP

/// The clients' connections, each named by a context whose low 32 bits are a small index.
///
/// A connection has one request in flight at a time.
package protocol Connections: AnyObject {
    var maxConnections: Int { get }
    var connectionCount: Int { get }
    /// Whether new connections have had to wait for a while.
    var isOverloaded: Bool { get }

    func respond(to context: UInt64, _ response: Response, isCacheable: Bool)
    /// Writes the responses so far.
    func flush()
    /// A connection that has closed before its response.
    func nextAbandoned() -> UInt64?
    func remoteAddress(of context: UInt64) -> String?

    /// Lets `nextWoken` name the connection when its client stops sending, or its stream is no longer blocked.
    func watch(_ context: UInt64)
    func nextWoken() -> UInt64?
    var hasWoken: Bool { get }
    func hasInputEnded(_ context: UInt64) -> Bool
    /// Like `hasInputEnded`, but it asks the system, and so also knows of a close that the node has not read yet.
    func hasClientLeft(_ context: UInt64) -> Bool
    func isBlocked(_ context: UInt64) -> Bool

    func beginStream(to context: UInt64, headers: [(String, String)])
    func write(_ bytes: [UInt8], toStream context: UInt64)
    func endStream(_ context: UInt64)
}

extension Response {
    package static func json(_ body: [UInt8], status: Int = 200) -> Response {
        Response(status: status, contentType: "application/json", body: body)
    }

    package static func plain(_ text: String) -> Response { plain(bytes: Array(text.utf8)) }

    static func plain(bytes: [UInt8]) -> Response {
        Response(status: 200, contentType: "text/plain; charset=utf-8", body: bytes)
    }
}
