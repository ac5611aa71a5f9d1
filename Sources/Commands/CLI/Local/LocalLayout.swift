import Client
import Relays

/// The nodes and ports that the options of `local init` and `local up` ask for.
struct LocalLayout {
    static let defaultNodes = 3
    static let defaultBasePort = 8100

    /// `nil` where the option is absent, and for `--base-port auto`.
    let requestedCount: Int?
    let requestedPort: Int?
    let servesHTTPS: Bool
    let hasChecker: Bool
    let backendPort: Int?
    /// Set by `--regions`.
    let matrix: RegionMatrix?
    private let picksPorts: Bool

    init(_ arguments: Arguments) throws(CommandFailure) {
        requestedCount = try arguments.integer("--nodes", 1...LocalCluster.maxNodes)
        let count = requestedCount ?? Self.defaultNodes
        servesHTTPS = arguments.has("--tls")
        backendPort = try arguments.integer("--backend", 1...65_535)
        hasChecker = arguments.has("--checker") || backendPort != nil
        matrix = arguments.has("--regions") ? RegionMatrix.standard(nodes: count) : nil
        guard matrix != nil || !arguments.has("--regions") else {
            throw arguments.failure("--regions has round trips for 3 or 5 nodes; change --nodes")
        }
        picksPorts = arguments.value("--base-port") == "auto"
        let lastOffset = matrix == nil ? LocalCluster.maxNodes : Self.relayOffset(count, count)
        let ports = 1...65_535 - LocalCluster.peerPortOffset - lastOffset
        requestedPort = picksPorts ? nil : try arguments.integer("--base-port", ports)
    }

    var count: Int { requestedCount ?? Self.defaultNodes }

    /// The base port, unless free ports are still to be picked.
    var fixedBasePort: Int? { picksPorts ? nil : requestedPort ?? Self.defaultBasePort }

    /// The ports of the nodes and the relays, counted from the base port.
    var offsets: [Int] {
        let own = Array(1...count) + (relays(basePort: 0)?.links.map(\.http) ?? [])
        return own + own.map { $0 + LocalCluster.peerPortOffset }
    }

    func chooseBasePort() throws(CommandFailure) -> Int {
        if let fixedBasePort { return fixedBasePort }
        // The phone has the base port itself, and the checker the port below the first peer's.
        return try FreePorts.reserve(offsets: offsets + [0, LocalCluster.peerPortOffset])
    }

    func nodes(basePort: Int) -> [ClusterFile.Node] {
        (1...count).map { number in
            let origin = "\(servesHTTPS ? "https" : "http")://\(loopback(basePort + number))"
            return ClusterFile.Node(
                node: number,
                region: (matrix?.regions ?? LocalCluster.regions)[number - 1],
                http: origin,
                public: origin,
                peer: "\(loopback(basePort + LocalCluster.peerPortOffset + number))",
                pid: nil,
                data: "node-\(number)"
            )
        }
    }

    func relays(basePort: Int) -> RelayPlan? {
        guard let matrix else { return nil }
        var links: [RelayPlan.Link] = []
        for from in 1...count {
            for to in 1...count where to != from {
                let http = basePort + Self.relayOffset(from, to)
                let peer = http + LocalCluster.peerPortOffset
                links.append(RelayPlan.Link(from: from, to: to, peer: peer, http: http))
            }
        }
        return RelayPlan(matrix: matrix.name, links: links)
    }

    /// With the default base port, node 1 reaches node 2 at 8112 and 9112.
    private static func relayOffset(_ from: Int, _ to: Int) -> Int { 10 * from + to }
}
