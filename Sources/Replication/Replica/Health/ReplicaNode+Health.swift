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

/// Feeds `StateHealth` and `StateComparison`, and carries out their actions.
extension ReplicaNode {
    /// Whether answers from this node's state may be given.
    @inline(__always)
    package var isServing: Bool { health.isServing && registry?.isSecondCluster != true }
    /// Set while this replica's state is known to differ from the others'.
    package var quarantine: Quarantine? { health.quarantine }
    @inline(__always)
    package var isRebuilding: Bool { health.isRebuilding }
    /// Another state was put in the place of this one: the owner starts anew from the disk.
    @inline(__always)
    package var isRetired: Bool { health.isRetired }

    var isAlone: Bool { raft.membership.voters.count < 2 && raft.membership.isVoter(node) }
    var isShortOfEvidence: Bool { !isAlone && store.keptEntry?.index ?? .zero > appliedIndex }

    func healthFacts(at now: Instant) -> StateHealth.Facts {
        var facts = StateHealth.Facts(members: raft.membership)
        let voters = peers.voters(at: now)
        facts.isLearner = !raft.membership.isVoter(node)
        facts.voters = voters.map(\.condition)
        if let manifest = store.manifest {
            facts.checkpoint = manifest.isGivenUp ? .abandoned : .usable
        }
        facts.isLogComplete = journal.reachesBack
        facts.isLogScrubbed = journal.scrub.rounds > 0 && journal.postponedDamage == nil
        facts.isBetweenEntries = machine.isBetweenEntries
        facts.acceptsCorruptSource = installer.acceptsCorruptSource
        facts.hasDisagreeingVoter = voters.filter(\.condition.serves)
            .flatMap { peers[$0.node]?.marks ?? [] }
            .contains { machine.digest.mark(at: $0.index) ?? $0 != $0 }
        return facts
    }

    mutating func perform(_ steps: [StateHealth.Action], at now: Instant) {
        for step in steps {
            switch step {
            case .notify(let notice): output.notices.append(notice)
            case .retractResponses: output.retractResponses()
            case .stopServing:
                output.completions += proposer.failAll()
                raft.avoidOffice(true, at: now)
            case .announce: tellStatus(at: now)
            case .transferLeadership: handOverInQuarantine(at: now)
            case .markCheckpoint(let isAbandoned): store.isGivenUp = isAbandoned
            case .restart(let notice):
                // The owner restarts after the next turn, which must answer all that wait.
                endHolds(by: lastTurnAt)
                nextHousekeepingAt = lastTurnAt
                output.notices.append(notice)
            }
        }
    }

    mutating func handOverInQuarantine(at now: Instant) {
        guard raft.role == .leader, !isServing else { return }
        // One that serves and has no room is better than one that does not serve.
        guard let next = successors(at: now).best(where: { $0.health < .notServing }) else {
            return
        }
        _ = transferLeadership(to: next, at: now)
    }

    func hashTally(at now: Instant) -> HashTally {
        let (own, quorum) = (machine.digest, raft.membership.quorum)
        return HashTally(own: own, peers: peers, quorum: quorum, leaderSince: leaderSince, now: now)
    }

    mutating func compareStates(at now: Instant) {
        let hasQueued = !proposer.forwarded.isEmpty
        guard comparison.tick(raft, applied: appliedIndex, hasQueuedProposals: hasQueued, at: now),
            isTimeKnown,
            let check = comparison.proposal(
                index: raft.lastIndex.next,
                backups: backups.awaitedComparison,
                hashTally(at: now),
                into: &output
            )
        else { return }
        proposer.propose(check)
        counters.digestChecks += 1
    }

    /// Looks whether an applied entry has shown that this replica differs.
    mutating func noteMismatch(isFromLogAlone: Bool = false, at now: Instant) {
        guard let mismatch = machine.mismatch else { return }
        let saved = store.keptEntry?.index ?? .zero
        let steps = health.diverged(mismatch, isFromLogAlone: isFromLogAlone, evidenceAt: saved)
        perform(steps, at: now)
    }

    mutating func giveUpState(_ reason: String) {
        let now = lastTurnAt
        perform(health.stateLost(reason, healthFacts(at: now), at: now), at: now)
    }

    mutating func restart() { perform(health.restart(), at: lastTurnAt) }

    /// Part of the house-keeping: see `StateHealth.tick`.
    mutating func startAnewWithoutHelp(at now: Instant) {
        guard health.mayFallBack, !installer.isPublishing else { return }
        let facts = healthFacts(at: now)
        let isQuorum = facts.serving >= raft.membership.quorum
        let isWithheld = installer.isWithheld(by: raft.leader, othersAreQuorum: isQuorum, at: now)
        perform(health.tick(isWithheld: isWithheld, facts, at: now), at: now)
    }

    /// Has this replica's state built anew, after which whoever owns it starts anew from the disk.
    ///
    /// The log is sound and the others may count on it, so it stays as it is. A state that came from the
    /// log alone comes from there again. Otherwise the leader's checkpoint takes the place of the own one:
    /// going back behind that would take every entry from the beginning, and a start has no use for a log
    /// with a hole, which as long as there is a checkpoint is mended on the way.
    package mutating func rebuild(at now: Instant) -> RebuildAnswer {
        let (answer, steps) = health.rebuild(healthFacts(at: now), at: now)
        perform(steps, at: now)
        return answer
    }

    /// Part of the house-keeping: a state that differs is built anew without an operator's word once much has changed.
    ///
    /// What changes in it has no checkpoint, and stays in memory: nobody may come for days. What differed is on the disk.
    mutating func rebuildBeforeMemoryEnds(at now: Instant) {
        guard quarantine != nil, !isRebuilding else { return }
        let limits = configuration.state
        if checkpointer.appliedBytes >= limits.quarantinedBytes
            || machine.dirtyCount >= limits.quarantinedAttempts
        {
            _ = rebuild(at: now)
        }
    }
}
