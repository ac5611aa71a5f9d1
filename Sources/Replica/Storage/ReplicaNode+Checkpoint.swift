package import Journal
package import Raft
import Store
import Verification

/// The checkpoint under way.
struct Checkpointing {
    enum Phase {
        case idle
        /// Records are encoded, some a turn.
        case encoding
        /// All are encoded: the disk has to finish.
        case writing
        /// The checkpoint is durable: where the records lie is noted, some a turn.
        case settling
    }
    var phase = Phase.idle
    /// The entry whose state is written.
    var entry = EntryID.zero
    /// Records written, in the order of the run.
    var written: [WrittenRecord] = []
    /// Those before are settled.
    var settled = 0
    /// Cost of the entries applied since the newest checkpoint was begun.
    var appliedBytes = 0
    var retryAt: Instant?
    /// A peer asked for a checkpoint, and there is none yet.
    var isWanted = false
}

extension ReplicaNode {
    /// Does a slice of the checkpoint under way, or begins one that is due.
    ///
    /// - Returns: whether more can be done at once.
    mutating func driveCheckpoint(at now: Instant) -> Bool {
        switch checkpointing.phase {
        case .idle:
            guard isCheckpointDue(at: now) || isEvidenceDue(at: now) else { return false }
            beginCheckpoint()
            return true
        case .encoding:
            guard store.wantsRecords else { return false }
            let isComplete = machine.encodeCheckpoint(
                maxBytes: configuration.state.encodedPerTurn
            )
            store.write(machine.takeEncoded(), into: &checkpointing.written)
            if isComplete {
                store.sealCheckpoint()
                checkpointing.phase = .writing
            }
            return true
        case .writing: return false
        case .settling:
            settleRecords()
            return true
        }
    }

    private func isCheckpointDue(at now: Instant) -> Bool {
        guard isServing, !installer.isActive, !isRetired, appliedIndex > checkpointedIndex,
            now >= checkpointing.retryAt ?? now, !machine.isBetweenEntries,
            !isCheckpointHeld(at: now)
        else { return false }
        return checkpointing.isWanted || isUpkeepDue
            || checkpointing.appliedBytes >= configuration.state.checkpointBytes
            || machine.dirtyCount >= configuration.state.checkpointAttempts
    }

    private var isUpkeepDue: Bool {
        store.checkpointTime?.milliseconds ?? 0 < machine.upkeep.last.milliseconds
    }

    private func isEvidenceDue(at now: Instant) -> Bool {
        health.isEvidenceDue && !isRetired && !machine.isBetweenEntries
            && now >= checkpointing.retryAt ?? now
    }

    /// The entry that the newest durable checkpoint stands for; the log from the next one on is what
    /// a restart replays.
    package var checkpoint: EntryID? { store.checkpointEntry }

    /// The files of the newest durable checkpoint.
    ///
    /// `oldestUnerased` is when the oldest one was written that may hold erased bytes.
    package var stateFiles: (count: Int, bytes: Int, liveBytes: Int, oldestUnerased: UInt64?) {
        (
            store.runCount, store.runBytes, store.liveBytes,
            store.oldestRun(through: machine.retention.lastErasure)
        )
    }

    /// Nothing is being written of the state, nor read: for whoever changes it behind its back.
    package var isStateAtRest: Bool {
        checkpointing.phase == .idle && !merging.isUnderWay && loads.isEmpty && !isRetired
            && !machine.isBetweenEntries && !indexUpkeep.isUnderWay
    }

    private var checkpointedIndex: LogIndex { store.checkpointEntry?.index ?? .zero }

    private mutating func beginCheckpoint() {
        guard let term = raft.term(at: appliedIndex) else {
            fatalError("invariant broken: entry \(appliedIndex) was applied and is not in the log")
        }
        let entry = EntryID(term: term, index: appliedIndex)
        if isUpkeepDue { intake.replaceFile() }
        checkpointing.entry = entry
        counters.checkpointsBegun += 1
        checkpointing.isWanted = false
        checkpointing.appliedBytes = 0
        checkpointing.written.removeAll(keepingCapacity: true)
        checkpointing.written.reserveCapacity(machine.dirtyRecordCount)
        checkpointing.settled = 0
        checkpointing.phase = .encoding
        store.beginCheckpoint(
            of: &machine,
            at: entry,
            terms: raft.terms(through: appliedIndex),
            asEvidence: quarantine != nil
        )
    }

    private mutating func settleRecords() {
        let end = min(
            checkpointing.settled + configuration.state.settledPerTurn,
            checkpointing.written.count
        )
        store.settle(checkpointing.written[checkpointing.settled..<end], in: &machine)
        checkpointing.settled = end
        guard end == checkpointing.written.count else { return }
        machine.endCheckpoint()
        checkpointing.phase = .idle
        checkpointing.written = []
    }

    /// The next work for the queue beside the log's.
    mutating func nextBackground() -> DiskBatch? {
        if health.needsReplay(isAlone: isAlone) {
            guard !store.isBatchUnderWay, journal.reachesBack, health.beginSetAside() else {
                return nil
            }
            return store.setAsideBatch()
        }
        if let batch = nextRepairBatch() { return batch }
        let entry = checkpointing.entry
        return store.nextBatch(
            mayPublish: raft.durableIndex >= entry.index && raft.term(at: entry.index) == entry.term
        )
    }

    /// What the log has of before this time need not be kept.
    var logKeptFrom: Timestamp {
        guard configuration.keepsLog else { return Timestamp(milliseconds: .max) }
        var mark = machine.retention.detailsMark
        // Until level 3 a node can be rolled back, and the older release expects its whole log.
        if let seconds = configuration.logSeconds, machine.clusterRules.hasUpkeep {
            mark = max(mark, machine.time.back(bySeconds: seconds))
        }
        return Timestamp(milliseconds: mark.milliseconds)
    }

    /// Has the journal remove what is past its time, as far as the newest checkpoint stands for it.
    mutating func removeOldLog() {
        journal.removeSegments(before: logKeptFrom, through: oldestOffered)
    }

    /// The batch of `output.background` is done, or its first failing step has stopped it.
    package mutating func backgroundCompleted(
        _ number: UInt64,
        _ result: Result<Void, DiskError>,
        at now: Instant
    ) {
        guard number != SnapshotDownload.batchNumber else {
            return perform(installer.written(result, &journal, &store, at: now), at: now)
        }
        switch store.completed(number, result) {
        case .wrote: break
        case .checkpoint(let manifest):
            checkpointing.phase = .settling
            counters.checkpoints += 1
            journal.checkpointed(through: manifest.entry.index)
            journal.keepsPlaces = false
            removeOldLog()
            output.notices.append(
                .checkpointDone(
                    manifest.entry.index,
                    records: checkpointing.written.count,
                    runs: manifest.runs.count
                )
            )
            prepareBackups(at: now)
        case .kept(let entry):
            endCheckpointInVain()
            output.notices.append(.digest(.evidenceKept(entry)))
            perform(health.evidenceSaved(healthFacts(at: now)), at: now)
        case .merge:
            journal.keepsPlaces = false
            mergePublished()
        case .indexed:
            indexUpkeep.finish(store, &machine)
            output.notices.append(.index(.written(records: store.indexEntries)))
        case .marked: journal.keepsPlaces = false
        case .repaired: repairWritten(isDurable: true, at: now)
        case .setAside: restart()
        case .failed(let work, let error):
            counters.storeFailures += 1
            output.notices.append(.storeFailed("\(work)", error))
            if work == .merge { abandonMerge(at: now, forLackOfRoom: error.isLackOfRoom) }
            if work == .index {
                indexUpkeep.abandon(&store, until: now.advanced(by: configuration.state.retryAfter))
            }
            if work == .repair { repairWritten(isDurable: false, at: now) }
            if work == .mark {
                checkpointing.retryAt = now.advanced(by: configuration.state.retryAfter)
            }
            guard work == .checkpoint else { return }
            endCheckpointInVain()
            checkpointing.retryAt = now.advanced(by: configuration.state.retryAfter)
            let facts = healthFacts(at: now)
            perform(health.evidenceFailed(isInstalling: isFetchingCheckpoint, facts), at: now)
        }
    }

    /// What was written is not the newest checkpoint: its records belong to the next one.
    private mutating func endCheckpointInVain() {
        machine.abandonCheckpoint()
        checkpointing.phase = .idle
        checkpointing.written = []
    }
}
