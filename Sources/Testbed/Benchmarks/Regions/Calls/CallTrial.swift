import CLI
import Client
import Harness
import Relays

/// Loses the leader's region under dialled calls, with a new cluster for each kind of loss.
struct CallTrial {
    /// Longer than Verdict waits for a callback of a dial whose fate is unknown.
    private static let maxTailSeconds = 75

    private let run: RegionRun
    private let progress = ProgressLine()

    init(_ run: RegionRun) { self.run = run }

    func report() throws -> CallsReport {
        let settings = run.settings
        return CallsReport(
            matrix: settings.matrix.name,
            command: settings.command,
            losses: try settings.losses.map(play)
        )
    }

    private func play(_ loss: RegionLoss) throws -> CallsReport.Row {
        let (settings, matrix) = (run.settings, run.settings.matrix)
        progress.say("\(loss.rawValue): starting \(matrix.count) nodes")
        let services = try RegionServices(run.loop, nodes: matrix.servingNodes)
        let (nodes, monitor) = try run.startNodes("calls-\(loss.rawValue)", services: services)
        let load = try CallLoad(run.loop, nodes, matrix, services)
        defer {
            load.stop()
            monitor.end()
        }
        func wait(seconds: Int, until isDone: () -> Bool = { false }) throws {
            for _ in 0..<seconds where !isDone() {
                try run.run(seconds: 1) { false }
                load.collect()
                let (asked, verified) = (load.stories.count, load.stories.count(where: \.hasPassed))
                progress.tell("\(loss.rawValue): \(asked) calls asked for, \(verified) verified")
            }
        }
        let lossAt = run.loop.now + UInt64(settings.warmup) * 1_000_000_000
        let end = lossAt + UInt64(settings.seconds) * 1_000_000_000
        load.schedule(rate: settings.rate, lossAt: lossAt, until: end)
        try wait(seconds: settings.warmup)

        try run.run(seconds: 10) { monitor.leader != nil }
        guard let leader = monitor.leader else { throw CommandFailure(.no, "there is no leader") }
        let region = matrix.regions[leader - 1]
        progress.say("\(region) leads, and is \(loss.words)")
        run.lostNodes = loss == .killed ? matrix.nodes(inRegionOf: leader) : []
        try loss.begin(at: leader, in: matrix, nodes)
        if loss == .noEgress { services.cutOff(matrix.nodes(inRegionOf: leader)) }
        if loss == .flaky {
            services.becomeFlaky { [weak load] in load?.noteFailure(of: $0, isDial: $1) }
        }
        try wait(seconds: settings.seconds)
        try wait(seconds: Self.maxTailSeconds) { load.stories.allSatisfy(\.isOver) }

        // The region's return may save no call, but an old leader could still ring a phone again.
        var stories = load.stories
        try loss.end(at: leader, in: matrix, nodes)
        run.lostNodes = []
        monitor.forget()
        try wait(seconds: 30) { monitor.allReady }
        try wait(seconds: 1)
        for number in stories.indices { stories[number].rings = load.stories[number].rings }
        progress.say("\(loss.rawValue): \(stories.count { $0.fault(in: loss) != nil }) calls lost")
        return CallsReport.Row(loss, of: region, stories)
    }
}
