import Raft
import Replica
import Testing
import Verification

@Suite("State health transitions")
struct StateHealthTests {
    private let mismatch = DigestMismatch(
        at: EntryIndex(9),
        agreed: DigestMark(index: EntryIndex(7), digest: [1]),
        own: [2]
    )
    private let rebuildBegins: [StateHealth.Action] = [
        .notify(.digest(.rebuilding)), .stopServing, .announce, .transferLeadership,
    ]
    private let restores: [StateHealth.Action] = [.markCheckpoint(isAbandoned: false), .restart()]

    private func facts(
        of nodes: UInt32 = 3,
        _ voters: [NodeCondition] = [.healthy, .healthy],
        checkpoint: StateHealth.Facts.Checkpoint = .usable,
        isLogComplete: Bool = false
    ) -> StateHealth.Facts {
        var facts = StateHealth.Facts(members: Membership(voters: (1...nodes).map { NodeID($0) }))
        facts.voters = voters
        facts.checkpoint = checkpoint
        facts.isLogComplete = isLogComplete
        return facts
    }

    private func second(_ count: UInt64) -> Instant { Instant(nanoseconds: count * 1_000_000_000) }

    @Test("a mismatch quarantines once, and a rebuild waits for the evidence")
    func quarantine() {
        var health = StateHealth()
        #expect(health.isServing)
        #expect(
            health.diverged(mismatch) == [
                .notify(.digest(.quarantined(mismatch))), .retractResponses, .stopServing,
                .transferLeadership,
            ]
        )
        #expect(health.diverged(mismatch) == [])
        #expect(!health.isServing && health.isEvidenceDue)
        #expect(health.evidenceFailed(isInstalling: false, facts()) == [])
        #expect(health.rebuild(facts([]), at: second(1)).actions == rebuildBegins)
        #expect(!health.isStateUseless)
        #expect(health.evidenceSaved(facts()) == [.markCheckpoint(isAbandoned: true)])
        #expect(health.isStateUseless && !health.mayFallBack)
    }

    @Test(
        "without a checkpoint the log is replayed, unless that made the diverged state",
        arguments: [false, true]
    )
    func replay(isFromLogAlone: Bool) {
        var health = StateHealth()
        _ = health.diverged(mismatch, isFromLogAlone: isFromLogAlone, evidenceAt: LogIndex(9))
        let actions = health.rebuild(facts(checkpoint: .absent), at: second(1)).actions
        let expected: [StateHealth.Action] = isFromLogAlone ? [] : [.restart()]
        #expect(actions == rebuildBegins + expected)
        #expect(health.isRetired != isFromLogAlone)
    }

    @Test("a node that is needed refuses to rebuild, except to break a tie")
    func refusals() {
        var health = StateHealth()
        var facts = facts([.healthy, .rebuilding])
        #expect(health.rebuild(self.facts(of: 1, []), at: second(1)).answer == .refused(.isAlone))
        #expect(
            health.rebuild(facts, at: second(1)).answer
                == .refused(.isNeeded(serving: 1, needed: 2))
        )
        #expect(health.isServing)
        facts.hasDisagreeingVoter = true
        #expect(health.rebuild(facts, at: second(1)).answer == .begun)
        #expect(health.rebuild(facts, at: second(1)).answer == .underWay)
    }

    @Test("an abandoned checkpoint returns when no node has a state, after its mark is durable")
    func deserted() {
        var health = StateHealth()
        _ = health.rebuild(facts(), at: second(0))
        #expect(health.tick(facts(), at: second(1)) == [.markCheckpoint(isAbandoned: true)])
        #expect(health.tick(facts([]), at: second(2)) == [])
        #expect(health.tick(facts([]), at: second(20)) == [])
        let marked = facts([.rebuilding], checkpoint: .abandoned)
        #expect(health.tick(marked, at: second(21)) == [.markCheckpoint(isAbandoned: false)])
        #expect(health.tick(facts([.rebuilding]), at: second(22)) == restores)
        #expect(health.isRetired)
    }

    @Test("an unreadable state is tried again 70 seconds after the last chunk")
    func stalledSnapshot() {
        var health = StateHealth()
        #expect(
            health.stateLost("bad", facts(), at: second(0)) == [
                .notify(.stateDamaged("bad", isAlone: false)), .stopServing, .transferLeadership,
            ]
        )
        health.chunkWritten(at: second(30))
        #expect(health.tick(facts(), at: second(89)) == [.markCheckpoint(isAbandoned: false)])
        #expect(health.tick(facts(), at: second(90)) == [])
        #expect(health.tick(facts(), at: second(100)) == restores)
    }

    @Test("a state that was corrupt at start-up is replayed when the leader withholds its own")
    func withheld() {
        var health = StateHealth()
        let facts = facts(isLogComplete: true)
        _ = health.recovered(fault: "bad", facts, at: second(0))
        #expect(!health.needsReplay(isAlone: false))
        #expect(health.tick(isWithheld: true, facts, at: second(1)) == [])
        #expect(health.needsReplay(isAlone: false))
        #expect([health.beginSetAside(), health.beginSetAside()] == [true, false])
    }

    @Test("a single node replays a complete log and otherwise restarts", arguments: [false, true])
    func singleNode(isLogComplete: Bool) {
        var health = StateHealth()
        _ = health.stateLost("bad", facts(of: 1, [], isLogComplete: isLogComplete), at: second(0))
        #expect(health.isRetired != isLogComplete)
        #expect(health.needsReplay(isAlone: true))
    }

    @Test("a repair revives a corrupt state, but not a diverged one", arguments: [false, true])
    func repair(hasDiverged: Bool) {
        var health = StateHealth()
        _ = health.recovered(fault: "bad", hasDiverged: hasDiverged, facts(), at: second(0))
        #expect(!health.isRepaired)
        health.recordRepaired()
        #expect(health.isRepaired != hasDiverged)
    }

    @Test("a node does not serve before it has caught up with its evidence")
    func behindEvidence() {
        var health = StateHealth()
        #expect(health.recovered(fault: nil, isBehindEvidence: true, facts(), at: second(0)) == [])
        #expect(!health.isServing)
        health.caughtUpWithEvidence()
        #expect(health.isServing)
    }
}
