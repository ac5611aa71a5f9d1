import Journal
package import Raft
import Store
import Verification

/// What becomes of the wish to have a replica's state built anew.
package enum RebuildAnswer: Hashable, Sendable {
    case begun
    /// It is being done already.
    case underWay
    case refused(RebuildRefusal)
}

/// Why a node keeps the state that it has.
package enum RebuildRefusal: Hashable, Sendable {
    /// It is alone: nobody has another one.
    case isAlone
    /// Only so many of the others serve: nobody might be left to answer, or to hand a state on.
    case isNeeded(serving: Int, needed: Int)
}

/// A state that is built anew because an operator says so.
extension ReplicaNode {
    /// Has this replica's state built anew, after which whoever owns it starts anew from the disk.
    ///
    /// The log is sound and the others may count on it, so it stays as it is. A state that came from the
    /// log alone comes from there again. Otherwise the leader's checkpoint takes the place of the own one:
    /// going back behind that would take every entry from the beginning, and a start has no use for a log
    /// with a hole, which as long as there is a checkpoint is mended on the way.
    package mutating func rebuild(at now: Instant) -> RebuildAnswer {
        guard !isRebuilding, !isRetired else { return .underWay }
        if let refusal = rebuildRefusal(at: now) { return .refused(refusal) }
        isRebuilding = true
        giveUpCheckpoint()
        helpedAt = now
        output.completions += requests.giveUpAll()
        raft.avoidOffice(true, at: now)
        output.notices.append(.digest(.rebuilding))
        // Whoever is asked for the same next has to know.
        tellStatus(at: now)
        handOverInQuarantine(at: now)
        startAnewFromLog()
        return .begun
    }

    /// Should this process end before there is another state, the next goes on with that.
    ///
    /// Not before what differed is kept: the next start would not find the difference again.
    private mutating func giveUpCheckpoint() {
        guard store.manifest != nil, !isEvidenceDue else { return }
        hasGivenUpCheckpoint = true
        store.isGivenUp = true
    }

    /// Until it has another state this node does not serve, and where nobody does nobody hands one on either.
    ///
    /// What the others say of themselves is a moment old: two that are asked at once may both begin. Where that leaves
    /// nobody who helps, they go back to what they had (`startAnewWithoutHelp`).
    private func rebuildRefusal(at now: Instant) -> RebuildRefusal? {
        if isAlone { return store.manifest == nil ? nil : .isAlone }
        // A state that differs serves nobody.
        guard quarantine == nil else { return nil }
        let membership = raft.membership
        let needed = min(membership.quorum, membership.voters.count - 1)
        let serving = peers.voters(at: now).count { $0.condition.serves }
        return serving >= needed || isOneOfTwoThatDiffer(at: now)
            ? nil : .isNeeded(serving: serving, needed: needed)
    }

    /// Whether another one that serves has another state than this one, and a third waits for the state of either.
    ///
    /// It gets none before they agree, and cannot say which of them is right: only an operator can, who has this one go.
    private func isOneOfTwoThatDiffer(at now: Instant) -> Bool {
        let others = peers.voters(at: now)
        let differs = peers.all.contains { peer in
            others.contains { $0.node == peer.node && $0.condition.serves }
                && peer.marks.contains { mark in
                    machine.digest.mark(at: mark.index).map { $0 != mark } ?? false
                }
        }
        return differs && others.contains { !$0.condition.serves }
    }

    /// Without a checkpoint the state comes from the log: the owner starts anew, once what differed is kept.
    mutating func startAnewFromLog() {
        // If that was tried and made the same state again, it takes the others'.
        guard isRebuilding, !isRetired, store.manifest == nil, !isEvidenceDue,
            quarantine?.isConfirmed != true
        else { return }
        retire()
        output.notices.append(.digest(.startsAnew))
    }

    /// Part of the house-keeping: a state that differs is built anew without an operator's word once much has changed.
    ///
    /// What changes in it has no checkpoint, and stays in memory: nobody may come for days. What differed is on the disk.
    mutating func rebuildBeforeMemoryEnds(at now: Instant) {
        guard quarantine != nil, !isRebuilding else { return }
        let limits = configuration.state
        if checkpointing.appliedBytes >= limits.quarantinedBytes
            || machine.dirtyCount >= limits.quarantinedAttempts
        {
            _ = rebuild(at: now)
        }
    }

    // MARK: Evidence

    /// The state of a replica that differs is to be written out, or is being written.
    ///
    /// Nothing of it is on the disk yet but what it had when it was right, perhaps: which attempts differ, and how, could
    /// never be told once another state has taken its place.
    var isEvidenceDue: Bool { quarantine != nil && checkpointing.evidence == .due }

    /// A start finds the same difference again, until the state is built anew: it is kept once.
    mutating func noteEvidence(of quarantine: Quarantine) {
        let kept = store.keptEntry?.index.number ?? 0
        checkpointing.evidence = kept >= quarantine.mismatch.at.number ? .settled : .due
    }

    /// The state that differs is durable as evidence.
    mutating func evidenceKept(_ entry: EntryID) {
        endCheckpointInVain()
        checkpointing.evidence = .settled
        output.notices.append(.digest(.evidenceKept(entry)))
        if isRebuilding, stateFault == nil { giveUpCheckpoint() }
        startAnewFromLog()
    }

    /// The disk did not take it: it is tried again, but a state that is right does not wait for that.
    mutating func evidenceFailed() {
        guard isEvidenceDue, isRebuilding || installing != nil else { return }
        checkpointing.evidence = .settled
        if isRebuilding, stateFault == nil { giveUpCheckpoint() }
        startAnewFromLog()
    }
}
