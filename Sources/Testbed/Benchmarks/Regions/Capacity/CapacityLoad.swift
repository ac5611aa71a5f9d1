import Chaos
import Client
import HTTP
import Harness
import Relays

/// Opens dialled attempts in all regions in an open loop, and times what the services see of each.
final class CapacityLoad {
    private static let prefix = "call-"
    /// Each waiting request takes one; further requests queue in the client, and that time counts.
    private static let connectionsPerNode = 3000

    private let loop: PollLoop
    private let requests: CapacityRequests
    private let client: HarnessClient
    private let platform: CapacityPlatform
    private let nodes: [Int]
    private let serviceMilliseconds: Int
    private var badWebhooks = 0
    /// Of all steps, because a second ring may come in a later one.
    private(set) var calls: [TimedCall] = []

    init(
        _ loop: PollLoop,
        _ cluster: RelayedCluster,
        _ matrix: RegionMatrix,
        _ services: RegionServices,
        serviceMilliseconds: Int
    ) throws(CommandFailure) {
        (self.loop, self.serviceMilliseconds) = (loop, serviceMilliseconds)
        nodes = matrix.servingNodes.map { $0 - 1 }
        requests = try CapacityRequests(cluster.file)
        client = HarnessClient(loop, addresses: cluster.addresses, limit: Self.connectionsPerNode)
        platform = CapacityPlatform(loop, client, requests)
        services.carriers.placed = { [weak self] in self?.ring($0) }
        services.receiver.received = { [weak self] in self?.note($0) }
    }

    deinit { client.abandon() }

    /// One sentence for each call that rang twice or got a wrong outcome.
    var faults: [String] {
        calls.enumerated().compactMap { number, call in
            call.fault.map { "\(Self.prefix)\(number) \($0)" }
        }
            + (badWebhooks == 0 ? [] : ["\(badWebhooks) webhooks were malformed or wrongly signed"])
    }

    /// Opens `rate` attempts a second in `period`, whatever becomes of earlier ones.
    func offer(rate: Int, in period: Range<Int>, done: Int = 0) {
        let due = period.lowerBound + done * 1000 / rate
        guard period.contains(due) else { return }
        loop.at(UInt64(due) * 1_000_000) { [weak self] in
            self?.open(dueAt: due)
            self?.offer(rate: rate, in: period, done: done + 1)
        }
    }

    private func open(dueAt: Int) {
        let number = calls.count
        let node = nodes[number % nodes.count]
        let call = TimedCall(dueAt: dueAt, isChecked: (number / nodes.count).isMultiple(of: 3))
        calls.append(call)
        let bytes = requests.open(
            "\(Self.prefix)\(number)",
            number: number,
            isChecked: call.isChecked,
            node: node
        )
        client.send(bytes, to: node, patience: CapacityPlatform.timeout) { [loop] end, _, _ in
            call.openedAt = loop.milliseconds
            call.openStatus = if case .answered(let response) = end { response.status } else { 0 }
        }
    }

    private func call(of attempt: String) -> TimedCall? {
        Int(attempt.dropFirst(Self.prefix.count)).flatMap {
            calls.indices.contains($0) ? calls[$0] : nil
        }
    }

    private func ring(_ dial: ChaosCarriers.Call) {
        guard let call = call(of: dial.attempt) else { return }
        call.rings += 1
        guard call.rings == 1 else { return }
        call.rangAt = loop.milliseconds
        platform.ring(dial, call, afterMilliseconds: serviceMilliseconds)
    }

    private func note(_ delivery: ObservedDelivery) {
        guard delivery.hasValidSignature, let item = delivery.item,
            let call = call(of: item.attempt)
        else { return badWebhooks += 1 }
        if !call.outcomes.contains(item.state) { call.outcomes.append(item.state) }
        call.deliveredAt = call.deliveredAt ?? loop.milliseconds
    }
}
