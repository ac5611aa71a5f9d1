import Raft
import Replica
import Verification

/// The flows that another member has listed for a webhook, and that this node does not define.
///
/// Once no member lists such a flow, it may have been taken back or retired. This node cannot tell which, so the
/// flow's outcomes become dead letters.
struct AddedFlows {
    /// By the name of the webhook's replicated state.
    private var flows: [String: Set<String>] = [:]

    subscript(webhook: String) -> Set<String> { flows[webhook] ?? [] }

    mutating func observe(_ peers: [PeerState], definedFlows: Set<String>, at now: Instant) {
        for peer in peers where !peer.isSilentAboutWebhooks(at: now) {
            for webhook in peer.webhooks {
                flows[webhook.name, default: []].formUnion(webhook.flows.names ?? [])
            }
        }
        flows = flows.mapValues { $0.subtracting(definedFlows) }
    }
}
