package import Configuration
import Glibc

/// Chooses the way to an origin from `https_proxy`, `http_proxy` and `no_proxy`.
package struct ProxyEnvironment {
    package enum Route: Sendable {
        case direct
        case proxy(Proxy)
        /// Every request fails, because going around the proxy may be forbidden.
        case invalid(variable: String)
    }

    private let variable: (String) -> String?

    package init(_ variable: @escaping (String) -> String?) { self.variable = variable }

    static var process: ProxyEnvironment {
        ProxyEnvironment { name in unsafe getenv(name).map { unsafe String(cString: $0) } }
    }

    package func route(to origin: WebOrigin) -> Route {
        // Plaintext that is meant for this host must not leave it.
        guard origin.isSecure || !origin.isLoopback else { return .direct }
        // `HTTP_PROXY` is left out by convention: CGI servers set it from a request header.
        let names = origin.isSecure ? ["https_proxy", "HTTPS_PROXY"] : ["http_proxy"]
        let exceptions = (first(of: ["no_proxy", "NO_PROXY"])?.value ?? "").lowercased()
            .split { $0 == "," || $0.isWhitespace }
        guard let (name, url) = first(of: names),
            !exceptions.contains(where: { Self.matches(String($0), origin.address) })
        else { return .direct }
        return Proxy(url).map(Route.proxy) ?? .invalid(variable: name)
    }

    private func first(of names: [String]) -> (name: String, value: String)? {
        names.map { (name: $0, value: variable($0) ?? "") }.first { !$0.value.isEmpty }
    }

    /// An entry is `*`, a CIDR range, or an address or a domain with an optional port.
    private static func matches(_ entry: String, _ destination: SocketAddress) -> Bool {
        if entry == "*" { return true }
        var pattern = entry
        if let colon = entry.lastIndex(of: ":"), bits(of: entry) == nil,
            let port = UInt16(entry[colon...].dropFirst())
        {
            guard port == destination.port else { return false }
            pattern = String(entry[..<colon])
        }
        guard let address = bits(of: destination.host) else {
            let domain = pattern.drop { $0 == "*" }.split(separator: ".")
            let labels = destination.host.split(separator: ".")
            return !domain.isEmpty && labels.suffix(domain.count).elementsEqual(domain)
        }
        let parts = pattern.filter { $0 != "[" && $0 != "]" }.split(separator: "/")
        guard let network = parts.first.flatMap({ bits(of: String($0)) }),
            network.count == address.count,
            let length = parts.count == 1 ? network.count : Int(parts[1]),
            (0...network.count).contains(length)
        else { return false }
        return address.prefix(length) == network.prefix(length)
    }

    /// Nil unless the text is an IP address.
    private static func bits(of text: String) -> [Bool]? {
        let isIPv6 = text.contains(":")
        var bytes = [UInt8](repeating: 0, count: isIPv6 ? 16 : 4)
        guard unsafe inet_pton(isIPv6 ? AF_INET6 : AF_INET, text, &bytes) == 1 else { return nil }
        return bytes.flatMap { byte in (0..<8).map { (bit: UInt8) in byte << bit >= 0x80 } }
    }
}
