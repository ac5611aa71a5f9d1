import API
import Digest
import Journal
import Raft
import Replica
package import Store
package import Telemetry
import Verification

/// Writes the replica's notices to the operator's log.
package struct NoticeLog {
    private let log: Log
    private let describe: (any Error) -> String

    /// `describe` gives the text of a disk error.
    package init(_ log: Log, describe: @escaping (any Error) -> String) {
        self.log = log
        self.describe = describe
    }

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
                "retention settings changed",
                [
                    "now": .text("\(settings)"), "before": .text("\(before)"),
                    "index": .count(index.number),
                ]
            )
        case .logIncomplete(let missing):
            log.warning(
                "journal",
                "log entries are missing on this node; fetching them from peers",
                ["entries": .count(missing)]
            )
        case .logComplete:
            log.info("journal", "no log entries are missing any more")
        case .clockDoubted(let correction):
            log.warning(
                "replica",
                "clock skew detected; using the majority's time for log entries; check time synchronisation",
                ["correction_ms": .number(correction)]
            )
        case .datesSetBack(let milliseconds):
            log.warning(
                "replica",
                "log time was ahead of the clocks; new dates follow the clocks again",
                ["set_back_ms": .number(Int64(clamping: milliseconds))]
            )
        case .clockAgrees:
            log.info("replica", "clock skew resolved")
        case .checkpointDone(let index, let records, let runs):
            log.info(
                "state",
                "checkpoint written",
                [
                    "index": .number(Int64(index.number)), "records": .number(Int64(records)),
                    "runs": .number(Int64(runs)),
                ]
            )
        case .merged(let before, let after):
            log.info(
                "state",
                "data files compacted",
                ["bytes": .number(Int64(before)), "left": .number(Int64(after))]
            )
        case .index(let notice): write(notice)
        case .storeFailed(let work, let error):
            log.error(
                "state",
                "writing data files failed; retrying; the last checkpoint is still valid",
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
                    ? "a record is unreadable; restarting, and replaying the log if it is complete"
                    : "a record is unreadable; this node stops serving and installs the leader's snapshot",
                ["error": .text(reason)]
            )
        case .runDamaged(let reason, let remedy): write(reason, remedy)
        case .undecodableEntry(let index, let reason):
            log.error(
                "replica",
                "this release cannot decode a log entry; the entry had no effect",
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
                "downloading a snapshot",
                ["entry": .text("\(entry)"), "from": .number(Int64(peer.number))]
            )
        case .installAbandoned(let reason):
            log.warning(
                "state",
                "snapshot download abandoned; retrying",
                ["reason": .text(reason)]
            )
        case .installed(let entry):
            log.info(
                "state",
                "snapshot installed; restarting from it",
                ["entry": .text("\(entry)")]
            )
        case .diskStalled(let limit):
            log.error(
                "disk",
                "the disk has stalled; this node avoids leading until the write finishes",
                ["after_ms": .number(Int64(limit / .milliseconds(1)))]
            )
        case .diskGetsOn(let time):
            log.warning(
                "disk",
                "the disk has recovered; the stalled write finished",
                ["took_ms": .number(Int64(time / .milliseconds(1)))]
            )
        case .diskFull(let error, let reserve):
            log.error(
                "disk",
                "the disk is full; cannot create a log segment; retrying each second; free some space",
                ["error": .text(describe(error)), "reserve_bytes": .number(Int64(reserve))]
            )
        case .diskHasRoomAgain:
            log.warning("disk", "the disk has free space again")
        case .intakeRecovered(let records):
            log.warning(
                "intake",
                "the intake holds acknowledged callbacks that await replication",
                ["records": .number(Int64(records))]
            )
        case .intakeUnread(let part):
            log.error(
                "intake",
                "part of the intake cannot be read; its callbacks wait; retrying for ten minutes",
                fields(of: part)
            )
        case .intakeDamaged(let damage):
            log.error(
                "intake",
                "the intake is corrupt; acknowledged callbacks in the corrupt part are lost",
                fields(of: damage)
            )
        case .intakeUndecodable(let number):
            log.error(
                "intake",
                "this release cannot decode a callback in the intake; it stays queued",
                ["record": .count(number)]
            )
        case .intakeNotRecorded(let attempt, let key, let refusal):
            log.error(
                "intake",
                "a queued callback was refused by its attempt and is not recorded",
                [
                    "attempt": .text(attempt.text), "key": .text(key.text),
                    "reason": .text("\(refusal)"),
                ]
            )
        case .backupGivenUp(let id):
            log.warning(
                "backup",
                "backup abandoned; its client timed out",
                ["backup": .text(BackupBody.name(id))]
            )
        case .identity(let notice): write(notice)
        case .digest(let notice): write(notice)
        case .placement(let notice): write(notice, placement())
        case .tornTailCut(let tail):
            log.info(
                "journal",
                "truncated a torn write at the end of the log",
                [
                    "file": .text(tail.file), "offset": .number(Int64(tail.offset)),
                    "found": .text(tail.what),
                ]
            )
        case .logDamaged(let damage):
            log.error(
                "journal",
                damage.endsLog
                    ? "the log is corrupt; this node neither votes nor acknowledges until peers have repaired it"
                    : "a sealed log segment is corrupt; repairing it from peers",
                [
                    "error": .text("\(damage.error)"),
                    "evidence": .text(damage.evidence.joined(separator: " ")),
                ]
            )
        }
    }

    package func write(_ notice: IndexNotice) {
        switch notice {
        case .corrupt(let reason):
            log.warning(
                "state",
                "index file is corrupt; some requests get 503 until the others form a majority and this node restarts",
                ["reason": .text(reason)]
            )
        case .discarded(let reason):
            log.warning(
                "state",
                "index file is unusable; rebuilding it from the data files",
                ["reason": .text(reason)]
            )
        case .rebuilding(let records, let total):
            log.info(
                "state",
                "building the index file",
                ["records": .number(Int64(records)), "of": .number(Int64(total))]
            )
        case .written(let records):
            log.info("state", "index file written", ["records": .number(Int64(records))])
        }
    }

    private func write(_ notice: IdentityNotice) {
        switch notice {
        case .opened(let directory, let origin, let starts, let copiedFrom):
            opened(directory, origin, starts, copiedFrom)
        case .damaged(let what):
            log.warning("identity", "IDENTITY was corrupt", ["what": .text(what)])
        case .voteRecordLost:
            log.warning(
                "identity",
                "PROMISE is missing or corrupt, so the log may be outdated; the data directory has a new identity; run verdict readmit"
            )
        case .membership(let membership, let isCommitted):
            func list(_ nodes: [NodeID]) -> Log.Value {
                .text(nodes.map { "\($0.number)" }.joined(separator: ","))
            }
            log.info(
                "raft",
                isCommitted ? "membership committed" : "membership change pending",
                [
                    "index": .number(Int64(membership.index.number)),
                    "voters": list(membership.voters),
                    "learners": list(membership.nodes.filter { !membership.isVoter($0) }),
                ]
            )
        // The loop logs it as it begins to stop.
        case .stopForRemoval: break
        case .formed:
            log.info("identity", "the cluster has formed with this node as a member")
        case .restored(let index, let open):
            log.warning(
                "identity",
                "the cluster was restored or recovered at this entry, which changes the feed origin and pauses webhooks; see verdict status",
                ["index": .count(index.number), "open_attempts": .count(open)]
            )
        case .excluded(let reason):
            log.error(
                "identity",
                "the cluster does not accept this data directory; this node is excluded; run verdict status for the remedy",
                ["reason": .text(reason)]
            )
        case .repairing(let through):
            log.warning(
                "identity",
                "this node must catch up before it votes or acknowledges again",
                ["through": .count(through.number)]
            )
        case .repaired(let through):
            log.info(
                "identity",
                "this node has caught up and votes again",
                ["through": .count(through.number)]
            )
        case .readmitted(let node, let directory, let index):
            log.info(
                "identity",
                "node readmitted with a new data directory",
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
                "IDENTITY is missing or corrupt; the data directory has a new identity; run verdict readmit",
                ["directory": .text("\(directory)")]
            )
        case .copied:
            log.warning(
                "identity",
                "the data directory was copied from another place and has a new identity; run verdict readmit, unless all nodes start from copies and so found a restored cluster",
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
                "an unused part of a data file is corrupt; compacting the file",
                fields
            )
        case .writtenAgain:
            log.warning(
                "state",
                "state on disk is corrupt; rewriting it from memory",
                fields
            )
        case .repaired:
            log.warning(
                "state",
                "a corrupt record was repaired from another node",
                ["place": .text(reason)]
            )
        case .kept:
            log.error(
                "state",
                """
                a record is corrupt and no reachable node has a good copy; start the nodes that \
                are down; if that does not help, see "A record that no node has" in \
                docs/operate/recover.md
                """,
                fields
            )
        case .madeAgain:
            log.warning(
                "state",
                "a data file's index or header, or a copy of CHECKPOINT, was corrupt; rebuilding it",
                fields
            )
        }
    }

    private func write(_ notice: PlacementNotice, _ view: PlacementView) {
        switch notice {
        case .movesToBest(let node):
            log.info(
                "placement",
                "transferring leadership to a node with lower commit latency",
                [
                    "to": .number(Int64(node.number)),
                    "mean_us": .count((view.mean ?? 0) / 1000),
                    "best_mean_us": .count((view.bestMean ?? 0) / 1000),
                ]
            )
        case .givesWay(let node, let preference):
            let reasons = preference.reasons.filter(\.applies).map(\.name).joined(separator: ",")
            log.info(
                "placement",
                "transferring leadership, because this node avoids leading",
                [
                    "to": .number(Int64(node.number)),
                    "reason": .text(
                        reasons.isEmpty ? "it lacks a carrier or webhook" : reasons
                    ),
                ]
            )
        case .movesToReach(let node, let other):
            log.warning(
                "placement",
                "transferring leadership to a node that reaches more peers",
                ["to": .number(Int64(node.number)), "hears": .number(Int64(other.number))]
            )
        case .electionTimeout(let timeout):
            log.info(
                "placement",
                "election timeout adjusted to the round-trip times",
                ["election_timeout": .text("\(timeout)")]
            )
        }
    }

    private func write(_ notice: DigestNotice) {
        switch notice {
        case .quarantined(let mismatch):
            log.error(
                "digest",
                "this node's state has diverged; it stops serving; run verdict rebuild",
                fields(of: mismatch)
            )
        case .evidenceKept(let entry):
            log.warning(
                "digest",
                """
                saved a diagnostic copy of the diverged state as damaged-state-…; after the \
                rebuild, verdict inspect --compare lists the attempts that differ
                """,
                ["index": .count(entry.index.number)]
            )
        case .noMajority(let index):
            log.error(
                "digest",
                "no majority of the nodes has the same state hash",
                ["index": .count(index.number)]
            )
        case .unconfirmed(let index, let peer):
            log.warning(
                "digest",
                "a peer needs this node's snapshot, which a majority has not confirmed; start the nodes that are down",
                ["index": .count(index.number), "peer": .number(Int64(peer.number))]
            )
        case .rebuilding: log.info("digest", "rebuilding the state")
        case .startsAnew:
            log.info("digest", "restarting from the data directory")
        case .rebuiltInVain(let mismatch):
            log.error(
                "digest",
                """
                the state diverged again after a log replay, so this node's log, limits or release \
                differ; stop it, empty its data directory except for intake-*.rec, start it and \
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
