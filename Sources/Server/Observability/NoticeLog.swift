import Digest
import Journal
import Raft
import Replica
import Verification

/// Writes the replica's notices to the operator's log.
struct NoticeLog {
    private let log: Log

    init(_ log: Log) { self.log = log }

    func write(_ notice: Notice, placement: @autoclosure () -> PlacementView) {
        switch notice {
        case .roleChanged(let change):
            log.info(
                "raft",
                "role changed",
                [
                    "role": .text(change.role.rawValue),
                    "term": .number(Int64(change.term.number)),
                    "leader": .number(Int64(change.leader?.number ?? 0)),
                ]
            )
        case .transferEnded(let target, let succeeded):
            log.info(
                "raft",
                "leadership transfer ended",
                ["to": .number(Int64(target.number)), "succeeded": .flag(succeeded)]
            )
        case .journalReadFailed(let reason):
            log.error(
                "journal",
                "reading the log for a peer failed",
                ["error": .text(reason)]
            )
        case .retentionChanged(let settings, let before, let index):
            log.warning(
                "state",
                "the time for which attempts are kept changed",
                [
                    "now": .text("\(settings)"), "before": .text("\(before)"),
                    "index": .count(index.number),
                ]
            )
        case .logIncomplete(let missing):
            log.warning(
                "journal",
                "part of the log is not on this disk: it is fetched from the others",
                ["entries": .count(missing)]
            )
        case .logComplete:
            log.info("journal", "nothing is missing in the log any more")
        case .clockDoubted(let correction):
            log.warning(
                "replica",
                "this node's clock is far from most members': what it stamps follows theirs",
                ["correction_ms": .number(correction)]
            )
        case .clockAgrees:
            log.info("replica", "this node's clock agrees with most members' again")
        case .checkpointDone(let index, let records, let runs):
            log.info(
                "state",
                "checkpoint made",
                [
                    "index": .number(Int64(index.number)), "records": .number(Int64(records)),
                    "runs": .number(Int64(runs)),
                ]
            )
        case .merged(let before, let after):
            log.info(
                "state",
                "runs merged",
                ["bytes": .number(Int64(before)), "left": .number(Int64(after))]
            )
        case .storeFailed(let work, let error):
            log.error(
                "state",
                "writing state files failed and is tried again; the newest checkpoint still holds",
                ["work": .text(work), "error": .text(describe(error))]
            )
        case .checkpointSetAside(let reason):
            log.error(
                "state",
                "the checkpoint could not be used and was moved aside; the state was rebuilt from the log",
                ["error": .text(reason)]
            )
        case .stateDamaged(let reason, let isAlone):
            log.error(
                "state",
                isAlone
                    ? "a record of the state cannot be read: the node starts anew, without its checkpoint if the whole log is there"
                    : "a record of the state cannot be read: this node stops serving and fetches the leader's checkpoint",
                ["error": .text(reason)]
            )
        case .runDamaged(let reason, let remedy): write(reason, remedy)
        case .undecodableEntry(let index, let reason):
            log.error(
                "replica",
                "an entry of the log does not decode in this version; it moved nothing",
                ["index": .number(Int64(index.number)), "error": .text(reason)]
            )
        case .levelActivated(let level, let index):
            log.info(
                "replica",
                "feature level activated; older releases can no longer run this node",
                ["feature_level": .count(UInt64(level.number)), "index": .count(index.number)]
            )
        case .levelUnsupported(let level):
            log.error(
                "replica",
                "the cluster uses a feature level that this release lacks; this node cannot follow the log; upgrade it",
                ["feature_level": .count(UInt64(level.number))]
            )
        case .installBegun(let entry, let peer):
            log.info(
                "state",
                "another node's checkpoint is fetched",
                ["entry": .text("\(entry)"), "from": .number(Int64(peer.number))]
            )
        case .installAbandoned(let reason):
            log.warning(
                "state",
                "fetching the checkpoint was given up; it begins anew",
                ["reason": .text(reason)]
            )
        case .installed(let entry):
            log.info(
                "state",
                "a fetched checkpoint is in place: the node starts anew from it",
                ["entry": .text("\(entry)")]
            )
        case .diskStalled(let limit):
            log.error(
                "disk",
                "the disk stalls: a batch is not done; the node leads no more until it is",
                ["after_ms": .number(Int64(limit / .milliseconds(1)))]
            )
        case .diskGetsOn(let time):
            log.warning(
                "disk",
                "the disk gets on again: the batch that stalled is done",
                ["took_ms": .number(Int64(time / .milliseconds(1)))]
            )
        case .diskFull(let error, let reserve):
            log.error(
                "disk",
                "the disk is full: no further segment of the log can be made; tried again each second",
                ["error": .text(describe(error)), "reserve_bytes": .number(Int64(reserve))]
            )
        case .diskHasRoomAgain:
            log.warning("disk", "the disk has room again")
        case .intakeRecovered(let records):
            log.warning(
                "intake",
                "callbacks that were acknowledged wait to be replicated",
                ["records": .number(Int64(records))]
            )
        case .intakeUnread(let part):
            log.error(
                "intake",
                "part of the intake cannot be read, and is tried again for ten minutes: acknowledged callbacks in it wait",
                fields(of: part)
            )
        case .intakeDamaged(let damage):
            log.error(
                "intake",
                "the intake is damaged: acknowledged callbacks in the damaged part are lost",
                fields(of: damage)
            )
        case .intakeUndecodable(let number):
            log.error(
                "intake",
                "a callback in the intake does not decode in this version; it stays there",
                ["record": .count(number)]
            )
        case .intakeNotRecorded(let attempt, let key, let refusal):
            log.error(
                "intake",
                "a callback that was acknowledged has no place in its attempt",
                [
                    "attempt": .text(attempt.text), "key": .text(key.text),
                    "reason": .text("\(refusal)"),
                ]
            )
        case .backupGivenUp(let id):
            log.warning(
                "backup",
                "nobody asks any more for a copy that was begun: it is given up",
                ["backup": .text(BackupBody.name(id))]
            )
        case .identity(let notice): write(notice)
        case .digest(let notice): write(notice)
        case .placement(let notice): write(notice, placement())
        case .tornTailCut(let tail):
            log.info(
                "journal",
                "an unfinished write at the end of the log was cut off",
                [
                    "file": .text(tail.file), "offset": .number(Int64(tail.offset)),
                    "found": .text(tail.what),
                ]
            )
        case .logDamaged(let damage):
            log.error(
                "journal",
                damage.endsLog
                    ? "the log is damaged: this node neither votes nor acknowledges until it is repaired from the others"
                    : "a sealed part of the log is damaged: it is repaired from the others",
                [
                    "error": .text("\(damage.error)"),
                    "evidence": .text(damage.evidence.joined(separator: " ")),
                ]
            )
        }
    }

    private func write(_ notice: IdentityNotice) {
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

    private func write(_ reason: String, _ remedy: RunRemedy) {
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

    private func write(_ notice: PlacementNotice, _ view: PlacementView) {
        switch notice {
        case .movesToBest(let node):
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

    private func write(_ notice: DigestNotice) {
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

    private func fields(of part: IntakePlace) -> Log.Fields {
        [
            "file": .text(part.file),
            "offset": .number(Int64(part.range.lowerBound)),
            "bytes": .number(Int64(part.range.count)),
        ]
    }
}
