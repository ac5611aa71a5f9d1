package import Configuration
import HTTP
package import Providers
package import Raft
package import Replica
import Telemetry
package import Verification

/// Carries the dispatcher's orders to the carriers, each with its own connections, and their results back.
package final class Dialer {
    /// Where the callbacks of a node's dials go.
    package typealias Origins = (NodeID, borrowing ReplicaNode) -> (
        PublicOrigin, fallback: PublicOrigin
    )?

    /// An agent may talk to the caller for a while after the attempt's expiry; carriers allow four hours.
    private static let extraSeconds: UInt64 = 1800
    private static let maxSeconds: UInt64 = 14_400

    /// One version of a carrier's settings; it outlasts a reload, so that its dials end where they began.
    private struct Slot {
        let settings: CarrierSettings
        let client: any ServiceClient
        let tokens: TokenSource?
        /// A replaced version keeps its own, so that no address gets another's credentials.
        var credentials: (carrier: any Carrier, provider: any Provider)?
        var account: Dial.Account?
        /// In other flows its calls' callbacks would be refused.
        var flows = FlowFilter.all

        var member: ServiceGroup.Member {
            let needed = credentials?.carrier.oauth == nil ? nil : tokens
            return ServiceGroup.Member(name: settings.name, client: client, tokens: needed)
        }
    }

    /// Requests that this node has finished, by carrier and status.
    package private(set) var counts: [String: [Dial.Status: UInt64]] = [:]
    private var settings = DialSettings()
    /// In the dispatcher's order.
    private var slots: [Slot] = []
    /// The slots that take new dials, in the configured order.
    private var current: [Int] = []
    private let host: SenderHost
    private var dispatcher: DialDispatcher
    private var services: ServiceGroup
    /// Not sent yet; only those that wait for a token outlast an iteration.
    private var orders: [(order: DialDispatcher.Order, since: Instant)] = []
    /// A reload may replace a carrier while its request is in flight.
    private var sent: [UInt64: (carrier: any Carrier, attempt: AttemptID, token: Secret?)] = [:]
    private var failureLines = LineLimit(perSecond: 5)

    /// Its commands complete under `context`, and need no handling.
    package init(
        _ settings: DialSettings?,
        _ secrets: Secrets,
        _ budget: ConnectionBudget,
        host: SenderHost,
        context: UInt64
    ) {
        (self.host, dispatcher) = (host, DialDispatcher(carriers: [], context: context))
        services = ServiceGroup(.carriers, log: host.log)
        use(settings, secrets, budget)
    }

    package var carriers: [CarrierSettings] { settings.carriers }
    /// Only the leader's are current.
    package var failingCarriers: Set<String> {
        var names: Set<String> = []
        for carrier in carriers where dispatcher.isFailing(carrier.name) {
            names.insert(carrier.name)
        }
        return names
    }

    package func use(_ newer: DialSettings?, _ secrets: Secrets, _ budget: ConnectionBudget) {
        settings = newer ?? DialSettings()
        let added = carriers.filter { carrier in !slots.contains { $0.settings == carrier } }
        for carrier in added {
            let tokens = carrier.tokenURL.map {
                TokenSource(target: $0.target, client: connect(carrier, at: $0.origin, budget))
            }
            slots.append(
                Slot(
                    settings: carrier,
                    client: connect(carrier, at: carrier.origin, budget),
                    tokens: tokens
                )
            )
        }
        current = carriers.compactMap { carrier in slots.firstIndex { $0.settings == carrier } }
        dispatcher.reconfigure(
            adding: added.map {
                .init(
                    name: $0.name,
                    callsPerSecond: $0.callsPerSecond,
                    maxInFlight: budget.share(of: $0.maxInFlight)
                )
            }
        )
        for (slot, carrier) in zip(current, carriers) {
            slots[slot].credentials = secrets.carriers[carrier.name].flatMap { own in
                secrets.providers[carrier.provider].map { (own, $0) }
            }
            let account = secrets.account(of: carrier)
            (slots[slot].account, slots[slot].flows) = (account, secrets.flows(of: carrier))
            dispatcher.use(account, for: slot)
        }
        services.use(current.map { slots[$0].member })
    }

    private func connect(
        _ carrier: CarrierSettings,
        at origin: WebOrigin,
        _ budget: ConnectionBudget
    ) -> any ServiceClient {
        var limits = Service.Limits()
        (limits.connections, limits.time) = (
            budget.share(of: carrier.maxInFlight), DialDispatcher.requestTimeout
        )
        limits.timeAfterStatus = .seconds(2)
        // A reset on a reused connection would leave it unknown whether there is a call.
        limits.reusesConnections = false
        // Each dial that gets a 503 is lost, so the probes must not wait.
        limits.mayLimitWith503 = false
        return host.connect(
            Service(origin: origin, tls: carrier.tls, limits: limits)
        )
    }

    package var deadline: Instant { dispatcher.deadline }
    package var examinedDials: Int { dispatcher.examinedDials }
    package var isBusy: Bool { dispatcher.isBusy }

    package func isDue(_ replica: borrowing ReplicaNode, at now: Instant) -> Bool {
        replica.isServing && !replica.isBelowFloor && dispatcher.isDue(replica, at: now)
    }

    /// Call it between applying entries and the replica's turn, which sends the dispatcher's commands.
    package func dispatch(
        _ replica: inout ReplicaNode,
        keys: AttemptKeys,
        origin: @autoclosure () -> Origin,
        isStopping: Bool,
        at now: Instant
    ) {
        for slot in slots.indices where !sent.isEmpty {
            let client = slots[slot].client
            client.expire(at: now)
            if client.hasResults, client.reachability.isUnreachable || !services.wereAllReached {
                reportEgress(to: &replica, at: now)
            }
            for (id, result) in client.takeResults() {
                guard let (carrier, attempt, token) = sent.removeValue(forKey: id) else { continue }
                var obstacle: DialDispatcher.Obstacle?
                if case .failed(let failure) = result, !failure.mayHaveBeenSent {
                    obstacle = .noConnection
                } else if case .response(let response, _) = result {
                    if let token, response.status == 401 { slots[slot].tokens?.discard(token) }
                    if response.status == 429 {
                        let pause = response.retryAfterSeconds(at: origin().receivedAt) ?? 0
                        obstacle = .overload(retryAfterSeconds: pause)
                    }
                }
                finish(
                    id,
                    Self.read(result, from: carrier),
                    after: obstacle,
                    of: attempt,
                    slot: slot,
                    replica.machine,
                    at: now
                )
            }
        }
        // An attempt may have been decided while its dial waited for a token, which is no fault of the carrier.
        for (order, _) in orders
        where replica.machine.pendingDial(of: order.pending.attempt)?.dial != order.pending.dial {
            dispatcher.finish(
                order.id,
                .blocked,
                detail: Dial.unsentDetail,
                replica.machine,
                at: now
            )
            orders.removeAll { $0.order.id == order.id }
        }
        guard dispatcher.isDue(replica, at: now) else { return }
        let before = failingCarriers
        let new = dispatcher.turn(&replica, origin: origin(), at: now, mayClaim: !isStopping) {
            pending in
            // A prefix may have been blocked while the dial waited.
            guard let callee = keys.callee(pending.destination, of: pending.attempt, pending.salt),
                settings.refusal(of: callee) == nil
            else { return [] }
            return current.filter {
                slots[$0].settings.serves(callee) && slots[$0].flows.allows(pending.flow)
            }
        }
        orders += new.map { ($0, now) }
        for name in before.symmetricDifference(failingCarriers) { logHealth(of: name) }
    }

    /// Call it a few times a second, in any role.
    package func watchEgress(_ replica: inout ReplicaNode, at now: Instant) {
        services.probe(&replica, at: now)
        dispatcher.follow(slots.map(\.member.reachability), replica)
    }

    private func reportEgress(to replica: inout ReplicaNode, at now: Instant) {
        services.report(to: &replica, at: now)
        dispatcher.follow(slots.map(\.member.reachability), replica)
    }

    private func logHealth(of name: String) {
        if !dispatcher.isFailing(name) {
            host.log.info(
                "dial",
                "the carrier works again, or its failures are old",
                ["carrier": .text(name)]
            )
        } else {
            host.log.warning(
                "dial",
                "the carrier keeps failing; new dials prefer any other",
                ["carrier": .text(name)]
            )
        }
    }

    /// Call it after clients and peers have been written to.
    ///
    /// - Returns: whether another iteration is due at once.
    package func send(
        _ replica: inout ReplicaNode,
        keys: AttemptKeys,
        at now: Instant,
        wall: WallTime,
        origins: Origins
    ) -> Bool {
        for slot in slots.indices { slots[slot].tokens?.poll(at: now) }
        guard !orders.isEmpty else { return false }
        let due = orders
        orders = []
        for (order, since) in due {
            let (slot, pending) = (slots[order.carrier], order.pending)
            func decline(_ detail: String, after obstacle: DialDispatcher.Obstacle? = nil) {
                finish(
                    order.id,
                    CarrierResult(.declined, detail: detail),
                    after: obstacle,
                    of: pending.attempt,
                    slot: order.carrier,
                    replica.machine,
                    at: now
                )
            }
            guard let (carrier, provider) = slot.credentials,
                let callee = keys.callee(pending.destination, of: pending.attempt, pending.salt),
                let (origin, fallback) = origins(NodeID(pending.dial.origin.node), replica)
            else {
                decline("the node lacks the carrier's secrets")
                continue
            }
            // A reload may have blocked the number since the dial was claimed.
            guard settings.refusal(of: callee) == nil else {
                dispatcher.finish(
                    order.id,
                    .blocked,
                    detail: "the number is blocked",
                    replica.machine,
                    at: now
                )
                continue
            }
            guard pending.dial.claim?.account ?? slot.account == slot.account else {
                decline("a reload has changed the carrier's account", after: .changedAccount)
                continue
            }
            var token: Secret?
            if let oauth = carrier.oauth, let source = slot.tokens {
                let isLate = now >= since.advanced(by: TokenSource.timeout)
                switch isLate ? .failed("timed out") : source.grant(for: oauth, at: now) {
                case .token(let granted, _)?: token = granted
                case .failed(let reason)?:
                    reportEgress(to: &replica, at: now)
                    decline(
                        "no OAuth token: \(reason)",
                        after: .noToken(isRefused: source.wasRefused)
                    )
                    continue
                case nil:
                    orders.append((order, since))
                    continue
                }
            }
            var call = OutboundCall(
                to: callee.number,
                dial: pending.dial.number,
                of: pending.attempt,
                on: provider,
                origin: origin,
                fallback: fallback,
                keys: keys
            )
            (call.extension, call.accessToken) = (callee.extension, token)
            let secondsLeft = pending.expiresAt.milliseconds(since: replica.machine.time) / 1000
            call.maxSeconds = Int(min(secondsLeft + Self.extraSeconds, Self.maxSeconds))
            (call.ringSeconds, call.detectsMachine, call.now) = (
                Int(pending.dial.terms.ringSeconds), pending.hangsUpOnMachine, wall
            )
            sent[order.id] = (carrier, pending.attempt, token)
            slot.client.send(
                OutboundRequest(carrier.request(for: call)),
                id: order.id,
                at: now,
                until: since.advanced(by: DialDispatcher.requestTimeout)
            )
        }
        return orders.count < due.count
    }

    private static func read(_ result: OutboundResult, from carrier: any Carrier) -> CarrierResult {
        switch result {
        case .response(let response, isComplete: true): carrier.result(of: response)
        case .response(let response, isComplete: false):
            CarrierResult(.unknown, detail: "status \(response.status), incomplete response")
        case .failed(let failure):
            CarrierResult(
                failure.mayHaveBeenSent ? .unknown : .declined,
                detail: String(failure.reason.prefix(120))
            )
        }
    }

    private func finish(
        _ id: UInt64,
        _ result: CarrierResult,
        after obstacle: DialDispatcher.Obstacle?,
        of attempt: AttemptID,
        slot: Int,
        _ machine: borrowing StateMachine,
        at now: Instant
    ) {
        let status: Dial.Status =
            switch result.kind {
            case .placed: .placed
            case .declined, .blocked: .refused
            case .unknown: .unknown
            }
        guard
            dispatcher.finish(
                id,
                result.kind,
                after: obstacle,
                detail: result.detail,
                machine,
                at: now
            )
                != nil
        else { return }
        counts[slots[slot].settings.name, default: [:]][status, default: 0] += 1
        guard status != .placed, failureLines.allows(at: now) else { return }
        host.log.warning(
            "dial",
            status == .refused
                ? "the carrier placed no call" : "the carrier may or may not have placed the call",
            [
                "carrier": .text(slots[slot].settings.name), "attempt": .text(attempt.text),
                "error": .text(result.detail), "left_out": .count(failureLines.takeLeftOut()),
            ]
        )
    }
}
