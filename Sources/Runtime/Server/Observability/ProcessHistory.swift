import ConfigurationIO
import Reactor

/// The part of the metrics that lives as long as the process.
///
/// A snapshot install or a rebuild replaces the node's loop, and with it everything that counts.
/// The new loop continues each series from here, so that no counter falls.
package struct MetricsHistory: Sendable {
    /// The last value of each cumulative series, by name and labels.
    var totals: [[UInt8]: UInt64] = [:]
    /// Why the last `SIGHUP` changed nothing.
    var refusedReload: String?
    /// Those that the last successful reload could not apply.
    var settingsAwaitingRestart: [String] = []
    /// The node's files as the start or the last successful reload found them.
    var loadedFiles: FileWatch?
    let startMilliseconds = Clock.wallMilliseconds()
    private let start = Clock.monotonic()

    package init() {}

    var uptimeSeconds: UInt64 { (Clock.monotonic() - start) / 1_000_000_000 }
}
