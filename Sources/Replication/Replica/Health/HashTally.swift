import Raft
import Verification

/// Counts the state hashes that the voters have reported, for one decision of `StateComparison`.
///
/// The node makes one when a check is due or a peer asks for a snapshot. It owns no state.
struct HashTally {
    /// A silent peer may be restarting for this long.
    private static let restartTime = Duration.seconds(10)

    let own: StateDigest
    let peers: PeerSet
    let quorum: Int
    let leaderSince: Instant
    let now: Instant

    /// The newest hash that a majority has, and that the log has not confirmed yet.
    var majorityHash: DigestMark? {
        let candidates = (peers.all.flatMap(\.marks) + own.marks).sorted { $0.index > $1.index }
        return candidates.first { candidate in
            guard !own.isCompared(candidate) else { return false }
            let others = peers.all.count { $0.isVoter && $0.marks.contains(candidate) }
            return others + (own.mark(at: candidate.index) == candidate ? 1 : 0) >= quorum
        }
    }

    /// Whether every voter has reported its hash for the newest check.
    var haveAllReported: Bool {
        guard let newest = own.marks.last?.index else { return false }
        return peers.all.allSatisfy { !$0.isVoter || $0.marks.contains { $0.index == newest } }
    }

    /// Whether the newest check can have no majority, whatever the remaining live voters report.
    var isDisputed: Bool {
        guard let newest = own.marks.last else { return false }
        var votes = [newest.digest: 1]
        var outstanding = 0
        for peer in peers.all where peer.isVoter && peer.status?.condition != .quarantined {
            if let mark = peer.marks.last(where: { $0.index == newest.index }) {
                votes[mark.digest, default: 0] += 1
            } else if !awaitsSnapshot(peer),
                (peer.lastHeardAt ?? leaderSince).advanced(by: Self.restartTime) > now
            {
                outstanding += 1
            }
        }
        return votes.count > 1 && (votes.values.max() ?? 0) + outstanding < quorum
    }

    /// Whether the leader can expect a majority for a hash while `receiver` waits for its snapshot.
    ///
    /// If the receiver has the log, the cluster keeps committing and can wait for absent voters.
    /// Otherwise, enough voters must be ready now.
    func canAgree(on index: LogIndex, without receiver: NodeID, _ raft: borrowing RaftNode) -> Bool
    {
        // A new leader has not heard from its peers yet.
        guard leaderSince.advanced(by: PeerState.reachableWithin) <= now else { return true }
        var (ready, possible, receiverHasLog) = (1, 1, false)
        for progress in raft.progress where progress.isVoter {
            let peer = peers[progress.node]
            // After an election, a peer's own report can be ahead of its match index.
            let reported = peer?.status.map { max($0.appliedIndex, $0.promised.index) }
            let hasLog = progress.counts && max(progress.matchIndex, reported ?? .zero) >= index
            if progress.node == receiver {
                receiverHasLog = hasLog
                continue
            }
            let isReachable = peer?.isReachable(at: now) ?? false
            let hasState = !awaitsSnapshot(peer) && peer?.status?.condition != .quarantined
            let heard = max(peer?.lastHeardAt ?? leaderSince, leaderSince)
            let mayReturn = heard.advanced(by: StateHealth.lostNodeTimeout) > now
            if isReachable ? hasState : mayReturn { possible += 1 }
            let mayBeRestarting = peer?.lastHeardAt?.advanced(by: Self.restartTime) ?? now > now
            if isReachable || mayBeRestarting, hasLog, peer?.status?.condition.serves == true {
                ready += 1
            }
        }
        return (receiverHasLog ? possible : ready) >= quorum
    }

    /// Such a peer has no opinion: it will report the hash of whatever it is sent.
    private func awaitsSnapshot(_ peer: PeerState?) -> Bool {
        peer?.status?.condition == .rebuilding
            || peer?.status?.condition == .repairing && peer?.marks.isEmpty == true
    }
}
