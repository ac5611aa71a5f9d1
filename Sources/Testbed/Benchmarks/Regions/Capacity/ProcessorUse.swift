import FoundationEssentials
import Glibc
import Relays

/// How busy the processor was during a step, in percent of all cores.
package struct ProcessorUse: Encodable {
    /// Seconds of processor time so far.
    struct Sample {
        fileprivate let all, idle, nodes, benchmark: Double
        fileprivate let cores: Int
        /// Of each node's main thread, which runs its event loop.
        fileprivate let loops: [Double]

        init(nodes pids: [pid_t]) {
            func text(_ path: String) -> String {
                (try? String(contentsOfFile: "/proc/\(path)", encoding: .utf8)) ?? ""
            }
            let lines = text("stat").split(separator: "\n").filter { $0.hasPrefix("cpu") }
            // User, nice, system, idle, iowait, irq, softirq and steal.
            let times = (lines.first ?? "").split(separator: " ").dropFirst().prefix(8)
                .map { (Double($0) ?? 0) / Double(sysconf(Int32(_SC_CLK_TCK))) }
            cores = max(1, lines.count - 1)
            all = times.reduce(0, +)
            idle = times.dropFirst(3).prefix(2).reduce(0, +)
            nodes = pids.reduce(0) { $0 + ProcessTime($1).total }
            benchmark = ProcessTime(getpid()).total
            loops = pids.map { ProcessTime(stat: text("\($0)/task/\($0)/stat")).total }
        }
    }

    /// From this share on, requests mostly wait for the processor.
    private static let saturated = 88

    let cores, busy_percent, nodes_percent, benchmark_percent: Int
    /// In percent of one core.
    let busiest_node_loop_percent: Int

    package init(cores: Int, busy: Int, nodes: Int, benchmark: Int, busiestLoop: Int) {
        (self.cores, busy_percent, nodes_percent, benchmark_percent) = (
            cores, busy, nodes, benchmark
        )
        busiest_node_loop_percent = busiestLoop
    }

    init(from start: Sample, to end: Sample) {
        let all = max(end.all - start.all, 0.01)
        func percent(_ seconds: Double) -> Int { Int((100 * seconds / all).rounded()) }
        self.init(
            cores: end.cores,
            busy: percent(end.all - start.all - (end.idle - start.idle)),
            nodes: percent(end.nodes - start.nodes),
            benchmark: percent(end.benchmark - start.benchmark),
            busiestLoop: percent(
                (zip(end.loops, start.loops).map(-).max() ?? 0) * Double(end.cores)
            )
        )
    }

    private var others: Int { max(0, busy_percent - nodes_percent - benchmark_percent) }

    /// Other programs took so much that a busy processor says little about the cluster.
    var isShared: Bool { others > 25 }

    /// What had no processor time to spare, if anything.
    var limit: String? {
        if busy_percent >= Self.saturated, !isShared { return "processor" }
        if benchmark_percent * cores >= Self.saturated { return "benchmark's thread" }
        return busiest_node_loop_percent >= Self.saturated ? "node's event loop" : nil
    }

    var text: String {
        "\(busy_percent) % of \(cores) cores busy (nodes \(nodes_percent) %, "
            + "benchmark \(benchmark_percent) %, others \(others) %), "
            + "busiest event loop of a node \(busiest_node_loop_percent) % of one core"
    }
}
