import Configuration
import HTTP
import Journal
import Raft
import Requests
import Verification

/// An HTTP request that has no response yet.
final class Exchange {
    /// What it waits for, other than its handler.
    enum Step {
        /// A poll is held; it gets this answer unless the attempt is decided first.
        indirect case awaitingOutcome(Answer)
        case transferring(NodeID)
        /// The leader was asked to transfer leadership to this node.
        case awaitingLeader(NodeID, until: Instant)
        /// An erasure is applied here by this index, and waits for the other members.
        indirect case confirmingErasure(count: UInt32, LogIndex, until: Instant)
        case readingBackup
        indirect case querying(QueryHandler, then: (QueryReply, Exchange) -> Void)
        /// An operator's command is on its way through the log.
        case committing(then: (Applied, Exchange) -> Void)
    }

    /// Names the request to `HTTPServer` and to the replica.
    let context: UInt64
    let startedAt: Instant
    var route: Route?
    /// Set once a bearer token is accepted.
    var client: APIClient?
    /// Kept while the handler may ask for a restart.
    var request: Request?
    var isBulkRead = false
    var handler: RequestHandler?
    var step: Step?
    /// When a request with `wait` is answered at the latest, or a stream sends its next keep-alive.
    var waitsUntil: Instant?
    /// The client's limit on all waits together.
    var holdLimit: Duration?
    /// Set for a platform's callback; other requests get JSON.
    var platform: PlatformCallback?
    /// The attempt of a platform's callback; at a fixed URL, set once the call's attempt is found.
    var platformAttempt: AttemptID?
    /// Takes the place of any error: the request came to the fallback URL, so the platform has nowhere else to go.
    var apology: Response?

    init(context: UInt64, at now: Instant) {
        self.context = context
        startedAt = now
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

/// The next step of a request that goes through `BulkReadQueue`.
struct BulkRead {
    enum Step {
        case start(Route, Request)
        case resume(RequestHandler.Event)
    }

    let exchange: Exchange
    let step: Step
}

/// Exchanges by the slot of their connection, which has one at a time.
struct ExchangeTable {
    private var slots: [Exchange?] = []

    var all: [Exchange] { slots.compactMap { $0 } }

    subscript(context: UInt64) -> Exchange? {
        get {
            let slot = PollToken.slot(context)
            return slot < slots.count && slots[slot]?.context == context ? slots[slot] : nil
        }
        set {
            let slot = PollToken.slot(context)
            while slots.count <= slot { slots.append(nil) }
            slots[slot] = newValue
        }
    }
}
