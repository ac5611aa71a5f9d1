import Raft
package import Replica
package import Requests
import Verification

/// Says why this node cannot answer now.
extension Problem {
    package init(_ reason: Unavailability, _ replica: borrowing ReplicaNode) {
        let leader = replica.raft.leader?.number
        let admission = Problem(admissionOf: replica)
        let exclusion = replica.condition == .excluded || replica.awaitsBootstrap ? admission : nil
        self =
            switch reason {
            case .undecided where replica.canCommit:
                admission ?? .undecidedInTime(retryAfter: 1, leader: leader)
            case .undecided: admission ?? .noQuorum(retryAfter: 2, leader: leader)
            case .notServing: exclusion ?? .quarantined(isRebuilding: replica.isRebuilding)
            case .decisionWithdrawn: .undecidedInTime(retryAfter: 1)
            case .noChecker: .noChecker
            case .belowFloor: admission ?? Problem(belowFloor: replica)
            case .overloaded: .overloaded(retryAfter: 1)
            case .recordUnread: .recordUnread(retryAfter: 1)
            case .stillReading: .stillReading
            case .diskStalled: .diskStalled(retryAfter: 2)
            case .diskFull:
                .diskFull(retryAfter: 5, leader: leader, isOwn: replica.diskRoom == .none)
            // An excluded node queues nothing, however much space it has.
            case .intakeFull: exclusion ?? .intakeFull(retryAfter: 5, leader: leader)
            case .memoryFull: .memoryFull(retryAfter: 5, leader: leader)
            }
    }

    /// Every log starts below the floor, so only a node that has caught up asks for the operator.
    private init(belowFloor replica: borrowing ReplicaNode) {
        let leader = replica.raft.leader?.number
        if replica.awaitsUpgradeFinish {
            self = .notAdmitted(
                "the cluster is at feature level \(replica.machine.level), and this release serves "
                    + "level \(FeatureLevel.floor) or later; run verdict upgrade finish"
            )
        } else if replica.canCommit {
            self = .behind(retryAfter: 1, leader: leader)
        } else {
            self = .noQuorum(retryAfter: 2, leader: leader)
        }
    }

    /// For a reply that any query can get.
    package init(failed reply: QueryReply, _ replica: borrowing ReplicaNode) {
        switch reply {
        case .unavailable(let reason): self.init(reason, replica)
        case .needsUpgrade: self = .upgradeNotFinished(replica.isBelowFloor ? .floor : .newest)
        default: fatalError("invariant broken: a query's reply was not handled")
        }
    }

    /// `nil` if the cluster accepts this node as a member.
    package init?(admissionOf replica: borrowing ReplicaNode) {
        switch replica.condition {
        case .excluded:
            self = .notAdmitted(
                replica.exclusion ?? "the cluster does not accept this node's data directory"
            )
        case .forming where !replica.raft.membership.isVoter(replica.configuration.raft.node):
            self = .notAdmitted("this node waits to be added; run verdict member add")
        case .forming:
            self = .notAdmitted(
                BootstrapWait(of: replica)?.description
                    ?? "the cluster has not formed yet; start all its nodes"
            )
        case .healthy, .damaged, .repairing, .quarantined, .rebuilding: return nil
        }
    }
}
