import Chaos
import Client
import HTTP
import Harness
import Reactor
import Relays

/// A backend in each region that asks its nearest node for dials, and the story of each.
final class CallLoad {
    private struct Delivery: Decodable { var data: FeedPage.Item }

    /// After this long a backend repeats its open at the next node.
    private static let timeout: UInt64 = 3_000_000_000

    private let loop: PollLoop
    private let matrix: RegionMatrix
    private let requests: HarnessRequests
    private let client: HarnessClient
    private let platform: PlainPlatform
    private var numbers: [String: Int] = [:]
    private var isStopped = false
    private(set) var stories: [CallStory] = []

    init(
        _ loop: PollLoop,
        _ nodes: RelayedCluster,
        _ matrix: RegionMatrix,
        _ services: RegionServices
    ) throws(CommandFailure) {
        (self.loop, self.matrix) = (loop, matrix)
        requests = try HarnessRequests(nodes.file)
        platform = try PlainPlatform(nodes.file)
        client = HarnessClient(loop, addresses: nodes.addresses, limit: 256)
        services.carriers.placed = { [weak self] in self?.ring($0) }
        services.receiver.received = { [weak self] in self?.note($0) }
    }

    /// Asks for `rate` dials a second in each region; the times are the loop's.
    func schedule(rate: Int, lossAt: UInt64, until end: UInt64) {
        let regions = matrix.servingNodes.map(matrix.nodes(inRegionOf:))
            .reduce(into: [[Int]]()) { if !$0.contains($1) { $0.append($1) } }
        let times = stride(from: loop.now, to: end, by: 1_000_000_000 / (rate * regions.count))
        for (number, time) in times.enumerated() {
            let (region, round) = (regions[number % regions.count], number / regions.count)
            loop.at(time) { [weak self] in
                self?.ask(
                    at: region[round % region.count],
                    isChecked: round % 3 == 0,
                    .nanoseconds(Int64(time) - Int64(lossAt))
                )
            }
        }
    }

    /// Adds the calls that have ended to their stories.
    func collect() {
        for (attempt, end) in platform.takeEnded() {
            if let number = numbers[attempt] { stories[number].end = end }
        }
    }

    /// Finds the attempt in the body of a request that a service has failed; a probe names none.
    func noteFailure(of body: String, isDial: Bool) {
        guard let number = body.firstMatch(of: /-(?:code|pin)-(\d+)["%]/).flatMap({ Int($0.1) }),
            stories.indices.contains(number)
        else { return }
        stories[number].failedRequests += 1
        if isDial { stories[number].hasFailedDial = true }
    }

    func stop() {
        isStopped = true
        client.abandon()
    }

    private func ask(at node: Int, isChecked: Bool, _ sinceLoss: Duration) {
        let flow = isChecked ? RegionServices.checkedFlow : RegionServices.codeFlow
        let attempt = "\(matrix.regions[node - 1])-\(flow)-\(stories.count)"
        let body = OpenRequest(
            flow: flow,
            subject: attempt,
            challenge: isChecked ? nil : .init(digits: HonestCaller.code),
            targets: ["verified": HonestCaller.target],
            dial: .init(to: "+1500\(5_000_000 + stories.count)")
        )
        numbers[attempt] = stories.count
        stories.append(CallStory(attempt: attempt, askedAt: sinceLoss))
        let distances = matrix.milliseconds[node - 1]
        let nearestFirst = matrix.servingNodes.sorted { distances[$0 - 1] < distances[$1 - 1] }
        send(.open(attempt, body), to: nearestFirst)
    }

    private func send(_ open: Endpoint<Attempt>, to nodes: [Int]) {
        guard !isStopped else { return }
        client.send(open, to: nodes[0] - 1, requests, patience: Self.timeout) {
            [weak self] reply, _ in
            guard reply?.status ?? 500 >= 500 else { return }
            self?.loop.after(milliseconds: 100) { [weak self] in
                self?.send(open, to: nodes.dropFirst() + [nodes[0]])
            }
        }
    }

    private func ring(_ call: ChaosCarriers.Call) {
        guard let number = numbers[call.attempt] else { return }
        stories[number].rings += 1
        guard stories[number].rings == 1 else { return }
        do { try platform.ring(call) } catch { loop.fail(error) }
    }

    private func note(_ delivery: ObservedDelivery) {
        guard delivery.hasValidSignature, let event: Delivery = JSON.decode(delivery.body),
            let number = numbers[event.data.attempt]
        else { return }
        stories[number].outcome = event.data.cause ?? event.data.state
        stories[number].deliveredAt = stories[number].deliveredAt ?? .now
    }
}
