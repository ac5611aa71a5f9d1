import Raft

/// Decides when a leader gives way to a voter with a better `LeaderPreference`.
struct PreferenceWatch {
    /// Time for the peers' probes: if a service itself is down, they fail too, and nothing moves.
    private static let probingTime = Duration.milliseconds(4250)

    private(set) var own = LeaderPreference()
    private var outrankedSince: Instant?
    /// Proposals wait during a transfer, so neither a failed one nor a flaky service may cause many.
    private var backoff = MoveBackoff(first: .seconds(2), longest: .seconds(60))

    var isOutranked: Bool { outrankedSince != nil }

    /// Returns whether it has changed.
    mutating func adopt(_ preference: LeaderPreference) -> Bool {
        defer { own = preference }
        return own != preference
    }

    /// Followers observe too, so that one with a known fault hands over as soon as it is elected.
    mutating func observe(isOutranked: Bool, at now: Instant) {
        outrankedSince = isOutranked ? outrankedSince ?? now : nil
    }

    func isTransferDue(at now: Instant) -> Bool {
        guard let outrankedSince, backoff.allows(at: now) else { return false }
        return own.isStopping || own.isOptedOut
            || outrankedSince.advanced(by: Self.probingTime) <= now
    }

    mutating func transferred(at now: Instant) { backoff.moved(at: now) }
}
