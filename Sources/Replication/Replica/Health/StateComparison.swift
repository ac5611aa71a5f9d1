import Raft
import Verification

/// Decides when the replicas compare their state hashes, and withholds snapshots until they have.
///
/// A `checkDigest` entry makes each replica record its hash (a `DigestMark`), which it reports in
/// its pings. The next such entry carries the majority's hash, and quarantines those that differ.
///
/// It owns the schedule and the requests for a comparison. If the state has changed, the leader
/// proposes a check every `digestInterval`; sooner while a snapshot or a backup waits for one.
struct StateComparison {
    private static let soon = Duration.milliseconds(500)
    /// A request lapses unless it is repeated within this time.
    private static let requestLifetime = Duration.seconds(10)

    private let interval: Duration?
    private let pingInterval: Duration
    private var nextCheckAt: Instant
    /// The leader's last proposal; only one is in flight at a time.
    private var proposedIndex = LogIndex.zero
    private var proposedAt: Instant?
    /// The last hash for which operators were told that no majority agrees.
    private var reportedDispute = EntryIndex(0)

    /// The comparison that a peer's snapshot waits for.
    private var snapshot: (index: LogIndex, since: Instant, until: Instant)
    /// It has waited so long that operators were told.
    private(set) var isSnapshotOverdue = false
    private var checkpointFrozenUntil: Instant
    /// The comparison that followers' backups wait for.
    private var followers = (index: LogIndex.zero, until: Instant(nanoseconds: 0))
    private var askedLeaderAt: Instant?
    /// Forces passing by address; see `RaftNode.place`.
    private let place: (any Sendable)? = nil

    init(_ configuration: ReplicaConfiguration, at now: Instant) {
        interval = configuration.digestInterval
        pingInterval = configuration.pingInterval
        nextCheckAt = now.advanced(by: interval ?? .zero)
        snapshot = (.zero, now, now)
        checkpointFrozenUntil = now
    }

    // MARK: Proposing

    mutating func roleChanged() { proposedIndex = .zero }

    /// Advances the timer; returns whether this node may propose a check now.
    mutating func tick(
        _ raft: borrowing RaftNode,
        applied: LogIndex,
        hasQueuedProposals: Bool,
        at now: Instant
    ) -> Bool {
        guard let interval, nextCheckAt <= now else { return false }
        nextCheckAt = now.advanced(by: interval)
        // A failed leadership transfer drops the queued proposals.
        if proposedIndex > applied, proposedIndex <= raft.lastIndex || hasQueuedProposals {
            return false
        }
        // Under overload the check waits for the next batch: a follower may need it for its snapshot.
        return raft.proposalRefusal == nil || raft.proposalRefusal == .overloaded
    }

    /// The check to propose at `index`, if any; `backups` is the entry that local backups wait for.
    mutating func proposal(
        index: LogIndex,
        backups: LogIndex,
        _ tally: HashTally,
        into output: inout ReplicaOutput
    ) -> Command? {
        let (digest, now) = (tally.own, tally.now)
        var wanted = backups
        if snapshot.until > now { wanted = max(wanted, snapshot.index) }
        if followers.until > now { wanted = max(wanted, followers.index) }
        if digest.isCompared(wanted) { wanted = .zero }
        guard digest.isCheckDue || wanted > .zero else { return nil }
        let agreed = tally.majorityHash
        let newest = digest.marks.last?.index ?? EntryIndex(0)
        if agreed == nil, tally.isDisputed, reportedDispute != newest {
            reportedDispute = newest
            output.notices.append(.digest(.noMajority(index: newest)))
        }
        // A ping has only the newest hash, so with faster checks no majority would report the same one.
        let hadTimeToReport = proposedAt?.advanced(by: pingInterval * 4) ?? now <= now
        let needsNewHash =
            newest.number < wanted.number
            || digest.isMarkDue && (hadTimeToReport || tally.haveAllReported)
        guard agreed != nil || needsNewHash else { return nil }
        (proposedIndex, proposedAt) = (index, now)
        return .checkDigest(agreed)
    }

    // MARK: Backups

    /// Asks the leader, which may be this node, for a comparison as of `index` or later.
    mutating func request(
        _ index: LogIndex,
        _ raft: borrowing RaftNode,
        at now: Instant,
        into output: inout ReplicaOutput
    ) {
        if raft.role == .leader {
            checkSoon(at: now)
        } else if let leader = raft.leader, askedLeaderAt?.advanced(by: Self.soon) ?? now <= now {
            askedLeaderAt = now
            output.send(.pull(.comparisonWanted(index)), to: leader)
        }
    }

    /// Takes a follower's `request`.
    mutating func receiveRequest(
        _ index: LogIndex,
        _ raft: borrowing RaftNode,
        _ digest: StateDigest,
        at now: Instant
    ) {
        guard interval != nil, raft.role == .leader, index <= raft.commitIndex,
            !digest.isCompared(index)
        else { return }
        followers.index = followers.until <= now ? index : max(followers.index, index)
        followers.until = now.advanced(by: Self.requestLifetime)
        checkSoon(at: now)
    }

    private mutating func checkSoon(at now: Instant) {
        nextCheckAt = min(nextCheckAt, now.advanced(by: Self.soon))
    }

    // MARK: Snapshots

    /// Returns whether the checkpoint at `entry` may be sent; if not, requests its comparison.
    ///
    /// An unnoticed divergence must not spread, since one more copy could outvote the correct
    /// nodes. The exception is a peer without which no comparison is possible, and only the leader
    /// can tell that. A compacted checkpoint is only as correct as the state at `compactedAt`.
    mutating func requestSnapshot(
        _ entry: LogIndex,
        compactedAt: LogIndex,
        for peer: NodeID,
        _ raft: borrowing RaftNode,
        _ tally: HashTally,
        into output: inout ReplicaOutput
    ) -> Bool {
        let (index, now) = (max(entry, compactedAt), tally.now)
        guard interval != nil, !tally.own.isCompared(index),
            raft.role != .leader || tally.canAgree(on: entry, without: peer, raft)
        else { return true }
        if snapshot.index != index { checkpointFrozenUntil = now.advanced(by: .seconds(30)) }
        if snapshot.until <= now { (snapshot.since, isSnapshotOverdue) = (now, false) }
        (snapshot.index, snapshot.until) = (index, now.advanced(by: Self.requestLifetime))
        if !isSnapshotOverdue, snapshot.since.advanced(by: .seconds(10)) <= now {
            isSnapshotOverdue = true
            output.notify(.digest(.unconfirmed(index: EntryIndex(index.number), peer: peer)))
        }
        checkSoon(at: now)
        return false
    }

    /// Whether checkpoints and compactions should wait: each would need another comparison.
    func freezesCheckpoint(at now: Instant) -> Bool {
        min(snapshot.until, checkpointFrozenUntil) > now
    }

    /// The snapshot's files are pinned, so newer checkpoints no longer delay it.
    mutating func snapshotStarted(at now: Instant) { checkpointFrozenUntil = now }
}

extension StateDigest {
    func isCompared(_ index: LogIndex) -> Bool { isCompared(EntryIndex(index.number)) }
}
