package import Client

extension Arguments {
    var clusterPath: String { value("--cluster") ?? ClusterFile.defaultPath }
}

extension ClusterFile {
    package static func load(_ arguments: Arguments) throws(CommandFailure) -> ClusterFile {
        let path = arguments.clusterPath
        guard access(path) else {
            throw CommandFailure(
                .unreachable,
                "\(path) does not exist; start a cluster with verdict local up, or name one with --cluster"
            )
        }
        return try load(path)
    }
}

extension ClusterClient {
    /// Options that every command with a client takes.
    static let options: [Command.Option] = [
        .cluster,
        .init(name: "--node", value: "N", help: "ask this node only"),
        .timeout,
    ]

    package convenience init(_ arguments: Arguments) throws(CommandFailure) {
        let file = try ClusterFile.load(arguments)
        var nodes = file.nodes
        if let number = try arguments.integer("--node", 1...65_535) {
            nodes = [try file.node(number)]
        }
        // Longer than a node holds a request through an election.
        let timeout = try arguments.integer("--timeout", 1...600) ?? 12
        self.init(file: file, nodes: nodes, timeout: .seconds(timeout))
    }
}
