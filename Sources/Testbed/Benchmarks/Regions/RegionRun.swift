import CLI
import Client
import Digest
import Harness
import Reactor
import Relays
import Replica

/// One run across regions: for each way of working a cluster of its own, its leader in place, loaded
/// in every region.
final class RegionRun: HarnessRun {
    /// Where the leader is to be.
    enum Leader: Hashable {
        case best, worst
        case node(Int)
    }
    struct Settings {
        var matrix: RegionMatrix
        var seconds = 10
        var warmup = 2
        var rate = 20
        var leader = Leader.best
        var isPlainMeasured = true
        var losses: [RegionLoss] = []
        /// In which a region is cut off and healed.
        var rounds = 0
        var binary = TestbedCommand.nodeProgram
        var directory = ""
        var command = ""
    }

    let settings: Settings
    let loop: PollLoop
    private var current: RelayedCluster?
    private var failure: (any Error)?
    /// The nodes whose end is part of the run.
    var lostNodes: [Int] = []

    init(_ settings: Settings) throws(CommandFailure) {
        self.settings = settings
        do throws(SystemError) {
            loop = try PollLoop()
        } catch {
            throw CommandFailure(.no, "\(error)")
        }
    }

    deinit { tearDown() }

    /// Stops all processes.
    func tearDown() { current?.tearDown() }

    func result() throws -> RegionReport {
        let idle = try IdleNode(beside: self)
        defer { idle.stop() }
        let inferring = try pass(infers: true, idle)
        let plain = settings.isPlainMeasured ? try pass(infers: false, idle) : nil
        var report = RegionReport(
            matrix: settings.matrix,
            seconds: settings.seconds,
            rate: settings.rate,
            inferring: inferring,
            plain: plain,
            command: settings.command
        )
        report.failovers = try failovers(idle)
        idle.stop()
        report.rounds = try rounds()
        return report
    }

    // MARK: A cluster

    struct Cluster {
        var nodes: RelayedCluster
        var monitor: ClusterMonitor
        var load: RegionLoad
    }

    /// Starts the nodes with their leader in place; with `services` they can dial, check and deliver.
    func startNodes(_ name: String, infers: Bool = true, services: RegionServices? = nil) throws
        -> (RelayedCluster, ClusterMonitor)
    {
        let (matrix, moves) = (settings.matrix, settings.leader == .best)
        tearDown()
        let nodes = try RelayedCluster(
            loop,
            directory: "\(settings.directory)/\(name)",
            count: matrix.count,
            binary: settings.binary,
            secretLines: services?.secrets ?? []
        )
        current = nodes
        if services != nil { try nodes.relayProbes(loop) }
        (nodes.relays + nodes.probeRelays).forEach(matrix.delay)
        try nodes.configure { node in
            let role = node == matrix.tieBreaker ? ", lead: false" : ""
            // To the best place leadership moves by itself; it need not take its time.
            return """
                  \(services?.settings(of: node) ?? RegionLoad.flows)
                  timers: { commit_inference: \(infers) },
                  placement: { move_leader: \(moves), stable_seconds: 2\(role) },
                """
        } adjust: {
            $0.region = matrix.regions[$0.node - 1]
            if services != nil, $0.node == matrix.tieBreaker { $0.public = "" }
        }
        for node in 1...nodes.count { try nodes.start(node) }
        let requests = try HarnessRequests(nodes.file)
        let monitor = ClusterMonitor(loop, requests, addresses: nodes.addresses)
        guard try run(seconds: 30, { monitor.allReady && monitor.leader != nil }) else {
            throw CommandFailure(.no, "the nodes are not ready:\n\(nodes.lastLines)")
        }
        try place(nodes, monitor, infers: infers)
        return (nodes, monitor)
    }

    /// Starts a cluster for a measurement of latency.
    func start(_ name: String, infers: Bool) throws -> Cluster {
        let matrix = settings.matrix
        let (nodes, monitor) = try startNodes(name, infers: infers)
        let longest = matrix.milliseconds.flatMap { $0 }.max() ?? 0
        let load = try RegionLoad(
            loop,
            nodes.file,
            addresses: nodes.addresses,
            regions: matrix.regions,
            rate: settings.rate,
            patience: 15_000_000_000,
            settling: Int(longest) * 2 + 300
        )
        return Cluster(nodes: nodes, monitor: monitor, load: load)
    }

    private func wantedLeader(infers: Bool) -> Int? {
        let (trips, candidates) = (settings.matrix.roundTrips, settings.matrix.servingNodes)
        func mean(_ node: Int) -> UInt64 {
            trips.meanDecision(leader: node - 1, infers: infers) ?? 0
        }
        switch settings.leader {
        case .node(let number): return number
        case .best:
            let best = trips.bestLeader(infers: infers)
            return candidates.first { $0 - 1 == best } ?? candidates.min { mean($0) < mean($1) }
        case .worst: return candidates.max { mean($0) < mean($1) }
        }
    }

    /// Waits until leadership is where it is to be, or has it handed over.
    func place(_ nodes: RelayedCluster, _ monitor: ClusterMonitor, infers: Bool) throws {
        guard let wanted = wantedLeader(infers: infers) else { return }
        let requests = try HarnessRequests(nodes.file)
        let client = HarnessClient(loop, addresses: nodes.addresses, limit: 2)
        // To the best place it moves by itself if that is worth it; then nobody asks for a while.
        let movesUntil = settings.leader == .best ? loop.now + 10_000_000_000 : 0
        var asksAt: UInt64 = 0
        let isThere = try run(seconds: 30) {
            guard let leader = monitor.leader else { return false }
            if leader == wanted { return true }
            let moves =
                self.loop.now < movesUntil
                && self.isWorthMoving(from: leader, to: wanted, infers: infers)
            if !moves, self.loop.now >= asksAt {
                asksAt = self.loop.now + 2_000_000_000
                // Whether it worked shows in who leads.
                let bytes = requests.bytes(.lead(wanted), node: leader - 1)
                client.send(bytes, to: leader - 1, patience: 5_000_000_000) { _, _, _ in }
            }
            return false
        }
        client.abandon()
        guard isThere else {
            throw CommandFailure(
                .no,
                "node \(wanted) did not become leader: \(nodes.lastLines(of: monitor.leader ?? wanted))"
            )
        }
    }

    /// Clearly more than what a leader demands that moves by itself.
    private func isWorthMoving(from leader: Int, to best: Int, infers: Bool) -> Bool {
        let trips = settings.matrix.roundTrips
        guard let here = trips.meanDecision(leader: leader - 1, infers: infers),
            let there = trips.meanDecision(leader: best - 1, infers: infers)
        else { return false }
        return here > there + max(here / 10, 5_000_000)
    }

    /// Ends a cluster: nothing of it runs any more.
    func end(_ cluster: Cluster) {
        cluster.monitor.end()
        cluster.load.abandon()
        cluster.nodes.tearDown()
        current = nil
    }

    // MARK: Measuring

    private func pass(infers: Bool, _ idle: IdleNode) throws -> RegionPass {
        let name = infers ? "commit inference" : "plain forwarding"
        Terminal.error("\(settings.matrix.name), \(name): starting \(settings.matrix.count) nodes")
        let cluster = try start(infers ? "inferring" : "plain", infers: infers)
        let leader = cluster.monitor.leader
        let term = cluster.monitor.term
        Terminal.error("node \(leader ?? 0) leads; \(settings.seconds) s of load")
        cluster.load.begin()
        try run(seconds: settings.warmup) { false }
        let began = loop.now
        try run(seconds: settings.seconds) { false }
        let ended = loop.now
        cluster.load.stop()
        try run(seconds: 10) { cluster.load.underWay == 0 }
        let stayed = cluster.monitor.term == term && cluster.monitor.leader == leader
        if let end = unexpectedEnd { throw end }
        let samples = cluster.load.samples.filter { $0.sent >= began && $0.sent < ended }
        let regions = settings.matrix.regions.indices.map { region in
            func latencies(_ kind: RegionLoad.Kind) -> Latencies {
                Latencies(
                    samples.filter { $0.region == region && $0.kind == kind }.map(\.latency)
                )
            }
            return RegionPass.Region(
                opened: latencies(.open),
                decided: latencies(.decide),
                repeated: latencies(.repeated)
            )
        }
        let failures = cluster.load.failures.map { failure in
            "\(settings.matrix.regions[failure.region]): \(failure.kind.name): \(failure.what)"
        }
        let wrong = cluster.load.wrong
        end(cluster)
        return RegionPass(
            infers: infers,
            leader: stayed ? leader : nil,
            regions: regions,
            idle: try idle.repeats(sentIn: began..<ended),
            failures: failures,
            wrong: wrong
        )
    }

    // MARK: Turning the loop

    /// The failure for a node that should be running and has exited.
    private var unexpectedEnd: CommandFailure? {
        guard let current else { return nil }
        for node in 1...current.count where !lostNodes.contains(node) {
            guard let process = current.process(of: node), !process.isRunning else { continue }
            let log = current.lastLines(of: node)
            return CommandFailure(
                .no,
                "node \(node) exited with status \(process.status ?? 0): \(log)"
            )
        }
        return nil
    }

    func check() -> (any Error)? {
        while loop.nextSignal() != nil {
            failure = CommandFailure(.no, "stopped before the run finished")
        }
        if failure == nil, let end = unexpectedEnd { failure = end }
        return failure
    }
}
