import Client

/// What the scripts in `cluster/` are made of; they keep files and processes apart from shell.
package enum LocalCommands {
    package static let all = [
        LocalUpCommand.command, initialize, prepare, nodes, process, setProcess, waitFor, token,
        RegionCommands.cut, RegionCommands.heal, RegionCommands.relay, helper, welcome,
    ]

    static let directory = Command.Option(
        name: "--dir",
        value: "DIR",
        help: "the cluster's directory (default .verdict)"
    )
    private static let node = Command.Option(name: "--node", value: "N", help: "the node number")

    /// The options that `LocalCluster.createIfMissing` reads.
    static let creationOptions: [Command.Option] = [
        directory,
        .init(name: "--nodes", value: "N", help: "number of nodes, 1…9 (default 3)"),
        .init(
            name: "--base-port",
            value: "P",
            help: "verdict phone on P, HTTP on P+1…, peers on P+1001… (default 8100), or auto"
        ),
        .init(name: "--regions", help: "delay the links between 3 or 5 nodes as real regions do"),
        .init(name: "--settings", value: "FILE", help: "JSON5 whose fields replace the sample's"),
        .init(name: "--secrets", value: "FILE", help: "the same for the secrets file"),
        .init(name: "--tls", help: "serve HTTPS, with certificates from DIR/ca.pem"),
        .init(
            name: "--checker",
            help: "add the checker trial on P+1000, which the sample flow pin asks"
        ),
        .init(
            name: "--backend",
            value: "PORT",
            help: "allow redirects to your backend on this port; also sets --checker"
        ),
    ]

    private static let initialize = Command(
        name: "local init",
        summary: "write the files of a cluster on this machine",
        details: """
            Writes cluster.json, secrets.json5, a CA, and a configuration and a certificate for each node. An
            existing cluster is left unchanged. Exits 2 if it differs from the one requested.

            With --base-port auto, cluster.json has the free ports that were picked. Each top-level field of
            --settings and --secrets, such as flows or clients, replaces the whole field of the sample.
            """,
        options: creationOptions
    ) { arguments throws(CommandFailure) in
        try LocalCluster(arguments).createIfMissing(arguments)
        return .done
    }

    private static let prepare = Command(
        name: "local prepare",
        summary: "write the files of one more node and print its number",
        details: "If an earlier node has not finished joining, prints that node's number instead.",
        options: [directory, .init(name: "--region", value: "NAME", help: "the node's region")],
        isForScripts: true
    ) { arguments throws(CommandFailure) in
        Terminal.print("\(try LocalCluster(arguments).prepareNode(region: arguments.region()))")
        return .done
    }

    private static let nodes = Command(
        name: "local nodes",
        summary: "list the nodes of a cluster on this machine",
        details:
            "Prints one line per node: number, region, HTTP origin, peer address, process ID or -.",
        options: [directory, .init(name: "--all", help: "include a node that has not joined yet")],
        isForScripts: true
    ) { arguments throws(CommandFailure) in
        let cluster = try LocalCluster(arguments)
        let file = try cluster.load()
        for node in arguments.has("--all") ? file.allNodes : file.nodes {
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

    private static let helper = Command(
        name: "local helper",
        operands: ["NAME"],
        summary: "print the process ID of a local cluster's relay or chaos run",
        details:
            "NAME is relay or chaos. Prints nothing and exits 1 if that process is not running.",
        options: [directory],
        isForScripts: true
    ) { arguments throws(CommandFailure) in
        let cluster = try LocalCluster(arguments)
        guard let helper = HelperProcess(rawValue: arguments.operands[0]) else {
            throw arguments.failure("NAME must be relay or chaos")
        }
        guard let pid = helper.pid(in: cluster) else { return .no }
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
        try cluster.update(node: number) { $0.pid = pid == 0 ? nil : Int32(pid) }
        return .done
    }

    private static let waitFor = Command(
        name: "local wait",
        summary: "wait until the nodes of a cluster on this machine can commit",
        details: """
            Waits for the nodes to be started, and polls each until it responds with 200. Exits 1 on timeout,
            or once a node's process has exited, or a node is excluded or cut off.
            """,
        options: [
            directory,
            .init(name: "--node", value: "N", help: "only this node"),
            .init(name: "--alive", help: "wait for /livez instead of /readyz"),
            .init(name: "--timeout", value: "SECONDS", help: "timeout (default 30)"),
        ]
    ) { arguments throws(CommandFailure) in
        let cluster = try LocalCluster(arguments)
        let number = try arguments.integer("--node", 1...65_535)
        let seconds = try arguments.integer("--timeout", 1...3600) ?? 30
        let start = ContinuousClock.now
        cluster.awaitLaunch(of: number, until: start + .seconds(seconds))
        let file = try cluster.load()
        // Only a chaos run ends its cuts by itself.
        let isCut = file.relays?.cut.contains { number == nil || number == $0 } == true
        if isCut, !arguments.has("--alive"), HelperProcess.chaos.pid(in: cluster) == nil,
            let trouble = cluster.relayTrouble(of: file)
        {
            throw CommandFailure(.no, trouble)
        }
        try cluster.wait(
            for: number.map { number throws(CommandFailure) in [try file.node(number)] }
                ?? file.nodes,
            of: file,
            probe: arguments.has("--alive") ? .liveness() : .readiness(),
            seconds: seconds - Int(start.duration(to: .now).components.seconds)
        )
        return .done
    }

    private static let token = Command(
        name: "local token",
        operands: ["ROLE"],
        summary: "print the token of a role: ingest, read or operate",
        example: "ingest",
        options: [directory]
    ) { arguments throws(CommandFailure) in
        let tokens = try LocalCluster(arguments).load().tokens
        switch arguments.operands[0] {
        case "ingest": Terminal.print(try tokens.ingest)
        case "read": Terminal.print(try tokens.read)
        case "operate": Terminal.print(try tokens.operate)
        default:
            throw arguments.failure(
                "ROLE must be ingest, read or operate; any other token is under clients in the secrets file"
            )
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
        try Welcome(LocalCluster(arguments), command: arguments.value("--command") ?? "verdict")
            .print()
        return .done
    }

    private static func number(_ arguments: Arguments) throws(CommandFailure) -> Int {
        try arguments.required("--node", 1...65_535)
    }
}
