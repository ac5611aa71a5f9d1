import Journal
import Raft
import Store
import Verification

/// What is done about damage in a run of the state.
extension ReplicaNode {
    /// From when peers are told of damage until something is done about it: what they know is as old as the last ping.
    private static var announcement: Duration { .seconds(2) }
    /// Between two tries of a leader to hand over before it gives its state up.
    private static var handOverPause: Duration { .seconds(1) }

    /// Decides what is done about what was found in a run.
    ///
    /// - What nobody needs (a record of which another run has a newer version, zeroes behind a record, header and
    ///   trailer) goes with the run, which is merged.
    /// - What is in memory is written again, after which the place is one that nobody needs.
    /// - A record that only the others still have is asked of them (`repairRecord`).
    /// - What that does not bring is kept, and the peers are told: this node is `damaged`. A leader hands over to
    ///   one that is not. Then a whole state is fetched, if that can be done (`mayGiveUp`); else it is asked again in the
    ///   next round: perhaps nobody will ever read that record, and an entry that needs it has the state given up all
    ///   the same (`loadFailed`).
    /// - A list of records that alone is damaged is made again from them by a start, which costs less than another state.
    mutating func judgeRun(at now: Instant) {
        // Where the newest versions lie is being noted.
        guard !checkpointer.isRelocating, !compactor.isRelocating else { return }
        guard let run = store.run(scrubbing.state.handle) else { return endRunScrub() }
        guard !awaitsRepairs(in: run, at: now) else { return }
        var mending = StateStore.Mending.merge
        var kept: String?
        for finding in scrubbing.state.findings {
            let remedy = remedy(of: finding)
            if remedy != .merged { mending = .keep }
            if remedy == .writtenAgain { checkpointer.request() }
            if remedy == .kept { kept = finding.failure.reason }
            let place = StateScrub.Place(run: run.sequence, offset: finding.offset)
            scrubbing.state.count(run, at: finding.offset)
            let before = scrubbing.state.known.updateValue(remedy, forKey: place)
            guard before != remedy else { continue }
            output.notices.append(.runDamaged(finding.failure.reason, remedy))
        }
        store.mend(scrubbing.state.handle, mending)
        noteKept(at: now)
        guard let kept, let since = scrubbing.state.keptSince else { return endRunScrub() }
        handOverDamaged(at: now)
        let told = since.advanced(by: ReplicaNode.announcement)
        guard told <= now else {
            scrubbing.state.restsUntil = told
            return
        }
        // A start reads the record indexes of uncovered data files only.
        let index = store.indexFile(covering: scrubbing.state.handle)
        if isAlone, let index, canStartMend(run, at: now) { discardIndex(index, kept) }
        guard mayGiveUp(at: now) else { return endRunScrub() }
        guard raft.role != .leader else {
            guard raft.isTransferring || wholeSuccessor(at: now) != nil else {
                return endRunScrub()
            }
            scrubbing.state.restsUntil = now.advanced(by: ReplicaNode.handOverPause)
            return
        }
        guard canStartMend(run, at: now) else { return giveUpState(kept) }
        endRunScrub()
        if let index { discardIndex(index, kept) } else { restart() }
    }

    /// Asks the others for the records that only they still have.
    private mutating func awaitsRepairs(in run: Run, at now: Instant) -> Bool {
        var awaits = false
        for finding in scrubbing.state.findings
        where finding.failure.part == .record && !finding.failure.isUnread {
            if remedy(of: finding) == .kept, repairRecord(in: run.file, at: finding.offset, at: now)
            {
                awaits = true
            }
        }
        return awaits
    }

    /// Whether all that is damaged is one list of records, of which every record is whole: a start makes it again.
    ///
    /// Once only: where the disk does not take it the next start would be no better. And most others have to be there, since
    /// this node's vote is missing meanwhile.
    private func canStartMend(_ run: Run, at now: Instant) -> Bool {
        scrubbing.state.findings.allSatisfy {
            $0.failure.part == .list && !$0.failure.isUnread && $0.offset >= run.footerOffset
        } && scrubbing.state.known.values.count { $0 == .kept } == 1 && store.mended.isEmpty
            && (isAlone || peers.voters(at: now).count >= raft.membership.quorum)
    }

    mutating func noteKept(at now: Instant) {
        guard scrubbing.state.known.values.contains(.kept) else {
            scrubbing.state.keptSince = nil
            return
        }
        guard scrubbing.state.keptSince == nil else { return }
        scrubbing.state.keptSince = now
        scrubbing.state.keptAt = appliedIndex
    }

    /// Whether this node may do without its state until it has fetched another one.
    ///
    /// Somebody has to take its own for whole: where all have the same record damaged nobody has it any more, and a
    /// state with all others is worth more than none. Enough others have to serve to confirm what it fetches. And of
    /// several that are damaged one at a time does without, in the order of their numbers: what it fetches is looked
    /// through on the way, so damage of a leader that has not found it yet does not spread (`SnapshotInstaller.receive`).
    func mayGiveUp(at now: Instant) -> Bool {
        let others = peers.voters(at: now)
        let serving = others.count {
            $0.condition.serves && keepsUp($0.node, among: others, at: now)
        }
        // Without comparing there is nothing to confirm.
        let needed = configuration.digestInterval == nil ? 1 : raft.membership.quorum
        return serving >= needed
            && others.contains { $0.condition == .healthy }
            && !others.contains {
                $0.condition == .rebuilding || $0.condition == .damaged && $0.node < node
            }
    }

    /// Whether a voter has applied what this node had when it told of its damage, and hears the others.
    ///
    /// One that lags, or that the next leader cannot reach, could not confirm a fetched state for as long as that lasts.
    private func keepsUp(_ voter: NodeID, among others: [PeerSet.Voter], at now: Instant) -> Bool {
        guard let applied = peers[voter]?.status?.appliedIndex else { return false }
        return applied >= scrubbing.state.keptAt && hearsAll(voter, others, at: now)
    }

    func hearsAll(_ peer: NodeID, _ others: [PeerSet.Voter], at now: Instant) -> Bool {
        others.allSatisfy { $0.node == peer || hears(peer, $0.node, at: now) }
    }

    private mutating func handOverDamaged(at now: Instant) {
        guard raft.role == .leader, !raft.isTransferring, let next = wholeSuccessor(at: now)
        else { return }
        _ = transferLeadership(to: next, at: now)
    }

    /// One with a whole state that can lead, and that hears all those whom this node hears.
    private func wholeSuccessor(at now: Instant) -> NodeID? {
        let others = peers.voters(at: now)
        return successor(at: now) { peer, status in
            status.condition == .healthy && status.isWell && hearsAll(peer, others, at: now)
        }
    }

    private mutating func remedy(of finding: StateScrub.Finding) -> RunRemedy {
        switch finding.failure.part {
        case .list: return .kept
        case .header, .trailer, .padding: return .merged
        case .record:
            guard let entry = finding.entry else { return .kept }
            let place = store.place(of: entry, in: scrubbing.state.handle)
            guard
                machine.isNewest(place)
                    || store.isIndexed(entry, at: finding.position, in: scrubbing.state.handle)
            else { return .merged }
            return machine.writeAgain(place) ? .writtenAgain : .kept
        }
    }

    mutating func compactionFailed(_ failure: Compactor.Failure, at now: Instant) {
        switch failure {
        case .io(let error): storeFailed(.merge, error, at: now)
        case .inconsistentState(let reason): giveUpState(reason)
        case .corrupt(let error, let file): mergeFoundDamage(error, in: file, at: now)
        }
    }

    private mutating func mergeFoundDamage(_ error: JournalError, in handle: Int, at now: Instant) {
        guard configuration.scrubBytesPerSecond > 0 else { return giveUpState("\(error)") }
        compactor.abort(&store, &machine, at: now)
        store.mend(handle, .keep)
        scrubbing.state.urgent = handle
        // What was passed already is looked at again.
        guard scrubbing.state.handle == handle, scrubbing.state.read == nil else { return }
        if case .resting = scrubbing.state.phase { return }
        endRunScrub()
    }
}
