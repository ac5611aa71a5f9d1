import Configuration
import HTTP
import Raft
import Replica
import Requests
import Verification

/// `GET /v1/feed` and `GET /v1/alerts`: pages, long polls and server-sent events.
extension NodeLoop {
    /// Carries the origin also where the body does not: on streams and on refused cursors.
    private static let originHeader = "Verdict-Feed-Origin"
    /// Below the read timeouts of common proxies.
    private static let keepAliveInterval = Duration.seconds(5)

    /// Set whenever a query of the feed has been answered from the state.
    private var feedOrigin: String {
        replica.machine.feed.originText(cluster: configuration.cluster)
    }

    func serveFeed(_ stream: FeedStream, _ request: Request, _ exchange: Exchange) throws(Problem) {
        let feed = try FeedRequest(request, for: stream)
        exchange.allowWait(feed.wait)
        try readPage(feed, request, exchange, isCurrent: false)
    }

    /// Reads the first items of a request, and then answers it, holds it or begins its stream.
    func readPage(_ feed: FeedRequest, _ request: Request, _ exchange: Exchange, isCurrent: Bool)
        throws(Problem)
    {
        try requireAllFlows(exchange)
        run(.feed(feed.range), isCurrent: isCurrent, maxHold: feed.wait, exchange) {
            [unowned self] reply, exchange in
            do throws(Problem) {
                let (items, next) = try self.items(in: reply, for: feed)
                if feed.isStream {
                    try beginStream(feed.range, items, next: next, request, exchange)
                } else if items.isEmpty, mayWait(exchange) {
                    try admitReader(.page(feed), request, exchange)
                    wakeReader(of: exchange, atItem: next, of: feed.range.stream)
                } else {
                    let origin = feedOrigin
                    var response = json(readers.renderer.page(items, origin: origin))
                    response.headers.append(NodeLoop.originHeader, origin)
                    answer(exchange, response)
                }
            } catch {
                answer(exchange, error.response)
            }
        }
    }

    private func items(in reply: QueryReply, for feed: FeedRequest) throws(Problem)
        -> ([FeedItem], next: UInt64)
    {
        let cursorField = feed.cursorField
        var refusal: Problem
        let isForeign = feed.origin.map { $0 != feedOrigin } ?? false
        switch reply {
        case .feed where isForeign, .beyondEnd where isForeign, .forgotten where isForeign:
            refusal = .invalid(
                field: "origin",
                "is not the feed's origin, \(feedOrigin); after a restore, a sequence number may name another item"
            )
        case .feed(let items, let next): return (items, next)
        case .beyondEnd(let count):
            refusal = .invalid(
                field: cursorField,
                "is beyond the end of the feed, which has \(count) items; after a restore, the feed has a new origin"
            )
        case .forgotten(let oldest): refusal = .cursorForgotten(field: cursorField, oldest: oldest)
        default: throw problem(reply)
        }
        refusal.headers = [Problem.Header(name: NodeLoop.originHeader, value: feedOrigin)]
        throw refusal
    }

    private func wakeReader(of exchange: Exchange, atItem sequence: UInt64, of stream: FeedStream) {
        readers.wake(
            exchange.context,
            atItem: sequence,
            of: stream,
            count: replica.machine.feed(stream).count
        )
    }

    // MARK: Streams

    private func beginStream(
        _ range: FeedRange,
        _ items: [FeedItem],
        next: UInt64,
        _ request: Request,
        _ exchange: Exchange
    ) throws(Problem) {
        if request.method != .head { try admitReader(.stream(range), request, exchange) }
        let time = now.nanoseconds(since: exchange.startedAt)
        metrics.answered(exchange.route?.kind ?? .feed, status: 200, nanoseconds: time)
        http.beginStream(
            to: exchange.context,
            headers: [
                ("Content-Type", FeedRequest.eventStreamType), ("Cache-Control", "no-store"),
                ("X-Accel-Buffering", "no"), (NodeLoop.originHeader, feedOrigin),
            ]
        )
        guard request.method != .head else {
            exchanges[exchange.context] = nil
            return
        }
        // Some proxies and clients pass the head on only with the first bytes of the body.
        exchange.waitsUntil = now
        send(items, next: next, of: range.stream, exchange)
    }

    func continueStream(_ range: FeedRange, _ exchange: Exchange) throws(Problem) {
        try requireAllFlows(exchange)
        // `HTTPServer` wakes the reader once its socket has taken the last batch.
        guard !http.isBlocked(exchange.context) else { return }
        run(.feed(range), isCurrent: true, exchange) { [unowned self] reply, exchange in
            // The client reconnects, and then gets the reason or reaches a better node.
            guard case .feed(let items, let next) = reply,
                !items.isEmpty || !replica.isWithoutQuorum(at: now)
            else { return endStream(exchange) }
            send(items, next: next, of: range.stream, exchange)
        }
    }

    private func send(
        _ items: [FeedItem],
        next: UInt64,
        of stream: FeedStream,
        _ exchange: Exchange
    ) {
        if let last = items.last, let reader = readers[exchange.context] {
            reader.kind = .stream(
                FeedRange(stream, after: last.sequence, limit: FeedRequest.streamBatch)
            )
        }
        if !items.isEmpty || !mayWait(exchange) {
            let origin = feedOrigin
            let bytes =
                items.isEmpty
                ? Array(": keep-alive\n\n".utf8) : readers.renderer.events(items, origin: origin)
            http.write(bytes, toStream: exchange.context)
            exchange.waitsUntil = now.advanced(by: NodeLoop.keepAliveInterval)
        }
        wakeReader(of: exchange, atItem: next, of: stream)
    }

    func endStream(_ exchange: Exchange) {
        readers.remove(exchange.context)
        exchanges[exchange.context] = nil
        http.endStream(exchange.context)
    }
}
