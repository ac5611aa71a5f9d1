internal import Raft
internal import Verification

/// Tracks who wants this node's feature level activated, and what has been done about it.
struct Activation {
    private struct Waiter {
        var context: UInt64
        var since: Instant
        var deadline: Instant
    }

    private static let retryInterval = Duration.milliseconds(100)

    /// This process helped to form its cluster, and has seen no older release in it.
    private(set) var isFounder: Bool
    private var waiters: [Waiter] = []
    private var isRequestedByPeer = false
    private var proposedInTerm = Term.zero
    private var nextRequestAt = Instant(nanoseconds: 0)
    private var reportedLevel: FeatureLevel?

    init(isFounder: Bool) { self.isFounder = isFounder }

    /// The cluster is not new, or it has older releases: only an operator may end the chance to roll back.
    mutating func leaveToOperator() { isFounder = false }

    mutating func wait(context: UInt64, since: Instant, until deadline: Instant) {
        waiters.append(Waiter(context: context, since: since, deadline: deadline))
    }

    mutating func peerRequested() { isRequestedByPeer = true }

    /// Whether anybody wants the activation now.
    ///
    /// A peer's request counts once, so a refused one cannot act later.
    mutating func takeDemand() -> Bool {
        defer { isRequestedByPeer = false }
        return isFounder || isRequestedByPeer || !waiters.isEmpty
    }

    /// Whether the leader has still to append the entry in its term.
    mutating func shouldPropose(in term: Term) -> Bool {
        defer { proposedInTerm = term }
        return proposedInTerm < term
    }

    mutating func shouldAskLeader(at now: Instant) -> Bool {
        guard nextRequestAt <= now else { return false }
        nextRequestAt = now.advanced(by: Activation.retryInterval)
        return true
    }

    /// Whether an unsupported level has not been reported yet.
    mutating func shouldReport(unsupported level: FeatureLevel) -> Bool {
        defer { reportedLevel = level }
        return reportedLevel != level
    }

    /// Answers the operators who wait: all if the level is active, else those whose time is over.
    mutating func complete(isActive: Bool, at now: Instant, into output: inout ReplicaOutput) {
        guard !waiters.isEmpty else { return }
        for waiter in waiters where isActive || waiter.deadline <= now {
            output.completions.append(
                Completion(
                    context: waiter.context,
                    submittedAt: waiter.since,
                    result: isActive ? .applied(.noted) : .timedOut
                )
            )
        }
        waiters.removeAll { isActive || $0.deadline <= now }
    }
}
