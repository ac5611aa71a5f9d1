import Client
import FoundationEssentials
import Glibc
import Reactor
import Text

/// Runs the nodes of a local cluster as child processes until a signal arrives or none is left.
///
/// It restarts no node: people kill one to watch a failover.
final class LocalSupervisor {
    private let cluster: LocalCluster
    private let file: ClusterFile
    private let binary: String
    private let signals: SignalSource
    /// By node number, until their exit has been reported.
    private var children: [Int: SupervisedProcess] = [:]
    /// The process between the nodes of a cluster with regions, until its exit has been reported.
    private var relay: SupervisedProcess?
    private var hasSignal = false

    /// How the user ran this program, for the commands that it suggests.
    private let verdict = CommandLine.arguments.first ?? "verdict"
    private static let stopSeconds = 10

    init(_ cluster: LocalCluster, binary: String) throws(CommandFailure) {
        self.cluster = cluster
        self.binary = binary
        file = try cluster.load()
        // If it were ignored, as a parent may have left it, no exit status could be collected.
        _ = signal(SIGCHLD, SIG_DFL)
        // Under nohup, SIGHUP is ignored already and stays so. SIG_DFL is nil.
        let hangUp = signal(SIGHUP, SIG_IGN) == nil ? [SIGHUP] : []
        do throws(SystemError) {
            signals = try SignalSource([SIGINT, SIGTERM] + hangUp)
        } catch {
            throw CommandFailure(.no, "\(error)")
        }
    }

    func run() throws(CommandFailure) -> ExitStatus {
        do throws(CommandFailure) {
            if file.relays != nil { try startRelay() }
            for node in file.nodes { try start(node) }
            try awaitReadiness()
            if !isInterrupted() {
                try Welcome(cluster, command: verdict).print()
                Terminal.print("\nPress Ctrl-C to stop the cluster.")
            }
        } catch {
            _ = stop()
            throw error
        }
        var lastExitFailed = false
        while !isInterrupted() {
            for (node, status) in collectExits() {
                lastExitFailed = status != 0
                Terminal.print(
                    """
                    Node \(node) \(describe(status)). Its log is \(log(of: node)). To restart it:
                      \(verdict) serve --config \(cluster.configuration(of: node))
                    """
                )
            }
            if let status = relay?.isRunning == false ? relay?.status : nil {
                relay = nil
                Terminal.print(
                    """
                    The relay \(describe(status)), so the nodes cannot reach each other. To restart it:
                      \(verdict) local relay --dir \(cluster.directory.shellQuoted)
                    """
                )
            }
            // A chaos run restarts the nodes that it has killed.
            if runningProcesses.isEmpty, children.isEmpty,
                HelperProcess.chaos.pid(in: cluster) == nil
            {
                stop(.relay)
                Terminal.print("All nodes have exited.")
                return lastExitFailed ? .no : .done
            }
            usleep(100_000)
        }
        let status = stop()
        Terminal.print("The cluster has stopped. Its files are in \(cluster.directory).")
        return status
    }

    private func isInterrupted() -> Bool {
        if signals.next() != nil { hasSignal = true }
        return hasSignal
    }

    private func log(of node: Int) -> String { cluster.log(of: node) }

    private func startRelay() throws(CommandFailure) {
        let child = try SupervisedProcess(
            [binary, "local", "relay", "--dir", cluster.directory],
            output: cluster.relayLog
        )
        relay = child
        while HelperProcess.relay.pid(in: cluster) == nil, !isInterrupted() {
            guard child.isRunning else {
                throw CommandFailure(
                    .no,
                    "the relay exited at startup; \(cluster.relayLog) ends with:\n\(tail(of: cluster.relayLog))"
                )
            }
            usleep(2000)
        }
    }

    private func start(_ node: ClusterFile.Node) throws(CommandFailure) {
        try makeDirectory(cluster.data(of: node.node))
        let child = try SupervisedProcess(
            [binary, "serve", "--config", cluster.configuration(of: node.node)],
            environment: ["SWIFT_BACKTRACE=enable=no"],
            output: log(of: node.node)
        )
        children[node.node] = child
        try cluster.update(node: node.node) { $0.pid = child.pid }
        // The kernel shows the command line, by which a node is recognised, a moment after exec.
        while child.isRunning, commandLine(of: child.pid).dropFirst().first != "serve",
            !isInterrupted()
        {
            usleep(1000)
        }
    }

    /// Fails only if a node exits: a slow or excluded node needs the others to keep running.
    private func awaitReadiness() throws(CommandFailure) {
        var reported = ""
        while true {
            let file = try cluster.load()
            do throws(CommandFailure) {
                return try cluster.wait(
                    for: file.nodes,
                    of: file,
                    probe: .readiness(),
                    seconds: 30,
                    isCancelled: isInterrupted
                )
            } catch {
                if let node = file.nodes.first(where: { cluster.process(of: $0) == nil })?.node {
                    throw CommandFailure(
                        .no,
                        "node \(node) exited at startup; \(log(of: node)) ends with:\n\(tail(of: log(of: node)))"
                    )
                }
                try cluster.requireRelay(of: file)
                if error.message != reported {
                    Terminal.error("verdict: still waiting: \(error.message)")
                }
                reported = error.message
            }
        }
    }

    private func tail(of log: String) -> String {
        let data = FileManager.default.contents(atPath: log) ?? Data()
        return String(bounded: data.suffix(4000))
            .split(separator: "\n").suffix(5).joined(separator: "\n")
    }

    /// Includes the nodes that `cluster/start` has restarted, which are not children.
    private var runningProcesses: Set<Int32> {
        let recorded = (try? cluster.load().allNodes.compactMap(cluster.process)) ?? []
        return Set(recorded + children.values.filter(\.isRunning).map(\.pid))
    }

    /// Removes the children that have exited, also from `cluster.json`.
    private func collectExits() -> [(node: Int, status: Int32)] {
        children.sorted { $0.key < $1.key }.compactMap { node, child in
            guard !child.isRunning, let status = child.status else { return nil }
            children[node] = nil
            // A stale entry is harmless, because readers check the process's command line.
            try? cluster.update(node: node) { if $0.pid == child.pid { $0.pid = nil } }
            return (node, status)
        }
    }

    /// Stops all nodes, by force after `stopSeconds`; fails unless each child exits with status 0.
    private func stop() -> ExitStatus {
        // A chaos run would restart the nodes, and the nodes need the relay to stop gracefully.
        stop(.chaos)
        defer { stop(.relay) }
        _ = collectExits()
        for pid in runningProcesses {
            kill(pid, SIGTERM)
            // A paused node handles the signal only once it continues.
            kill(pid, SIGCONT)
        }
        let deadline = ContinuousClock.now + .seconds(Self.stopSeconds)
        while !runningProcesses.isEmpty, ContinuousClock.now < deadline { usleep(20_000) }
        for pid in runningProcesses {
            Terminal.error(
                "verdict: process \(pid) did not stop in \(Self.stopSeconds) s; killing it"
            )
            kill(pid, SIGKILL)
        }
        for child in children.values { child.end() }
        // A node that is still starting has no handler yet, so SIGTERM itself ends it.
        let failed = collectExits().filter { $0.status != 0 && $0.status != 128 + SIGTERM }
        for (node, status) in failed {
            Terminal.error("verdict: node \(node) \(describe(status)); see \(log(of: node))")
        }
        return failed.isEmpty ? .done : .no
    }

    /// Also stops a helper that another command has started.
    private func stop(_ helper: HelperProcess) {
        guard let pid = helper.pid(in: cluster) else { return }
        kill(pid, SIGTERM)
        kill(pid, SIGCONT)
        let deadline = ContinuousClock.now + .seconds(Self.stopSeconds)
        while helper.pid(in: cluster) == pid, ContinuousClock.now < deadline { usleep(20_000) }
        if helper.pid(in: cluster) == pid { kill(pid, SIGKILL) }
    }

    private func describe(_ status: Int32) -> String {
        status > 128 ? "was killed by signal \(status - 128)" : "exited with status \(status)"
    }
}
