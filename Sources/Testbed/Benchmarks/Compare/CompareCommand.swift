package import CLI
package import Client
import FoundationEssentials
import Glibc
import Harness
import Reactor
import Relays

/// `verdict compare`: runs one insert-if-absent job against Verdict, PostgreSQL and etcd.
package enum CompareCommand {
    package static let command = Command(
        name: "compare",
        summary: TestbedCommand.compare.summary,
        details: """
            Runs the same insert-if-absent job against three replicas of each system, in alternating rounds.
            Workload fresh inserts new keys; dup repeats existing keys. Workload call plays whole verifications,
            which PostgreSQL handles with a stored procedure; etcd sits it out. Each measurement has a new cluster,
            and only one cluster runs at a time. The programs of PostgreSQL and etcd must be in PATH;
            cluster/compare provides them. Exits 1 if a server fails or a response is wrong.

            Ctrl-C or SIGTERM stops the run and removes its processes and files.
            """,
        options: [
            .init(name: "--systems", value: "LIST", help: "verdict,postgresql,etcd (default all)"),
            .init(name: "--baseline", value: "FILE", help: "also measure this verdict binary"),
            .init(
                name: "--workload",
                value: "LIST",
                help: "any of fresh,dup,call (default fresh,dup)"
            ),
            .init(name: "--rounds", value: "N", help: "1…100 (default 3)"),
            .init(name: "--seconds", value: "S", help: "1…600 per measurement (default 5)"),
            .init(name: "--warmup", value: "S", help: "0…600 per measurement (default 1)"),
            .init(name: "--connections", value: "C", help: "1…1000 (default 64)"),
            .report, .json,
        ] + RunDirectory.options
    ) { arguments throws(CommandFailure) in
        let settings = try CompareSettings(arguments)
        // These would change the servers' settings or send the clients to another server.
        for name in ProcessInfo.processInfo.environment.keys
        where name.hasPrefix("PG") || name.hasPrefix("ETCD_") { unsafe unsetenv(name) }
        // /tmp is often in memory.
        unsafe setenv("TMPDIR", "/var/tmp", 0)
        do {
            let signals = try PollLoop()
            let directory = try RunDirectory(arguments)
            defer { directory.finish(keeping: arguments.has("--keep")) }
            let report = try run(settings, in: directory.path, signals, arguments)
            Terminal.print(arguments.has("--json") ? try report.json() : report.text)
            if let path = arguments.value("--report") { try save(report.page, to: path) }
            return .done
        } catch {
            throw CommandFailure(wrapping: error)
        }
    }

    private static func run(
        _ settings: CompareSettings,
        in directory: String,
        _ signals: PollLoop,
        _ arguments: Arguments
    ) throws -> CompareReport {
        let kind = try CompareProcesses(directory, signals).run(["stat", "-fc%T", directory])
        guard kind != "tmpfs", kind != "ramfs" else {
            throw arguments.failure("\(directory) is in memory, not durable; put --data on a disk")
        }
        // Under root, PostgreSQL runs as another user.
        unsafe chmod(directory, 0o711)
        var report = CompareReport(settings)
        for round in 1...settings.rounds {
            // Rotating the order spreads the machine's drift over all systems.
            let first = (round - 1) % settings.systems.count
            for workload in settings.workloads {
                for system in settings.systems[first...] + settings.systems[..<first]
                where system != .etcd || workload != .call {
                    let path = "\(directory)/\(round)-\(workload)-\(system)"
                    try makeDirectory(path)
                    let processes = CompareProcesses(path, signals)
                    defer {
                        processes.stop()
                        if !arguments.has("--keep") {
                            try? FileManager.default.removeItem(atPath: path)
                        }
                    }
                    let target = try start(system, workload, settings, processes)
                    let sample = try measure(target, settings, processes)
                    report.add(sample, of: system, workload, version: target.version)
                    Terminal.error(
                        "round \(round)/\(settings.rounds)  \(workload.rawValue.padded(to: 5))  "
                            + "\(system.rawValue.padded(to: 10))  \(Int(sample.rate.rounded()))/s"
                    )
                }
            }
        }
        return report
    }

    private static func start(
        _ system: CompareSettings.System,
        _ workload: CompareSettings.Workload,
        _ settings: CompareSettings,
        _ processes: CompareProcesses
    ) throws -> any CompareTarget {
        let count = settings.connections
        return switch system {
        case .verdict: try VerdictTarget(settings.binary, processes, workload, connections: count)
        case .baseline:
            try VerdictTarget(settings.baseline ?? "", processes, workload, connections: count)
        case .postgresql: try PostgresTarget(processes, workload, connections: count)
        case .etcd: try EtcdTarget(processes, workload, connections: count)
        }
    }

    private static func measure(
        _ target: any CompareTarget,
        _ settings: CompareSettings,
        _ processes: CompareProcesses
    ) throws -> CompareSample {
        try target.load(until: Clock.monotonic() + UInt64(settings.warmup) * 1_000_000_000)
        let before = (server: processes.serverTime, client: ProcessTime(target.client))
        target.startMeasuring()
        let start = Clock.monotonic()
        try target.load(until: start + UInt64(settings.seconds) * 1_000_000_000)
        let seconds = Double(Clock.monotonic() - start) / 1e9
        target.stopMeasuring()
        let after = (server: processes.serverTime, client: ProcessTime(target.client))
        try processes.check()
        let latency = try target.finish()
        guard latency.count > 0 else { throw processes.failure("no request was answered") }
        return CompareSample(
            latency: latency,
            seconds: seconds,
            user: after.server.user - before.server.user,
            system: after.server.system - before.server.system,
            client: after.client.total - before.client.total
        )
    }
}

/// A running cluster and its closed-loop load generator.
protocol CompareTarget {
    var version: String { get }
    /// The load generator's process.
    var client: pid_t { get }
    /// Keeps the load going until a time of the monotonic clock.
    func load(until end: UInt64) throws
    func startMeasuring()
    func stopMeasuring()
    /// Checks the results, and returns the latencies of the measured requests.
    func finish() throws -> LatencyHistogram
}

extension CompareTarget {
    var client: pid_t { getpid() }
    func stopMeasuring() {}
}

package struct CompareSettings {
    package enum System: String, CaseIterable, Encodable {
        case verdict, baseline, postgresql, etcd
    }
    package enum Workload: String, CaseIterable, Encodable { case fresh, dup, call }

    /// The number of keys that `dup` repeats.
    static let existingKeys = 2000

    package let systems: [System]
    package let workloads: [Workload]
    let rounds, seconds, warmup, connections: Int
    let binary: String
    let baseline: String?

    package init(_ arguments: Arguments) throws(CommandFailure) {
        rounds = try arguments.integer("--rounds", 1...100) ?? 3
        seconds = try arguments.integer("--seconds", 1...600) ?? 5
        warmup = try arguments.integer("--warmup", 0...600) ?? 1
        connections = try arguments.integer("--connections", 1...1000) ?? 64
        binary = try arguments.path("--binary") ?? TestbedCommand.nodeProgram
        baseline = try arguments.path("--baseline")
        for case (let name, let path?) in [("--binary", binary), ("--baseline", baseline)]
        where !FileManager.default.isExecutableFile(atPath: path) {
            throw arguments.failure("\(name): \(path) is not an executable file")
        }
        var named: [System] = try arguments.cases("--systems") ?? [.verdict, .postgresql, .etcd]
        guard baseline != nil || !named.contains(.baseline) else {
            throw arguments.failure("--systems names baseline, but --baseline is missing")
        }
        if baseline != nil { named.append(.baseline) }
        systems = System.allCases.filter(named.contains)
        let wanted: [Workload] = try arguments.cases("--workload") ?? [.fresh, .dup]
        workloads = Workload.allCases.filter(wanted.contains)
        guard !systems.isEmpty else { throw arguments.failure("--systems is empty") }
        guard !workloads.isEmpty else { throw arguments.failure("--workload is empty") }
        guard systems != [.etcd] || !workloads.contains(.call) else {
            throw arguments.failure("etcd cannot run the workload call; add another system")
        }
        if let report = try arguments.path("--report"),
            !FileManager.default.isWritableFile(
                atPath: URL(filePath: report).deletingLastPathComponent().path
            )
        {
            throw arguments.failure("--report: the directory of \(report) is missing or read-only")
        }
    }
}
