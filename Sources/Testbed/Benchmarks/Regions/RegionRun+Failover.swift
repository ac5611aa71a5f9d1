import CLI
import Client
import Harness
import Relays
import Replica

extension RegionRun {
    /// Loses the leader's region in each of the ways that are asked for, each in a cluster of its own.
    func failovers(_ idle: IdleNode) throws -> [RegionFailover] {
        var all: [RegionFailover] = []
        for kind in settings.losses { all.append(try failover(kind, idle)) }
        return all
    }

    /// Seconds of load before the loss, so that timers have followed the round trips, and after it.
    private static let before = 4
    private static let after = 6

    private func failover(_ kind: RegionLoss, _ idle: IdleNode) throws -> RegionFailover {
        let cluster = try start("failover-\(kind.rawValue)", infers: true)
        guard let leader = cluster.monitor.leader else {
            throw CommandFailure(.no, "there is no leader")
        }
        let trips = settings.matrix.roundTrips
        Terminal.error("\(settings.matrix.regions[leader - 1]) leads, and is \(kind.words)")
        cluster.load.begin()
        try run(seconds: RegionRun.before) { false }
        lostNodes = settings.matrix.nodes(inRegionOf: leader)
        let lostAt = loop.now
        for node in lostNodes { cluster.load.lose(node - 1) }
        try kind.begin(at: leader, in: settings.matrix, cluster.nodes)
        try run(seconds: RegionRun.after) { false }
        defer { lostNodes = [] }
        let samples = cluster.load.samples
        let wrong = cluster.load.wrong
        end(cluster)
        if let first = wrong.first { throw CommandFailure(.no, "wrong response: \(first)") }
        let survivors = settings.matrix.regions.indices.filter { !lostNodes.contains($0 + 1) }
        var longest: UInt64 = 0
        for a in survivors {
            for b in survivors { longest = max(longest, trips.between(a, b) ?? 0) }
        }
        let decided = samples.filter { $0.kind == .decide }
        return RegionFailover(
            kind: kind,
            lost: leader - 1,
            survivors: survivors.map { region in
                let next = decided.filter { $0.region == region && $0.sent >= lostAt }
                    .map(\.ended).min()
                return .init(region: region, nextDecision: next.map { $0 - lostAt })
            },
            bound: 4 * longest + 500_000_000,
            lostRepeats: kind.runs
                ? Latencies(
                    samples.filter {
                        $0.kind == .repeated && $0.region == leader - 1 && $0.sent >= lostAt
                    }.map(\.latency)
                ) : nil,
            idle: try idle.repeats(sentIn: lostAt..<loop.now),
            dots: decided.map {
                (
                    region: $0.region, at: Int64($0.ended) - Int64(lostAt), latency: $0.latency
                )
            }
        )
    }
}
