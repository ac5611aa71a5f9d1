package import Client
import Digest
import HTTP
import Verification

/// The reads of an auditor.
extension ClusterClient {
    enum Proof {
        case hashes([Merkle.Hash])
        /// A quorum has confirmed that the feed is shorter.
        case beyondEnd
        case forgotten
    }

    package func keys() throws(CommandFailure) -> [UInt8] { try send(.evidenceKeys()).bytes() }

    package func checkpoint() throws(CommandFailure) -> [UInt8] { try send(.checkpoint()).bytes() }

    package func evidence(of attempt: String) throws(CommandFailure) -> [UInt8] {
        guard AttemptID(attempt) != nil else {
            throw CommandFailure(.usage, "ID must be 1–128 characters of A-Z a-z 0-9 . _ : -")
        }
        return try send(.evidence(attempt)).bytes()
    }

    /// The items from `sequence` on, or from the oldest one if that is later; `nil` beyond the end.
    package func page(from sequence: UInt64, limit: Int) throws(CommandFailure) -> (
        page: FeedPage, isFromOldest: Bool
    )? {
        let reply = try send(.feed(limit: limit, after: sequence == 0 ? nil : sequence - 1))
        switch reply.status {
        case 400: return nil
        case 410: return (try send(.feed(limit: limit)).decoded(), true)
        default: return (try reply.decoded(), sequence == 0)
        }
    }

    func proof(from old: UInt64, to new: UInt64) throws(CommandFailure) -> Proof {
        let reply = try send(.consistency(from: old, to: new))
        switch reply.status {
        case 400: return .beyondEnd
        case 410: return .forgotten
        default: return .hashes(try reply.decoded().proof.map { Base64.decode($0) ?? [] })
        }
    }
}
