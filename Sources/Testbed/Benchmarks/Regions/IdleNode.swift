import Client
import Harness

/// A cluster of one node that only answers repeats, to show how fast this machine is while the regions are measured.
final class IdleNode {
    private let cluster: RelayedCluster
    private let load: RegionLoad

    init(beside run: RegionRun) throws {
        let settings = run.settings
        cluster = try RelayedCluster(
            run.loop,
            directory: "\(settings.directory)/idle",
            count: 1,
            binary: settings.binary
        )
        load = try RegionLoad(
            run.loop,
            cluster.file,
            addresses: cluster.addresses,
            regions: ["idle"],
            rate: 10,
            patience: 15_000_000_000,
            settling: 0
        )
        try cluster.configure(settings: RegionLoad.flows) { _ in }
        try cluster.start(1)
        let monitor = ClusterMonitor(
            run.loop,
            try HarnessRequests(cluster.file),
            addresses: cluster.addresses
        )
        defer { monitor.end() }
        guard try run.run(seconds: 30, { monitor.allReady }) else {
            throw CommandFailure(.no, "the idle node is not ready:\n\(cluster.lastLines)")
        }
        load.beginRepeatsOnly()
    }

    func repeats(sentIn span: Range<UInt64>) throws(CommandFailure) -> Latencies {
        if let problem = load.wrong.first ?? load.failures.first?.what {
            throw CommandFailure(.no, "the idle node failed (\(problem)):\n\(cluster.lastLines)")
        }
        return Latencies(
            load.samples.filter { $0.kind == .repeated && span.contains($0.sent) }.map(\.latency)
        )
    }

    func stop() {
        load.abandon()
        cluster.tearDown()
    }
}
