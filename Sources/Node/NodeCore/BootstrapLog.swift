import Replica
import Telemetry

/// Logs why a node awaits a bootstrap, whenever that changes.
struct BootstrapLog {
    private let log: Log
    private var logged: BootstrapWait?

    init(_ log: Log) { self.log = log }

    mutating func observe(_ wait: BootstrapWait?) {
        guard exchange(&logged, with: wait) != wait, let wait else { return }
        log.warning(
            "identity",
            "this node founds no cluster by itself, so requests get 503",
            ["reason": .text("\(wait)")]
        )
    }
}
