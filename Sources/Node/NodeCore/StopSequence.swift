import API
import Configuration
import Raft
import Replica
import Telemetry
import Verification

/// A graceful stop: the node drains, closes its port, transfers leadership, and exits once nothing waits for it.
struct StopSequence {
    enum Action {
        case drain
        case closePort
        case exit
    }

    private(set) var phase = Shutdown.notRequested
    private let timers: NodeConfiguration.Timers
    private let log: Log
    private var isTransferring = false
    /// This node stops for good.
    private var isLeaving = false

    init(_ timers: NodeConfiguration.Timers, _ log: Log) {
        self.timers = timers
        self.log = log
    }

    mutating func begin(at now: Instant) -> Action {
        phase = .draining(until: now.advanced(by: timers.drain))
        return .drain
    }

    /// This node is about to be removed from the cluster, or has been.
    mutating func noteRemoval(_ replica: borrowing ReplicaNode, wall: WallTime) {
        guard !isLeaving else { return }
        isLeaving = true
        log.warning(
            "node",
            replica.isRemoved
                ? "this node was removed from the cluster; stopping"
                : "the leader is removing this node from the cluster; stopping",
            ["queued_callbacks": .number(Int64(replica.intakeDepth(wall: wall).records))]
        )
    }

    mutating func transferEnded() { isTransferring = false }

    /// `awaitsServices` says that a dial or a check has no committed result yet.
    mutating func advance(
        hasClients: Bool,
        awaitsServices: Bool,
        _ replica: inout ReplicaNode,
        at now: Instant
    ) -> Action? {
        switch phase {
        case .notRequested: return nil
        case .draining(let end): return end <= now ? closePort(&replica, at: now) : nil
        case .stopping(let deadline):
            let hasRequests = hasClients || replica.pendingRequests > 0
            let willCommit = replica.canCommit && (awaitsServices || replica.hasUnreportedRepeats)
            let isDrained = !isTransferring && !hasRequests && !willCommit
            return isDrained || deadline <= now ? exit(isDrained: isDrained, &replica) : nil
        }
    }

    private mutating func closePort(_ replica: inout ReplicaNode, at now: Instant) -> Action {
        phase = .stopping(by: now.advanced(by: timers.shutdown))
        // Whoever waits is told before the end, whatever has come of it.
        replica.endHolds(by: now.advanced(by: timers.shutdown * 4 / 5))
        replica.reportRepeats(at: now)
        if replica.raft.isTransferring {
            isTransferring = true
        } else if replica.raft.role == .leader, replica.raft.membership.voters.count > 1 {
            if let refusal = replica.transferLeadership(to: nil, at: now) {
                log.warning("raft", "leadership transfer refused", ["reason": .text("\(refusal)")])
            } else {
                isTransferring = true
            }
        }
        return .closePort
    }

    private func exit(isDrained: Bool, _ replica: inout ReplicaNode) -> Action? {
        if isLeaving {
            replica.finishServing()
            guard replica.isRemoved else { return nil }
        }
        log.info(
            "node",
            "stopped",
            ["drained": .flag(isDrained), "waiting": .number(Int64(replica.pendingRequests))]
        )
        return .exit
    }
}
