import Client
import Configuration

extension LocalCluster {
    /// Writes the files of one more node, unless an earlier addition is unfinished.
    ///
    /// - Returns: the number of the node that is to join.
    func prepareNode(region: String?) throws(CommandFailure) -> Int {
        let client = MemberClient(path: clusterFile, file: try load())
        try client.file.requireDirectLinks()
        let list = try client.list()
        guard list.leader != nil else {
            throw CommandFailure(.no, "the cluster has no leader; see verdict status")
        }
        if let joining = client.file.joining, !list.removed.contains(joining.node) {
            guard region == nil || region == joining.region else {
                throw CommandFailure(
                    .no,
                    "node \(joining.node) in \(joining.region) has not finished joining; omit --region to finish, or remove it"
                )
            }
            return joining.node
        }
        // Files without a member are those of an abandoned addition.
        var number = list.nextNumber
        while ClusterFile.access(configuration(of: number)) { number += 1 }
        let first = client.file.nodes[0]
        let port = Int(first.origin?.port ?? 0) - first.node + number
        guard (1...65_535 - Self.peerPortOffset).contains(port) else {
            throw CommandFailure(.no, "node \(number) would need a port above 65535")
        }
        let (http, peer) = (loopback(port), loopback(port + Self.peerPortOffset))
        for address in [http, peer] {
            try LocalUpCommand.requireFree(address, advice: "node \(number) needs it")
        }
        let unused = Self.regions.first { name in !list.members.contains { $0.region == name } }
        let new = MemberList.Member(
            node: number,
            region: region ?? unused ?? "region-\(number)",
            peer: "\(peer)",
            http: "\(http)",
            public: client.origin(of: "\(http)")
        )
        try locked { () throws(CommandFailure) in try client.files.create(new, joining: list) }
        try client.edit { $0.joining = client.entry(new) }
        return number
    }
}
