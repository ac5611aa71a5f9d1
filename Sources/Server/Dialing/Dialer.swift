import Configuration
import HTTP
import Providers
import Raft
import Reactor
import Replica
import Requests
import Verification

/// Carries the dispatcher's orders to the carriers, each with its own connections, and their results back.
final class Dialer {
    /// Where the callbacks of a node's dials go; the second is another node's.
    typealias Origins = (_ node: NodeID) -> (PublicOrigin, fallback: PublicOrigin?)?

    /// An agent may talk to the caller for a while after the attempt's expiry; carriers allow four hours.
    private static let extraSeconds: UInt64 = 1800
    private static let maxSeconds: UInt64 = 14_400

    let carriers: [CarrierSettings]
    /// Requests that this node has finished, by carrier and status.
    private(set) var counts: [[Dial.Status: UInt64]]
    private let settings: DialSettings
    private let clients: [OutboundClient]
    private let trust: OutboundTrust
    private let log: Log
    private var dispatcher: DialDispatcher
    private var orders: [DialDispatcher.Order] = []
    /// A reload may replace a carrier while its request is in flight.
    private var sent: [UInt64: (carrier: any Carrier, attempt: AttemptID)] = [:]
    private var failureLines = LineLimit(perSecond: 5)

    init(
        _ settings: DialSettings?,
        trust: OutboundTrust,
        poller: Poller,
        mailbox: Mailbox<LoopMessage>,
        log: Log
    ) {
        self.settings = settings ?? DialSettings()
        carriers = self.settings.carriers
        (self.trust, self.log, counts) = (trust, log, carriers.map { _ in [:] })
        var limits = OutboundClient.Limits()
        (limits.connections, limits.time) = (
            DialDispatcher.maxInFlight, DialDispatcher.requestTimeout
        )
        limits.timeAfterStatus = .seconds(2)
        // A reset on a reused connection would leave it unknown whether there is a call.
        limits.reusesConnections = false
        clients = carriers.enumerated().map { slot, carrier in
            OutboundClient(
                carrier.origin,
                route: ProxyEnvironment.process.route(to: carrier.origin),
                limits: limits,
                poller: poller,
                makeToken: { PollToken.make(.carrier, slot: slot, generation: $0) },
                lookUp: { host throws(SystemError) in
                    try Resolver.lookUp(host) { mailbox.post(.carrierResolved(slot: slot, $0)) }
                }
            )
        }
        dispatcher = DialDispatcher(
            carriers: carriers.map { .init(name: $0.name, callsPerSecond: $0.callsPerSecond) },
            context: PollToken.make(.carrier)
        )
    }

    static func connectionLimit(_ configuration: NodeConfiguration) -> Int {
        (configuration.dialing?.carriers.count ?? 0) * DialDispatcher.maxInFlight
    }

    var deadline: Instant { dispatcher.deadline }
    var isBusy: Bool { dispatcher.isBusy }

    func isDue(_ replica: borrowing ReplicaNode, at now: Instant) -> Bool {
        replica.isServing && dispatcher.isDue(replica, at: now)
    }

    func handle(_ event: Poller.Event, at now: Instant) {
        clients[PollToken.slot(event.token)].handle(event, at: now)
    }

    func resolved(slot: Int, _ answer: OutboundClient.Addresses, at now: Instant) {
        clients[slot].resolved(answer, at: now)
    }

    /// Call it between applying entries and the replica's turn, which sends the dispatcher's commands.
    func dispatch(
        _ replica: inout ReplicaNode,
        keys: AttemptKeys,
        origin: @autoclosure () -> Origin,
        isStopping: Bool,
        at now: Instant
    ) {
        for (slot, client) in clients.enumerated() where !sent.isEmpty {
            client.expire(at: now)
            for (id, result) in client.takeResults() {
                guard let (carrier, attempt) = sent.removeValue(forKey: id) else { continue }
                finish(id, Self.read(result, from: carrier), of: attempt, slot: slot, at: now)
            }
        }
        guard dispatcher.isDue(replica, at: now) else { return }
        orders += dispatcher.turn(&replica, origin: origin(), at: now, mayClaim: !isStopping) {
            pending in
            // A prefix may have been blocked while the dial waited.
            guard let callee = keys.callee(pending.destination, of: pending.attempt, pending.salt),
                settings.problem(with: callee) == nil
            else { return [] }
            return carriers.indices.filter {
                carriers[$0].serves(callee.number)
                    && callee.carrier ?? carriers[$0].name == carriers[$0].name
            }
        }
    }

    /// Call it after clients and peers have been written to.
    ///
    /// - Returns: whether another iteration is due at once.
    func send(
        _ secrets: Secrets,
        keys: AttemptKeys,
        at now: Instant,
        wall: WallTime,
        origins: Origins
    ) -> Bool {
        guard !orders.isEmpty else { return false }
        for order in orders {
            let (settings, pending) = (carriers[order.carrier], order.pending)
            guard let carrier = secrets.carriers[settings.name],
                let provider = secrets.providers[settings.provider],
                let callee = keys.callee(pending.destination, of: pending.attempt, pending.salt),
                let (origin, fallback) = origins(NodeID(pending.dial.origin.node))
            else {
                let result = CarrierResult(
                    .declined,
                    detail: "the node lacks the carrier's secrets"
                )
                finish(order.id, result, of: pending.attempt, slot: order.carrier, at: now)
                continue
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
            call.extension = callee.extension
            let secondsLeft =
                (max(pending.expiresAt.milliseconds, wall.milliseconds) - wall.milliseconds) / 1000
            call.maxSeconds = Int(min(secondsLeft + Self.extraSeconds, Self.maxSeconds))
            (call.ringSeconds, call.detectsMachine, call.now) = (
                Int(pending.dial.terms.ringSeconds), pending.hangsUpOnMachine, wall
            )
            let request = carrier.request(for: call)
            sent[order.id] = (carrier, pending.attempt)
            clients[order.carrier].tls = trust.context(for: settings)
            clients[order.carrier].send(
                OutboundRequest(
                    request.method.name,
                    request.target,
                    headers: request.headers.fields.map { ($0.name, $0.value) },
                    body: request.body
                ),
                id: order.id,
                at: now
            )
        }
        orders = []
        return true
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
        of attempt: AttemptID,
        slot: Int,
        at now: Instant
    ) {
        let (outcome, status): (DialDispatcher.Outcome, Dial.Status) =
            switch result.kind {
            case .placed(let call): (.placed(call: call), .placed)
            case .declined: (.declined, .refused)
            case .blocked: (.blocked, .refused)
            case .unknown: (.unknown, .unknown)
            }
        dispatcher.finish(id, outcome, detail: result.detail)
        counts[slot][status, default: 0] += 1
        guard status != .placed, failureLines.allows(at: now) else { return }
        log.warning(
            "dial",
            status == .refused
                ? "the carrier placed no call" : "the carrier may or may not have placed the call",
            [
                "carrier": .text(carriers[slot].name), "attempt": .text(attempt.text),
                "error": .text(result.detail), "left_out": .count(failureLines.takeLeftOut()),
            ]
        )
    }
}
