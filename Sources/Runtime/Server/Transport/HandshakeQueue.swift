package import Raft

/// The clients whose TLS handshake waits for processor time.
///
/// They are served in order until one gives up. The older ones are then about to do so too, so for each lost
/// client the newest goes next. That needs no guess at the clients' patience.
package struct HandshakeQueue {
    /// A shorter burst, such as the reconnections after a failover, is served in full.
    private static let maxBurst = Duration.seconds(2)
    private static let longWait = Duration.milliseconds(500)
    /// If so few wait long, the process is starved, and refusing work would free no time.
    private static let minBacklog = 64

    private var waiting: ArraySlice<(connection: UInt64, since: Instant)> = []
    private var behindSince = Instant(nanoseconds: 0)
    private var newestTurns = 0

    package init() {}

    package var isEmpty: Bool { waiting.isEmpty }

    /// New attempts should be refused.
    package func isLong(at now: Instant) -> Bool {
        guard let oldest = waiting.first, waiting.count >= Self.minBacklog || newestTurns > 0 else {
            return false
        }
        return behindSince.advanced(by: Self.maxBurst) <= now
            && oldest.since.advanced(by: Self.longWait) <= now
    }

    package mutating func add(_ connection: UInt64, at now: Instant) {
        if waiting.isEmpty {
            behindSince = now
            newestTurns = 0
        }
        waiting.append((connection, now))
    }

    /// The client to serve; `isGone` also closes the connection of one that has left.
    package mutating func next(isGone: (UInt64) -> Bool) -> UInt64? {
        while let oldest = waiting.first, isGone(oldest.connection) {
            waiting.removeFirst()
            newestTurns += 1
        }
        guard newestTurns > 0 else { return waiting.popFirst()?.connection }
        newestTurns -= 1
        while let newest = waiting.popLast() {
            if !isGone(newest.connection) { return newest.connection }
        }
        return nil
    }
}
