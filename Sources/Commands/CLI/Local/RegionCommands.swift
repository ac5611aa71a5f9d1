import Client
import Glibc

/// The commands for a local cluster with regions.
enum RegionCommands {
    static let cut = Command(
        name: "local cut",
        operands: ["N"],
        summary: "cut node N of a local cluster with regions off from the others",
        example: "leader",
        details: """
            N is a node's number, or the word leader. No packet passes between that node and the others until
            verdict local heal. The node keeps running, and clients still reach it.
            """,
        options: [LocalCommands.directory]
    ) { arguments throws(CommandFailure) in
        let cluster = try LocalCluster(arguments)
        let operand = arguments.operands[0]
        guard operand == "leader" || Int(operand) != nil else {
            throw arguments.failure("N must be a node's number or the word leader")
        }
        let file = try cluster.load()
        guard file.relays != nil else { throw cluster.lacksRegions }
        try cluster.requireRelay(of: file)
        let number = if let number = Int(operand) { number } else { try awaitLeader(of: cluster) }
        let node = try file.node(number)
        try cluster.changeCuts { $0.insert(node.node) }
        Terminal.print(
            "Node \(node.node) (\(node.region)) is cut off; end that with cluster/heal or verdict local heal."
        )
        return .done
    }

    static let heal = Command(
        name: "local heal",
        summary: "end all cuts of a local cluster with regions",
        options: [LocalCommands.directory]
    ) { arguments throws(CommandFailure) in
        var healed: [Int] = []
        try LocalCluster(arguments).changeCuts { cut in
            healed = cut.sorted()
            cut = []
        }
        for node in healed { Terminal.print("Node \(node) is connected again.") }
        if healed.isEmpty { Terminal.print("No node is cut off.") }
        return .done
    }

    static let relay = Command(
        name: "local relay",
        summary: "relay the traffic between the nodes of a local cluster with regions",
        details: "Runs until it is interrupted. verdict local up and cluster/up start it for you.",
        options: [LocalCommands.directory],
        isForScripts: true
    ) { arguments throws(CommandFailure) in
        try RelayProcess(LocalCluster(arguments)).run()
        return .done
    }

    private static func awaitLeader(of cluster: LocalCluster) throws(CommandFailure) -> Int {
        let deadline = ContinuousClock.now + .seconds(10)
        repeat {
            if let leader = cluster.leader(of: try cluster.load()) { return leader }
            usleep(100_000)
        } while .now < deadline
        let cuts = cluster.relayTrouble(of: try cluster.load()).map { "\($0); " } ?? ""
        throw CommandFailure(
            .no,
            "no node leads; \(cuts)start or resume any stopped or paused node"
        )
    }
}
