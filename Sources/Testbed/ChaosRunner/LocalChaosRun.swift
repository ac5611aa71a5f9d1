import CLI
import Chaos
import Client
import Configuration
import ConfigurationIO
import Glibc
import HTTP
import Harness
import Reactor
import Relays

/// `verdict chaos --local`: injects faults into a user's running local cluster, and sends no load of its own.
final class LocalChaosRun: HarnessRun {
    /// The options that apply; the others are about the load or the temporary cluster.
    static let options = [
        "--local", "--data", "--seconds", "--seed", "--faults", "--recovery", "--binary",
        "--faults-source",
    ]

    let loop: PollLoop
    private let cluster: LocalCluster
    private let file: ClusterFile
    private let settings: ChaosRun.Settings
    private let schedule: FaultSchedule
    private let faults: LocalFaults
    private let timeline: FaultTimeline
    private let progress = ProgressLine()
    private var isInterrupted = false
    private var isAborted = false

    /// Without `kinds`, it draws kills, pauses and, if the cluster has relays, cuts.
    init(directory: String, _ settings: ChaosRun.Settings, kinds: [FaultKind]?)
        throws(CommandFailure)
    {
        _ = try LocalCluster(directory: directory).load()
        cluster = try LocalCluster(resolving: directory)
        file = try cluster.load()
        self.settings = settings
        try Self.requireLocal(cluster, file)
        schedule = FaultSchedule(
            seed: settings.seed,
            seconds: settings.seconds,
            nodes: file.nodes.count,
            diskNode: 0,
            kinds: try Self.possible(kinds, in: cluster, file),
            // Longer than under our own load, so that nodes and clients have the time to notice most faults.
            scale: { min(2 * $0, settings.seconds * 1000 / 3) }
        )
        try HelperProcess.chaos.claim(in: cluster)
        try Self.requireHealthy(cluster, file)
        do { loop = try PollLoop(alsoTaking: [SIGHUP]) } catch {
            throw CommandFailure(.no, "\(error)")
        }
        faults = LocalFaults(cluster, file, binary: settings.binary)
        timeline = FaultTimeline(loop, nodeCount: file.nodes.count)
    }

    private static func requireLocal(_ cluster: LocalCluster, _ file: ClusterFile)
        throws(CommandFailure)
    {
        let isLocal = file.nodes.allSatisfy { node in
            let settings = try? NodeConfiguration.load(cluster.configuration(of: node.node))
            return node.origin?.host == "127.0.0.1" && settings?.cluster.hasPrefix("local-") == true
        }
        guard isLocal, file.phone != nil else {
            throw CommandFailure(
                .usage,
                "\(cluster.directory) holds no cluster of cluster/up or verdict local up, "
                    + "and --local breaks no other; name a local cluster's directory with --data"
            )
        }
    }

    private static func possible(
        _ asked: [FaultKind]?,
        in cluster: LocalCluster,
        _ file: ClusterFile
    ) throws(CommandFailure) -> Set<FaultKind> {
        guard let asked else {
            return Set([.kill, .killLeader, .pause] + (file.relays == nil ? [] : [.isolate]))
        }
        if let other = asked.first(where: { !LocalFaults.kinds.contains($0) }) {
            let names = LocalFaults.kinds.map(\.rawValue).joined(separator: ", ")
            throw CommandFailure(.usage, "--local cannot inject \(other.rawValue); it has \(names)")
        }
        if asked.contains(.isolate), file.relays == nil { throw cluster.lacksRegions }
        return Set(asked)
    }

    /// Trouble from before the run would be blamed on its faults.
    private static func requireHealthy(_ cluster: LocalCluster, _ file: ClusterFile)
        throws(CommandFailure)
    {
        if let stopped = file.nodes.first(where: { cluster.process(of: $0) == nil }) {
            throw CommandFailure(
                .no,
                "node \(stopped.node) is not running; start the cluster with cluster/up or verdict local up"
            )
        }
        if let trouble = cluster.relayTrouble(of: file) { throw CommandFailure(.no, trouble) }
        do {
            try cluster.wait(for: file.nodes, of: file, probe: .readiness(), seconds: 10)
        } catch {
            throw CommandFailure(.no, "\(error.message)\ncluster/resume N resumes a paused node.")
        }
    }

    /// The cluster is healed and running afterwards, whatever the result.
    func result() throws -> Judgement {
        try injectFaults()
        progress.say("all faults are over; waiting for recovery")
        let recovery = try awaitRecovery()
        var facts = RunFacts()
        facts.unexpectedEnds = faults.unexpectedEnds
        let feeds = try file.nodes.map(readFeed)
        if feeds.allSatisfy({ $0.items.isEmpty && $0.problem == nil }) {
            progress.say("warning: the feed is empty; run your programs beside this command")
        }
        return Judgement(feeds: feeds, recovery: recovery, facts)
    }

    private func injectFaults() throws {
        defer { timeline.endAll() }
        let planned = schedule.faults
        let count = planned.count == 1 ? "1 fault" : "\(planned.count) faults"
        Terminal.error("seed \(settings.seed): \(count) in \(settings.seconds) s")
        Terminal.error(
            schedule.text(of: Set(planned.map(\.number)), from: 0)
        )
        let start = loop.now
        timeline.plan(planned, from: start, by: faults)
        for second in 1...settings.seconds where !isInterrupted {
            try run(until: start + UInt64(second) * 1_000_000_000) { isInterrupted }
            let names = timeline.names.joined(separator: ", ")
            progress.tell("\(second)/\(settings.seconds) s  \(names)")
        }
        if isInterrupted { progress.say("ending early; press Ctrl-C again to skip the checks") }
    }

    private func awaitRecovery() throws -> Check {
        var problems: [String] = []
        var askAt: UInt64 = 0
        let isReady = try run(seconds: settings.recovery) {
            guard askAt <= loop.now else { return problems.isEmpty }
            problems = file.nodes.compactMap(whyNotReady)
            askAt = loop.now + 100_000_000
            return problems.isEmpty
        }
        var check = Check(
            "recovers in time",
            "after the last fault all nodes can commit within \(settings.recovery) s"
        )
        check.note(isReady ? nil : problems.joined(separator: "; "))
        return check
    }

    private func whyNotReady(_ node: ClusterFile.Node) -> String? {
        do {
            let reply = try file.send(.readiness(), to: node, within: .seconds(1))
            return reply.status == 200 ? nil : "node \(node.node): \(reply.response.problemText)"
        } catch {
            return "node \(node.node): \(error)"
        }
    }

    private func readFeed(of node: ClusterFile.Node) throws -> NodeFeed {
        let limit = 1000
        let client = ClusterClient(file: file, nodes: [node], timeout: .seconds(12))
        var feed = NodeFeed(node: node.node)
        var cursor: UInt64?
        while true {
            if let error = check() { throw error }
            progress.tell("reading the feed of node \(node.node): \(feed.items.count) outcomes")
            do throws(CommandFailure) {
                let reply = try client.send(.feed(limit: limit, after: cursor))
                guard let page = reply.value else {
                    throw CommandFailure(.no, reply.response.problemText)
                }
                feed.items += page.items.map(ObservedItem.init)
                cursor = page.cursor
                if page.items.count == limit { continue }
            } catch {
                feed.problem = error.message
            }
            progress.clear()
            return feed
        }
    }

    func check() -> (any Error)? {
        while let signal = loop.nextSignal() {
            isAborted = isAborted || isInterrupted || signal != SignalSource.interrupt
            isInterrupted = true
        }
        if isAborted { return ChaosRun.Aborted() }
        faults.supervise()
        do { try cluster.requireRelay(of: file) } catch { return error }
        return faults.failure
    }
}
