import Glibc
import HTTP
import Server

/// What the scripts in `cluster/` are made of; they keep files and processes apart from shell.
enum LocalCommands {
    static let all = [initialize, nodes, process, setProcess, waitFor, token, welcome]

    private static let directory = Command.Option(
        name: "--dir",
        value: "DIR",
        help: "the cluster's directory (default .verdict)"
    )
    private static let node = Command.Option(name: "--node", value: "N", help: "the node number")

    private static let initialize = Command(
        name: "local init",
        summary: "write the files of a cluster on this machine",
        details: """
            Writes cluster.json, secrets.json5 and a configuration for each node. An existing cluster is
            left unchanged. Exits 2 if its size or ports differ from those requested.
            """,
        options: [
            directory,
            .init(name: "--nodes", value: "N", help: "number of nodes, 1…9 (default 3)"),
            .init(
                name: "--base-port",
                value: "P",
                help: "HTTP on P+1…, peers on P+1001… (default 8100)"
            ),
        ]
    ) { arguments throws(CommandFailure) in
        let cluster = try LocalCluster(arguments)
        let count = try arguments.integer("--nodes", 1...LocalCluster.maxNodes)
        let highest = 65_535 - LocalCluster.peerPortOffset - LocalCluster.maxNodes
        let port = try arguments.integer("--base-port", 1...highest)
        if ClusterFile.access(cluster.clusterFile) {
            let file = try cluster.load()
            let first = "http://127.0.0.1:\((port ?? 0) + 1)"
            guard count == nil || count == file.nodes.count,
                port == nil || first == file.nodes[0].http
            else {
                throw CommandFailure(
                    .usage,
                    "\(cluster.directory) holds a cluster of \(file.nodes.count) nodes, the first "
                        + "at \(file.nodes[0].http); use --fresh to replace it"
                )
            }
            return .done
        }
        try cluster.create(nodes: count ?? 3, basePort: port ?? 8100)
        return .done
    }

    private static let nodes = Command(
        name: "local nodes",
        summary: "list the nodes of a cluster on this machine",
        details:
            "Prints one line per node: number, region, HTTP origin, peer address, process ID or -.",
        options: [directory],
        isForScripts: true
    ) { arguments throws(CommandFailure) in
        let cluster = try LocalCluster(arguments)
        for node in try cluster.load().nodes {
            let pid = cluster.process(of: node).map { "\($0)" } ?? "-"
            Terminal.print("\(node.node) \(node.region) \(node.http) \(node.peer) \(pid)")
        }
        return .done
    }

    private static let process = Command(
        name: "local pid",
        summary: "print a node's process ID",
        details: """
            Prints nothing and exits 1 if the node is not running. The process's command line is checked,
            because another program may have reused the process ID.
            """,
        options: [directory, node],
        isForScripts: true
    ) { arguments throws(CommandFailure) in
        let cluster = try LocalCluster(arguments)
        let member = try cluster.load().node(try number(arguments))
        guard let pid = cluster.process(of: member) else { return .no }
        Terminal.print("\(pid)")
        return .done
    }

    private static let setProcess = Command(
        name: "local set-pid",
        summary: "record a node's process ID in cluster.json",
        options: [
            directory, node,
            .init(
                name: "--pid",
                value: "PID",
                help: "the process ID; 0 if the node is not running"
            ),
        ],
        isForScripts: true
    ) { arguments throws(CommandFailure) in
        let cluster = try LocalCluster(arguments)
        let number = try number(arguments)
        let pid = try arguments.required("--pid", 0...Int(Int32.max))
        try cluster.locked { () throws(CommandFailure) in
            var file = try cluster.load()
            _ = try file.node(number)
            for index in file.nodes.indices where file.nodes[index].node == number {
                file.nodes[index].pid = pid == 0 ? nil : Int32(pid)
            }
            try cluster.save(file)
        }
        return .done
    }

    private static let waitFor = Command(
        name: "local wait",
        summary: "wait until the nodes of a cluster on this machine can commit",
        details: """
            Polls each node until it responds with 200. Exits 1 on timeout, or as soon as a node's process
            exits or the cluster excludes a node.
            """,
        options: [
            directory,
            .init(name: "--node", value: "N", help: "only this node"),
            .init(name: "--alive", help: "wait for /livez instead of /readyz"),
            .init(name: "--timeout", value: "SECONDS", help: "timeout (default 30)"),
        ],
        isForScripts: true
    ) { arguments throws(CommandFailure) in
        let cluster = try LocalCluster(arguments)
        let file = try cluster.load()
        var members = file.nodes
        if let number = try arguments.integer("--node", 1...LocalCluster.maxNodes) {
            members = [try file.node(number)]
        }
        var waiting = members
        var excludedSince: [Int: ContinuousClock.Instant] = [:]
        let path = arguments.has("--alive") ? "/livez" : "/readyz"
        let seconds = try arguments.integer("--timeout", 1...3600) ?? 30
        let deadline = ContinuousClock.now + .seconds(seconds)
        while true {
            var reasons: [String] = []
            var left: [ClusterFile.Node] = []
            for node in members where cluster.process(of: node) == nil {
                throw CommandFailure(
                    .no,
                    "node \(node.node) is not running; see \(cluster.data(of: node.node))/log"
                )
            }
            for node in waiting {
                guard let origin = node.origin else { continue }
                do throws(HTTPClient.Failure) {
                    let reply = try HTTPClient.send("GET", origin, path, within: .seconds(1))
                    if reply.status == 200 { continue }
                    reasons.append("node \(node.node): \(ClusterClient.problem(of: reply))")
                } catch {
                    reasons.append("node \(node.node): \(error)")
                }
                left.append(node)
                guard let exclusion = exclusion(of: node, origin, file) else {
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
            if left.isEmpty { return .done }
            waiting = left
            guard ContinuousClock.now < deadline else {
                throw CommandFailure(
                    .no,
                    "not ready after \(seconds) s: \(reasons.joined(separator: "; "))"
                )
            }
            usleep(50_000)
        }
    }

    /// Why the cluster does not take a node, as the node says itself; `nil` if it does not say so.
    private static func exclusion(
        of node: ClusterFile.Node,
        _ origin: WebOrigin,
        _ file: ClusterFile
    ) -> String? {
        let reply = try? file.get("/v1/cluster", from: origin, within: .seconds(1))
        guard let reply, reply.status == 200, let view: ClusterView = JSON.decode(reply.body),
            let own = view.nodes.first(where: { $0.node == node.node }),
            own.condition == "excluded"
        else { return nil }
        return own.refused ?? "the cluster does not accept its data directory"
    }

    private static let token = Command(
        name: "local token",
        operands: ["ROLE"],
        summary: "print the token of a role: ingest, read or operate",
        options: [directory]
    ) { arguments throws(CommandFailure) in
        let tokens = try LocalCluster(arguments).load().tokens
        switch arguments.operands[0] {
        case "ingest": Terminal.print(tokens.ingest)
        case "read": Terminal.print(tokens.read)
        case "operate": Terminal.print(tokens.operate)
        default: throw arguments.failure("ROLE must be ingest, read or operate")
        }
        return .done
    }

    private static let welcome = Command(
        name: "local welcome",
        summary: "print the addresses of a cluster on this machine and a first request",
        options: [
            directory,
            .init(
                name: "--command",
                value: "PATH",
                help: "the path of verdict to show in the examples"
            ),
        ],
        isForScripts: true
    ) { arguments throws(CommandFailure) in
        let cluster = try LocalCluster(arguments)
        let file = try cluster.load()
        let verdict = arguments.value("--command") ?? "verdict"
        let rows = file.nodes.map { node in
            [
                "\(node.node)", node.region, node.http, node.peer,
                cluster.process(of: node).map { "\($0)" } ?? "-",
            ]
        }
        let table = Terminal.table(["node", "region", "http", "peer", "pid"], rows, right: [0, 4])
        let body =
            #"{"flow":"login","challenge":{"digits":"482913"},"#
            + #""targets":{"verified":"https://bank.example/ivr/ok"}}"#
        Terminal.print(
            """
            \(table)
            A first request:
              curl -i -X PUT \(file.nodes[0].http)/v1/attempts/va_1 \\
                -H "Authorization: Bearer $(\(verdict) local token ingest --dir \(cluster.directory))" \\
                -H 'Content-Type: application/json' \\
                -d '\(body)'

            More:
              \(verdict) status --cluster \(cluster.clusterFile)
              \(verdict) --help
            """
        )
        if let advice = UpgradeSummary(ClusterSummary(asking: file, within: .seconds(1))).advice {
            Terminal.print("\nNote: \(advice)")
        }
        return .done
    }

    private static func number(_ arguments: Arguments) throws(CommandFailure) -> Int {
        try arguments.required("--node", 1...LocalCluster.maxNodes)
    }
}
