package import CLI
import Client

/// `verdict regions`: a node in each region, behind relays that take as long as the way does.
package enum RegionCommand {
    package static let command = Command(
        name: "regions",
        summary: "measure decision latency across emulated regions",
        details: """
            Starts its own cluster with one node per region. Relays between the nodes add half the round-trip
            time in each direction. Clients in each region post to the local node. Prints each region's
            latency for fresh decisions and repeats, next to the theoretical lower bound and plain forwarding
            (commit inference off). Exits 1 if a response was wrong or a target was missed.

            Built-in matrices: \(RegionMatrix.known.map(\.name).joined(separator: ", ")). A file is
            JSON5: {regions: ["a", "b", "c"], round_trip_ms: [[0, 80, 150], [80, 0, 220], [150, 220, 0]]}.

            Ctrl-C or SIGTERM stops the run and removes its processes and files.
            """,
        options: [
            .init(name: "--nodes", value: "N", help: "3 or 5 (default 3)"),
            .init(
                name: "--matrix",
                value: "FILE",
                help:
                    "round-trip matrix name or file (default \(standard(3)); \(standard(5)) for 5 nodes)"
            ),
            .init(name: "--seconds", value: "S", help: "measurement time (default 10)"),
            .init(name: "--warmup", value: "S", help: "warm-up time (default 2)"),
            .init(
                name: "--rate",
                value: "R",
                help: "attempts per second in each region (default 20)"
            ),
            .init(
                name: "--leader",
                value: "REGION",
                help: "leader placement: best (default), worst, or a region"
            ),
            .init(name: "--no-plain", help: "skip the plain forwarding measurement"),
            .init(
                name: "--failover",
                help: "also measure failover after losing the leader's region"
            ),
            .init(
                name: "--losses",
                value: "LIST",
                help:
                    "failure modes to test: \(RegionLoss.allCases.map(\.rawValue).joined(separator: ","))"
            ),
            .init(
                name: "--rounds",
                value: "N",
                help: "partition and heal a region N times, and check for lost callbacks"
            ),
            .report,
            .json,
        ] + RunDirectory.options
    ) { arguments throws(CommandFailure) in
        var settings = try settings(arguments)
        let directory = try RunDirectory(arguments)
        settings.directory = directory.path
        defer { directory.finish(keeping: arguments.has("--keep")) }
        let run = try RegionRun(settings)
        defer { run.tearDown() }
        do {
            let report = try run.result()
            run.tearDown()
            if let path = arguments.value("--report") { try save(report.page, to: path) }
            Terminal.print(arguments.has("--json") ? try report.json() : report.text)
            return report.isRight && report.meetsTargets ? .done : .no
        } catch {
            throw CommandFailure(wrapping: error)
        }
    }

    private static func standard(_ nodes: Int) -> String {
        RegionMatrix.standard(nodes: nodes)?.name ?? "none"
    }

    private static func settings(
        _ arguments: Arguments
    ) throws(CommandFailure) -> RegionRun.Settings {
        let matrix = try matrix(arguments)
        var settings = RegionRun.Settings(matrix: matrix)
        settings.seconds = try arguments.integer("--seconds", 1...3600) ?? settings.seconds
        settings.warmup = try arguments.integer("--warmup", 0...600) ?? settings.warmup
        settings.rate = try arguments.integer("--rate", 1...500) ?? settings.rate
        switch arguments.value("--leader") {
        case nil, "best": settings.leader = .best
        case "worst": settings.leader = .worst
        case let name?:
            guard let place = matrix.regions.firstIndex(of: name) else {
                let names = matrix.regions.joined(separator: ", ")
                throw arguments.failure("--leader: \"\(name)\" is not one of best, worst, \(names)")
            }
            settings.leader = .node(place + 1)
        }
        settings.losses =
            try arguments.cases("--losses")
            ?? (arguments.has("--failover") ? RegionLoss.allCases : [])
        settings.rounds = try arguments.integer("--rounds", 1...100_000) ?? 0
        settings.isPlainMeasured = !arguments.has("--no-plain")
        if let binary = arguments.value("--binary") { settings.binary = binary }
        var command = "cluster/regions"
        for name in [
            "--nodes", "--matrix", "--seconds", "--warmup", "--rate", "--leader", "--rounds",
        ] {
            if let value = arguments.value(name) { command += " \(name) \(value)" }
        }
        for name in ["--no-plain", "--failover"] where arguments.has(name) { command += " \(name)" }
        if let losses = arguments.value("--losses") { command += " --losses \(losses)" }
        settings.command = command
        return settings
    }

    private static func matrix(_ arguments: Arguments) throws(CommandFailure) -> RegionMatrix {
        let nodes = try arguments.integer("--nodes", 3...RegionMatrix.mostRegions)
        guard let name = arguments.value("--matrix") else {
            guard let matrix = RegionMatrix.standard(nodes: nodes ?? 3) else {
                throw arguments.failure(
                    "--nodes \(nodes ?? 3): give a --matrix with that many regions"
                )
            }
            return matrix
        }
        let matrix = try RegionMatrix.load(name)
        if let nodes, nodes != matrix.count {
            throw arguments.failure(
                "--nodes is \(nodes), but \(name) has \(matrix.count) regions"
            )
        }
        return matrix
    }
}
