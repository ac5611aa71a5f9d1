import Digest
import HTTP
import Raft
import Replica
import Requests
import Verification

/// Checkpoints, their keys and proofs, and evidence files.
extension NodeLoop {
    func serveEvidence(_ query: EvidenceQuery, _ exchange: Exchange) {
        // The route without a token must not let anybody hold connections for long.
        let maxHold: Duration? = exchange.client == nil ? .seconds(1) : nil
        run(.evidence(query), maxHold: maxHold, exchange) { [unowned self] reply, exchange in
            switch reply {
            case .evidence(let reply): answer(exchange, response(reply, exchange))
            case .beyondEnd(let count):
                let detail = "is beyond the end of the feed, which has \(count) items"
                answer(exchange, Problem.invalid(field: "to", detail).response)
            default: answer(exchange, problem(reply).response)
            }
        }
    }

    private func response(_ reply: EvidenceReply, _ exchange: Exchange) -> Response {
        func text(_ bytes: [UInt8]) -> Response {
            Response(status: 200, contentType: "text/plain; charset=utf-8", body: bytes)
        }
        switch reply {
        case .checkpoint(let checkpoint): return text(checkpoint.bytes)
        case .keys(let keys): return plain(200, keys.map { "\($0)\n" }.joined())
        case .file(let file): return text(file.bytes)
        case .consistency(let proof):
            var body = JSONText()
            body.beginObject()
            body.key("proof")
            body.beginArray()
            for hash in proof { body.string(Base64.string(hash)) }
            body.endArray()
            body.endObject()
            return json(body.bytes)
        case .obstacle(let obstacle): return Problem(obstacle).response
        case .unknownAttempt: return Problem.unknownAttempt.response
        case .forbiddenFlow: return denyFlow(exchange).response
        case .notDecided:
            return Problem(.notDecided, "the attempt is still open; only outcomes have evidence")
                .response
        case .predatesEvidence:
            return Problem(.noEvidence, "the attempt was opened before the upgrade to level 2")
                .response
        case .forgotten:
            let detail =
                "the outcomes that the proof needs were deleted after their retention period"
            return Problem(.cursorForgotten, detail).response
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
