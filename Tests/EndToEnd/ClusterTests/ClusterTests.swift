@testable import TestSupport
import Testing

/// Everything here starts processes: one cluster at a time, so that two cores are enough.
///
/// Tests/run runs the nested suites in separate test processes, one per core.
@Suite("clusters of real processes", .serialized, .timeLimit(.minutes(5)))
enum ClusterTests {}

/// Runs a scenario on a cluster; if it throws, the ends of the nodes' logs go with the failure.
func withCluster(
    nodes: Int = 3,
    timers: String = LocalCluster.quickTimers,
    starts: Bool = true,
    https: Bool = false,
    _ scenario: (LocalCluster) throws -> Void
) throws {
    let cluster = try LocalCluster(nodes: nodes, timers: timers, starts: starts, https: https)
    do {
        try scenario(cluster)
    } catch let error where !(error is NotHere) {
        for node in cluster.numbers {
            let lines = (try? cluster.log(node))?.split(separator: "\n") ?? []
            // Of a node that has trapped, the end is only the bottom of its stack.
            let end = lines.lastIndex { $0.hasPrefix("Current stack trace") } ?? lines.count
            let shown = lines.dropFirst(max(0, end - 15)).prefix(30)
            Issue.record("log of node \(node):\n\(shown.joined(separator: "\n"))")
        }
        throw error
    }
}
