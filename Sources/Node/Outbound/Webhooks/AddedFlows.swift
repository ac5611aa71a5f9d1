import Raft
import Replica
import Verification

/// The flows that this node has seen another member add to a webhook, and that it does not define yet.
///
/// Once no member lists such a flow, only this history tells it from a retired one, whose outcomes are passed over.
struct AddedFlows {
    private var lastAnnouncements: [NodeID: [WebhookAnnouncement]] = [:]
    /// By the name of the webhook's replicated state.
    private var flows: [String: Set<String>] = [:]

    subscript(webhook: String) -> Set<String> { flows[webhook] ?? [] }

    mutating func observe(_ peers: [PeerState], definedFlows: Set<String>, at now: Instant) {
        for peer in peers where !peer.isSilentAboutWebhooks(at: now) {
            for earlier in lastAnnouncements.updateValue(peer.webhooks, forKey: peer.node) ?? [] {
                let listed = peer.webhooks.first { $0.name == earlier.name }?.flows.names ?? []
                let added = listed.filter { !earlier.flows.allows($0) }
                if !added.isEmpty { flows[earlier.name, default: []].formUnion(added) }
            }
        }
        flows = flows.mapValues { $0.subtracting(definedFlows) }
    }
}
