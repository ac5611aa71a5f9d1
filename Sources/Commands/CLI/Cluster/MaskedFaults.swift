import Client
import Configuration
import Verification

/// What `verdict status --json` shows of faults that leave every node reachable and healthy.
struct MaskedFaults: Encodable, Sendable {
    private struct Webhook: Encodable {
        var name: String
        var dead_letters: Int
    }

    /// Pairs of running nodes of which one does not hear the other.
    private let broken_links: [[Int]]
    private let critical_regions: RegionLayout
    private var failing_carriers: [CarrierList.Carrier] = []
    /// Those of them with a closed circuit breaker: many dials are refused, for example as blocked numbers.
    private var refusing_carriers: [CarrierList.Carrier] = []
    /// Their dials wait for more than a few seconds.
    private var busy_carriers: [CarrierList.Carrier] = []
    private var failing_webhooks: [Webhook] = []
    private var paused_webhooks: [String] = []

    init(regions: RegionLayout, brokenLinks: [[Int]]) {
        critical_regions = regions
        broken_links = brokenLinks
    }

    mutating func add(_ carriers: CarrierList?, _ webhooks: WebhookList?) {
        failing_carriers = (carriers?.carriers ?? []).filter { $0.failed_dials != nil }
        refusing_carriers = failing_carriers.filter { $0.failing == false }
        busy_carriers = (carriers?.carriers ?? []).filter {
            $0.wait_seconds ?? 0 > DialQueue.usualWaitSeconds
        }
        paused_webhooks = (webhooks?.webhooks ?? []).filter(\.paused).map(\.name)
        failing_webhooks = (webhooks?.webhooks ?? [])
            .map { Webhook(name: $0.name, dead_letters: $0.dead_letter_sequences.count) }
            .filter { $0.dead_letters > 0 }
    }
}
