@testable import TestSupport
import API
import HTTP
import Outbound
import Raft

/// A seeded carrier, checker or webhook receiver, which the nodes' real senders call.
final class VirtualService {
    enum Failure: Hashable {
        /// Nothing of the request arrives.
        case noName, refused, droppedPackets
        /// The request arrives.
        case reset, hanging, status(Int)
        /// A reused connection turns out to be closed.
        case staleConnection

        var arrives: Bool { ![.noName, .refused, .droppedPackets].contains(self) }
    }

    /// It hits requests and probes alike.
    struct Fault {
        var failure: Failure
        var percent = 100
        /// It ends after so many failures.
        var count = Int.max
        var nodes = Array(1...9)
    }

    /// One request, which stays open until it is answered or its client gives up.
    final class Exchange {
        let request: OutboundRequest
        let node: Int
        let sentAt: Instant
        fileprivate(set) var failure: Failure?
        fileprivate(set) var ending: (result: OutboundResult, at: Instant)?

        init(_ request: OutboundRequest, from node: Int, at now: Instant) {
            (self.request, self.node, sentAt) = (request, node, now)
        }

        var text: String { String(decoding: request.body ?? [], as: UTF8.self) }

        func header(_ name: String) -> String? { request.headers.first { $0.name == name }?.value }

        func answer(_ status: Int, _ body: String = "{}", headers: [(String, String)] = []) {
            let response = Response(
                status: status,
                headers: Headers(headers + [("Content-Type", "application/json")]),
                body: Array(body.utf8)
            )
            ending = (.response(response, isComplete: true), sentAt)
        }

        func fail(_ failure: Failure) {
            self.failure = failure
            switch failure {
            case .status(let status): answer(status)
            case .hanging, .droppedPackets: break
            case .noName, .refused, .reset, .staleConnection:
                let cause = OutboundFailure(
                    reason: "\(failure)",
                    mayHaveBeenSent: failure.arrives,
                    isStaleConnection: failure == .staleConnection
                )
                ending = (.failed(cause), sentAt)
            }
        }
    }

    let url: String
    var responseTime = Duration.milliseconds(20)
    /// Further requests within a second get that status.
    var capacity: (perSecond: Int, status: Int)?
    /// The first that applies decides.
    var faults: [Fault] = []
    /// Hits only probes, as at a gateway that passes nothing but `POST`.
    var probeFailure: Failure?
    var random = SeededGenerator(seed: 1)
    /// Gets each request that does not fail; by default the test answers it later, or never.
    var handle: (Exchange) -> Void = { _ in }
    /// Also those that failed.
    private(set) var exchanges: [Exchange] = []
    private(set) var probes: [Exchange] = []
    private var load: (second: UInt64, requests: Int) = (0, 0)

    init(url: String) { self.url = url }

    func answer(_ status: Int, _ body: String = "{}") { handle = { $0.answer(status, body) } }

    func hasFailed(inARow count: Int) -> Bool {
        Dictionary(grouping: exchanges, by: \.node).values.contains { ofNode in
            ofNode.split { $0.failure == nil }.contains { $0.count >= count }
        }
    }

    /// Whether over two thirds of some series of requests have failed, by at least so many.
    func hasMostlyFailed(by margin: Int) -> Bool {
        var excess = 0
        return exchanges.contains {
            excess = max(0, excess + ($0.failure == nil ? -2 : 1))
            return excess >= margin
        }
    }

    /// A probe without a request.
    func connect(_ exchange: Exchange) {
        if let failure = drawFailure(at: exchange.node), !failure.arrives {
            exchange.fail(failure)
        } else {
            exchange.answer(200)
        }
        exchange.ending?.at = exchange.sentAt.advanced(by: responseTime / 4)
    }

    func receive(_ exchange: Exchange, isProbe: Bool) {
        if isProbe { probes.append(exchange) } else { exchanges.append(exchange) }
        if let failure = drawFailure(at: exchange.node) ?? overload(at: exchange.sentAt) {
            exchange.fail(failure)
        } else if isProbe {
            if let probeFailure { exchange.fail(probeFailure) } else { exchange.answer(405) }
        } else {
            handle(exchange)
        }
        let connects = exchange.failure?.arrives ?? true
        exchange.ending?.at = exchange.sentAt.advanced(
            by: connects ? responseTime : responseTime / 4
        )
    }

    private func drawFailure(at node: Int) -> Failure? {
        guard let first = faults.firstIndex(where: { $0.count > 0 && $0.nodes.contains(node) }),
            random.chance(percent: faults[first].percent)
        else { return nil }
        faults[first].count -= 1
        return faults[first].failure
    }

    private func overload(at now: Instant) -> Failure? {
        guard let capacity else { return nil }
        let second = now.nanoseconds / 1_000_000_000
        load = (second, second == load.second ? load.requests + 1 : 1)
        return load.requests > capacity.perSecond ? .status(capacity.status) : nil
    }
}
