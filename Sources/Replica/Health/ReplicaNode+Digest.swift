internal import Journal
internal import Store
import Raft
import Verification

/// The digest of the newest checkpoint's entry, which has to be compared before that is handed on.
struct WantedComparison {
    var index = LogIndex.zero
    /// Somebody has asked for it since then, and until shortly before the other.
    var wantedSince: Instant
    var wantedUntil: Instant
    /// An operator was told.
    var isTold = false
    /// The checkpoint stays the newest one until then.
    var holdsUntil: Instant
    /// What peers ask for, whose backups wait, and until when.
    var ofPeers = LogIndex.zero
    var ofPeersUntil = Instant(nanoseconds: 0)
    /// When this node asked its leader last.
    var askedAt: Instant?
    /// Where the last check stands that this leader proposed: none goes out beside it.
    var proposedAt = LogIndex.zero
    /// When that was.
    var markedAt: Instant?
    /// The mark of which operators were told that no majority agrees.
    var disputed = EntryIndex(0)
}

extension ReplicaNode {
    /// The newest digest of this node's state that others can compare.
    @inline(__always)
    var newestMark: DigestMark? { isRebuilding ? nil : machine.digest.marks.last }

    /// Every so often the leader has the replicas compare what their states have come to.
    mutating func checkDigests(at now: Instant) {
        handOverInQuarantine(at: now)
        guard let interval = configuration.digestInterval, nextDigestAt <= now else { return }
        nextDigestAt = now.advanced(by: interval)
        let wanted = wantedComparison(at: now)
        let isWanted = wanted > .zero
        // A hand-over that fails has dropped what was to be proposed before it.
        let proposed = comparison.proposedAt
        let isUnderWay =
            proposed > appliedIndex && (proposed <= raft.lastIndex || !proposer.forwarded.isEmpty)
        // Under overload the check waits for the next batch: a follower may need it for its snapshot.
        guard raft.proposalRefusal == nil || raft.proposalRefusal == .overloaded, !isUnderWay,
            machine.digest.isCheckDue || isWanted,
            isTimeKnown
        else { return }
        let agreed = majorityMark
        let newest = machine.digest.marks.last?.index ?? EntryIndex(0)
        // Each node says what it has at its newest mark only, with its next ping: where marks follow each other faster
        // than that, no majority would ever speak of the same one.
        let isOld =
            comparison.markedAt.map { $0.advanced(by: configuration.pingInterval * 4) <= now }
            ?? true
        let isMarkDue =
            newest.number < wanted.number
            || machine.digest.isMarkDue && (isOld || allHaveNewestMark)
        if agreed == nil, isDisputed(at: now), comparison.disputed != newest {
            comparison.disputed = newest
            output.notices.append(.digest(.noMajority(index: newest)))
        }
        // What is marked is compared once the others have said what they have there.
        guard agreed != nil || isMarkDue else { return }
        proposer.propose(.checkDigest(agreed))
        comparison.proposedAt = raft.lastIndex.next
        comparison.markedAt = now
        counters.digestChecks += 1
    }

    /// The newest entry as of which somebody waits for a comparison; zero if nobody does.
    private func wantedComparison(at now: Instant) -> LogIndex {
        var wanted = backupComparison ?? .zero
        if isComparisonWanted(at: now) { wanted = max(wanted, comparison.index) }
        if comparison.ofPeersUntil > now { wanted = max(wanted, comparison.ofPeers) }
        return machine.digest.isCompared(EntryIndex(wanted.number)) ? .zero : wanted
    }

    /// Has the state compared as of an entry or a later one, soon: by this node if it leads, else by whoever does.
    mutating func wantComparison(of index: LogIndex, at now: Instant) {
        let pause = Duration.milliseconds(500)
        if raft.role == .leader {
            nextDigestAt = min(nextDigestAt, now.advanced(by: pause))
        } else if let leader = raft.leader, comparison.askedAt?.advanced(by: pause) ?? now <= now {
            comparison.askedAt = now
            output.send(.pull(.comparisonWanted(index)), to: leader)
        }
    }

    /// A peer asks that states be compared.
    mutating func comparisonAsked(_ index: LogIndex, at now: Instant) {
        guard configuration.digestInterval != nil, raft.role == .leader, index <= raft.commitIndex,
            !machine.digest.isCompared(EntryIndex(index.number))
        else { return }
        let isOver = comparison.ofPeersUntil <= now
        comparison.ofPeers = isOver ? index : max(comparison.ofPeers, index)
        comparison.ofPeersUntil = now.advanced(by: .seconds(10))
        wantComparison(of: index, at: now)
    }

    /// Whether the checkpoint at an entry may be handed on to a peer: once a majority has said that its states
    /// are the same as of that entry, or of a later one.
    ///
    /// What was changed behind a node's back and is not found yet must not spread: copied to one more node it
    /// would outvote those who are right. So it is compared, as soon as can be. Where nobody compares
    /// there is nothing to wait for; nor where the peer lacks the log without which no majority comes together,
    /// and nothing can be agreed before it has the checkpoint. That only the leader knows, whom the peer asks
    /// next: anybody else hands on nothing that was not compared.
    ///
    /// A checkpoint whose runs were merged since is only as right as the state was at that later entry, `mergedAt`.
    mutating func mayHandOn(
        _ entry: LogIndex,
        mergedAt: LogIndex,
        to peer: NodeID,
        at now: Instant
    ) -> Bool {
        let index = max(entry, mergedAt)
        guard configuration.digestInterval != nil,
            !machine.digest.isCompared(EntryIndex(index.number)),
            raft.role != .leader || canCompare(entry, for: peer, at: now)
        else { return true }
        if comparison.index != index {
            comparison.index = index
            comparison.holdsUntil = now.advanced(by: .seconds(30))
        }
        if comparison.wantedUntil <= now {
            comparison.wantedSince = now
            comparison.isTold = false
        }
        comparison.wantedUntil = now.advanced(by: .seconds(10))
        if !comparison.isTold, comparison.wantedSince.advanced(by: .seconds(10)) <= now {
            comparison.isTold = true
            output.notices.append(
                .digest(.unconfirmed(index: EntryIndex(index.number), peer: peer))
            )
        }
        nextDigestAt = min(nextDigestAt, now.advanced(by: .milliseconds(500)))
        return false
    }

    /// Whether the peer has the log, so that the cluster goes on without its state until enough others, who may
    /// be away, have agreed on a digest; or enough others can agree on one at once.
    ///
    /// Who builds its state anew, too, will not: it waits for the same checkpoint.
    private func canCompare(_ index: LogIndex, for peer: NodeID, at now: Instant) -> Bool {
        // Who was just elected has not heard yet how far the others are.
        guard leaderSince.advanced(by: PeerState.reachableWithin) <= now else { return true }
        var ready = 1
        var possible = 1
        var hasLog = false
        for progress in raft.progress where progress.isVoter {
            let state = peers[progress.node]
            // A leader that has just been elected knows nobody's log yet, but what they said of themselves.
            let reaches =
                progress.matchIndex >= index
                || state?.status.map { max($0.appliedIndex, $0.promised.index) >= index } ?? false
            if progress.node == peer {
                hasLog = reaches && progress.counts
                continue
            }
            let isThere = state?.isReachable(at: now) ?? false
            let condition = state?.status?.condition
            let isWithoutState =
                condition == .rebuilding || condition == .quarantined || isEmpty(state)
            let heard = max(state?.lastHeardAt ?? leaderSince, leaderSince)
            let isLost = heard.advanced(by: StateHealth.lostNodeTimeout) <= now
            if isThere ? !isWithoutState : !isLost { possible += 1 }
            // One that starts anew is back before long.
            let isAround =
                isThere
                || state?.lastHeardAt?.advanced(by: ReplicaNode.patienceWithStarts) ?? now > now
            // One whose log is being repaired can say so when it is whole.
            if isAround, progress.counts, condition?.serves == true, reaches { ready += 1 }
        }
        return (hasLog ? possible : ready) >= raft.membership.quorum
    }

    /// Whether a node came in empty, and waits for a state: it will say what it is given.
    private func isEmpty(_ peer: PeerState?) -> Bool {
        peer?.status?.condition == .repairing && peer?.marks.isEmpty == true
    }

    private static var patienceWithStarts: Duration { .seconds(10) }

    /// Somebody waits until the checkpoint can be handed on.
    func isComparisonWanted(at now: Instant) -> Bool {
        comparison.wantedUntil > now
            && !machine.digest.isCompared(EntryIndex(comparison.index.number))
    }

    /// A newer checkpoint, or a merge, would have to be compared again before it can be handed on; so it waits until this one
    /// is, but not for ever.
    func isCheckpointHeld(at now: Instant) -> Bool {
        min(comparison.wantedUntil, comparison.holdsUntil) > now
    }

    /// The newest digest that most nodes have.
    private var majorityMark: DigestMark? {
        let quorum = raft.membership.quorum
        var candidates = peers.all.flatMap(\.marks)
        candidates += machine.digest.marks
        candidates.sort { $0.index > $1.index }
        return candidates.first { candidate in
            if machine.digest.isCompared(candidate) { return false }
            var count = machine.digest.mark(at: candidate.index) == candidate ? 1 : 0
            for peer in peers.all where peer.isVoter && peer.marks.contains(candidate) {
                count += 1
            }
            return count >= quorum
        }
    }

    private var allHaveNewestMark: Bool {
        guard let newest = machine.digest.marks.last else { return false }
        return peers.all.allSatisfy {
            !$0.isVoter || $0.marks.contains { $0.index == newest.index }
        }
    }

    /// Whether no digest of the newest mark comes to a majority, whatever those say who are there and have not spoken.
    private func isDisputed(at now: Instant) -> Bool {
        guard let newest = machine.digest.marks.last else { return false }
        var votes = [newest.digest: 1]
        var silent = 0
        for peer in peers.all where peer.isVoter && peer.status?.condition != .quarantined {
            let heard = peer.lastHeardAt ?? leaderSince
            if let mark = peer.marks.last(where: { $0.index == newest.index }) {
                votes[mark.digest, default: 0] += 1
            } else if peer.status?.condition != .rebuilding,
                !isEmpty(peer),
                heard.advanced(by: ReplicaNode.patienceWithStarts) > now
            {
                silent += 1
            }
        }
        let most = votes.values.max() ?? 0
        return votes.count > 1 && most + silent < raft.membership.quorum
    }
}
