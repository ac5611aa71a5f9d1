package import Raft
package import Replica

/// Whether this node can connect to one carrier, webhook receiver or checker, and when to probe it.
///
/// A probe only connects, so it can ring no phone. Nothing is probed until a request has failed somewhere.
package struct Reachability: Sendable {
    package enum Event: Sendable {
        /// Through the proxy and the TLS handshake, if there are any.
        case connected
        case notConnected
        /// With any status.
        case answered
        case notAnswered
    }

    package static let probeTimeout = Duration.seconds(3)
    private static let probeInterval = Duration.seconds(2)
    private static let maxUnanswered = 3
    private static let silenceMemory = Duration.seconds(300)

    /// A local forwarder accepts connections whether or not it gets out, so no probe can judge it.
    private let isForwarded: Bool
    package private(set) var isUnreachable = false
    private var unanswered = 0
    private var silentUntil = Instant(nanoseconds: 0)
    private var nextProbeAt = Instant.distantFuture
    private var seenFailures = 0

    package init(isForwarded: Bool = false) { self.isForwarded = isForwarded }

    package mutating func record(_ event: Event, at now: Instant) {
        switch event {
        case .connected: (isUnreachable, nextProbeAt) = (false, .distantFuture)
        case .notConnected:
            isUnreachable = true
            nextProbeAt = min(nextProbeAt, now.advanced(by: Self.probeInterval))
        case .answered: (unanswered, silentUntil) = (0, now)
        case .notAnswered:
            // A reused connection hides that the route is gone.
            guard isForwarded else { return nextProbeAt = now }
            unanswered += 1
            if unanswered >= Self.maxUnanswered {
                (unanswered, silentUntil) = (0, now.advanced(by: Self.silenceMemory))
            }
        }
    }

    /// `failures` is the cluster's sum for this kind of service; each change makes every node test its own route.
    package mutating func takeProbe(failures: Int, at now: Instant) -> Bool {
        defer { seenFailures = failures }
        guard nextProbeAt <= now || failures > 0 && failures != seenFailures else { return false }
        nextProbeAt = isUnreachable ? now.advanced(by: Self.probeInterval) : .distantFuture
        return true
    }

    /// Silence is weak evidence, so it counts only if no service works.
    package static func count(_ all: [Reachability], at now: Instant) -> LeaderPreference.Services {
        let noneWorks = all.allSatisfy { $0.isUnreachable || now < $0.silentUntil }
        return .init(reached: noneWorks ? 0 : all.count { !$0.isUnreachable }, of: all.count)
    }
}
