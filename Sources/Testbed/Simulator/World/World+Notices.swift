internal import Journal
internal import Raft
internal import Replica
internal import Store
internal import Verification

/// What nodes tell their operators: traced, counted, and held against what the world knows.
extension World {
    func note(_ notice: Notice, _ host: Host) {
        trace.fold(notice)
        switch notice {
        case .roleChanged(let change):
            if change.role == .leader {
                leaderSince = now
                let isStarvedMinority = isStarvedMinority(host)
                progress?.leaderElected(host.number, isStarvedMinority: isStarvedMinority, at: now)
            }
            trace.fold(change.term.number << 8 | UInt64(host.number))
            trace.note(
                now,
                """
                n\(host.number + 1) is \(change.role.rawValue) in term \(change.term), leader \
                \(change.leader?.description ?? "-")
                """
            )
        case .transferEnded(let target, let succeeded):
            trace.note(
                now,
                "n\(host.number + 1) handed over to \(target): \(succeeded)"
            )
        case .journalReadFailed(let what):
            trace.note(now, "n\(host.number + 1) cannot read its journal: \(what)")
        case .installBegun(let entry, let peer):
            let source = hosts[Int(peer.number) - 1]
            host.fetchesDamage = source.disk.isStateDamaged
            host.fetchesFrom = source.number
            checker.fetching(host.number)
            trace.note(now, "n\(host.number + 1) fetches the checkpoint at \(entry) from \(peer)")
        case .installAbandoned(let what):
            // Nor is it calm while a leader has to give what is damaged.
            if !damagedRecords.isEmpty { calmSince = now }
            trace.note(now, "n\(host.number + 1) gives up fetching a checkpoint: \(what)")
        case .installed(let entry):
            statistics.installs += 1
            trace.note(now, "n\(host.number + 1) has the checkpoint at \(entry) of another node")
            checker.installed(host.number, entry)
            host.disk.hasFetchedDamage = host.fetchesDamage
            host.fetchesDamage = false
            host.soundCheckpoint = entry
            host.installedSnapshot = entry
            kill(host.number)
            restartLater(host, after: WorldPlan.millisecond)
        case .tornTailCut(let tail):
            trace.note(now, "n\(host.number + 1) cut \(tail.file) at \(tail.offset): \(tail.what)")
        case .logDamaged(let damage):
            statistics.damaged += 1
            // With the end of its log it has forgotten what had come there from its intake.
            if damage.endsLog { oracle.forgot(host.number) }
            trace.note(now, "n\(host.number + 1) found damage: \(damage.error)")
        case .logIncomplete(let missing):
            trace.note(now, "n\(host.number + 1) lacks \(missing) entries of the log")
        case .logComplete: trace.note(now, "n\(host.number + 1) has all of the log")
        case .clockDoubted(let correction):
            statistics.doubtedClocks += 1
            trace.note(now, "n\(host.number + 1) doubts its clock, by \(correction) ms")
        case .datesSetBack(let span):
            trace.note(now, "n\(host.number + 1) sets dates back by \(span) ms")
        case .clockAgrees: trace.note(now, "n\(host.number + 1) doubts its clock no more")
        case .retentionChanged(let settings, _, _):
            trace.note(now, "n\(host.number + 1) keeps attempts: \(settings)")
        case .checkpointDone(let index, let records, let runs):
            statistics.checkpoints += 1
            trace.note(
                now,
                "n\(host.number + 1) has a checkpoint at \(index): \(records) records, \(runs) runs"
            )
            // Not only at a start: what is wrong in one the next may have right. What is written while its time ends may be
            // right one entry later.
            let isLookedAt = index.number % (plan.retentions.isEmpty ? 8 : 2) == 0
            if isLookedAt || plan.story == .slowCheckpoint, let process = host.process {
                compareCheckpoint(host, process.replica.configuration)
            }
        case .merged(let before, let after):
            statistics.merges += 1
            // A wrong state says what is live: what its checkpoint had may be gone, and the log alone cannot be read
            // from its beginning where that was removed for its age, or a segment of it was made again.
            if host.isCorrupt {
                host.soundCheckpoint = nil
                if host.process.map({ !$0.replica.journal.reachesBack }) ?? false {
                    checker.damaged(host.number)
                }
            }
            trace.note(now, "n\(host.number + 1) merged runs: \(before) bytes became \(after)")
        case .index(let notice): note(notice, host)
        case .backupGivenUp: trace.note(now, "n\(host.number + 1) gives a backup up")
        case .storeFailed(let work, let error):
            trace.note(now, "n\(host.number + 1): a \(work) failed: \(error)")
        case .checkpointSetAside(let what):
            trace.note(now, "n\(host.number + 1) does without its checkpoint: \(what)")
        case .stateDamaged(let what, _):
            trace.note(now, "n\(host.number + 1)'s state is damaged: \(what)")
            calmSince = now
            checkThatDamaged(host, what)
        case .runDamaged(let what, let remedy):
            statistics.foundByScrub += 1
            trace.note(now, "n\(host.number + 1)'s state is damaged: \(what): \(remedy)")
            // What was made again is on the disk by now.
            if remedy == .repaired { checkRepair(host) }
            if remedy != .madeAgain, remedy != .repaired { checkThatDamaged(host, what) }
        case .undecodableEntry(let index, let what):
            checker.fail(
                "no entry from nowhere",
                "n\(host.number + 1): entry \(index) does not decode: \(what)",
                at: now
            )
        case .levelActivated(let level, _):
            trace.note(now, "n\(host.number + 1) is at level \(level)")
        case .levelUnsupported(let level):
            trace.note(now, "n\(host.number + 1) lacks level \(level)")
        case .diskStalled:
            statistics.stalledDisks += 1
            trace.note(now, "n\(host.number + 1)'s disk stalls")
        case .diskGetsOn(let time):
            trace.note(now, "n\(host.number + 1)'s disk gets on after \(time)")
        case .diskFull(_, let reserve):
            trace.note(now, "n\(host.number + 1)'s disk is full, reserve \(reserve)")
        case .diskHasRoomAgain:
            trace.note(now, "n\(host.number + 1)'s disk has room again")
        case .intakeRecovered(let records):
            trace.note(now, "n\(host.number + 1) has \(records) callbacks in its intake")
        case .intakeUnread(let part):
            trace.note(now, "n\(host.number + 1) cannot read its \(part.file) at \(part.range)")
            oracle.forgot(host.number)
        case .intakeDamaged(let damage):
            trace.note(now, "n\(host.number + 1)'s \(damage.file) is damaged at \(damage.range)")
            if !host.hasLost {
                checker.fail(
                    "recovery",
                    "n\(host.number + 1): an unfinished write of the intake counts as damage",
                    at: now
                )
            }
        case .intakeUndecodable(let number):
            checker.fail(
                "no entry from nowhere",
                "n\(host.number + 1): record \(number) of the intake does not decode",
                at: now
            )
        case .intakeNotRecorded(let attempt, let key, let refusal):
            trace.note(now, "n\(host.number + 1): \(attempt) \(key) of the intake: \(refusal)")
        case .identity(let notice): note(notice, host)
        case .digest(let notice): note(notice, host)
        case .placement(let notice): note(notice, host)
        }
    }

    private func note(_ notice: IndexNotice, _ host: Host) {
        trace.note(now, "n\(host.number + 1)'s index file: \(notice)")
        switch notice {
        case .written: statistics.indexRewrites += 1
        case .corrupt(let reason), .discarded(let reason): checkThatDamaged(host, reason)
        case .rebuilding: break
        }
    }

    /// A record that is called repaired is whole.
    private func checkRepair(_ host: Host) {
        statistics.repairedRecords += 1
        guard let (file, offset) = host.process?.replica.lastRepaired else { return }
        var disk = host.disk
        disk.clearFaults()
        let read = DiskRead(number: 0, file: file, offset: offset, count: RecordLocation.maxLength)
        do {
            _ = try StateStore.record(in: disk.read(file, at: offset, count: read.count), of: read)
        } catch {
            checker.fail(
                "state store",
                "n\(host.number + 1) has repaired in vain: \(error)",
                at: now
            )
        }
    }

    /// Damage of a state that a node finds is damage.
    private func checkThatDamaged(_ host: Host, _ what: String) {
        guard !checker.records[host.number].isRotten, !host.isCorrupt,
            host.disk.failedReads == 0, !host.disk.isStateDamaged,
            !host.fetchesDamage, !host.mayHaveRottenIndex(what),
            // A start on a full disk leaves that file as it was.
            !(what.hasPrefix(RunName.manifest) && host.hasLost)
        else { return }
        checker.fail(
            "state store",
            "n\(host.number + 1) cannot read a record that nothing damaged: \(what)",
            at: now
        )
    }
}
