import Chaos
import Harness
import Reactor
import Relays

/// Records what a feed consumer and a webhook receiver get during a run, and each node's feed at its end.
final class ChaosOutcomes {
    private let loop: PollLoop
    private let requests: HarnessRequests
    private let addresses: [ResolvedAddress]
    private var followers: [FeedFollower] = []
    private var history: OutcomeHistory

    init(
        _ loop: PollLoop,
        _ requests: HarnessRequests,
        _ receiver: WebhookReceiver,
        addresses: [ResolvedAddress]
    ) {
        self.loop = loop
        self.requests = requests
        self.addresses = addresses
        history = OutcomeHistory(nodes: addresses.count)
        receiver.received = { [weak self] in self?.history.deliveries.append($0) }
        follow(Array(addresses.indices)) { [weak self] in self?.history.consumed += $0 }
    }

    var newest: ObservedItem? { history.consumed.last }

    /// The feed is served; the entries that set it up also register the webhook.
    var isReady: Bool { followers.allSatisfy(\.hasReachedEnd) }

    /// Waits until every observer has all outcomes decided so far, and returns the history up to there.
    ///
    /// Each of its two waits takes at most `seconds`; the checks report what is missing after that.
    func finish(in run: some HarnessRun, seconds: Int) throws -> OutcomeHistory {
        for node in addresses.indices {
            follow([node]) { [weak self] in self?.history.feeds[node] += $0 }
        }
        try run.run(seconds: seconds) { isReady }
        let length = history.length
        try run.run(seconds: seconds) { history.isComplete(upTo: length) }
        for follower in followers { follower.stop() }
        var result = history
        result.wrongResponses = followers.flatMap(\.wrongResponses)
        result.truncate(to: length)
        return result
    }

    private func follow(_ nodes: [Int], received: @escaping ([ObservedItem]) -> Void) {
        let client = HarnessClient(loop, addresses: addresses, limit: 1)
        followers.append(FeedFollower(loop, requests, client, nodes: nodes, received: received))
    }
}
