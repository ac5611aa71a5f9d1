import Digest
import HTTP
import Raft
import Replica
import Requests
import Verification

/// Checkpoints, their keys and proofs, and evidence files.
enum EvidenceBody {
    static func response(_ reply: EvidenceReply) throws(Problem) -> Response {
        switch reply {
        case .checkpoint(let checkpoint): return .plain(bytes: checkpoint.bytes)
        case .keys(let keys): return .plain(keys.map { "\($0)\n" }.joined())
        case .file(let file): return .plain(bytes: file.bytes)
        case .consistency(let proof):
            var body = JSONText()
            body.beginObject()
            body.key("proof")
            body.beginArray()
            for hash in proof { body.string(Base64.string(hash)) }
            body.endArray()
            body.endObject()
            return .json(body.bytes)
        case .obstacle(let obstacle): throw Problem(obstacle)
        case .unknownAttempt: throw Problem.unknownAttempt
        case .forbiddenFlow: throw .forbiddenFlow.audited(as: .otherFlow)
        case .notDecided:
            throw Problem(.notDecided, "the attempt is still open; only outcomes have evidence")
        case .predatesEvidence:
            throw Problem(.noEvidence, "the attempt was opened before the upgrade to level 2")
        case .forgotten:
            let detail =
                "the outcomes that the proof needs were deleted after their retention period"
            throw Problem(.cursorForgotten, detail)
        }
    }
}

extension Problem {
    fileprivate init(_ obstacle: EvidenceObstacle) {
        let cause =
            switch obstacle {
            case .noOwnKeys: "this node has no evidence keys"
            case .noKeys(let nodes):
                "these nodes have published no evidence keys: "
                    + nodes.map { "\($0.number)" }.joined(separator: ", ")
            }
        self.init(
            .noEvidence,
            "\(cause); add evidence.cluster_keys and evidence.node_keys to the secrets file and send SIGHUP"
        )
    }
}

extension EvidenceQuery {
    init(consistency request: Request) throws(Problem) {
        let form: Form
        do { form = try Form(query: request.query) } catch {
            throw .invalid(field: "query", "has \(error)")
        }
        func size(_ name: String) throws(Problem) -> UInt64 {
            guard form.count(name) == 1, let text = form.firstText(name),
                text.utf8.allSatisfy(\.isDigit), let size = UInt64(text)
            else { throw .invalid(field: name, "must be given once, as a number of outcomes") }
            return size
        }
        let (from, to) = (try size("from"), try size("to"))
        guard from <= to else { throw .invalid(field: "from", "must not be above to") }
        self = .consistency(from: from, to: to)
    }
}
