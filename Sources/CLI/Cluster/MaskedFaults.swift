import Client
import Configuration
import Verification

/// What `verdict status` shows of faults that leave every node reachable and healthy.
struct MaskedFaults: Encodable, Sendable {
    private struct Webhook: Encodable {
        var name: String
        var dead_letters: Int
    }

    /// Pairs of nodes that both respond, but of which one does not hear the other.
    private var broken_links: [[Int]] = []
    private let critical_regions: RegionLayout
    private var failing_carriers: [CarrierList.Carrier] = []
    /// Those of them with a closed circuit breaker: many dials are refused, for example as blocked numbers.
    private var refusing_carriers: [CarrierList.Carrier] = []
    /// Their dials wait for more than a few seconds.
    private var busy_carriers: [CarrierList.Carrier] = []
    private var failing_webhooks: [Webhook] = []
    private var paused_webhooks: [String] = []

    init(_ answers: [(node: Int, view: ClusterView)]) {
        let members = answers.map(\.view).max { $0.term < $1.term }?.nodes ?? []
        critical_regions = RegionLayout(
            voters: members.filter { $0.role != "learner" }.compactMap(\.region)
        )
        // A node that is not admitted has a line of its own.
        let admitted = answers.filter { node, view in
            !["forming", "excluded"].contains(view.nodes.first { $0.node == node }?.condition)
        }
        for (node, view) in admitted {
            for link in view.links ?? [] where link.from == node && link.up == false {
                let pair = [link.from, link.to].sorted()
                if admitted.contains(where: { $0.node == link.to }), !broken_links.contains(pair) {
                    broken_links.append(pair)
                }
            }
        }
    }

    mutating func add(_ carriers: CarrierList?, _ webhooks: WebhookList?) {
        for var carrier in carriers?.carriers ?? []
        where carrier.failing == true || carrier.failed_dials != nil {
            // A node of 0.6.0 may omit the counts.
            carrier.failed_dials = carrier.failed_dials ?? 0
            carrier.recent_dials = carrier.recent_dials ?? 0
            failing_carriers.append(carrier)
        }
        refusing_carriers = failing_carriers.filter { $0.failing == false }
        busy_carriers = (carriers?.carriers ?? []).filter {
            $0.wait_seconds ?? 0 > DialQueue.usualWaitSeconds
        }
        paused_webhooks = (webhooks?.webhooks ?? []).filter(\.paused).map(\.name)
        failing_webhooks = (webhooks?.webhooks ?? [])
            .map { Webhook(name: $0.name, dead_letters: $0.dead_letter_sequences.count) }
            .filter { $0.dead_letters > 0 }
    }

    var lines: [String] {
        let links = broken_links.map {
            "the link between nodes \($0[0]) and \($0[1]) is broken; check the network and the peer port's firewall"
        }
        let carriers = failing_carriers.map { carrier in
            let findings = [
                carrier.failed_dials.flatMap {
                    $0 == 0
                        ? nil
                        : "\($0) of its last \(carrier.recent_dials ?? 0) dials were refused or unknown"
                },
                carrier.failing == true
                    ? "it is failing, so its circuit breaker prefers any other" : nil,
                "run verdict carrier test NUMBER --carrier \(carrier.name)",
            ]
            return "carrier \(carrier.name): " + findings.compactMap(\.self).joined(separator: "; ")
        }
        let queues = busy_carriers.map {
            """
            carrier \($0.name): \($0.waiting_dials ?? 0) \($0.waiting_dials == 1 ? "dial waits" : "dials wait") \
            for up to \($0.wait_seconds ?? 0) s; ask for fewer calls, or raise its calls_per_second if the account allows
            """
        }
        let webhooks = failing_webhooks.map {
            """
            webhook \($0.name) has \($0.dead_letters) dead \($0.dead_letters == 1 ? "letter" : "letters"); \
            fix its receiver, then run verdict webhook replay \($0.name)
            """
        }
        let paused = paused_webhooks.map {
            "webhook \($0) is paused and gets nothing; run verdict webhook resume \($0)"
        }
        return [critical_regions.warnings, links, carriers, queues, webhooks, paused].flatMap(
            \.self
        )
    }
}
