import Providers
import Raft

/// Finds origins that calls are sent to, although the file shows that platforms use a more public one.
enum OriginWarnings {
    private enum Reach: Comparable { case nodeAddress, privateNetwork, internet }

    static func of(_ configuration: NodeConfiguration) -> [String] {
        let addresses = configuration.peers.map {
            WebOrigin("\(configuration.scheme)://\($0.http)")
        }
        func reach(_ origin: PublicOrigin) -> Reach {
            guard let (web, _) = WebOrigin.split(origin.text) else { return .internet }
            if addresses.contains(web) { return .nodeAddress }
            return isPrivate(web) ? .privateNetwork : .internet
        }
        // Behind relays, the peers of a local cluster have loopback origins that differ from their addresses.
        let others = configuration.peers.compactMap(\.publicOrigin).filter {
            WebOrigin.split($0.text)?.0.isLoopback != true
        }
        let all = configuration.publicOrigins + others
        guard let best = all.max(by: { reach($0) < reach($1) }) else { return [] }
        var warnings: [String] = []
        if let first = configuration.publicOrigins.first, reach(first) < reach(best) {
            warnings.append(
                "public: dials name the first origin, \(first), which looks private beside \(best); "
                    + "list first the origin that platforms can reach"
            )
        }
        for peer in configuration.peers where peer.node != configuration.node {
            guard let origin = peer.publicOrigin, reach(origin) < reach(best) else { continue }
            warnings.append(
                "peers[].public: calls for node \(peer.node.number) go to \(origin), which looks private beside "
                    + "\(best); set it to an origin that platforms can reach"
            )
        }
        return warnings
    }

    private static func isPrivate(_ origin: WebOrigin) -> Bool {
        let host = origin.host
        if origin.isLoopback { return true }
        if host.contains(":") { return ["fc", "fd", "fe80"].contains(where: host.hasPrefix) }
        guard SocketAddress(host: host, port: 0).isNumeric else {
            return !host.contains(".")
                || [".internal", ".local", ".svc"].contains(where: host.hasSuffix)
        }
        let bytes = host.split(separator: ".").compactMap { Int($0) } + [0, 0]
        return switch (bytes[0], bytes[1]) {
        case (10, _), (100, 64...127), (169, 254), (172, 16...31), (192, 168): true
        default: false
        }
    }
}
