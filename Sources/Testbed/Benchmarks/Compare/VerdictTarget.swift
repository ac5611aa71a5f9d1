import CLI
import Client
import Harness
import Reactor
import Relays

/// Three nodes of a Verdict binary, under the load of `verdict bench`.
final class VerdictTarget: CompareTarget {
    let version: String
    private let loop: BenchLoop
    private let processes: CompareProcesses

    init(
        _ binary: String,
        _ processes: CompareProcesses,
        _ workload: CompareSettings.Workload,
        connections: Int
    ) throws {
        self.processes = processes
        let local = LocalCluster(directory: "\(processes.directory)/cluster")
        let base = try local.create(with: binary, nodes: 3)
        version = try processes.run([binary, "--version"]) + ", peer TLS on"
        for node in 1...3 {
            let configuration = local.configuration(of: node)
            try processes.start("node-\(node)", [binary, "serve", "--config", configuration])
        }
        let ports = (1...3).map { base + $0 }
        try processes.wait(for: "/readyz", onPorts: ports)
        let file = try local.load()
        loop = try BenchLoop(
            workload: try workload == .call
                ? CallWorkload(file) : BenchWorkload(file, name: "bench"),
            name: BenchWorkload.Name(rawValue: workload.rawValue) ?? .fresh,
            addresses: try ports.map { (try .find(loopback($0)), "127.0.0.1:\($0)", nil) },
            connections: connections,
            prepared: CompareSettings.existingKeys,
            seed: .random(in: .min ... .max)
        )
        try processes.wait(for: "the keys that dup repeats") {
            if !loop.isPrepared { try load(until: Clock.monotonic() + 200_000_000) }
            return loop.isPrepared
        }
    }

    func load(until end: UInt64) throws {
        try loop.run(until: end) { loop.tally.wrong > 0 }
        if loop.wasStopped { throw CompareProcesses.interrupted }
        if let wrong = loop.tally.firstWrong { throw processes.failure("wrong response: \(wrong)") }
    }

    func startMeasuring() { loop.resetTally() }

    func finish() -> LatencyHistogram {
        if loop.tally.errors > 0 { Terminal.error("\(loop.tally.errors) requests were retried") }
        return loop.tally.all
    }
}
