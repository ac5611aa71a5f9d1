package import Configuration
import HTTP
package import Raft
import Requests

/// Feeds one service's `Reachability` with what its client reports, and logs each change.
package final class ServiceMonitor {
    fileprivate var reachability = Reachability()
    private let origin: WebOrigin
    private let mayLimitWith503: Bool
    private var lapse = ProbeLapse()
    private var lastError: String?
    private var wasLoggedUnreachable = false
    private var lookupError: String?
    private var loggedLookupError: String?

    package init(_ origin: WebOrigin, limits: Service.Limits) {
        (self.origin, mayLimitWith503) = (origin, limits.mayLimitWith503)
        // A caller waits for a checker, whose time limit is short.
        reachability.maxWait = min(reachability.maxWait, max(limits.time / 2, .seconds(1)))
    }

    package func record(_ result: OutboundResult, isProbe: Bool, at now: Instant) {
        if isProbe { lapse.probeEnded(result) }
        switch result {
        case .response(let response, _):
            // A proxy without a route answers so, but asks for no pause.
            guard (502...504).contains(response.status), response.headers.count("retry-after") == 0
            else {
                (lastError, lapse) = (nil, ProbeLapse())
                return reachability.record(.answered, at: now)
            }
            lastError = "status \(response.status)"
            if response.status == 503, mayLimitWith503, !isProbe {
                return reachability.record(.maybeLimited, at: now)
            }
        case .failed(let failure):
            // A probe times out long after its round was judged.
            if failure.isStaleConnection || isProbe && failure.isTimeout { return }
            // Some firewalls close the connection for any method but POST; the handshake has proved the route.
            if isProbe, failure.mayHaveBeenSent, origin.isSecure {
                (lastError, lapse) = (nil, ProbeLapse())
                return reachability.record(.answered, at: now)
            }
            lastError = failure.reason
        }
        reachability.record(isProbe ? .probeFailed : .requestFailed, at: now)
    }

    /// Lets real requests try a service again that only probes say is unreachable.
    func retryIfDue(peerReachesMore: Bool, isChecker: Bool, at now: Instant) {
        guard reachability.isUnreachable,
            lapse.takeRetry(peerReachesMore: peerReachesMore, isChecker: isChecker, at: now)
        else { return }
        reachability.record(.answered, at: now)
    }

    /// For a name that has addresses from an earlier lookup, so that no request shows the error.
    package func lookupEnded(error: String?) { lookupError = error }

    fileprivate func logChange(to log: Log) {
        if let lookupError, lookupError != loggedLookupError {
            log.warning(
                "egress",
                "DNS fails, so the last addresses stay in use; repair it before a restart, which forgets them",
                ["destination": .text("\(origin)"), "error": .text(lookupError)]
            )
        }
        loggedLookupError = lookupError
        guard wasLoggedUnreachable != reachability.isUnreachable else { return }
        wasLoggedUnreachable.toggle()
        if wasLoggedUnreachable {
            log.warning(
                "egress",
                "cannot connect",
                ["destination": .text("\(origin)"), "error": .text(lastError ?? "timed out")]
            )
        } else {
            let message: StaticString =
                lastError == nil ? "connects again" : "trying real requests again"
            log.info("egress", message, ["destination": .text("\(origin)")])
        }
    }
}

extension ServiceClient {
    var reachability: Reachability { monitor.reachability }

    /// Probes the service if that is due; call it a few times a second.
    ///
    /// A load balancer may route only the path of `target`. The query is left out, since it may hold a key.
    func watch(_ target: String, failures: Int, log: Log, at now: Instant) {
        expire(at: now)
        if let connectingSince, connectingSince.advanced(by: reachability.maxWait) <= now {
            monitor.reachability.record(.requestFailed, at: now)
        }
        for _ in 0..<monitor.reachability.takeProbes(failures: failures, at: now) {
            let request = OutboundRequest("HEAD", String(target.prefix { $0 != "?" }))
            probe(request, at: now, until: now.advanced(by: Reachability.probeTimeout))
        }
        monitor.logChange(to: log)
    }
}
