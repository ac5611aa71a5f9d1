import Configuration
import HTTP
import Raft
import Replica
import Requests
import Verification

/// Serves feed pages, event streams and requests with `wait`, and decides when their waits end.
struct Readers {
    /// Carries the origin also where the body does not: on streams and on refused cursors.
    private static let originHeader = "Verdict-Feed-Origin"
    /// Below the read timeouts of common proxies.
    private static let keepAliveInterval = Duration.seconds(5)

    let limit: Int
    /// While this node is cut off, it cannot tell a reader that there is nothing new.
    var isCutOff = false
    private let cluster: String
    private let connections: any Connections
    private let metrics: RequestMetrics
    private var waiting = WaitingReaders()
    private var renderer = FeedRenderer()

    init(
        _ configuration: NodeConfiguration,
        _ connections: any Connections,
        _ metrics: RequestMetrics
    ) {
        // Half of the connections always remain for callbacks.
        limit = min(configuration.limits.waitingRequests, connections.maxConnections / 2)
        (cluster, self.connections, self.metrics) = (configuration.cluster, connections, metrics)
    }

    // MARK: Waiting

    var count: Int { waiting.count }
    var awaitsAttempts: Bool { waiting.awaitsAttempts }
    func contains(_ exchange: Exchange) -> Bool { waiting[exchange.context] != nil }

    /// Lets the reader of an open attempt wait for the decision, if it has time left.
    ///
    /// - Returns: whether it waits.
    mutating func wait(
        for attempt: AttemptID,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode,
        at now: Instant
    ) throws(Problem) -> Bool {
        let mayWait = exchange.mayWait(at: now)
        if isCutOff, mayWait || contains(exchange) { throw Problem(.undecided, replica) }
        if mayWait { try admit(.attempt(attempt), exchange, at: now) }
        return mayWait
    }

    /// A stopping node admits a reader too, and ends it in the same iteration: `EventSource` never retries a 503.
    private mutating func admit(_ kind: WaitingReader.Kind, _ exchange: Exchange, at now: Instant)
        throws(Problem)
    {
        connections.watch(exchange.context)
        guard !contains(exchange) else { return }
        let reader = WaitingReader(kind, exchange, since: now)
        guard waiting.hasPlace(for: reader, limit: limit) else {
            throw .tooManyWaiting(limit: limit, isShare: count < limit)
        }
        // From here `waitsUntil` has the limit; a passed deadline would fail the final read.
        exchange.holdLimit = nil
        waiting.insert(reader)
    }

    /// - Returns: when the request began to wait, if it has.
    @discardableResult
    mutating func remove(_ context: UInt64) -> Instant? { waiting.remove(context)?.since }

    func isStreaming(_ exchange: Exchange) -> Bool { waiting[exchange.context]?.isStream == true }

    mutating func wake(_ context: UInt64) { waiting.wake(context) }
    mutating func wake(decided attempts: [AttemptID]) { waiting.wake(decided: attempts) }

    mutating func wakeAll() {
        for reader in waiting.all { waiting.wake(reader.exchange.context) }
    }

    /// Call it when the clients' flows may have changed, since these readers sleep through other flows' items.
    mutating func wakeLimited() {
        for reader in waiting.all where reader.exchange.flows.isLimited {
            if case .attempt = reader.kind { continue }
            waiting.wake(reader.exchange.context)
        }
    }

    mutating func wakeForNewItems(_ replica: borrowing ReplicaNode) {
        waiting.wake(atEndOf: .outcomes, in: replica.machine)
        waiting.wake(atEndOf: .alerts, in: replica.machine)
        waiting.wake(atEndOf: .disputes, in: replica.machine)
    }

    /// Wakes the readers whose time is over, and returns the streams that have ended.
    mutating func expire(isStopping: Bool, _ replica: borrowing ReplicaNode, at now: Instant)
        -> [Exchange]
    {
        let (isOver, lacksQuorum) = (
            isStopping || !replica.isServing, replica.isWithoutQuorum(at: now)
        )
        var ended: [Exchange] = []
        for reader in waiting.all {
            let exchange = reader.exchange
            if isOver { exchange.waitsUntil = now }
            if reader.isStream, isOver {
                _ = endStream(exchange)
                ended.append(exchange)
            } else if !exchange.mayWait(at: now) || reader.isStream && lacksQuorum {
                waiting.wake(exchange.context)
            }
        }
        return ended
    }

    /// The next reader that was woken; one that waits for the disk continues by itself.
    mutating func nextWoken() -> WaitingReader? {
        while let reader = waiting.next() {
            if case .query = reader.exchange.wait { continue }
            if !reader.isAnswering { return reader }
        }
        return nil
    }

    mutating func resume(_ reader: WaitingReader, at now: Instant) -> QueryStep {
        let exchange = reader.exchange
        // A client that has closed only its sending side still gets a response.
        if connections.hasInputEnded(exchange.context) {
            if reader.isStream { return endStream(exchange) }
            exchange.waitsUntil = now
        }
        switch reader.kind {
        case .attempt(let attempt):
            (reader.isAnswering, exchange.wait, exchange.waitsUntil) = (true, .nothing, nil)
            return .showAttempt(attempt)
        case .page(let feed):
            return .read(
                query(feed.range, exchange),
                for: .page(feed),
                isCurrent: true,
                maxWait: feed.wait
            )
        case .stream(let range):
            // It is woken again once its socket has taken the last batch.
            if connections.isBlocked(exchange.context) { return .wait }
            return .read(query(range, exchange), for: .stream(range.stream), isCurrent: true)
        }
    }

    // MARK: Pages

    func firstStep(_ feed: FeedRequest, _ exchange: Exchange) -> QueryStep {
        exchange.allowWait(feed.wait)
        return .read(query(feed.range, exchange), for: .page(feed), maxWait: feed.wait)
    }

    /// A reload may change a waiting client's flows, so each read takes them anew.
    private func query(_ range: FeedRange, _ exchange: Exchange) -> Query {
        var range = range
        range.flows = exchange.flows
        return .feed(range)
    }

    /// Responds with a request's first items, lets it wait for some, or begins its stream.
    mutating func page(
        _ reply: QueryReply,
        for feed: FeedRequest,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode,
        at now: Instant
    ) throws(Problem) -> QueryStep {
        let (stream, origin) = (feed.range.stream, origin(replica))
        // `EventSource` never retries a 503, but it does reconnect after a stream has ended.
        if feed.isStream, case .unavailable(.undecided) = reply, replica.feedOrigin != nil {
            let hasBody = try beginStream(feed.range, origin: origin, exchange, now)
            return hasBody ? endStream(exchange) : .streamEnded
        }
        let (items, next) = try items(in: reply, for: feed, replica)
        if feed.isStream {
            guard try beginStream(feed.range, origin: origin, exchange, now) else {
                return .streamEnded
            }
            send(items, upTo: next, exchange, replica, now)
        } else if isCutOff, items.isEmpty, saysNothingIsNew(feed.range, next: next, replica) {
            throw Problem(.undecided, replica)
        } else if items.isEmpty, exchange.mayWait(at: now) {
            var rest = feed
            if next > 0 { rest.range.after = next - 1 }
            try admit(.page(rest), exchange, at: now)
            waiting[exchange.context]?.kind = .page(rest)
        } else {
            let isEmpty =
                feed.range.isDescending ? replica.machine.feed(stream).count == 0 : next == 0
            let cursor = isEmpty ? nil : feed.range.isDescending ? next : next - 1
            var response = Response.json(
                renderer.page(items, origin: origin, cursor: cursor, flows: exchange.flows)
            )
            response.headers.append(Self.originHeader, origin)
            return .respond(response)
        }
        waiting.wake(
            exchange.context,
            atItem: next,
            of: stream,
            count: replica.machine.feed(stream).count
        )
        return .wait
    }

    /// Whether an empty page tells its client that the cluster has no further item.
    private func saysNothingIsNew(
        _ range: FeedRange,
        next: UInt64,
        _ replica: borrowing ReplicaNode
    )
        -> Bool
    {
        // `QueryHandler` gives a range with an end only if it has all of it.
        guard range.until == nil, range.before == nil else { return false }
        return range.isDescending ? next == 0 : next >= replica.machine.feed(range.stream).count
    }

    private func origin(_ replica: borrowing ReplicaNode) -> String {
        replica.machine.feed.originText(cluster: cluster)
    }

    private func items(
        in reply: QueryReply,
        for feed: FeedRequest,
        _ replica: borrowing ReplicaNode
    ) throws(Problem)
        -> ([FeedItem], next: UInt64)
    {
        let cursorField = feed.cursorField
        var refusal: Problem
        let isForeign = feed.origin.map { $0 != origin(replica) } ?? false
        switch reply {
        case .feed where isForeign, .beyondEnd where isForeign, .forgotten where isForeign:
            refusal = .invalid(
                field: "origin",
                "is not the feed's origin, \(origin(replica)); after a restore, a sequence number may name another item"
            )
        case .feed(let items, let next): return (items, next)
        case .beyondEnd(let count):
            refusal = .invalid(
                field: cursorField,
                "is beyond the end of the feed, which has \(count) items; after a restore, the feed has a new origin"
            )
        case .forgotten(let oldest): refusal = .cursorForgotten(field: cursorField, oldest: oldest)
        default: throw Problem(failed: reply, replica)
        }
        refusal.headers = [Problem.Header(name: Self.originHeader, value: origin(replica))]
        throw refusal
    }

    // MARK: Streams

    mutating func events(
        _ reply: QueryReply,
        of stream: FeedStream,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode,
        at now: Instant
    ) -> QueryStep {
        // The client reconnects, and then gets the reason or reaches a better node.
        guard case .feed(let items, let next) = reply,
            !items.isEmpty || !replica.isWithoutQuorum(at: now)
        else { return endStream(exchange) }
        send(items, upTo: next, exchange, replica, now)
        waiting.wake(
            exchange.context,
            atItem: next,
            of: stream,
            count: replica.machine.feed(stream).count
        )
        return .wait
    }

    mutating func endStream(_ exchange: Exchange) -> QueryStep {
        waiting.remove(exchange.context)
        connections.endStream(exchange.context)
        return .streamEnded
    }

    /// - Returns: whether the response has a body.
    private mutating func beginStream(
        _ range: FeedRange,
        origin: String,
        _ exchange: Exchange,
        _ now: Instant
    ) throws(Problem) -> Bool {
        let hasBody = exchange.request?.method != .head
        if hasBody { try admit(.stream(range), exchange, at: now) }
        metrics.answered(
            exchange.route.kind,
            status: 200,
            nanoseconds: now.nanoseconds(since: exchange.startedAt)
        )
        connections.beginStream(
            to: exchange.context,
            headers: [
                ("Content-Type", FeedRequest.eventStreamType), ("Cache-Control", "no-store"),
                ("X-Accel-Buffering", "no"), (Self.originHeader, origin),
            ]
        )
        // Some proxies and clients pass the head on only with the first bytes of the body.
        exchange.waitsUntil = now
        return hasBody
    }

    private mutating func send(
        _ items: [FeedItem],
        upTo next: UInt64,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode,
        _ now: Instant
    ) {
        var sendsCursor = false
        if next > 0, let reader = waiting[exchange.context], case .stream(var range) = reader.kind {
            let isSelective = exchange.flows.isLimited || range.isSelective
            sendsCursor = isSelective && range.hasBegun(in: replica.machine)
            (range.after, range.since) = (next - 1, items.isEmpty ? range.since : nil)
            reader.kind = .stream(range)
        }
        guard !items.isEmpty || !exchange.mayWait(at: now) else { return }
        // An ID without data moves the client's cursor past the items of other flows.
        let cursor = sendsCursor ? "id: \(next - 1)\n" : ""
        let bytes =
            items.isEmpty
            ? Array(": keep-alive\n\(cursor)\n".utf8)
            : renderer.events(items, origin: origin(replica))
        connections.write(bytes, toStream: exchange.context)
        exchange.waitsUntil = now.advanced(by: Self.keepAliveInterval)
    }
}
