import Raft

/// How a node's state compares with what its cluster has committed.
package enum ReplicationLag: Hashable, Sendable {
    case caughtUp
    /// It hears no leader, or has only just found one.
    case unknown
    case behind
}

/// How far this node has followed what its leader committed.
///
/// A request that was handed on is finished when its entry is applied here. A node that applies nothing for a while (no
/// room, a disk that hangs, a checkpoint on its way) would take it for lost, and the leader, which forgets a request once
/// it is applied there, would append each copy. So what was handed on is sent again only once all that the leader had
/// committed at a later time is applied here.
struct Learning {
    /// Covers the pause between two pings, and the time to apply a burst of entries.
    private static let allowedLag = Duration.seconds(3)
    /// More than arrive within the allowed lag.
    private static let maxAnswers = 64

    private var followsSince = Instant(nanoseconds: 0)
    /// When the leader was asked, and what it had committed then, which is not applied here yet.
    private var answers: [(askedAt: Instant, commit: LogIndex)] = []
    /// All that the leader had committed then is applied here.
    private(set) var through = Instant(nanoseconds: 0)

    /// The leader answers a question of that time.
    mutating func leaderHad(committed index: LogIndex, askedAt: Instant) {
        // The latest alone would never be reached while entries keep coming.
        if answers.count < Self.maxAnswers { answers.append((askedAt, index)) }
    }

    mutating func applied(through index: LogIndex) {
        while let answer = answers.first, answer.commit <= index {
            through = max(through, answer.askedAt)
            answers.removeFirst()
        }
    }

    mutating func leaderChanged(at now: Instant) { followsSince = now }

    /// Only an answer to this node's own ping proves that it has caught up: other messages may have queued for long.
    func lag(behind leader: PeerState?, applied: LogIndex, at now: Instant) -> ReplicationLag {
        let limit = Self.allowedLag.nanosecondCount + 2 * (leader?.meter.least ?? 0)
        if through.nanoseconds > 0, now.nanoseconds(since: through) < limit { return .caughtUp }
        guard let leader, leader.isReachable(at: now) else { return .unknown }
        let lacksEntries = leader.status?.commitIndex ?? .zero > applied
        return lacksEntries || now.nanoseconds(since: followsSince) >= limit ? .behind : .unknown
    }
}
