import Configuration
import HTTP
import Providers
package import Raft
import Requests
package import Verification

/// An HTTP request that has no response yet.
package final class Exchange {
    enum Wait {
        /// Nothing that the replica reports: the request is new or queued, or the server or a component has it.
        case nothing
        /// The load, read, commit or check that its handler has started.
        case attempt(AttemptRequest)
        /// A poll gets this answer unless its attempt is decided first.
        indirect case outcome(AttemptRequest, Answer)
        indirect case query(QueryHandler, QueryPurpose)
        indirect case commit(QueryPurpose)
    }

    /// Names the request to its connection and to the replica.
    package let context: UInt64
    package let startedAt: Instant
    package let route: Route
    let isBulkRead: Bool
    var wait = Wait.nothing
    /// Dropped once a callback is read, since it may hold digits.
    var request: Request?
    /// Set once a bearer token is accepted.
    var client: APIClient? { didSet { flows = client?.flows ?? .all } }
    /// Those that the sender may touch, by its token or its platform's secret.
    package internal(set) var flows = FlowFilter.all
    /// Set once a platform's signature is accepted; other requests get JSON.
    var platform: PlatformCallback?
    /// The route's; at a platform's fixed URL, set once the call's attempt is found.
    var attempt: AttemptID?
    /// Takes the place of any error: the request came to the fallback URL, so the platform has nowhere else to go.
    var apology: Response?
    /// When a request with `wait` is answered at the latest, or a stream sends its next keep-alive.
    var waitsUntil: Instant?
    /// The client's limit on all waits together.
    var holdLimit: Duration?
    /// Set only while requests are logged.
    var logDetails: RequestLog.Details?

    init(_ request: Request, _ route: Route, context: UInt64, at now: Instant) {
        (self.request, self.route, self.context, startedAt) = (request, route, context, now)
        attempt = route.attemptID
        // The queue may refuse with 503, which `EventSource` never retries. Streams have a limit of their own.
        let isStream = route.kind.stream != nil && FeedRequest.acceptsEvents(request.headers)
        isBulkRead = route.kind.isBulkRead && !isStream
    }

    /// Those of the request's token, sorted.
    package var scopeNames: [String] { (client?.scopes ?? []).map(\.rawValue).sorted() }

    var attemptRequest: AttemptRequest? {
        switch wait {
        case .attempt(let request), .outcome(let request, _): request
        default: nil
        }
    }

    /// Whether a request that has nothing to report yet has time left.
    func mayWait(at now: Instant) -> Bool { waitsUntil.map { now < $0 } ?? false }

    /// For routes about what all flows share.
    func requireAllFlows() throws(Problem) {
        guard flows.isLimited else { return }
        throw Problem(.forbidden, "this route covers all flows, but the client is limited to some")
    }

    /// A reader that is waiting already has only `waitsUntil`.
    func readWaitLimits(_ request: Request, isWaiting: Bool) throws(Problem) {
        if route.kind.takesHoldLimit, !isWaiting { holdLimit = try HoldLimit.read(request) }
        if route.kind == .showAttempt { allowWait(try Duration.wait(inQuery: request.query)) }
    }

    /// Lets the request wait for something to report, within its hold limit.
    func allowWait(_ wait: Duration?) {
        waitsUntil = wait.map { startedAt.advanced(by: min($0, holdLimit ?? $0)) }
    }

    /// When the client's limit ends the waits for the cluster and the disk; `longest` is the node's limit.
    func deadline(within longest: Duration) -> Instant? {
        holdLimit.map { startedAt.advanced(by: min($0, longest)) }
    }
}

/// Keeps a handler, which is large, in place while its exchange goes from one wait to the next.
final class AttemptRequest {
    var handler: RequestHandler

    init(_ attempt: AttemptID, _ exchange: Exchange, longestWait: Duration) {
        let isChange = exchange.platform != nil || [.callback, .dial].contains(exchange.route.kind)
        handler = RequestHandler(
            exchange.route.kind == .openAttempt ? .open : isChange ? .change : .read,
            of: attempt,
            context: exchange.context,
            arrivedAt: exchange.startedAt,
            deadline: exchange.deadline(within: longestWait),
            flows: exchange.flows,
            // A platform's request may wait once more after catching up.
            maxHold: exchange.platform.map { $0.provider.traits.maxHold / 2 }
        )
    }
}

/// Exchanges by the slot of their connection, which has one at a time.
struct ExchangeTable {
    private var slots: [Exchange?] = []

    subscript(context: UInt64) -> Exchange? {
        get {
            let slot = Int(context & 0xffff_ffff)
            return slot < slots.count && slots[slot]?.context == context ? slots[slot] : nil
        }
        set {
            let slot = Int(context & 0xffff_ffff)
            while slots.count <= slot { slots.append(nil) }
            slots[slot] = newValue
        }
    }
}
