internal import Journal
internal import Raft
internal import Replica
internal import Verification

extension World {
    /// Kills a node once, just after it has dropped its expired log and before it has fetched the rest.
    ///
    /// - Returns: whether it did.
    func killInGap(_ host: Host, _ process: Process) -> Bool {
        guard plan.story == .longAbsence, !isHealing, !host.wasKilledInGap, host[.log].batch == nil,
            let gap = process.replica.journal.holes.first, gap.lowerBound > LogIndex(1),
            gap.upperBound < process.replica.journal.firstIndex
        else { return false }
        host.wasKilledInGap = true
        kill(host.number)
        restartLater(host, after: WorldPlan.millisecond)
        return true
    }

    /// In the end each node has the log of the retention time, which is the audit trail: also one that came in by a
    /// checkpoint, or lost some of it, and fetched it from the others.
    func checkLogs() {
        guard plan.keepsLog, let healedAt, now > healedAt + 60 * WorldPlan.second else { return }
        var mark = checker.model.kept.marks.details
        if let seconds = plan.upkeep?.logSeconds, checker.model.level >= .floor {
            mark = max(mark, (checker.committed.last?.time ?? 0) - 1000 * seconds)
        }
        guard let first = checker.committed.first(where: { $0.time >= mark }) else { return }
        for host in members {
            guard let process = host.process else { continue }
            do throws(JournalError) {
                try compareLog(
                    of: &process.replica,
                    from: first.id.index,
                    // What others made durable first may still be under way here.
                    through: min(
                        process.replica.appliedIndex,
                        process.replica.raft.durableIndex
                    ),
                    host.disk
                )
            } catch {
                checker.fail(
                    "retention",
                    """
                    n\(host.number + 1) lacks some of the log that is to be kept, from \(first.id) on: \(error); \
                    \(hosts.map { $0.process.map { "\($0.replica.journal.firstIndex) \($0.replica.journal.holes)" } ?? "-" })
                    """,
                    at: now
                )
            }
        }
    }
}
