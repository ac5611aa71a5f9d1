internal import Configuration
import HTTP
import Providers
import Raft
import Replica
import Requests
import Telemetry
import Text
import Verification

/// Writes one line for each request, if `log.requests` asks for that.
///
/// A line names the route and never the URL, because a path can have a subject, and a query digits or a token.
struct RequestLog {
    /// What a line needs of a request and its reply, which are gone when the line is written.
    final class Details {
        fileprivate let traceID: String?
        fileprivate let requestID: String?
        fileprivate var index: EntryIndex?

        init(_ request: Request) {
            traceID = TraceParent.traceID(in: request.headers)
            requestID = request.headers.firstBytes("x-request-id").map {
                String(bounded: $0.prefix(RequestLog.maxRequestIDBytes))
            }
        }

        /// Notes the log entry that the response rests on.
        func note(_ reply: RequestReply, _ replica: inout ReplicaNode) {
            switch reply {
            case .decided(let decision), .queued(let decision?): index = decision.answer.index
            case .polled(let answer): index = answer.index
            case .opened(let view, _) where replica.isAtHand(view.attempt):
                index = replica.machine.openIndex(of: view.attempt)
            default: break
            }
        }
    }

    private static let maxRequestIDBytes = 128
    private let log: Log

    init(_ log: Log) { self.log = log.bulk }

    /// `status` is 0 if the connection has closed before the response.
    func write(_ exchange: Exchange, status: Int, disposition: String? = nil, at now: Instant) {
        write(
            route: exchange.route.kind.name,
            status: status,
            nanoseconds: now.nanoseconds(since: exchange.startedAt),
            client: exchange.client?.name ?? exchange.platform?.received.signer,
            attempt: exchange.attempt,
            disposition: disposition,
            exchange.logDetails
        )
    }

    /// For a request that has no route, or that could not be read.
    func write(unrouted request: Request?, status: Int) {
        write(route: "-", status: status, nanoseconds: 0, request.map(Details.init))
    }

    private func write(
        route: String,
        status: Int,
        nanoseconds: UInt64,
        client: String? = nil,
        attempt: AttemptID? = nil,
        disposition: String? = nil,
        _ details: Details?
    ) {
        log.info(
            "http",
            "request",
            [
                "route": .text(route), "status": .number(Int64(status)),
                "duration": .span(nanoseconds: nanoseconds), "client": .text(client ?? "-"),
                "attempt": .text(attempt?.text ?? "-"), "disposition": .text(disposition ?? "-"),
                "index": .count(details?.index?.number ?? 0),
                "trace_id": .text(details?.traceID ?? "-"),
                "request_id": .text(details?.requestID ?? "-"),
            ]
        )
    }
}
