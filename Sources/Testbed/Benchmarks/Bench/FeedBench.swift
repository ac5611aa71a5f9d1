import CLI
import Chaos
import Client
import Configuration
import HTTP
import Harness
import Reactor
import Relays

/// Measures how soon a waiting reader gets an outcome, and how fast the feed can be read.
final class FeedBench: HarnessRun {
    private static let timeoutSeconds = 12

    let loop: PollLoop
    private let file: ClusterFile
    private let addresses: [ResolvedAddress]
    private let requests: HarnessRequests
    private var workload: BenchWorkload

    init(_ file: ClusterFile) throws {
        self.file = file
        let origins = file.nodes.compactMap(\.origin)
        guard !origins.contains(where: \.isSecure) else {
            throw CommandFailure(.usage, "--feed needs nodes that serve plain HTTP")
        }
        addresses = try origins.map { try ResolvedAddress.find($0.address) }
        requests = try HarnessRequests(file)
        workload = try BenchWorkload(file, name: "feed")
        loop = try PollLoop()
    }

    func check() -> (any Error)? { loop.nextSignal().map { _ in CommandFailure(.no, "stopped") } }

    /// Decides `attempts` attempts at each node, then reads the feed for at most `seconds`.
    func measure(attempts: Int, seconds: Int) throws {
        for node in file.nodes.indices { Terminal.print(try latency(at: node, attempts: attempts)) }
        Terminal.print(try throughput(seconds: seconds))
    }

    private func latency(at node: Int, attempts: Int) throws -> String {
        let client = HarnessClient(loop, addresses: addresses, limit: 1)
        var awaited = ""
        var arrival: UInt64?
        let follower = FeedFollower(
            loop,
            requests,
            HarnessClient(loop, addresses: addresses, limit: 1),
            nodes: [node],
            after: try lastSequence(.feed(limit: 1, order: "desc"), at: node)
        ) { [loop] items in
            if items.contains(where: { $0.attempt == awaited }) { arrival = loop.now }
        }
        defer {
            follower.stop()
            client.abandon()
        }
        var (afterResponse, afterRequest) = (LatencyHistogram(), LatencyHistogram())
        for attempt in node * attempts..<(node + 1) * attempts {
            (awaited, arrival) = (workload.attemptName(attempt), nil)
            _ = try send(.open, attempt, to: node, client)
            let (sent, answered) = try send(.decide, attempt, to: node, client)
            try run(seconds: Self.timeoutSeconds) { arrival != nil }
            guard let arrived = arrival else {
                throw CommandFailure(
                    .no,
                    "node \(file.nodes[node].node): \(awaited) did not reach the feed"
                )
            }
            // The item may overtake the response.
            afterResponse.add(nanoseconds: max(arrived, answered) - answered)
            afterRequest.add(nanoseconds: arrived - sent)
        }
        return """
            node \(file.nodes[node].node), ms until a waiting reader has the item (p50, p99, max): \
            \(Self.text(afterResponse)) after the response, \(Self.text(afterRequest)) after the request

            """
    }

    private static func text(_ times: LatencyHistogram) -> String {
        [times.quantile(0.5), times.quantile(0.99), times.maximum].map { milliseconds($0) }
            .joined(separator: " ")
    }

    private func send(
        _ kind: BenchWorkload.Kind,
        _ attempt: Int,
        to node: Int,
        _ client: HarnessClient
    ) throws -> (sent: UInt64, answered: UInt64) {
        var bytes: [UInt8] = []
        workload.append(kind, attempt: attempt, node: node, to: &bytes)
        var result: (end: HarnessClient.End, sent: UInt64, answered: UInt64)?
        client.send(bytes, to: node, patience: UInt64(Self.timeoutSeconds) * 1_000_000_000) {
            result = ($0, $1, $2)
        }
        try run(until: .max) { result != nil }
        guard let result, case .answered(let response) = result.end else {
            throw CommandFailure(.unreachable, "node \(file.nodes[node].node) did not respond")
        }
        guard response.status < 300 else {
            throw CommandFailure(
                .no,
                "node \(file.nodes[node].node): \(response.problemText)"
            )
        }
        return (result.sent, result.answered)
    }

    private func throughput(seconds: Int) throws -> String {
        let start = loop.now
        let first = try lastSequence(.feed(limit: 1), at: 0) ?? 0
        var cursor = first
        while loop.now - start < UInt64(seconds) * 1_000_000_000,
            let last = try lastSequence(.feed(limit: 1000, after: UInt64(cursor)), at: 0)
        {
            if let failure = check() { throw failure }
            cursor = last
        }
        let (count, took) = (cursor - first + 1, loop.now - start)
        let rate = Int(Double(count) * 1e9 / Double(took))
        return "node 1: read \(count) items in \(milliseconds(took)) ms, \(rate) items/s\n"
    }

    /// Reads a page and decodes only its last item, so that the node is measured and not the JSON decoder.
    private func lastSequence(_ page: Endpoint<FeedPage>, at node: Int) throws -> Int? {
        let response: Response
        do {
            response = try file.send(
                page,
                to: file.nodes[node],
                within: .seconds(Self.timeoutSeconds)
            ).response
        } catch {
            throw CommandFailure(.unreachable, "node \(file.nodes[node].node): \(error)")
        }
        guard response.status == 200 else {
            throw CommandFailure(
                .no,
                "node \(file.nodes[node].node): \(response.problemText)"
            )
        }
        guard let start = response.body.lastIndex(of: UInt8(ascii: "{")),
            let end = response.body[start...].firstIndex(of: UInt8(ascii: "}"))
        else { return nil }
        let item: FeedPage.Item? = JSON.decode(Array(response.body[start...end]))
        return item.map { Int(clamping: $0.sequence) }
    }
}
