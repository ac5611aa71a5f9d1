package import Client
import Glibc

// What the commands that inject faults need to know and do.
extension LocalCluster {
    /// The node that says that it leads, in the newest term; a node that is cut off may not know better yet.
    package func leader(of file: ClusterFile) -> Int? {
        let cut = file.relays?.cut ?? []
        let claims = file.nodes.filter { !cut.contains($0.node) }.compactMap { node in
            let view = try? file.send(.cluster(), to: node, within: .milliseconds(500)).value
            let role = view?.nodes.first { $0.node == node.node }?.role
            return role == "leader" ? (node: node.node, term: view?.term ?? 0) : nil
        }
        return claims.max { $0.term < $1.term }?.node
    }

    /// Starts a node that outlives this process, as `cluster/start` does, and returns its process ID.
    package func startDetached(node: Int, binary: String) throws(CommandFailure) -> Int32 {
        let pid = try SupervisedProcess.startDetached(
            [binary, "serve", "--config", configuration(of: node)],
            environment: ["SWIFT_BACKTRACE=enable=no"],
            output: log(of: node)
        )
        try update(node: node) { $0.pid = pid }
        return pid
    }

    /// The cluster in a directory that exists.
    ///
    /// A node is recognised by the path in its command line, so the path is resolved as the scripts resolve it.
    package init(resolving directory: String) throws(CommandFailure) {
        guard let resolved = unsafe realpath(directory, nil) else {
            throw .system("\(directory): cannot be resolved", .usage)
        }
        defer { unsafe free(resolved) }
        self.init(directory: unsafe String(cString: resolved))
    }
}
