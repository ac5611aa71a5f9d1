import ConfigurationIO
import NodeCore
import Reactor

/// What lives as long as the process, whose loop a snapshot install or a rebuild replaces.
final class ProcessHistory {
    var totals: MetricTotals = [:]
    /// Why the last `SIGHUP` changed nothing.
    var refusedReload: String?
    /// Those that the last successful reload could not apply.
    var settingsAwaitingRestart: [String] = []
    /// The node's files as the start or the last successful reload found them.
    var loadedFiles: FileWatch?
    let startMilliseconds = Clock.wallMilliseconds()
    private let start = Clock.monotonic()

    var uptimeSeconds: UInt64 { (Clock.monotonic() - start) / 1_000_000_000 }
}
