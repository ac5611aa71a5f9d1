import API
import Raft
import Replica

/// The one membership change that this node is carrying out, and what the loop has seen of the membership.
struct MemberOperations {
    struct Operation {
        let change: MemberChange
        var deadline: Instant
        /// The commit index when it was asked for.
        let caughtUpAt: LogIndex
        /// The requests that wait for it; it goes on without them.
        var exchanges: [Exchange]
        /// The probe, transfer or stop that has been started; each is tried once.
        fileprivate var started: MemberChangeStep?
        fileprivate(set) var probe: Result<PeerIdentity, PeerTransport.ProbeFailure>?
    }

    private(set) var current: Operation?
    private var followedVersion: UInt64?
    private var hasWarned = false
    /// This node stops for good.
    var isLeaving = false

    /// - Returns: false if another change is in progress.
    mutating func begin(
        _ change: MemberChange,
        for exchange: Exchange,
        caughtUpAt: LogIndex,
        until deadline: Instant
    ) -> Bool {
        var operation =
            current
            ?? Operation(change: change, deadline: deadline, caughtUpAt: caughtUpAt, exchanges: [])
        guard operation.change == change else { return false }
        operation.exchanges.append(exchange)
        // The request to stop may have been lost.
        if operation.started == .needsStop { operation.started = nil }
        current = operation
        return true
    }

    mutating func extend(until deadline: Instant) { current?.deadline = deadline }

    /// Whether a step has still to be started.
    mutating func start(_ step: MemberChangeStep) -> Bool {
        defer { current?.started = step }
        return current?.started != step
    }

    mutating func probeEnded(_ result: Result<PeerIdentity, PeerTransport.ProbeFailure>) {
        if case .needsProbe = current?.started { current?.probe = result }
    }

    /// - Returns: the requests to answer.
    mutating func finish() -> [Exchange] { current.take()?.exchanges ?? [] }

    /// True once.
    mutating func takeWarning() -> Bool {
        defer { hasWarned = true }
        return !hasWarned
    }

    /// Whether the membership has changed since the last call.
    mutating func takeChange(to version: UInt64) -> Bool {
        defer { followedVersion = version }
        return followedVersion != version
    }
}
