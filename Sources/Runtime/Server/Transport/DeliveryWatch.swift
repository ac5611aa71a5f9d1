package import Raft

/// Tells from a peer's reports that nothing arrives over the connection to it.
///
/// TCP cannot tell, because a proxy acknowledges what it can no longer pass on.
package struct DeliveryWatch {
    /// Six pings, and longer than the peer waits before it renews the opposite connection.
    private static let patience = Duration.seconds(3)
    /// The peer hears only whole messages, so a large one gets the time that it takes at this rate.
    private static let minBytesPerSecond = 32 * 1024

    private let upSince: Instant
    private var largestBytes = 0
    private var largeSentAt: Instant

    package init(upSince now: Instant) {
        upSince = now
        largeSentAt = now
    }

    package mutating func sent(bytes: Int, at now: Instant) {
        guard bytes >= Self.minBytesPerSecond else { return }
        largestBytes = max(largestBytes, bytes)
        largeSentAt = now
    }

    package mutating func answered(pingSentAt: Instant) {
        if largeSentAt < pingSentAt { largestBytes = 0 }
    }

    /// `silence` is how long the peer says that it has not heard this node.
    package func isLost(silence: Duration, at now: Instant) -> Bool {
        let limit = Self.patience + .seconds(largestBytes / Self.minBytesPerSecond)
        return silence >= limit && upSince.advanced(by: limit) <= now
    }
}
