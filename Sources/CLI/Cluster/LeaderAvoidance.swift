/// What `verdict status` says of the voters that avoid leading.
enum LeaderAvoidance {
    static func lines(of voters: [ClusterSummary.Node]) -> [String] {
        func nodes(with reason: String) -> [Int] {
            voters.filter { $0.avoids_leading?.contains(reason) == true }.map(\.node)
        }
        let optedOut = nodes(with: "configured")
        var lines = optedOut.map { "node \($0) avoids leading: placement.lead is false" }
        lines += nodes(with: "stopping").map { "node \($0) avoids leading: it is stopping" }
        // A tie-breaker has no services to fail, but a drained node that leads does reach them.
        let witnesses = voters.filter { $0.role == "leader" || !optedOut.contains($0.node) }
        let services = [
            ("carrier_unreachable", "a carrier"), ("receiver_unreachable", "a webhook receiver"),
        ]
        for (reason, service) in services {
            let failing = nodes(with: reason)
            guard let first = failing.first else { continue }
            if witnesses.allSatisfy({ failing.contains($0.node) }) {
                lines.append(
                    "\(service) is unreachable from every node, so it may be down; the log of node \(first) names it"
                )
            } else {
                lines += failing.map {
                    "node \($0) avoids leading: it cannot reach \(service); check its egress (proxy, firewall, DNS), and that the service answers HEAD"
                }
            }
        }
        return lines
    }
}
