import Configuration
import HTTP
import Raft
import Requests
import Verification

/// A request with `wait` that has no answer yet, or an event stream.
final class WaitingReader {
    enum Kind {
        case attempt(AttemptID)
        case page(FeedRequest)
        /// The range starts behind the last item that was sent.
        case stream(FeedRange)
    }

    var kind: Kind
    let exchange: Exchange
    let since: Instant
    /// Its handler has taken over again, and may wait for the disk.
    var isAnswering = false
    fileprivate var isQueued = false
    /// Those for which it waits at the end of its stream.
    fileprivate var flows = FlowFilter.all
    fileprivate let limitedClient: String?

    init(_ kind: Kind, _ exchange: Exchange, since: Instant) {
        self.kind = kind
        self.exchange = exchange
        self.since = since
        limitedClient = exchange.flows.isLimited ? exchange.client?.name : nil
    }

    fileprivate var stream: FeedStream? {
        switch kind {
        case .attempt: nil
        case .page(let request): request.range.stream
        case .stream(let range): range.stream
        }
    }

    var isStream: Bool { if case .stream = kind { true } else { false } }
}

/// A node's waiting readers by context, and the queue of those that have something to do.
struct WaitingReaders {
    private struct StreamEnd {
        var count: UInt64 = 0
        var waiting: [FlowFilter: Set<UInt64>] = [:]
    }

    private var readers: [UInt64: WaitingReader] = [:]
    private var byAttempt = HeldPolls()
    private var ends: [FeedStream: StreamEnd] = [:]
    /// Places that clients which are limited to flows hold, by their names.
    private var limitedClients: [String: Int] = [:]
    private var queue: ArraySlice<UInt64> = []

    var count: Int { readers.count }
    var all: [WaitingReader] { Array(readers.values) }
    var awaitsAttempts: Bool { !byAttempt.isEmpty }
    var hasQueued: Bool { !queue.isEmpty }

    subscript(context: UInt64) -> WaitingReader? { readers[context] }

    /// A client that is limited to flows never holds more places than it leaves to the others.
    func hasPlace(for reader: WaitingReader, limit: Int) -> Bool {
        (reader.limitedClient.flatMap { limitedClients[$0] } ?? 0) < limit - count
    }

    mutating func insert(_ reader: WaitingReader) {
        if let client = reader.limitedClient { limitedClients[client, default: 0] += 1 }
        readers[reader.exchange.context] = reader
        guard case .attempt(let attempt) = reader.kind else { return }
        byAttempt.hold(reader.exchange.context, for: attempt, until: .distantFuture)
    }

    @discardableResult
    mutating func remove(_ context: UInt64) -> WaitingReader? {
        guard !readers.isEmpty, let reader = readers.removeValue(forKey: context) else {
            return nil
        }
        if let client = reader.limitedClient { limitedClients[client]? -= 1 }
        if let stream = reader.stream { ends[stream]?.waiting[reader.flows]?.remove(context) }
        if case .attempt(let attempt) = reader.kind { byAttempt.remove(context, for: attempt) }
        return reader
    }

    /// Queues a reader once the stream, which has `count` items, has the item `sequence`.
    mutating func wake(
        _ context: UInt64,
        atItem sequence: UInt64,
        of stream: FeedStream,
        count: UInt64
    ) {
        guard sequence >= count else { return wake(context) }
        guard let reader = readers[context] else { return }
        reader.flows = reader.exchange.flows
        ends[stream, default: StreamEnd(count: count)].waiting[reader.flows, default: []].insert(
            context
        )
    }

    mutating func wake(_ context: UInt64) {
        guard let reader = readers[context], !reader.isQueued else { return }
        reader.isQueued = true
        if let stream = reader.stream { ends[stream]?.waiting[reader.flows]?.remove(context) }
        queue.append(context)
    }

    mutating func wake(decided attempts: [AttemptID]) {
        guard awaitsAttempts else { return }
        for context in byAttempt.take(decided: attempts) { wake(context) }
    }

    /// Queues the readers at the end of a stream, if it has grown by items of their flows.
    mutating func wake(atEndOf stream: FeedStream, in machine: borrowing StateMachine) {
        guard let seen = ends[stream]?.count, case let feed = machine.feed(stream),
            seen != feed.count,
            var end = ends.removeValue(forKey: stream)
        else { return }
        // Only the unfinished page is sure to be in memory, so all readers look once a page is full.
        var newFlows: [String]?
        if end.waiting.keys.contains(where: \.isLimited), seen < feed.count,
            feed.page(of: seen) == feed.fullPages
        {
            newFlows = machine.feedItems(page: feed.fullPages, in: seen..<feed.count, of: stream)
                .map(\.flow)
        }
        for (flows, contexts) in end.waiting where newFlows?.contains(where: flows.allows) ?? true {
            end.waiting[flows] = nil
            for context in contexts { wake(context) }
        }
        if !end.waiting.isEmpty {
            ends[stream] = StreamEnd(count: feed.count, waiting: end.waiting)
        }
    }

    /// The reader that has been queued for longest.
    mutating func next() -> WaitingReader? {
        while let context = queue.popFirst() {
            guard let reader = readers[context], reader.isQueued else { continue }
            reader.isQueued = false
            return reader
        }
        return nil
    }
}
