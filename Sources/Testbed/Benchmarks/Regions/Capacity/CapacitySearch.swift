import CLI
import Client
import Harness
import Relays

/// Finds the highest rate that a cluster sustains: doubles the rate until a step fails, then bisects.
final class CapacitySearch {
    static let maxRate = 10_000
    private static let firstRate = 50
    /// On the loop, which starts with the command; leaves time to clean up within five minutes.
    private static let deadline = 285_000
    /// The least time that a step must have to drain, and the most that it gets.
    private static let drain = 8000...20_000
    private static let restartMilliseconds = 20_000

    private let run: RegionRun
    private let serviceMilliseconds: Int
    private let progress = ProgressLine()
    private var steps: [CapacityStep] = []

    init(_ run: RegionRun, serviceMilliseconds: Int) {
        (self.run, self.serviceMilliseconds) = (run, serviceMilliseconds)
    }

    /// With `onlyRate` it takes one step instead of searching.
    func report(onlyRate: Int?) throws -> CapacityReport {
        let (settings, matrix) = (run.settings, run.settings.matrix)
        var rate: Int? = onlyRate ?? Self.firstRate
        var (faults, limits) = ([String](), "")
        // A backlog that outlasts its step would fail the next one, so that gets a new cluster.
        repeat {
            progress.say("starting \(matrix.count) nodes")
            let services = try RegionServices(
                run.loop,
                nodes: matrix.servingNodes,
                forCapacityWith: serviceMilliseconds
            )
            let (nodes, monitor) = try run.startNodes("capacity-\(steps.count)", services: services)
            monitor.end()
            limits = services.limits
            progress.say("\(matrix.regions[(monitor.leader ?? 1) - 1]) leads; limits: \(limits)")
            let load = try CapacityLoad(
                run.loop,
                nodes,
                matrix,
                services,
                serviceMilliseconds: serviceMilliseconds
            )
            var isDrained = true
            while let offered = rate, isDrained, steps.isEmpty || hasTimeForStep(after: 0) {
                isDrained = try step(offered, load, nodes)
                rate = onlyRate == nil ? nextRate : nil
            }
            faults += load.faults
            withExtendedLifetime(services) { run.tearDown() }
        } while rate != nil && hasTimeForStep(after: Self.restartMilliseconds)
        return CapacityReport(
            settings,
            serviceMilliseconds: serviceMilliseconds,
            limits: limits,
            steps,
            faults: faults
        )
    }

    /// `nil` once the highest rate is known to within 3 %.
    private var nextRate: Int? {
        let low = steps.filter(\.sustained).map(\.offered_per_second).max() ?? 0
        guard let high = steps.filter({ !$0.sustained }).map(\.offered_per_second).min() else {
            return low < Self.maxRate ? min(2 * low, Self.maxRate) : nil
        }
        return high - low > max(3, low * 3 / 100) ? (low + high) / 2 : nil
    }

    private func hasTimeForStep(after delay: Int) -> Bool {
        let length = (run.settings.warmup + run.settings.seconds) * 1000 + Self.drain.lowerBound
        return run.loop.milliseconds + delay + length <= Self.deadline
    }

    /// Measures one rate, and returns whether all of its calls have ended.
    private func step(_ rate: Int, _ load: CapacityLoad, _ nodes: RelayedCluster) throws -> Bool {
        let pids = (1...nodes.count).compactMap { nodes.process(of: $0)?.pid }
        let (first, start) = (load.calls.count, run.loop.milliseconds)
        let measuredFrom = start + run.settings.warmup * 1000
        let period = measuredFrom..<measuredFrom + run.settings.seconds * 1000
        var underWay: Int { load.calls[first...].count { !$0.isOver } }
        func wait(until end: Int, orDrained: Bool = false) throws {
            while run.loop.milliseconds < end, !orDrained || underWay > 0 {
                // Not `run.run`, whose check costs four system calls in each turn of the loop.
                let pause = min(end, run.loop.milliseconds + 1000)
                try run.loop.run(until: UInt64(pause) * 1_000_000) { false }
                if let failure = run.check() { throw failure }
                progress.tell(
                    "\(rate)/s: \(load.calls.count - first) calls offered, \(underWay) under way"
                )
            }
        }
        load.offer(rate: rate, in: start..<period.upperBound)
        try wait(until: period.lowerBound)
        let before = ProcessorUse.Sample(nodes: pids)
        try wait(until: period.upperBound)
        let use = ProcessorUse(from: before, to: ProcessorUse.Sample(nodes: pids))
        try wait(
            until: min(period.upperBound + Self.drain.upperBound, Self.deadline),
            orDrained: true
        )
        let step = CapacityStep(
            rate: rate,
            Array(load.calls[first...]),
            period: period,
            processor: use
        )
        steps.append(step)
        progress.say(step.progressText)
        return underWay == 0
    }
}
