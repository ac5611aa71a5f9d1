/// A whole request: head and body, checked against limits and against smuggling.
package struct Request: Sendable {
    package enum Method: Hashable, Sendable {
        case get, head, post, put, delete, options, patch
        case other(String)
        package var name: String {
            switch self {
            case .get: "GET"
            case .head: "HEAD"
            case .post: "POST"
            case .put: "PUT"
            case .delete: "DELETE"
            case .options: "OPTIONS"
            case .patch: "PATCH"
            case .other(let name): name
            }
        }
    }

    package var method: Method
    /// The request target as it came: path and query, escapes untouched.
    package var target: String
    package var headers: Headers
    package var body: [UInt8]
    /// Whether the connection may serve another request after this one.
    package var keepsAlive: Bool

    package init(
        method: Method,
        target: String,
        headers: Headers = Headers(),
        body: [UInt8] = [],
        keepsAlive: Bool = true
    ) {
        self.method = method
        self.target = target
        self.headers = headers
        self.body = body
        self.keepsAlive = keepsAlive
    }

    /// The target up to the question mark, escapes untouched.
    package var path: Substring { target[..<(questionMark ?? target.endIndex)] }
    /// The target after the question mark; `nil` without one.
    package var query: Substring? { questionMark.map { target[target.utf8.index(after: $0)...] } }

    /// In bytes; it costs far less than `query`.
    package var queryLength: Int {
        let bytes = target.utf8.span
        return max(0, bytes.count - 1 - bytes.firstIndex(in: bytes.indices, of: UInt8(ascii: "?")))
    }

    /// Searches bytes: walking characters is many times slower.
    private var questionMark: String.Index? {
        let bytes = target.utf8.span
        let offset = bytes.firstIndex(in: bytes.indices, of: UInt8(ascii: "?"))
        return offset < bytes.count ? target.utf8.index(target.startIndex, offsetBy: offset) : nil
    }
}
