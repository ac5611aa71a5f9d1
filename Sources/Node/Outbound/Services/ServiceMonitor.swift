package import Configuration
import HTTP
package import Raft
import Replica
import Telemetry

/// Feeds one service's `Reachability` with what its client reports, and logs each change.
package final class ServiceMonitor {
    fileprivate var reachability = Reachability()
    /// Real requests, without probes.
    private(set) var endedRequests = 0
    private let origin: WebOrigin
    private let mayLimitWith503: Bool
    private var lastError: String?
    private var wasLoggedUnreachable = false
    private var lookupError: String?
    private var loggedLookupError: String?

    package init(_ origin: WebOrigin, limits: Service.Limits) {
        (self.origin, mayLimitWith503) = (origin, limits.mayLimitWith503)
        // A caller waits for a checker, whose time limit is short.
        reachability.maxWait = min(reachability.maxWait, max(limits.time / 2, .seconds(1)))
        if let time = limits.ejectionTime { reachability.ejectionTime = time }
    }

    package func requestEnded(_ result: OutboundResult, at now: Instant) {
        if case .failed(let failure) = result, failure.isStaleConnection { return }
        endedRequests += 1
        guard let step = failedStep(of: result) else {
            return reachability.record(.answered, at: now)
        }
        if case .response(let response, _) = result, response.status == 503, mayLimitWith503 {
            return reachability.record(.maybeLimited, at: now)
        }
        reachability.record(.requestFailed(step), at: now)
    }

    /// `result` is `nil` for a probe without a request that has got its connection.
    package func probeEnded(_ result: OutboundResult?, hadRequest: Bool, at now: Instant) {
        let probed: Reachability.Step = hadRequest ? .response : .connection
        var result = result
        if case .failed(let failure)? = result {
            // A probe times out long after its round was judged.
            if failure.isTimeout, !reachability.isUnreachable { return }
            // Some firewalls close the connection for any method but POST; the handshake has proved the route.
            if !failure.isTimeout, failure.mayHaveBeenSent, origin.isSecure { result = nil }
        }
        let failed = failedStep(of: result)
        reachability.record(
            failed.map { .probeFailed(probed, at: $0) } ?? .probePassed(probed),
            at: now
        )
    }

    func probeSoon(wasShared: Bool, at now: Instant) {
        reachability.probeSoon(wasShared: wasShared, at: now)
    }

    /// Also keeps the error for the log.
    private func failedStep(of result: OutboundResult?) -> Reachability.Step? {
        switch result {
        case .failed(let failure):
            lastError = failure.reason
            return failure.mayHaveBeenSent ? .response : .connection
        // A proxy without a route answers so, but asks for no pause.
        case .response(let response, _)
        where (502...504).contains(response.status) && response.headers.count("retry-after") == 0:
            lastError = "status \(response.status)"
            return .response
        case .response, nil:
            lastError = nil
            return nil
        }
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
    func watch(_ target: String, asked: Set<Reachability.Step>, log: Log, at now: Instant) {
        expire(at: now)
        if let connectingSince, connectingSince.advanced(by: reachability.maxWait) <= now {
            monitor.reachability.record(.slowToConnect, at: now)
        }
        for step in monitor.reachability.takeProbes(asked: asked, at: now) {
            let request = OutboundRequest("HEAD", String(target.prefix { $0 != "?" }))
            probe(
                step == .response ? request : nil,
                at: now,
                until: now.advanced(by: Reachability.probeTimeout)
            )
        }
        monitor.logChange(to: log)
    }
}
