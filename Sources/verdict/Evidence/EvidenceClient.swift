import Digest
import HTTP
import Verification

/// Reads evidence, checkpoints and the feed from one node until it fails, and then from the next.
final class EvidenceClient {
    struct Item: Decodable {
        var sequence: UInt64
        var attempt: String
        var state: String
        var index: UInt64
        var decided_at: String
        var leaf: String
    }

    struct Page: Decodable {
        var origin: String
        var items: [Item]
        /// Whether it was read without a cursor, and so starts at the oldest item.
        var isFromOldest = false

        private enum CodingKeys: CodingKey { case origin, items }
    }

    enum Proof {
        case hashes([Merkle.Hash])
        /// A quorum has confirmed that the feed is shorter.
        case beyondEnd
        case forgotten
    }

    private let client: ClusterClient
    private let token: String
    private var position = 0

    init(_ arguments: Arguments) throws(CommandFailure) {
        client = try ClusterClient(arguments)
        token = try client.file.tokens.read
    }

    var nodeCount: Int { client.nodes.count }

    func moveToNextNode() { position += 1 }

    func keys() throws(CommandFailure) -> [UInt8] { try body(of: get("/v1/checkpoint/keys")) }

    func checkpoint() throws(CommandFailure) -> [UInt8] { try body(of: get("/v1/checkpoint")) }

    func evidence(of attempt: String) throws(CommandFailure) -> [UInt8] {
        guard AttemptID(attempt) != nil else {
            throw CommandFailure(.usage, "ID must be 1–128 characters of A-Z a-z 0-9 . _ : -")
        }
        return try body(of: get("/v1/attempts/\(attempt)/evidence"))
    }

    /// The items from `sequence` on, or from the oldest one if that is later; `nil` beyond the end.
    func page(from sequence: UInt64, limit: Int) throws(CommandFailure) -> Page? {
        let target = "/v1/feed?limit=\(limit)"
        var reply = try get(sequence == 0 ? target : "\(target)&after=\(sequence - 1)")
        if reply.status == 400 { return nil }
        let isForgotten = reply.status == 410
        if isForgotten { reply = try get(target) }
        var page: Page = try decode(reply)
        page.isFromOldest = sequence == 0 || isForgotten
        return page
    }

    func proof(from old: UInt64, to new: UInt64) throws(CommandFailure) -> Proof {
        struct Body: Decodable { var proof: [String] }
        let reply = try get("/v1/checkpoint/consistency?from=\(old)&to=\(new)")
        switch reply.status {
        case 400: return .beyondEnd
        case 410: return .forgotten
        default: return .hashes(try (decode(reply) as Body).proof.map { Base64.decode($0) ?? [] })
        }
    }

    private func get(_ target: String) throws(CommandFailure) -> Response {
        var failures: [String] = []
        for _ in client.nodes {
            do {
                return try client.only(client.nodes[position % nodeCount])
                    .send("GET", target, token: token)
            } catch {
                failures.append(error.message)
                moveToNextNode()
            }
        }
        throw CommandFailure(.unreachable, failures.joined(separator: "\n         "))
    }

    private func body(of reply: Response) throws(CommandFailure) -> [UInt8] {
        guard reply.status == 200 else {
            throw CommandFailure(.no, ClusterClient.problem(of: reply))
        }
        return reply.body
    }

    private func decode<Value: Decodable>(_ reply: Response) throws(CommandFailure) -> Value {
        guard let value: Value = JSON.decode(try body(of: reply)) else {
            throw CommandFailure(.unreachable, "cannot parse the cluster's response")
        }
        return value
    }
}
