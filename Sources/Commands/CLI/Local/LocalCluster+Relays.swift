package import Client
import Configuration
import Glibc

// The commands' side of the relays; `RelayProcess` is the other.
extension LocalCluster {
    var relayLog: String { "\(directory)/relay.log" }
    /// While this file exists, the relay process has yet to apply the cuts in `cluster.json`.
    var pendingCutsFile: String { "\(directory)/relay.pending" }

    package var lacksRegions: CommandFailure {
        CommandFailure(
            .usage,
            "\(directory) holds a cluster without regions, whose links cannot be delayed or cut; "
                + "create one with cluster/up --fresh --regions, "
                + "or with verdict local up --regions in another directory"
        )
    }

    private var relayIsDown: String {
        "the relay between the regions is not running, so the nodes cannot reach each other; "
            + "start it with cluster/start, or with verdict local relay --dir \(directory.shellQuoted)"
    }

    /// Fails if the cluster has relays whose process is not running.
    package func requireRelay(of file: ClusterFile) throws(CommandFailure) {
        guard file.relays != nil, HelperProcess.relay.pid(in: self) == nil else { return }
        throw CommandFailure(.no, relayIsDown)
    }

    /// Why the nodes cannot all reach each other through their relays, with the remedy; `nil` if they can.
    package func relayTrouble(of file: ClusterFile) -> String? {
        guard let cut = file.relays?.cut else { return nil }
        guard HelperProcess.relay.pid(in: self) != nil else { return relayIsDown }
        guard !cut.isEmpty else { return nil }
        let list = cut.map(String.init).joined(separator: " and ")
        let nodes = cut.count == 1 ? "node \(list) is" : "nodes \(list) are"
        return "\(nodes) cut off; end that with cluster/heal or verdict local heal"
    }

    /// Changes which nodes are cut off, and returns once the relays act on that.
    package func changeCuts(_ change: (inout Set<Int>) -> Void) throws(CommandFailure) {
        guard try load().relays != nil else { throw lacksRegions }
        try locked { () throws(CommandFailure) in
            var file = try load()
            try requireRelay(of: file)
            var cut = Set(file.relays?.cut ?? [])
            change(&cut)
            file.relays?.cut = cut.sorted()
            try save(file)
            try write("", to: pendingCutsFile, mode: 0o600)
            let deadline = ContinuousClock.now + .seconds(10)
            while ClusterFile.access(pendingCutsFile) {
                try requireRelay(of: file)
                guard .now < deadline else {
                    throw CommandFailure(
                        .no,
                        "the relay between the regions does not respond; see \(relayLog), or restart the cluster"
                    )
                }
                usleep(2000)
            }
        }
    }
}

extension RelayPlan {
    /// The nodes with the addresses at which one of them reaches the others.
    func peers(_ nodes: [ClusterFile.Node], seenBy observer: Int) -> [ClusterFile.Node] {
        nodes.map { node in
            guard let link = links.first(where: { $0.from == observer && $0.to == node.node })
            else { return node }
            var peer = node
            peer.peer = "\(loopback(link.peer))"
            peer.http =
                "\(node.origin?.isSecure == true ? "https" : "http")://\(loopback(link.http))"
            return peer
        }
    }
}

extension ClusterFile {
    /// A change of members would commit the addresses at which the leader alone reaches the others.
    func requireDirectLinks() throws(CommandFailure) {
        guard relays != nil else { return }
        throw CommandFailure(
            .usage,
            "a local cluster with regions cannot change its members; create one without --regions to try that"
        )
    }
}
