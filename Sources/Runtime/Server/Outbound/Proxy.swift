package import Configuration
internal import Digest
internal import HTTP

/// An HTTP proxy; its description has no credentials.
package struct Proxy: Sendable, CustomStringConvertible, CustomReflectable {
    package let address: SocketAddress
    /// A header line with its CRLF, or nothing.
    let authorizationLine: String

    /// Reads `[http://][USER[:PASSWORD]@]HOST[:PORT][/]`, with percent-encoded credentials.
    init?(_ url: String) {
        var rest = url.dropFirst(url.lowercased().hasPrefix("http://") ? 7 : 0)
        guard !rest.contains("://") else { return nil }
        if let at = rest.lastIndex(of: "@") {
            let pair = rest[..<at].contains(":") ? String(rest[..<at]) : "\(rest[..<at]):"
            let bytes = (try? PercentDecoding.decode(pair.utf8)) ?? Array(pair.utf8)
            authorizationLine = "Proxy-Authorization: Basic \(Base64.string(bytes))\r\n"
            rest = rest[at...].dropFirst()
        } else {
            authorizationLine = ""
        }
        guard let (origin, path) = WebOrigin.split("http://\(rest)"), path.isEmpty || path == "/"
        else { return nil }
        address = origin.address
    }

    package var description: String { "proxy \(address)" }
    package var customMirror: Mirror { Mirror(self, children: []) }

    /// Asks for a tunnel (RFC 9110 §9.3.6); the proxy resolves the name.
    func connectRequest(to origin: WebOrigin) -> [UInt8] {
        let line = "CONNECT \(origin.address) HTTP/1.1\r\n"
        return Array("\(line)Host: \(origin.address)\r\n\(authorizationLine)\r\n".utf8)
    }

    func refusal(status: Int) -> String {
        guard status == 407 else { return "refused the tunnel with status \(status)" }
        return authorizationLine.isEmpty
            ? "status 407; add credentials to the proxy's URL"
            : "status 407; the credentials were refused"
    }
}

extension WebOrigin {
    var address: SocketAddress { SocketAddress(host: host, port: port ?? (isSecure ? 443 : 80)) }
}
