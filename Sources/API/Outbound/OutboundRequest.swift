import Configuration
package import HTTP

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

    /// False if a part could break out of its line.
    var isWellFormed: Bool {
        HeaderField.isToken(method) && target.hasPrefix("/")
            && !target.hasByte { !(0x21...0x7e).contains($0) }
            && headers.allSatisfy { HeaderField.problem(name: $0.name, value: $0.value) == nil }
    }

    /// With a `proxy` it has the absolute form, in which a proxy forwards plain HTTP.
    func bytes(to origin: WebOrigin, forwardedBy proxy: Proxy?) -> [UInt8] {
        let host = origin.description.drop { $0 != "/" }.dropFirst(2)
        var head = "\(method) \(proxy == nil ? "" : origin.description)\(target) HTTP/1.1\r\n"
        head += "Host: \(host)\r\n\(proxy?.authorizationLine ?? "")"
        if !headers.contains(where: { $0.name.lowercased() == "user-agent" }) {
            head += "User-Agent: verdict/\(VerdictVersion.text)\r\n"
        }
        if let body { head += "Content-Length: \(body.count)\r\n" }
        for (name, value) in headers { head += "\(name): \(value)\r\n" }
        return Array("\(head)\r\n".utf8) + (body ?? [])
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
    package var mayHaveBeenSent = false
    package var isTimeout = false
    /// A reused connection ended without a response; the server has probably closed it while it was idle.
    package var isStaleConnection = false
}
