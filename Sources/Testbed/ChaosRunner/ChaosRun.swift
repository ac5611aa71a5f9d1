import Pseudorandom
import CLI
import Chaos
import Client
import Digest
import Glibc
import HTTP
import Harness
import Reactor
import Relays

/// One chaos run: real nodes under load and faults, healed, heard again, read, and judged.
final class ChaosRun: HarnessRun {
    struct Settings {
        var seed: UInt64
        var seconds = 60
        var nodes = 3
        var rate = 40
        var readRate = 20
        var connections = 96
        /// Milliseconds that a platform waits.
        var patience = 4000
        /// Seconds that recovery may take.
        var recovery = 60
        /// Requests that are sent again in the end.
        var replays = 60_000
        var kinds: Set<FaultKind> = []
        var binary = TestbedCommand.nodeProgram
        var faultsSource: String?
        var directory = ""
        /// Repeats the run.
        var command = ""
    }
    /// It was told to stop at once.
    struct Aborted: Error {}

    private static let indexAfterRecords = 200

    private let settings: Settings
    let loop: PollLoop
    private let nodes: ChaosNodes
    private let receiver: WebhookReceiver
    private let carriers: ChaosCarriers
    private let requests: ScriptRequests
    private let addresses: [ResolvedAddress]
    private let schedule: FaultSchedule
    private let progress = ProgressLine()
    private var notes: [String] = []
    private var facts = RunFacts()
    private var hasIndexFiles: Bool { !settings.seed.isMultiple(of: 2) }
    /// When the load began, and whether it goes on.
    private var loadBegan: UInt64 = 0
    private var isLoaded = false
    private var isInterrupted = false
    private var failure: (any Error)?

    init(_ settings: Settings) throws(CommandFailure) {
        self.settings = settings
        do throws(SystemError) {
            loop = try PollLoop()
            receiver = try WebhookReceiver(loop, seed: settings.seed)
            carriers = try ChaosCarriers(loop, seed: settings.seed)
        } catch {
            throw CommandFailure(.no, "\(error)")
        }
        let cluster = try RelayedCluster(
            loop,
            directory: settings.directory,
            count: settings.nodes,
            binary: settings.binary,
            secretLines: [receiver.secrets, carriers.secrets]
        )
        nodes = try ChaosNodes(loop, cluster)
        requests = try ScriptRequests(cluster.file, keys: cluster.attemptKeys())
        addresses = cluster.addresses
        var random = RandomStream(seed: settings.seed, stream: "disk")
        schedule = FaultSchedule(
            seed: settings.seed,
            seconds: settings.seconds,
            nodes: settings.nodes,
            diskNode: random.below(settings.nodes),
            kinds: settings.kinds
        )
    }

    /// Stops all processes and takes away what was mounted.
    func tearDown() { nodes.tearDown() }

    // MARK: The parts of a run

    func result() throws -> (report: ChaosReport, history: History) {
        let faults = try prepare()
        Terminal.error("seed \(settings.seed): \(faults.count) faults in \(settings.seconds) s")
        if case let skipped = schedule.faults.count - faults.count, skipped > 0 {
            Terminal.error("\(skipped) more are skipped: \(notes.joined(separator: "; "))")
        }
        for node in nodes.nodes { try nodes.start(node) }
        let monitor = ClusterMonitor(
            loop,
            requests.plain,
            addresses: addresses,
            number: nodes.cluster.number
        )
        let outcomes = ChaosOutcomes(loop, requests.plain, receiver, addresses: addresses)
        let evidence = ChaosEvidence(loop, requests.plain, addresses: addresses) { outcomes.newest }
        guard try run(seconds: 30, { monitor.allReady && outcomes.isReady && evidence.hasKeys })
        else {
            throw CommandFailure(.no, "the nodes are not ready: \(nodes.cluster.lastLines)")
        }
        let patience = UInt64(settings.patience) * 1_000_000
        let load = ChaosLoad(
            loop,
            ChaosLoad.Settings(
                seed: settings.seed,
                rate: settings.rate,
                readRate: settings.readRate,
                connections: settings.connections,
                patience: patience
            ),
            requests,
            addresses: addresses,
            regions: nodes.cluster.file.nodes.map(\.region),
            number: nodes.cluster.number
        )
        let members = try ChaosMembers(loop, nodes, load, evidence)
        load.begin()
        let dials = try ChaosDials(
            loop,
            nodes.cluster,
            carriers,
            seed: settings.seed,
            patience: patience
        ) { load.avoided }
        isLoaded = true
        loadBegan = loop.now
        let possible = Set(faults.map(\.number))
        Terminal.error(schedule.text(of: possible, from: Int(loadBegan / 1_000_000)))
        let director = ChaosFaults(loop, nodes, load, monitor, members, seed: settings.seed)
        director.timeline.plan(faults, from: loadBegan, by: director)
        try chaos(load, director, monitor, until: loadBegan + seconds(settings.seconds))
        notes.append("exported \(evidence.count) evidence files during the faults")
        let end = try heal(load, dials, director, monitor)
        evidence.stop()
        let (sweep, settled) = try settle(load, dials, director, monitor, outcomes)
        if director.timeline.injected.contains(where: { $0.plan.kind == .allClocks }) {
            progress.say("comparing a new proof with the true time")
            facts.proofProblem = try ProofProbe(self, requests.plain, addresses: addresses)
                .problem(by: facts.healed + facts.recoveryBound)
        }
        // Evidence must verify without a node.
        tearDown()
        progress.say("checking the history")
        var observed = settled
        observed.evidence = evidence.verify()
        return judge(load, director, monitor, sweep, observed, dials.history, end: end)
    }

    private func seconds(_ number: Int) -> UInt64 { UInt64(number) * 1_000_000_000 }

    /// - Returns: the faults that can be brought about on this machine.
    private func prepare() throws(CommandFailure) -> [PlannedFault] {
        let wanted = schedule.faults
        var isPreloadable = false
        if wanted.contains(where: { $0.kind.needsPreload || $0.kind == .fullDisk }) {
            let problem = try nodes.compile(settings.faultsSource)
            isPreloadable = problem == nil
            if let problem { notes.append("no faults of clocks and disks: \(problem)") }
        }
        var canFill = isPreloadable
        if let fault = wanted.first(where: { $0.kind == .fullDisk }) {
            let megabytes = 64 + settings.seconds * (settings.rate + ChaosDials.rate) / 200
            if let problem = try nodes.mount(fault.node + 1, megabytes: megabytes) {
                notes.append(
                    "\(problem); a full disk is "
                        + (isPreloadable ? "said to be full by the library" : "left out")
                )
            } else {
                canFill = true
            }
        }
        try configure()
        return wanted.filter { fault in
            if fault.kind == .fullDisk { return canFill }
            return isPreloadable || !fault.kind.needsPreload
        }
    }

    /// Odd seeds run with index files, and without a cache so that requests read them.
    private func configure() throws(CommandFailure) {
        let state = "  state: { index_after_records: \(Self.indexAfterRecords), cache_mib: 0 },"
        try nodes.writeConfigurations(
            adding: [receiver.settings, carriers.settings] + (hasIndexFiles ? [state] : [])
        )
    }

    private func chaos(
        _ load: ChaosLoad,
        _ director: ChaosFaults,
        _ monitor: ClusterMonitor,
        until end: UInt64
    ) throws {
        tellProgress(load, director, monitor)
        try run(until: end) { self.isInterrupted }
        if isInterrupted { Terminal.error("\nending early; press Ctrl-C again to stop at once") }
        try director.takeFailure()
    }

    /// Ends all faults, and waits until the cluster decides again.
    ///
    /// - Returns: when the load was at its end, for what is shown over time.
    private func heal(
        _ load: ChaosLoad,
        _ dials: ChaosDials,
        _ director: ChaosFaults,
        _ monitor: ClusterMonitor
    ) throws -> UInt64 {
        isLoaded = false
        progress.say("all faults are over; waiting for recovery")
        director.timeline.endAll()
        receiver.isFlaky = false
        for node in nodes.nodes where node.downs == 0 { try nodes.start(node) }
        monitor.forget()
        let healed = loop.now
        facts.healed = healed
        facts.faults = director.timeline.injected
        facts.recoveryBound = seconds(settings.recovery)
        var decided: UInt64?
        load.decided = { sent, ended in
            if sent >= healed, decided == nil { decided = ended }
        }
        var ready: UInt64?
        try run(until: healed + facts.recoveryBound) {
            if ready == nil, monitor.allReady { ready = self.loop.now }
            return decided != nil && ready != nil
        }
        facts.decidedAfter = decided.map { $0 - healed }
        facts.readyAfter = ready.map { $0 - healed }
        try run(seconds: settings.recovery) { director.members.pending == nil }
        if let change = director.members.pending {
            throw CommandFailure(.no, "a change of members did not finish: \(change)")
        }
        notes += director.members.notes
        // What was posted into the faults is still being retried; new attempts show the calm.
        try run(seconds: 2) { false }
        load.stopOpening()
        dials.stopOpening()
        let end = loop.now
        try run(until: end + seconds(settings.recovery)) { load.pending == 0 }
        return end
    }

    private func settle(
        _ load: ChaosLoad,
        _ dials: ChaosDials,
        _ director: ChaosFaults,
        _ monitor: ClusterMonitor,
        _ outcomes: ChaosOutcomes
    ) throws -> (ChaosSweep, OutcomeHistory) {
        let sweep = ChaosSweep(loop, load, requests, addresses: addresses)
        let isOver = { self.check() != nil }
        progress.say("replaying requests")
        try sweep.replay(limit: settings.replays, until: isOver)
        // The log's time may be ahead by as much as a clock was, and deadlines with it.
        let wait = AttemptScript.grace * 1000 + director.largestLead + 2000
        progress.say("waiting \(wait / 1000) s for deadlines")
        try run(until: loop.now + UInt64(wait) * 1_000_000) { false }
        dials.stop()
        try run(seconds: settings.recovery) { monitor.isLevel }
        progress.say("reading \(load.opened.count) attempts at \(settings.nodes) nodes")
        try sweep.read(until: isOver)
        let patience = loop.now + seconds(settings.recovery)
        while !isOver(), loop.now < patience {
            // Repeats are counted in batches; they may still be on their way.
            let wrong = try sweep.readAgain(until: isOver)
            if wrong == 0 { break }
            try run(seconds: 1) { false }
        }
        facts.unread = sweep.unread
        if failure is Aborted { throw Aborted() }
        // The feeds are read after the attempts, so they hold every outcome seen so far. Deadlines may
        // have added more; those attempts are read again, and a decided attempt stays decided.
        progress.say("reading the feeds and waiting for the webhook")
        let observed = try outcomes.finish(in: self, seconds: settings.recovery)
        try sweep.readDecided(in: observed.feeds[0], until: isOver)
        facts.unread += sweep.unread
        facts.starts = nodes.starts
        facts.unexpectedEnds = nodes.unexpectedEnds + director.members.unexpectedEnds
        if failure is Aborted { throw Aborted() }
        monitor.end()
        load.abandon()
        sweep.abandon()
        return (sweep, observed)
    }

    private func judge(
        _ load: ChaosLoad,
        _ director: ChaosFaults,
        _ monitor: ClusterMonitor,
        _ sweep: ChaosSweep,
        _ outcomes: OutcomeHistory,
        _ dials: DialHistory,
        end: UInt64
    ) -> (report: ChaosReport, history: History) {
        let history = load.history
        if load.heldBack > 0 {
            notes.append("\(load.heldBack) openings were left out: too much waited already")
        }
        if load.givenUp > 0 {
            notes.append("\(load.givenUp) deliveries were given up after their last try")
        }
        let failed = outcomes.deliveries.count { !$0.isAccepted }
        notes.append(
            "the consumer read \(outcomes.consumed.count) outcomes; the webhook receiver got "
                + "\(outcomes.deliveries.count) requests and failed \(failed) on purpose"
        )
        notes.append(dials.summary)
        if hasIndexFiles {
            let rewrites = nodes.cluster.countLogLines(with: "index file written")
            let discards = nodes.cluster.countLogLines(with: "index file is unusable")
            notes.append(
                "state.index_after_records is \(Self.indexAfterRecords); "
                    + "index rewrites: \(rewrites), unusable index files: \(discards)"
            )
        }
        let places = history.byAttempt()
        let operations = places.indices.reduce(0) {
            $0 + history.registerOperations(of: $1, places[$1]).count
        }
        let report = ChaosReport(
            settings: ChaosReport.Settings(
                seed: settings.seed,
                seconds: settings.seconds,
                nodes: settings.nodes,
                regions: nodes.cluster.file.nodes.map(\.region),
                rate: settings.rate,
                connections: settings.connections
            ),
            series: RunSeries(history, end: end),
            faults: director.timeline.injected.sorted { $0.began < $1.began },
            sights: monitor.sights.filter { $0.at <= end },
            judgement: Judgement(
                history,
                views: sweep.views,
                outcomes: outcomes,
                dials: dials,
                facts
            ),
            facts: facts,
            attempts: history.scripts.count,
            exchanges: history.exchanges.count,
            replays: sweep.replays,
            registerOperations: operations,
            notes: notes + director.notes,
            interrupted: isInterrupted,
            command: settings.command
        )
        return (report, history)
    }

    // MARK: Turning the loop

    func check() -> (any Error)? {
        while let signal = loop.nextSignal() {
            if signal == SignalSource.terminate || isInterrupted { failure = Aborted() }
            isInterrupted = true
        }
        if failure == nil {
            do throws(CommandFailure) {
                try nodes.supervise()
            } catch {
                failure = error
            }
        }
        return failure
    }

    private func tellProgress(
        _ load: ChaosLoad,
        _ director: ChaosFaults,
        _ monitor: ClusterMonitor,
        since earlier: Int = 0
    ) {
        guard isLoaded else { return }
        let decisions = load.decisions
        let latency = load.takeRecent()
        progress.tell(
            """
            \((loop.now - loadBegan) / 1_000_000_000)/\(settings.seconds) s  \(decisions - earlier)/s  \
            p50 \(latency.quantile(0.5) / 1_000_000) ms  p99 \(latency.quantile(0.99) / 1_000_000) ms  \
            leader \(monitor.leader.map { String(nodes.cluster.number(in: $0)) } ?? "none") term \(monitor.term)  \
            waiting \(load.underWay)  violations \(load.liveViolations + nodes.unexpectedEnds.count)  \
            \(director.timeline.names.joined(separator: ", "))
            """
        )
        loop.after(milliseconds: 1000) { [weak self, weak load, weak director, weak monitor] in
            guard let self, let load, let director, let monitor else { return }
            self.tellProgress(load, director, monitor, since: decisions)
        }
    }
}
