import Digest
import HTTP
import Raft
import Replica
import Verification

/// A state that differs from the others', and one that is built anew.
extension NodeLoop {
    /// Builds this node's state anew, unless it is needed.
    func rebuild(_ node: NodeID, _ connection: HTTPConnection) throws(Problem) {
        guard configuration.peers.contains(where: { $0.node == node }) else {
            throw .invalid(field: "node", "is not a node of this cluster")
        }
        guard node == configuration.node else { throw .otherNode(node.number) }
        // Nobody would give it a state.
        if let problem = admissionProblem { throw problem }
        if case .refused(let refusal) = replica.rebuild(at: now) { throw Problem(refusal) }
        needsTurn = true
        answer(
            connection,
            json(RebuildBody.bytes(node: node.number, condition: replica.condition.name))
        )
    }

    func note(_ notice: DigestNotice) {
        switch notice {
        case .quarantined(let mismatch):
            log.error(
                "digest",
                "this replica's state differs from the others': it stops serving (verdict rebuild)",
                fields(of: mismatch)
            )
        case .evidenceKept(let entry):
            log.warning(
                "digest",
                """
                the state that differs is kept in the files damaged-state-…: when this node is healthy again, \
                verdict inspect --compare says which attempts differ
                """,
                ["index": .count(entry.index.number)]
            )
        case .noMajority(let index):
            metrics.digestDisputes += 1
            log.error(
                "digest",
                "no majority of the nodes has the same state",
                ["index": .count(index.number)]
            )
        case .unconfirmed(let index, let peer):
            log.warning(
                "digest",
                "a node waits for this node's checkpoint until a majority has confirmed that it is right: start the nodes that are down",
                ["index": .count(index.number), "peer": .number(Int64(peer.number))]
            )
        case .rebuilding: log.info("digest", "the state is built anew")
        case .startsAnew:
            log.info("digest", "the node starts anew, from what its disk has")
            end(.startsAnew)
        case .rebuiltInVain(let mismatch):
            log.error(
                "digest",
                """
                the state was built from the log alone and differs: this node's log, limits or \
                version is not the others'; stop it, empty its data directory but for intake-*.rec, start it and \
                readmit it
                """,
                fields(of: mismatch)
            )
        }
    }

    private func fields(of mismatch: DigestMismatch) -> Log.Fields {
        [
            "index": .count(mismatch.agreed.index.number), "found_at": .count(mismatch.at.number),
            "own": .text(Hex.string(mismatch.own)),
            "agreed": .text(Hex.string(mismatch.agreed.digest)),
        ]
    }
}
