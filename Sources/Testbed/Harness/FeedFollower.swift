package import Chaos
package import Client
import HTTP
package import Relays

/// Follows the feed with long polls until it is stopped.
package final class FeedFollower {
    private static let limit = 1000
    private static let timeout: UInt64 = 4_000_000_000

    private let loop: PollLoop
    private let requests: HarnessRequests
    private let client: HarnessClient
    private let nodes: [Int]
    private let received: ([ObservedItem]) -> Void
    private var cursor: Int?
    private var origin: String?
    private var position = 0
    private var polls = 0
    private var isStopped = false
    /// Whether a node has once sent all that it had.
    package private(set) var hasReachedEnd = false
    /// The first few responses that a correct cluster never gives.
    package private(set) var wrongResponses: [String] = []

    /// `nodes` are the indexes of the nodes that it may ask.
    package init(
        _ loop: PollLoop,
        _ requests: HarnessRequests,
        _ client: HarnessClient,
        nodes: [Int],
        after cursor: Int? = nil,
        received: @escaping ([ObservedItem]) -> Void
    ) {
        self.loop = loop
        self.requests = requests
        self.client = client
        self.nodes = nodes
        self.cursor = cursor
        self.received = received
        poll()
    }

    package func stop() {
        isStopped = true
        client.abandon()
    }

    private func poll() {
        guard !isStopped else { return }
        let node = nodes[position % nodes.count]
        // The first response is not held, so that a start on an empty feed shows at once.
        let page = Endpoint.feed(
            limit: Self.limit,
            after: cursor.map(UInt64.init),
            wait: origin == nil ? nil : 1
        )
        client.send(page, to: node, requests, patience: Self.timeout) { [weak self] reply, _ in
            guard let self else { return }
            guard let reply, let items = self.items(in: reply, node)
            else {
                self.position += 1
                return self.loop.after(milliseconds: 100) { [weak self] in self?.poll() }
            }
            self.take(items)
        }
    }

    private func items(in reply: Reply<FeedPage>, _ node: Int) -> [ObservedItem]? {
        if let page = reply.value, page.origin == origin ?? page.origin {
            origin = page.origin
            return page.items.map(ObservedItem.init)
        }
        let response = reply.response
        if [200, 400, 410].contains(response.status), wrongResponses.count < Check.maxExamples {
            let body = String(decoding: response.body.prefix(300), as: UTF8.self)
            wrongResponses.append(
                "node \(node + 1), asked for items after \(cursor ?? -1): \(response.status) \(body)"
            )
        }
        return nil
    }

    private func take(_ items: [ObservedItem]) {
        cursor = items.last?.sequence ?? cursor
        if items.count < FeedFollower.limit { hasReachedEnd = true }
        received(items)
        polls += 1
        // A partitioned node has no news. Leaving a healthy one takes the cursor to nodes that lag.
        if items.isEmpty || polls.isMultiple(of: 20) { position += 1 }
        poll()
    }
}

extension ObservedItem {
    /// A missing member gets a value that no outcome has, so the checks report it.
    package init(_ item: FeedPage.Item) {
        self.init(
            sequence: Int(clamping: item.sequence),
            attempt: item.attempt,
            flow: item.flow,
            state: item.state ?? "",
            index: item.index ?? 0,
            decidedAt: item.decided_at ?? "",
            leaf: item.leaf ?? ""
        )
    }
}
