package import Configuration
package import Raft

/// A carrier, token endpoint, checker or webhook receiver, and how to connect to it.
package struct Service {
    package struct Limits {
        package var connections = 1
        /// For one request, including DNS and connecting.
        package var time = Duration.seconds(15)
        /// For the rest of a response, once its status is known.
        package var timeAfterStatus = Duration.seconds(15)
        /// A longer response body is cut off.
        package var bodyBytes = 64 * 1024
        package var reusesConnections = true
        /// Whether a 503 may mean a rate limit, as in nginx.
        package var mayLimitWith503 = true
        /// Replaces `Reachability.ejectionTime`.
        package var ejectionTime: Duration?
        /// Nanoseconds of a loop iteration for its socket events.
        package var budget = UInt64.max

        package init() {}
    }

    package let origin: WebOrigin
    /// For an `https` origin.
    package let tls: ServiceTLS
    package let limits: Limits
}

/// Carries requests to one service.
///
/// It never repeats a request, and follows no redirect.
package protocol ServiceClient: AnyObject {
    /// The client tells it how each request and probe goes.
    var monitor: ServiceMonitor { get }
    var canSend: Bool { get }
    var hasResults: Bool { get }
    /// The start of the oldest request that has no connection yet.
    var connectingSince: Instant? { get }

    /// Needs `canSend`; `end` replaces the usual time limit.
    func send(_ request: OutboundRequest, id: UInt64, at now: Instant, until end: Instant?)
    /// Each request has exactly one result, unless it is cancelled.
    func takeResults() -> [(id: UInt64, result: OutboundResult)]
    /// Fails what has taken too long.
    func expire(at now: Instant)
    /// Leaves only probes running.
    func cancelAll()
    /// Uses a new connection beyond the limit, and tells only the monitor its result; without a request it only connects.
    func probe(_ request: OutboundRequest?, at now: Instant, until end: Instant)
}
