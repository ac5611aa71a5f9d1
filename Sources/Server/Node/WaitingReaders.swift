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
    let request: Request
    let exchange: Exchange
    let since: Instant
    /// Its handler has taken over again, and may wait for the disk.
    var isAnswering = false
    fileprivate var isQueued = false

    init(_ kind: Kind, _ request: Request, _ exchange: Exchange, since: Instant) {
        self.kind = kind
        self.request = request
        self.exchange = exchange
        self.since = since
    }

    var isStream: Bool { if case .stream = kind { true } else { false } }
}

/// A node's waiting readers by context, and the queue of those that have something to do.
struct WaitingReaders {
    var renderer = FeedRenderer()
    private var readers: [UInt64: WaitingReader] = [:]
    private var byAttempt = HeldPolls()
    private var atEndOfFeed: Set<UInt64> = []
    private var feedCount: UInt64 = 0
    private var queue: ArraySlice<UInt64> = []

    var count: Int { readers.count }
    var all: [WaitingReader] { Array(readers.values) }
    var awaitsAttempts: Bool { !byAttempt.isEmpty }
    var hasQueued: Bool { !queue.isEmpty }

    subscript(context: UInt64) -> WaitingReader? { readers[context] }

    mutating func insert(_ reader: WaitingReader) {
        readers[reader.exchange.context] = reader
        guard case .attempt(let attempt) = reader.kind else { return }
        byAttempt.hold(reader.exchange.context, for: attempt, until: .distantFuture)
    }

    @discardableResult
    mutating func remove(_ context: UInt64) -> WaitingReader? {
        guard !readers.isEmpty, let reader = readers.removeValue(forKey: context) else {
            return nil
        }
        atEndOfFeed.remove(context)
        if case .attempt(let attempt) = reader.kind { byAttempt.remove(context, for: attempt) }
        return reader
    }

    /// Queues a reader once the feed, which has `count` items, has the item `sequence`.
    mutating func wake(_ context: UInt64, atItem sequence: UInt64, of count: UInt64) {
        if sequence < count { wake(context) } else { atEndOfFeed.insert(context) }
    }

    mutating func wake(_ context: UInt64) {
        guard let reader = readers[context], !reader.isQueued else { return }
        reader.isQueued = true
        atEndOfFeed.remove(context)
        queue.append(context)
    }

    mutating func wake(decided attempts: [AttemptID]) {
        guard awaitsAttempts else { return }
        for context in byAttempt.take(decided: attempts) { wake(context) }
    }

    mutating func wake(feedCount count: UInt64) {
        guard count != feedCount else { return }
        feedCount = count
        guard !atEndOfFeed.isEmpty else { return }
        let woken = atEndOfFeed
        atEndOfFeed = []
        for context in woken { wake(context) }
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
