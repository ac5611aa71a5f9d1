package import CLI
import Chaos
import Client
import Harness

/// `verdict chaos`: real nodes under load and faults, judged afterwards.
package enum ChaosCommand {
    package static let command = Command(
        name: "chaos",
        summary: TestbedCommand.chaos.summary,
        example: "--seconds 30 --faults kill,kill-leader",
        details: """
            Starts its own cluster, posts signed callbacks to it, and injects faults chosen by a seed: kills,
            pauses, partitions, disk faults, clock skew and membership changes. A feed consumer and a webhook
            receiver run throughout. Then it heals the cluster, replays requests at every node, reads every
            timeline and feed, and checks the history. Evidence exported during the faults is verified after
            the nodes have stopped. Exits 1 if an invariant is violated.
            Runs of under 60 s skip the faults that last 15 s, unless --faults names only those.
            Disk and clock faults need --faults-source; cluster/chaos builds Verdict and sets it.

            Ctrl-C ends the faults early and checks the history so far. A second Ctrl-C or SIGTERM stops at
            once. All processes, mounts and files are removed; the files are kept after a violation.

            With --local, it breaks your running local cluster instead, and sends no load. It draws kills,
            pauses and, if the cluster has regions, cuts. Then it checks that all nodes recover and have the
            same feed. The cluster is left healed and running, also after Ctrl-C. --data then names its
            directory (default .verdict), and the options for the load and the reports do not apply.

            Faults:
              processes  kill, kill-leader, kill-two, kill-all, pause, rolling-restart, members
              network    isolate, one-way, cut-pair, reset-links, slow-link, cut-platform, lose-answers
              disks      torn-write, slow-disk, hung-disk, fail-sync, fail-write, full-disk, kill-syncing, corrupt
              clocks     clock-jump, all-clocks
              for 15 s   lasting-slow-disk, slow-disk-kill, thin-link, thin-link-kill
            """,
        options: [
            .init(name: "--local", help: "break the running local cluster, without load"),
            .init(name: "--seconds", value: "S", help: "duration of load and faults (default 60)"),
            .init(
                name: "--seed",
                value: "K",
                help: "seed for the load and the faults (default random)"
            ),
            .init(name: "--nodes", value: "N", help: "3…5 (default 3)"),
            .init(name: "--rate", value: "R", help: "attempts opened per second (default 40)"),
            .init(name: "--reads", value: "R", help: "reads per second (default 20)"),
            .init(name: "--connections", value: "C", help: "total client connections (default 96)"),
            .init(
                name: "--patience-ms",
                value: "MS",
                help: "client request timeout (default 4000)"
            ),
            .init(
                name: "--recovery",
                value: "S",
                help: "recovery time limit after the last fault (default 60)"
            ),
            .init(
                name: "--replays",
                value: "N",
                help: "requests to replay at the end (default 60000)"
            ),
            .init(
                name: "--faults",
                value: "LIST",
                help: "comma-separated fault kinds to inject; \"none\" for none"
            ),
            .init(name: "--history", value: "FILE", help: "write the history as JSON lines"),
            .report,
            .json,
            .init(name: "--faults-source", value: "FILE", help: "the path of cluster/faults.c"),
        ] + RunDirectory.options
    ) { arguments throws(CommandFailure) in
        if arguments.has("--local") { return try runLocally(arguments) }
        var settings = try settings(arguments)
        let directory = try RunDirectory(arguments)
        settings.directory = directory.path
        var isKept = false
        defer { directory.finish(keeping: isKept) }
        let run = try ChaosRun(settings)
        defer { run.tearDown() }
        isKept = arguments.has("--keep")
        do {
            let (report, history) = try run.result()
            if let path = arguments.value("--history") { try save(lines(of: history), to: path) }
            if let path = arguments.value("--report") { try save(report.page, to: path) }
            Terminal.print(arguments.has("--json") ? try report.json() : report.text)
            if report.judgement.holds { return .done }
            isKept = true
            Terminal.error("to reproduce: \(report.command)")
            return .no
        } catch is ChaosRun.Aborted {
            throw CommandFailure(.no, "stopped; nothing was checked")
        } catch {
            isKept = true
            throw CommandFailure(wrapping: error)
        }
    }

    private static func runLocally(_ arguments: Arguments) throws(CommandFailure) -> ExitStatus {
        if let other = arguments.words(except: LocalChaosRun.options).first {
            throw arguments.failure("\(other) does not apply to --local, which sends no load")
        }
        let settings = try settings(arguments)
        let run = try LocalChaosRun(
            directory: try arguments.path("--data") ?? "\(currentDirectory())/.verdict",
            settings,
            kinds: arguments.has("--faults") ? Array(settings.kinds) : nil
        )
        do {
            let judgement = try run.result()
            Terminal.print(judgement.text)
            if judgement.holds { return .done }
            Terminal.error("to repeat the faults: \(settings.command)")
            return .no
        } catch is ChaosRun.Aborted {
            throw CommandFailure(.no, "stopped; the faults have ended, and nothing was checked")
        } catch {
            throw CommandFailure(wrapping: error)
        }
    }

    private static func settings(
        _ arguments: Arguments
    ) throws(CommandFailure) -> ChaosRun.Settings {
        var seed = UInt64.random(in: 1...999_999)
        if let text = arguments.value("--seed") {
            guard let number = UInt64(text), number < 1 << 53 else {
                throw arguments.failure("--seed must be a whole number, is \"\(text)\"")
            }
            seed = number
        }
        var settings = ChaosRun.Settings(seed: seed)
        func take(
            _ name: String,
            _ range: ClosedRange<Int>,
            _ path: WritableKeyPath<ChaosRun.Settings, Int>
        ) throws(CommandFailure) {
            if let number = try arguments.integer(name, range) { settings[keyPath: path] = number }
        }
        try take("--seconds", 1...86_400, \.seconds)
        try take("--nodes", 3...5, \.nodes)
        try take("--rate", 1...5000, \.rate)
        try take("--reads", 0...1000, \.readRate)
        try take("--connections", 12...4000, \.connections)
        try take("--patience-ms", 100...60_000, \.patience)
        try take("--recovery", 1...3600, \.recovery)
        try take("--replays", 0...10_000_000, \.replays)
        if arguments.value("--faults") != "none" {
            settings.kinds = Set(try arguments.cases("--faults") ?? FaultKind.allCases)
        }
        if !settings.kinds.isEmpty, settings.kinds.allSatisfy(\.isLasting), settings.seconds < 20 {
            throw arguments.failure("a lasting fault takes 15 s, so --seconds must be at least 20")
        }
        settings.faultsSource = arguments.value("--faults-source")
        if let binary = arguments.value("--binary") { settings.binary = binary }
        let given = arguments.words(
            except: RunDirectory.outputOptions + ["--seconds", "--seed", "--faults-source"]
        )
        settings.command = (["cluster/chaos --seconds \(settings.seconds) --seed \(seed)"] + given)
            .joined(separator: " ")
        return settings
    }

    /// All operations in the order in which they began, one a line.
    private static func lines(of history: History) -> String {
        let places = history.byAttempt()
        return places.indices.flatMap { history.registerOperations(of: $0, places[$0]) }
            .sorted { $0.invoked < $1.invoked }.map { $0.json + "\n" }.joined()
    }
}
