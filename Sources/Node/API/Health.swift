package import HTTP
package import Raft
package import Replica
import Requests

/// The phases of a graceful stop.
package enum Shutdown {
    case notRequested
    /// Health checks fail, so that load balancers turn away, but requests are still served.
    case draining(until: Instant)
    /// The port is closed; the node transfers leadership and answers what waits.
    case stopping(by: Instant)

    package var isRequested: Bool { if case .notRequested = self { false } else { true } }
    package var deadline: Instant? { if case .stopping(let time) = self { time } else { nil } }
}

/// What `/readyz` and `/routez` say at one moment.
package struct Health {
    let shutdown: Shutdown
    let clocks: Clocks
    /// This node cannot connect to a checker, and another one can.
    package let lacksChecker: Bool

    /// Why no request should be sent here, with or without a quorum.
    private func outOfService(_ replica: borrowing ReplicaNode) -> Problem? {
        if shutdown.isRequested { return .stopping(retryAfter: 1) }
        switch replica.condition {
        case .quarantined, .rebuilding: return .quarantined(isRebuilding: replica.isRebuilding)
        case .excluded, .forming, .healthy, .damaged, .repairing:
            return Problem(admissionOf: replica)
        }
    }

    /// 200 while the node can answer repeats and queue status callbacks, which needs no quorum.
    package func routability(_ replica: borrowing ReplicaNode) -> Response {
        if let problem = outOfService(replica) { return problem.response }
        if replica.isBelowFloor { return Problem(.belowFloor, replica).response }
        if replica.isDiskStalled { return Problem.diskStalled(retryAfter: 2).response }
        // A full disk does not count: all nodes may be full, and they still answer repeats.
        if replica.lag(at: clocks.now) == .behind, replica.clusterRoom(at: clocks.now) != .none {
            return Problem.behind(retryAfter: 2, leader: replica.raft.leader?.number).response
        }
        return .plain("serving\n")
    }

    package func readiness(_ replica: borrowing ReplicaNode) -> Response {
        if let problem = outOfService(replica) { return problem.response }
        let depth = replica.intakeDepth(wall: clocks.wall)
        // Balancers match the second line, so its words must stay.
        let notes =
            (depth.records > 0 ? depth.words + "\n" : "")
            + (lacksChecker ? "cannot reach a checker\n" : "")
        guard replica.canCommit else {
            var problem = Problem.noQuorum(retryAfter: 1, leader: replica.raft.leader?.number)
            problem.detail = "no majority of the nodes can be reached"
            if depth.records > 0 { problem.detail += "; \(depth.words)" }
            return problem.response
        }
        if replica.isActivating(at: clocks.now) {
            return Problem.notAdmitted("the new cluster is activating its feature level").response
        }
        if replica.isBelowFloor { return Problem(.belowFloor, replica).response }
        if replica.awaitsNewFeedOrigin {
            return Problem.notAdmitted("the restored cluster is drawing its feed origin").response
        }
        // It says what it knows, but may not learn what the others decide.
        if replica.isDiskStalled { return Problem.diskStalled(retryAfter: 2).response }
        let room = replica.clusterRoom(at: clocks.now)
        // A node that repairs its log does not vote yet, so stopping another one could cost the majority.
        let isCaughtUp = replica.lag(at: clocks.now) == .caughtUp && replica.raft.role != .repairing
        if room != .none, !isCaughtUp {
            return Problem.behind(retryAfter: 2, leader: replica.raft.leader?.number).response
        }
        switch room {
        case .none: return Problem(.diskFull, replica).response
        case .reserve:
            return .plain("ready, but there is no room for new attempts\n" + notes)
        case .enough: break
        }
        return .plain(
            (replica.diskRoom == .enough ? "ready\n" : "ready, but this node's disk is full\n")
                + notes
        )
    }
}

extension IntakeDepth {
    fileprivate var words: String {
        "\(records) \(records == 1 ? "callback" : "callbacks") of \(bytes) bytes in the intake, the oldest for \(oldestMilliseconds / 1000) s"
    }
}
