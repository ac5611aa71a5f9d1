import Raft

/// Says when an unreachable service that still accepts connections gets real requests again.
///
/// It may fail only `HEAD`, and no probe can tell that from a proxy without a route. So it is tried as soon as a peer
/// recovers from an outage that all nodes shared. A checker, for which callers are sent away, is also tried after as long
/// as it has failed here alone, from 30 s to 10 min.
struct ProbeLapse {
    private static let second: UInt64 = 1_000_000_000

    private var doProbesConnect = false
    private var wasShared = false
    private var failingAloneSince: Instant?
    private var retryAt: Instant?

    mutating func probeEnded(_ result: OutboundResult) {
        doProbesConnect =
            if case .failed(let failure) = result { failure.mayHaveBeenSent } else { true }
    }

    /// Call it while the service is unreachable.
    mutating func takeRetry(peerReachesMore: Bool, isChecker: Bool, at now: Instant) -> Bool {
        guard peerReachesMore else {
            (wasShared, failingAloneSince, retryAt) = (true, nil, nil)
            return false
        }
        let since = failingAloneSince ?? now
        let wait = min(max(now.nanoseconds(since: since), 30 * Self.second), 600 * Self.second)
        let due = retryAt ?? now.advanced(nanoseconds: wait)
        (failingAloneSince, retryAt) = (since, due)
        guard doProbesConnect, wasShared || isChecker && due <= now else { return false }
        (wasShared, retryAt) = (false, nil)
        return true
    }
}
