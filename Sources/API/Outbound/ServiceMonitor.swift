package import Configuration
package import Raft
import Requests

/// Feeds one service's `Reachability` with what its client reports, and logs each change.
package final class ServiceMonitor {
    fileprivate var reachability: Reachability
    private let origin: WebOrigin
    private var lastError = ""
    private var wasLoggedUnreachable = false

    package init(_ origin: WebOrigin) {
        (self.origin, reachability) = (origin, Reachability(isForwarded: !origin.isSecure))
    }

    package func connected(at now: Instant) { reachability.record(.connected, at: now) }

    package func record(_ result: OutboundResult, at now: Instant) {
        guard case .failed(let failure) = result else {
            return reachability.record(.answered, at: now)
        }
        guard !failure.isStaleConnection else { return }
        reachability.record(failure.mayHaveBeenSent ? .notAnswered : .notConnected, at: now)
        if !failure.mayHaveBeenSent { lastError = failure.reason }
    }

    fileprivate func logChange(to log: Log) {
        guard wasLoggedUnreachable != reachability.isUnreachable else { return }
        wasLoggedUnreachable.toggle()
        if wasLoggedUnreachable {
            log.warning(
                "egress",
                "cannot connect",
                ["destination": .text("\(origin)"), "error": .text(lastError)]
            )
        } else {
            log.info("egress", "connects again", ["destination": .text("\(origin)")])
        }
    }
}

extension ServiceClient {
    var reachability: Reachability { monitor.reachability }

    /// Probes the service if that is due; call it a few times a second.
    func watch(failures: Int, log: Log, at now: Instant) {
        expire(at: now)
        if monitor.reachability.takeProbe(failures: failures, at: now) {
            probe(at: now, until: now.advanced(by: Reachability.probeTimeout))
        }
        monitor.logChange(to: log)
    }
}
