package import Configuration
import HTTP
package import Providers
package import Raft
package import Replica
package import Requests
package import Telemetry
package import Verification

/// Sends reserved checks to the user's checkers, each with its own connections.
package final class Checkers {
    package struct Statistics {
        package var results: [DigitsEntry: UInt64] = [:]
        package var time = Histogram()
        package var inFlight = 0
    }

    package struct Finished {
        package let context: UInt64
        /// With the result in its `entry`.
        package let callback: Callback
    }

    private struct Check {
        let context: UInt64
        let callback: Callback
        let slot: Int
        let request: OutboundRequest
        let startedAt: Instant
        let deadline: Instant
        /// The caller's request can wait until then.
        let callerDeadline: Instant
        var mayResend = true
    }

    /// Shorter than for other services, because a trial costs a caller only one more entry.
    private static let ejectionTime = Duration.seconds(30)

    package private(set) var current: [CheckerSettings] = []
    /// By name.
    package private(set) var statistics: [String: Statistics] = [:]
    /// By slot: every version that a reload has brought, so that checks in flight end where they began.
    private var settings: [CheckerSettings] = []
    private var clients: [any ServiceClient] = []
    private var services: ServiceGroup
    private let host: SenderHost
    private var inFlight: [UInt64: Check] = [:]
    /// They got no connection, and wait for the probes: the call may have to move to another node.
    private var unsent: [(check: Check, reason: String)] = []
    private var finished: [Finished] = []
    private var lastID: UInt64 = 0
    private var failureLines = LineLimit(perSecond: 5)

    package init(_ settings: [CheckerSettings], _ budget: ConnectionBudget, host: SenderHost) {
        self.host = host
        services = ServiceGroup(.checkers, log: host.log)
        use(settings, budget)
    }

    package func use(_ newer: [CheckerSettings], _ budget: ConnectionBudget) {
        current = newer
        settings += newer.filter { !settings.contains($0) }
        statistics.merge(newer.map { ($0.name, Statistics()) }) { counted, _ in counted }
        var limits = Service.Limits()
        limits.ejectionTime = Self.ejectionTime
        clients += settings.dropFirst(clients.count).map {
            (limits.connections, limits.time) = (budget.share(of: $0.maxInFlight), $0.timeout)
            return host.connect(
                Service(origin: $0.origin, tls: $0.tls, limits: limits)
            )
        }
        services.use(
            current.compactMap(settings.firstIndex).map {
                .init(name: settings[$0].name, client: clients[$0], target: settings[$0].target)
            }
        )
    }

    package var isBusy: Bool { !inFlight.isEmpty || !unsent.isEmpty }

    package var deadline: Instant {
        guard finished.isEmpty, !clients.contains(where: { $0.hasResults }) else {
            return Instant(nanoseconds: 0)
        }
        let first = unsent.map(\.check.callerDeadline).min() ?? .distantFuture
        return inFlight.values.reduce(first) { min($0, $1.deadline) }
    }

    /// Probes the checkers that fail anywhere; returns the peers that reach each one that this node does not.
    package func watchEgress(_ replica: inout ReplicaNode, at now: Instant) -> [String: [NodeID]] {
        services.probe(&replica, at: now)
        return services.alternatives
    }

    /// Each order has one result in a later `takeFinished`.
    package func send(
        _ order: CheckOrder,
        context: UInt64,
        _ secrets: Secrets,
        keys: AttemptKeys,
        at now: Instant,
        wall: WallTime
    ) {
        let name = order.permit.checker
        guard let slot = current.first(where: { $0.name == name }).flatMap(settings.firstIndex),
            let credentials = secrets.checkers[name]
        else {
            return finish(
                order.callback,
                context,
                (.failed, "this node's configuration lacks it"),
                name,
                now
            )
        }
        let check = Check(
            context: context,
            callback: order.callback,
            slot: slot,
            request: CheckMessage.request(
                for: order,
                to: settings[slot],
                credentials: credentials,
                keys: keys,
                at: wall
            ),
            startedAt: now,
            deadline: min(order.deadline, now.advanced(by: settings[slot].timeout)),
            callerDeadline: order.deadline
        )
        send(check, at: now)
    }

    private func send(_ check: Check, at now: Instant) {
        let client = clients[check.slot]
        guard now < check.deadline else {
            return finish(check, (.notSent, "no time was left"), now)
        }
        guard client.canSend else {
            let count = statistics[settings[check.slot].name]?.inFlight ?? 0
            return finish(
                check,
                (.notSent, "\(count) checks are in flight; raise max_in_flight"),
                now
            )
        }
        lastID += 1
        inFlight[lastID] = check
        statistics[settings[check.slot].name]?.inFlight += 1
        client.send(check.request, id: lastID, at: now, until: check.deadline)
    }

    package func takeFinished(at now: Instant) -> [Finished] {
        for client in clients {
            client.expire(at: now)
            for (id, result) in client.takeResults() {
                guard var check = inFlight.removeValue(forKey: id) else { continue }
                statistics[settings[check.slot].name]?.inFlight -= 1
                // The checker has closed an idle connection; the same bytes are the same entry.
                if case .failed(let failure) = result, failure.isStaleConnection, check.mayResend {
                    check.mayResend = false
                    send(check, at: now)
                } else if case .failed(let failure) = result, !failure.mayHaveBeenSent {
                    unsent.append((check, failure.reason))
                } else {
                    finish(check, CheckMessage.read(result), now)
                }
            }
        }
        for (check, reason) in exchange(&unsent, with: []) {
            let state = clients[check.slot].reachability
            let awaitsPeers =
                state.isUnreachable && !services.havePeersAnswered(about: settings[check.slot].name)
            if state.isSuspect || awaitsPeers, now < check.callerDeadline {
                unsent.append((check, reason))
            } else if state.isUnreachable || now >= check.deadline {
                finish(check, (.notSent, reason), now)
            } else {
                send(check, at: now)
            }
        }
        defer { finished = [] }
        return finished
    }

    private func finish(_ check: Check, _ result: (DigitsEntry, reason: String), _ now: Instant) {
        var result = result
        statistics[settings[check.slot].name]?.results[
            result.0 == .notSent ? .failed : result.0,
            default: 0
        ] += 1
        // A request that was sent again may have arrived the first time.
        if result.0 == .notSent, !check.mayResend {
            result.0 = .failed
        }
        statistics[settings[check.slot].name]?.time.observe(
            nanoseconds: now.nanoseconds(since: check.startedAt)
        )
        finish(check.callback, check.context, result, settings[check.slot].name, now)
    }

    private func finish(
        _ callback: Callback,
        _ context: UInt64,
        _ result: (DigitsEntry, reason: String),
        _ checker: String,
        _ now: Instant
    ) {
        var callback = callback
        callback.entry = result.0
        callback.checkError = String(result.reason.prefix(200))
        finished.append(Finished(context: context, callback: callback))
        guard result.0 == .failed || result.0 == .notSent, failureLines.allows(at: now) else {
            return
        }
        host.log.warning(
            "check",
            "the checker gave no verdict",
            [
                "checker": .text(checker), "attempt": .text(callback.attempt.text),
                "error": .text(result.reason), "left_out": .count(failureLines.takeLeftOut()),
            ]
        )
    }
}
