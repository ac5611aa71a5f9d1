import Configuration
import Outbound
import Raft
import Reactor
import TLS

/// Owns the node's `OutboundClient`s, and passes socket events and DNS answers on to them.
final class OutboundPool {
    /// By the slot of their poll tokens; times are nanoseconds of one loop iteration.
    private var slots: [(client: OutboundClient, budget: UInt64, spent: UInt64)] = []
    private let tls: NodeTLS
    private let poller: Poller
    private let mailbox: Mailbox<LoopMessage>

    init(tls: NodeTLS, poller: Poller, mailbox: Mailbox<LoopMessage>) {
        (self.tls, self.poller, self.mailbox) = (tls, poller, mailbox)
    }

    func connect(to service: Service) -> any ServiceClient {
        let slot = slots.count
        let client = OutboundClient(
            service.origin,
            route: ProxyEnvironment.process.route(to: service.origin),
            limits: service.limits,
            poller: poller,
            tls: { [tls] in service.origin.isSecure ? tls.context(for: service.tls) : nil },
            onSecureRequest: { [tls] in tls.noteRequest($0, of: $1, with: service.tls) },
            makeToken: { PollToken.make(.outbound, slot: slot, generation: $0) },
            lookUp: { [mailbox] host throws(SystemError) in
                try Resolver.lookUp(host) { mailbox.post(.serviceResolved(slot: slot, $0)) }
            }
        )
        slots.append((client, service.limits.budget, 0))
        return client
    }

    func renewBudgets() { for slot in slots.indices { slots[slot].spent = 0 } }

    /// An event beyond its client's budget is reported again by the next wait.
    func handle(_ event: Poller.Event, at now: Instant) {
        let (slot, start) = (PollToken.slot(event.token), Clock.monotonic())
        guard slots[slot].spent < slots[slot].budget else { return }
        slots[slot].client.handle(event, at: now)
        slots[slot].spent += Clock.monotonic() - start
    }

    func resolved(slot: Int, _ answer: OutboundClient.Addresses, at now: Instant) {
        slots[slot].client.resolved(answer, at: now)
    }
}
