import Digest
import Journal
import Raft
import Replica
import Verification

/// Log lines about data directories and placement.
extension NodeLoop {
    func note(_ notice: IdentityNotice) {
        switch notice {
        case .opened(let directory, let origin, let starts, let copiedFrom):
            opened(directory, origin, starts, copiedFrom)
        case .damaged(let what):
            log.warning("identity", "IDENTITY was damaged", ["what": .text(what)])
        case .formed:
            log.info("identity", "the cluster is formed and knows this node: it takes part")
        case .excluded(let reason):
            log.error(
                "identity",
                "the cluster does not count on this data directory: this node takes no part",
                ["reason": .text(reason)]
            )
        case .repairing(let through):
            log.warning(
                "identity",
                "this node catches up before it votes or acknowledges again",
                ["through": .count(through.number)]
            )
        case .repaired(let through):
            log.info(
                "identity",
                "this node has caught up and takes part again",
                ["through": .count(through.number)]
            )
        case .readmitted(let node, let directory, let index):
            log.info(
                "identity",
                "another data directory stands for a node from here on",
                [
                    "peer": .number(Int64(node.number)), "directory": .text("\(directory)"),
                    "index": .count(index.number),
                ]
            )
        }
    }

    private func opened(
        _ directory: DirectoryID,
        _ origin: DirectoryOrigin,
        _ starts: UInt64,
        _ copiedFrom: DirectoryID?
    ) {
        switch origin {
        case .known:
            log.info(
                "identity",
                "data directory opened",
                ["directory": .text("\(directory)"), "starts": .count(starts)]
            )
        case .fresh:
            log.info("identity", "data directory is new", ["directory": .text("\(directory)")])
        case .lost:
            log.warning(
                "identity",
                """
                the data directory has a log but no whole IDENTITY: it has a new one, which a cluster \
                that was formed does not know (verdict readmit)
                """,
                ["directory": .text("\(directory)")]
            )
        case .copied:
            log.warning(
                "identity",
                """
                the data directory was copied from another place: it has a new identity, which a \
                cluster that was formed does not know (verdict readmit)
                """,
                [
                    "directory": .text("\(directory)"),
                    "copy_of": .text(copiedFrom?.description ?? ""),
                ]
            )
        }
    }

    /// A place of the state on disk is not what was written.
    func noteRunDamage(_ reason: String, _ remedy: RunRemedy) {
        let fields: Log.Fields = ["error": .text(reason)]
        switch remedy {
        case .merged:
            log.warning(
                "state",
                "the state is damaged where nothing counts: the file is written anew",
                fields
            )
        case .writtenAgain:
            log.warning(
                "state",
                "the state is damaged where memory has it whole: it is written again",
                fields
            )
        case .repaired:
            log.warning(
                "state",
                "a damaged record of the state was repaired from another node",
                ["place": .text(reason)]
            )
        case .kept:
            log.error(
                "state",
                """
                the state is damaged, and is kept until other nodes can give a whole one: start those that are down; \
                if all stay damaged, see "A record that no node has" in docs/operations.md
                """,
                fields
            )
        case .madeAgain:
            log.warning(
                "state",
                "a list of records, a header or a copy of CHECKPOINT was damaged: it is made again from the rest",
                fields
            )
        }
    }

    func note(_ notice: PlacementNotice) {
        switch notice {
        case .movesToBest(let node):
            let view = replica.placementView
            log.info(
                "placement",
                "leadership moves to where decisions take less time",
                [
                    "to": .number(Int64(node.number)),
                    "mean_us": .count((view.mean ?? 0) / 1000),
                    "best_mean_us": .count((view.bestMean ?? 0) / 1000),
                ]
            )
        case .movesToReach(let node, let other):
            log.warning(
                "placement",
                "leadership moves to a node that hears one that this node does not",
                ["to": .number(Int64(node.number)), "hears": .number(Int64(other.number))]
            )
        case .electionTimeout(let timeout):
            log.info(
                "placement",
                "the election time-out follows the round trips",
                ["election_timeout": .text("\(timeout)")]
            )
        }
    }
}
