package import Raft

/// Whether this node reaches one carrier, webhook receiver or checker, and when to probe it.
///
/// A failed request, here or at a peer, only starts a few rounds of probes. Any answer ends them. The service is
/// unreachable once all have failed or stayed unanswered, and is then probed every 2 s until it answers.
package struct Reachability: Sendable {
    package enum Event: Sendable { case answered, requestFailed, maybeLimited, probeFailed }

    /// A late answer still counts, so that a slow service is not unreachable for ever.
    package static let probeTimeout = Duration.seconds(10)
    /// A service that fails half of all requests fails these 17 once in 131,072 times.
    private static let rounds = [1, 4, 12]

    /// How long the last round may stay unanswered.
    package var maxWait = Duration.milliseconds(2500)
    package private(set) var isUnreachable = false
    private var (round, failedProbes, seenFailures) = (0, 0, 0)
    private var interval = Duration.milliseconds(200)
    private var nextProbeAt: Instant?

    package init() {}

    /// Something has failed, and the probes have no result yet.
    package var isSuspect: Bool { nextProbeAt != nil && !isUnreachable }

    package mutating func record(_ event: Event, at now: Instant) {
        switch event {
        case .answered: (isUnreachable, round, failedProbes, nextProbeAt) = (false, 0, 0, nil)
        case .requestFailed, .maybeLimited:
            // A busy service answers another request meanwhile. Quick rounds would all meet one rate limit.
            interval = .milliseconds(event == .maybeLimited ? 1200 : 200)
            nextProbeAt = nextProbeAt ?? now.advanced(by: interval)
        case .probeFailed:
            if round > 0 { failedProbes += 1 }
            if failedProbes >= Self.rounds.reduce(0, +) { isUnreachable = true }
        }
    }

    /// Returns how many probes to send; `failures` is the cluster's sum of unreachable services of this kind.
    package mutating func takeProbes(failures: Int, at now: Instant) -> Int {
        // A peer's finding differs from this node's, so test again.
        if isUnreachable ? failures < seenFailures : failures > seenFailures {
            if !isSuspect { round = 0 }
            if round < Self.rounds.count { (nextProbeAt, interval) = (now, .milliseconds(200)) }
        }
        seenFailures = failures
        guard let due = nextProbeAt, due <= now else { return 0 }
        guard round < Self.rounds.count else {
            (isUnreachable, nextProbeAt) = (true, now.advanced(by: .seconds(2)))
            return 1
        }
        round += 1
        nextProbeAt = now.advanced(by: round < Self.rounds.count ? interval : maxWait)
        return Self.rounds[round - 1]
    }
}
