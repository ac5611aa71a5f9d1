package import HTTP
package import Verification

/// A request to another service; the client adds `Host`, `User-Agent` and `Content-Length`.
package struct OutboundRequest: Sendable {
    package var method: String
    /// Path and query.
    package var target: String
    package var headers: [(name: String, value: String)]
    package var body: [UInt8]?

    package init(
        _ method: String,
        _ target: String,
        headers: [(name: String, value: String)] = [],
        body: [UInt8]? = nil
    ) {
        (self.method, self.target, self.headers, self.body) = (method, target, headers, body)
    }

    init(_ request: Request) {
        self.init(
            request.method.name,
            request.target,
            headers: request.headers.fields.map { ($0.name, $0.value) },
            body: request.body
        )
    }
}

/// How a request has ended.
package enum OutboundResult: Sendable {
    /// `isComplete` is false if what followed the status was cut off, malformed or over the limit.
    case response(Response, isComplete: Bool)
    case failed(OutboundFailure)
}

/// Why a request has no response.
package struct OutboundFailure: Sendable {
    /// It has no path, header or credential, so it may be logged.
    package var reason: String
    /// If false, no byte of the request has left this process, so a repeat is safe.
    package var mayHaveBeenSent: Bool
    package var isTimeout: Bool
    /// A reused connection ended without a response; the server has probably closed it while it was idle.
    package var isStaleConnection: Bool

    package init(
        reason: String,
        mayHaveBeenSent: Bool = false,
        isTimeout: Bool = false,
        isStaleConnection: Bool = false
    ) {
        (self.reason, self.mayHaveBeenSent) = (reason, mayHaveBeenSent)
        (self.isTimeout, self.isStaleConnection) = (isTimeout, isStaleConnection)
    }
}

extension Response {
    /// Reads a number of seconds or a date (RFC 9110 §10.2.3).
    package func retryAfterSeconds(at wall: WallTime) -> UInt64? {
        guard let text = headers.first("retry-after") else { return nil }
        if !text.isEmpty, text.utf8.allSatisfy(\.isDigit) { return UInt64(text) ?? .max }
        return InternetMessageDate.parse(text).map {
            (max($0, wall.milliseconds) - wall.milliseconds + 999) / 1000
        }
    }
}
