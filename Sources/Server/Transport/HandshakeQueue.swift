package import Raft

/// Estimates how long a new client would wait for its TLS handshake.
///
/// Handshakes cost ten times as much as requests. If clients give up before their turn, all of that work is wasted,
/// and no call completes.
package struct HandshakeQueue {
    /// A shorter burst, such as the reconnections after a failover, is served in full.
    private static let maxBurst = Duration.seconds(2)
    /// A longer iteration means that the process was stopped.
    private static let maxIteration = Duration.milliseconds(250)

    /// If so few wait long, the process is starved, and refusing them would free no time.
    private static let minBacklog = 64

    private var unfinished: Set<UInt64> = []
    /// Since the last iteration that had time for all handshakes.
    private var backlog = (time: Duration.zero, finished: 0)
    private var hasPostponed = false
    private var iterationAt = Instant(nanoseconds: 0)

    package init() {}

    /// New attempts should be refused.
    package var isLong: Bool { wait > .milliseconds(500) }
    /// New connections should be closed.
    package var isFull: Bool { wait > .seconds(2) }

    private var wait: Duration {
        backlog.time < Self.maxBurst || unfinished.count < Self.minBacklog
            ? .zero : backlog.time * unfinished.count / max(1, backlog.finished)
    }

    package mutating func beginIteration(at now: Instant) {
        let elapsed = min(.nanoseconds(now.nanoseconds(since: iterationAt)), Self.maxIteration)
        backlog = hasPostponed ? (backlog.time + elapsed, backlog.finished) : (.zero, 0)
        (hasPostponed, iterationAt) = (false, now)
    }

    package mutating func add(_ connection: UInt64) { unfinished.insert(connection) }

    /// Call it when a handshake has finished, or its connection closes.
    package mutating func remove(_ connection: UInt64) {
        if unfinished.remove(connection) != nil { backlog.finished += 1 }
    }

    /// This iteration has no time for a connection that is ready.
    package mutating func postpone(_ connection: UInt64) {
        hasPostponed = hasPostponed || unfinished.contains(connection)
    }
}
