import Raft

/// Says when an unreachable service that still accepts connections gets real requests again.
///
/// It may fail only `HEAD`, and no probe can tell that from a proxy without a route. The wait is as long as real requests
/// have been failing, from 30 s to 10 min, so that a lasting fault meets few of them.
struct ProbeLapse {
    private static let second: UInt64 = 1_000_000_000

    private var doProbesConnect = false
    private var failures: (first: Instant, last: Instant)?
    private var waitingSince: Instant?

    mutating func probeEnded(_ result: OutboundResult) {
        doProbesConnect =
            if case .failed(let failure) = result { failure.mayHaveBeenSent } else { true }
    }

    mutating func requestFailed(at now: Instant) {
        (failures, waitingSince) = ((failures?.first ?? now, now), nil)
    }

    mutating func isDue(isUnreachable: Bool, at now: Instant) -> Bool {
        waitingSince = isUnreachable && doProbesConnect ? waitingSince ?? now : nil
        guard let waitingSince else { return false }
        let failing = failures.map { $0.last.nanoseconds(since: $0.first) } ?? 0
        return now.nanoseconds(since: waitingSince)
            >= min(max(failing, 30 * Self.second), 600 * Self.second)
    }
}
