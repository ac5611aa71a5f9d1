internal import Journal
package import Raft
internal import Store
package import Verification

extension ReplicaNode {
    /// Entries applied in one call, at most, so that a backlog does not hold the loop.
    private static var maxAppliedAtOnce: Int { 128 }

    /// Starts collecting the attempts that entries decide, for `takeDecisions`.
    package mutating func watchDecisions() {
        if machine.newlyDecided == nil { machine.newlyDecided = [] }
    }

    package mutating func stopWatchingDecisions() { machine.newlyDecided = nil }

    package mutating func takeDecisions() -> [AttemptID] {
        guard let decided = machine.newlyDecided, !decided.isEmpty else { return [] }
        machine.newlyDecided = []
        return decided
    }

    /// What has been applied since the previous call; the first call starts the collection.
    package mutating func takeObservations() -> [Observation] {
        exchange(&machine.observations, with: []) ?? []
    }

    /// Applies committed entries and completes the requests of this node that they carry.
    ///
    /// - Returns: whether more can be applied at once.
    package mutating func applyCommitted(at now: Instant) -> Bool {
        let mayApply = !checkpointer.isOverrun(machine, raft)
        var budget = mayApply ? ReplicaNode.maxAppliedAtOnce : 0
        isApplyBlocked = health.isStateUseless
        // They would fill the memory until another state is here.
        if health.isStateUseless { raft.applied(through: raft.commitIndex) }
        // More deadlines have passed than can be in one turn.
        var isHeldUp = false
        while budget > 0, appliedIndex < raft.commitIndex, !isApplyBlocked, !isHeldUp {
            let entries = raft.entries(
                from: appliedIndex.next,
                through: raft.commitIndex,
                maxBytes: 1 << 16
            )
            for entry in entries.prefix(budget) {
                isApplyBlocked = !loader.prepare(entry, &store, &machine) {
                    diskReads.issue($0, for: .load, into: &output)
                }
                if isApplyBlocked { break }
                isHeldUp = !machine.passDeadlines(
                    before: EntryIndex(entry.index.number),
                    time: LogTime(milliseconds: entry.time.milliseconds),
                    atMost: configuration.state.deadlinesPerTurn
                )
                if isHeldUp { break }
                apply(entry, at: now)
                loader.entryApplied(&machine)
            }
            budget -= entries.count
            raft.applied(through: appliedIndex)
        }
        if health.isBehindEvidence, !isShortOfEvidence { health.caughtUpWithEvidence() }
        if isServing { reads.serve(applied: appliedIndex, into: &output.reads) }
        return appliedIndex < raft.commitIndex && mayApply && !isApplyBlocked
    }

    private mutating func apply(_ entry: Entry, at now: Instant) {
        checkpointer.applied(bytes: entry.cost)
        let changedBefore = mayHaveChangedAt
        mayHaveChangedAt = entry.index
        if let level = entry.activatedLevel, level > machine.level {
            output.notices.append(.levelActivated(level, at: entry.index))
        }
        let (kept, mark) = (machine.retention.settings, machine.retention.detailsMark)
        let lead = machine.calendar.lead
        let command: Command
        var result: Applied
        do {
            guard let applied = try machine.apply(entry, &counters) else {
                if entry.isRestore { noteRestore(at: entry.index) }
                return
            }
            (command, result) = applied
        } catch {
            return output.notices.append(.undecodableEntry(entry.index, "\(error)"))
        }
        switch command {
        case .settings(let settings):
            if settings != kept {
                output.notices.append(
                    .retentionChanged(settings, before: kept, at: entry.index)
                )
            }
        case .clock:
            if machine.calendar.lead > lead {
                output.notices.append(.datesSetBack(milliseconds: machine.calendar.lead - lead))
            }
            // The daily checkpoint came while retention was still waiting.
            if machine.retention.detailsMark > mark.advanced(bySeconds: 4 * 3600) {
                checkpointer.request()
            }
        case .repeats(let batch): proposer.reportApplied(batch.request)
        case .readmit(let readmission):
            let isAdmitted = machine.readmissions.contains { $0.index.number == entry.index.number }
            applyReadmission(readmission, isAdmitted: isAdmitted, at: entry.index, now)
        case .checkDigest:
            // It changes nothing, but that time passes; a deadline has a tick of its own.
            mayHaveChangedAt = changedBefore
            noteMismatch(at: now)
        case .callback(let callback):
            let isRepeat = intake.meets(callback)
            noteIntake(callback, result, at: entry.index)
            if isRepeat { result.becomeRepeat() }
        case .cosigner(let cosigner):
            if let sequence = notary.applied(cosigner) { proposer.finish(sequence) }
        case .erase(let erasure): noteErasure(erasure, result, at: entry.index)
        case .open, .defineFlow, .tick, .feedOrigin, .unlock, .webhook, .dial: break
        }
        // A state that is not to be trusted answers nobody: who waits is answered by its deadline.
        guard isServing, let id = command.request else { return }
        if let done = proposer.complete(id, with: result) { output.completions.append(done) }
    }

    private mutating func noteRestore(at index: LogIndex) {
        let open = machine.counters.attempts(in: .open)
        output.notices.append(.identity(.restored(at: index, openAttempts: open)))
        // So that a rollback does not make an older release replay the entry.
        checkpointer.request()
    }

    /// Applies an entry found on disk at start.
    static func replay(
        _ entry: Entry,
        into machine: inout StateMachine,
        _ counters: inout ReplicaCounters,
        _ intake: inout Intake
    ) {
        guard let (command, result) = try? machine.apply(entry, &counters), intake.count > 0 else {
            return
        }
        if case .erase(let erasure) = command, case .erased = result {
            for callback in intake.callbacks(of: Set(erasure.attempts)) {
                _ = intake.applied(callback.origin.request, at: entry.index)
            }
        }
        guard case .callback(let callback) = command else { return }
        if result == .refused(.unknownAttempt) {
            _ = intake.refused(callback.origin.request)
        } else {
            _ = intake.applied(callback.origin.request, at: entry.index)
        }
    }
}

extension StateMachine {
    /// Decodes and applies an entry; returns its command and result, if it has a command.
    ///
    /// An undecodable entry is applied as such before its error is thrown.
    @inline(__always)
    fileprivate mutating func apply(_ entry: Entry, _ counters: inout ReplicaCounters) throws -> (
        Command, Applied
    )? {
        counters.applied += 1
        let index = EntryIndex(entry.index.number)
        let time = LogTime(milliseconds: entry.time.milliseconds)
        guard entry.kind == .command else {
            applyControl(entry, at: index, time: time)
            return nil
        }
        do {
            let command = try Command(decoding: entry.payload, upTo: level)
            return (command, apply(command, at: index, time: time))
        } catch {
            counters.undecodable += 1
            applyUndecodable(at: index, time: time)
            throw error
        }
    }
}

extension Applied {
    /// Who sent this has been answered with the same already, as something new.
    fileprivate mutating func becomeRepeat() {
        guard case .decided(var decision) = self,
            decision.disposition == .late || decision.disposition == .contradicted
        else { return }
        decision.disposition = .repeated
        self = .decided(decision)
    }
}
