import HTTP
import Glibc

/// A TCP endpoint as a configuration names it: `127.0.0.1:8101`, `[::1]:8101` or `node.example:8101`.
package struct SocketAddress: Hashable, Sendable, CustomStringConvertible {
    /// An IPv4 or IPv6 address (without brackets) or a host name, in lower case.
    package var host: String
    /// 0 lets the system choose.
    package var port: UInt16

    package init(host: String, port: UInt16) {
        self.host = host
        self.port = port
    }

    /// - Returns: `nil` if the text is no host and port.
    package init?(_ text: String) {
        guard text.utf8.count <= 260, let colon = text.lastIndex(of: ":") else { return nil }
        let digits = text[text.index(after: colon)...]
        guard (1...5).contains(digits.utf8.count), digits.utf8.allSatisfy(\.isDigit),
            let port = UInt16(digits)
        else { return nil }
        var host = text[..<colon]
        if host.hasPrefix("["), host.hasSuffix("]") {
            host = host.dropFirst().dropLast()
            guard SocketAddress.isIPv6(host) else { return nil }
        } else {
            guard SocketAddress.isHostName(host) else { return nil }
        }
        self.init(host: host.lowercased(), port: port)
    }

    package var description: String {
        host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
    }

    /// Whether the host is an address rather than a name that has to be looked up.
    package var isNumeric: Bool {
        host.contains(":") || SocketAddress.isIPv4(host[...])
    }

    /// Wider than RFC 1123, like resolvers: Docker's names have underscores and may end in a hyphen.
    static func isHostName(_ host: Substring) -> Bool {
        // A final dot makes the name absolute, so it is kept.
        let name = host.hasSuffix(".") ? host.dropLast() : host
        guard (1...253).contains(name.utf8.count) else { return false }
        // Only an address ends in a number (WHATWG URL), so 127.0.0.300 is not a name.
        let labels = Array(name.utf8).split(
            separator: UInt8(ascii: "."),
            omittingEmptySubsequences: false
        )
        if let last = labels.last, last.allSatisfy(\.isDigit) { return isIPv4(host) }
        return labels.allSatisfy { label in
            (1...63).contains(label.count) && label.first != UInt8(ascii: "-")
                && label.allSatisfy { $0.isDigit || $0.isLetter || "-_".utf8.contains($0) }
        }
    }
    private static func isIPv4(_ host: Substring) -> Bool {
        let parts = host.split(separator: ".", omittingEmptySubsequences: false)
        return parts.count == 4
            && parts.allSatisfy { part in
                (1...3).contains(part.utf8.count) && part.utf8.allSatisfy(\.isDigit)
                    && (part == "0" || part.first != "0") && UInt8(part) != nil
            }
    }
    static func isIPv6(_ host: Substring) -> Bool {
        var address = in6_addr()
        guard !host.utf8.contains(0) else { return false }
        return unsafe inet_pton(AF_INET6, String(host), &address) == 1
    }
}
