import API
import Raft
import Requests

/// The operators' requests that wait in the server; there are few at a time.
struct AdminRequests {
    enum Wait {
        case transferring(NodeID)
        /// The leader was asked to transfer leadership to this node.
        case awaitingLeader(NodeID, until: Instant)
        case readingBackup
        indirect case querying(QueryHandler, then: (QueryReply, Exchange) -> Void)
        case committing(then: (Exchange) -> Void)
    }

    typealias Waiting = (exchange: Exchange, wait: Wait)

    private var waiting: [UInt64: Waiting] = [:]

    var all: [Waiting] { Array(waiting.values) }

    mutating func add(_ exchange: Exchange, _ wait: Wait) {
        waiting[exchange.context] = (exchange, wait)
    }

    @discardableResult
    mutating func take(_ context: UInt64) -> Waiting? {
        waiting.isEmpty ? nil : waiting.removeValue(forKey: context)
    }
}
