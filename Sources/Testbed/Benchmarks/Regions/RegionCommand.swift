package import CLI
import Client
import Harness
import Relays

/// `verdict regions`: a node in each region, behind relays that take as long as the way does.
package enum RegionCommand {
    package static let command = Command(
        name: "regions",
        summary: TestbedCommand.regions.summary,
        details: """
            Starts its own cluster with one node per region. Relays between the nodes add half the round-trip
            time in each direction. Clients in each region post to the local node. Prints each region's
            latency for fresh decisions and repeats, next to the theoretical lower bound and plain forwarding
            (commit inference off). Exits 1 if a response was wrong or a target was missed.

            With --calls it keeps dialled calls going in every region instead, a third of them with a checker,
            and loses the leader's region in each way. The platform has one timeout, one fallback URL and no
            other retry. Exits 1 if an answered call is not verified, an outcome is wrong or not delivered,
            a phone rings twice, or a dial does not ring that was asked for 10 s or more after the loss.
            The loss flaky fails a tenth of the requests to the carriers, the checker and the receiver instead.
            Only the calls of those requests may then miss their ring or be asked again.

            With --capacity it offers those calls at rising rates, for at most five minutes. It prints the
            highest rate that the cluster sustains, and what limits it. A rate counts if 99 % of the calls ring
            within 3 s and are delivered within 3 s, and no queue grows. Exits 1 if a phone rings twice or an
            outcome is wrong.

            Built-in matrices: \(RegionMatrix.known.map(\.name).joined(separator: ", ")). A file is
            JSON5: {regions: ["a", "b", "c"], round_trip_ms: [[0, 80, 150], [80, 0, 220], [150, 220, 0]]}.

            Ctrl-C or SIGTERM stops the run and removes its processes and files.
            """,
        options: [
            .init(
                name: "--calls",
                help: "play whole calls through each of --losses (default: all)"
            ),
            .init(
                name: "--capacity",
                help: "find the highest sustained rate of dialled verifications"
            ),
            .init(
                name: "--service-ms",
                value: "N",
                help:
                    "for --capacity: response time of the carrier, checker and receiver (default 300)"
            ),
            .init(name: "--nodes", value: "N", help: "3 or 5 (default 3)"),
            .init(
                name: "--matrix",
                value: "FILE",
                help:
                    "round-trip matrix name or file (default \(standard(3)); \(standard(5)) for 5 nodes)"
            ),
            .init(
                name: "--seconds",
                value: "S",
                help: "measurement time (default 10; 15 for --calls; 12 per rate for --capacity)"
            ),
            .init(
                name: "--warmup",
                value: "S",
                help: "warm-up time (default 2; 5 for --calls; 4 per rate for --capacity)"
            ),
            .init(
                name: "--rate",
                value: "R",
                help:
                    "attempts per second in each region (default 20; 3 for --calls); for --capacity, the only total rate to try"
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
        let serviceMilliseconds = try arguments.integer("--service-ms", 0...10_000) ?? 300
        let directory = try RunDirectory(arguments)
        settings.directory = directory.path
        defer { directory.finish(keeping: arguments.has("--keep")) }
        let run = try RegionRun(settings)
        defer { run.tearDown() }
        do {
            if arguments.has("--capacity") {
                let report = try CapacitySearch(run, serviceMilliseconds: serviceMilliseconds)
                    .report(onlyRate: arguments.has("--rate") ? settings.rate : nil)
                Terminal.print(arguments.has("--json") ? try JSON.text(report) : report.text)
                if let path = arguments.value("--report") { try save(report.page, to: path) }
                return report.wrong == 0 ? .done : .no
            }
            if arguments.has("--calls") {
                let report = try CallTrial(run).report()
                Terminal.print(arguments.has("--json") ? try JSON.text(report) : report.text)
                if let path = arguments.value("--report") { try save(report.page, to: path) }
                return report.lost == 0 ? .done : .no
            }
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
        let playsCalls = arguments.has("--calls")
        if playsCalls { (settings.seconds, settings.warmup, settings.rate) = (15, 5, 3) }
        // With --calls, each call takes two threads.
        var most = (seconds: 3600, warmup: 600, rate: playsCalls ? 20 : 500)
        if arguments.has("--capacity") {
            let others = ["--calls", "--failover", "--losses", "--rounds", "--no-plain"]
            if let other = others.first(where: arguments.has) {
                throw arguments.failure("\(other) cannot be combined with --capacity")
            }
            (settings.seconds, settings.warmup) = (12, 4)
            // One step must fit into the five minutes.
            most = (120, 60, CapacitySearch.maxRate)
        } else if arguments.has("--service-ms") {
            throw arguments.failure("--service-ms needs --capacity")
        }
        settings.seconds = try arguments.integer("--seconds", 1...most.seconds) ?? settings.seconds
        settings.warmup = try arguments.integer("--warmup", 0...most.warmup) ?? settings.warmup
        settings.rate = try arguments.integer("--rate", 1...most.rate) ?? settings.rate
        switch arguments.value("--leader") {
        case nil, "best": settings.leader = .best
        case "worst": settings.leader = .worst
        case let name?:
            guard let place = matrix.regions.firstIndex(of: name) else {
                let names = matrix.regions.joined(separator: ", ")
                throw arguments.failure("--leader: \"\(name)\" is not one of best, worst, \(names)")
            }
            guard place + 1 != matrix.tieBreaker else {
                throw arguments.failure("--leader: the tie-breaker does not stay leader")
            }
            settings.leader = .node(place + 1)
        }
        settings.losses =
            try arguments.cases("--losses")
            ?? (playsCalls
                ? RegionLoss.allCases : arguments.has("--failover") ? RegionLoss.ofCommits : [])
        for loss in settings.losses where !playsCalls && !RegionLoss.ofCommits.contains(loss) {
            throw arguments.failure("--losses \(loss.rawValue) needs --calls")
        }
        guard !playsCalls || arguments.value("--rounds") == nil else {
            throw arguments.failure("--rounds cannot be combined with --calls")
        }
        settings.rounds = try arguments.integer("--rounds", 1...100_000) ?? 0
        settings.isPlainMeasured = !arguments.has("--no-plain")
        if let binary = arguments.value("--binary") { settings.binary = binary }
        settings.command =
            (["cluster/regions"] + arguments.words(except: RunDirectory.outputOptions)).joined(
                separator: " "
            )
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
