import CallPlayback
package import Client
import Configuration
import Glibc
import HTTP

// The steps that bring a local cluster up.
extension LocalCluster {
    /// Creates the cluster, or checks that the existing one matches the options.
    func createIfMissing(_ arguments: Arguments) throws(CommandFailure) {
        let (layout, overlays) = (try LocalLayout(arguments), try Overlays(arguments))
        let (count, port) = (layout.requestedCount, layout.requestedPort)
        if ClusterFile.access(clusterFile) {
            let file = try load()
            let first = file.nodes[0].origin
            guard count == nil || count == file.nodes.count,
                port == nil || first?.port.map(Int.init) == (port ?? 0) + file.nodes[0].node,
                !arguments.has("--tls") || first?.isSecure == true
            else {
                throw CommandFailure(
                    .usage,
                    "\(directory) holds a cluster of \(file.nodes.count) nodes, the first "
                        + "at \(file.nodes[0].http); omit --nodes and --base-port to keep it, "
                        + "or use another directory (in a checkout, cluster/up --fresh replaces it)"
                )
            }
            guard !arguments.has("--checker") || file.checker != nil else {
                throw CommandFailure(
                    .usage,
                    "\(directory) holds a cluster without a checker; use another directory "
                        + "(in a checkout, cluster/up --fresh --checker replaces it)"
                )
            }
            if let backendPort = layout.backendPort,
                backend(of: file)?.serves(
                    CallURL(origin: "http://\(loopback(backendPort))", target: "/")
                ) != true
            {
                throw CommandFailure(
                    .usage,
                    "\(directory) holds a cluster without a backend on port \(backendPort); use another "
                        + "directory (in a checkout, cluster/up --fresh --backend \(backendPort) replaces it)"
                )
            }
            guard layout.matrix == nil || file.relays != nil else { throw lacksRegions }
            try overlays.requireMerged(into: self, node: file.nodes[0].node)
            return try completeCertificates(of: file)
        }
        try create(layout, overlays)
    }

    /// Changes a node's entry in `cluster.json`.
    func update(node number: Int, _ change: (inout ClusterFile.Node) -> Void) throws(CommandFailure)
    {
        try locked { () throws(CommandFailure) in
            var file = try load()
            _ = try file.node(number)
            for index in file.nodes.indices where file.nodes[index].node == number {
                change(&file.nodes[index])
            }
            if var joining = file.joining, joining.node == number {
                change(&joining)
                file.joining = joining
            }
            try save(file)
        }
    }

    /// Gives a `verdict local up` in the background time to write the files and start one node, or all.
    func awaitLaunch(of number: Int?, until deadline: ContinuousClock.Instant) {
        // A recorded process that is gone has either just failed, or was killed in an earlier run.
        let end = ContinuousClock.now + .seconds(3)
        while .now < deadline {
            if ClusterFile.access(clusterFile) {
                guard let file = try? load() else { return }
                let nodes = number == nil ? file.nodes : file.allNodes.filter { $0.node == number }
                let missing = nodes.filter { process(of: $0) == nil }
                if missing.isEmpty || end < .now && missing.allSatisfy({ $0.pid != nil }) { return }
            }
            usleep(20_000)
        }
    }

    /// Polls `probe` on each of `members` until all have responded with 200 or the wait is cancelled.
    package func wait(
        for members: [ClusterFile.Node],
        of file: ClusterFile,
        probe: Endpoint<Void>,
        seconds: Int,
        isCancelled: () -> Bool = { false }
    )
        throws(CommandFailure)
    {
        var waiting = members
        var excludedSince: [Int: ContinuousClock.Instant] = [:]
        let deadline = ContinuousClock.now + .seconds(seconds)
        while !isCancelled() {
            var reasons: [String] = []
            var left: [ClusterFile.Node] = []
            for node in members where process(of: node) == nil {
                throw CommandFailure(
                    .no,
                    "node \(node.node) is not running; see \(data(of: node.node))/log"
                )
            }
            try requireRelay(of: file)
            for node in waiting {
                do throws(HTTPClient.Failure) {
                    let reply = try file.send(probe, to: node, within: .seconds(1))
                    if reply.status == 200 { continue }
                    reasons.append("node \(node.node): \(reply.response.problemText)")
                } catch {
                    reasons.append("node \(node.node): \(error)")
                }
                left.append(node)
                guard let exclusion = exclusion(of: node, file) else {
                    excludedSince[node.node] = nil
                    continue
                }
                let since = excludedSince[node.node] ?? .now
                excludedSince[node.node] = since
                // One that was let in lately may hear otherwise from a peer that lags.
                guard since + .seconds(1) > .now else {
                    throw CommandFailure(.no, "node \(node.node) is excluded: \(exclusion)")
                }
            }
            if left.isEmpty { return }
            waiting = left
            guard ContinuousClock.now < deadline else {
                reasons += relayTrouble(of: file).map { [$0] } ?? []
                throw CommandFailure(
                    .no,
                    "not ready after \(seconds) s: \(reasons.joined(separator: "; "))"
                )
            }
            usleep(20_000)
        }
    }

    /// Why the cluster does not take a node, as the node says itself; `nil` if it does not say so.
    private func exclusion(of node: ClusterFile.Node, _ file: ClusterFile) -> String? {
        guard let view = try? file.send(.cluster(), to: node, within: .seconds(1)).value,
            let own = view.nodes.first(where: { $0.node == node.node }),
            own.condition == "excluded"
        else { return nil }
        return own.refused ?? "the cluster does not accept its data directory"
    }
}
