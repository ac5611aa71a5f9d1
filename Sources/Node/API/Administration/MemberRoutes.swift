import Configuration
import HTTP
import Raft
import Replica
import Requests

/// The routes under `/v1/cluster/members`, and the one change that this node is carrying out.
///
/// `ReplicaNode.changeMembers` decides each step.
struct MemberRoutes {
    private struct Operation {
        let change: MemberChange
        var deadline: Instant
        /// The commit index when it was asked for.
        let caughtUpAt: LogIndex
        /// The requests that wait for it; it goes on without them.
        var exchanges: [Exchange] = []
        /// The probe, transfer or stop that has been started; each is tried once.
        var started: MemberChangeStep?
        var probe: Result<PeerIdentity, ProbeFailure>?
    }

    private var current: Operation?
    private let node: NodeID
    private let timeout: Duration

    init(_ configuration: NodeConfiguration) {
        (node, timeout) = (configuration.node, configuration.timers.requestHold)
    }

    /// - Returns: `nil` if the request waits.
    mutating func serve(
        _ request: Request,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode,
        at now: Instant
    ) throws(Problem) -> Response? {
        let route = exchange.route
        let change: MemberChange
        switch route.kind {
        case .members: return list(replica, at: now)
        case .addMember: change = try MemberChange(adding: request)
        case .promoteMember: change = .promote(NodeID(route.node))
        case .removeMember: change = .remove(NodeID(route.node))
        case .moveMember:
            guard let member = replica.raft.membership[NodeID(route.node)] else {
                throw Problem(.notAMember, of: NodeID(route.node))
            }
            change = try MemberChange(moving: member, request)
        default: fatalError("invariant broken: \(route.kind) is not about members")
        }
        // A learner that lags is not waited for.
        let limit = route.kind == .promoteMember ? min(.seconds(2), timeout) : timeout
        let (deadline, commitIndex) = (now.advanced(by: limit), replica.raft.commitIndex)
        var operation =
            current ?? Operation(change: change, deadline: deadline, caughtUpAt: commitIndex)
        guard operation.change == change else { throw Problem(.changePending, of: change.node) }
        operation.exchanges.append(exchange)
        // The request to stop may have been lost.
        if operation.started == .needsStop { operation.started = nil }
        current = operation
        return nil
    }

    mutating func probeEnded(_ result: Result<PeerIdentity, ProbeFailure>) {
        if case .needsProbe = current?.started { current?.probe = result }
    }

    mutating func drive(_ replica: inout ReplicaNode, at now: Instant) -> [Administration.Action] {
        guard let operation = current else { return [] }
        let member = operation.change.node
        do throws(Problem) {
            if case .failure(let failure) = operation.probe {
                throw .unanswered(member, failure.reason)
            }
            let step = replica.changeMembers(
                operation.change,
                probed: try? operation.probe?.get(),
                caughtUpAt: operation.caughtUpAt,
                at: now
            )
            let isOverdue = operation.deadline <= now
            switch step {
            case .done:
                current = nil
                let response = list(replica, at: now)
                return operation.exchanges.map { .respond($0, response) }
            case .refused(let refusal): throw Problem(refusal, of: member)
            case .needsStop:
                // A stop cannot be cancelled, so the removal has to follow however long the node drains.
                current?.deadline = now.advanced(by: timeout)
                if start(step) { replica.requestStop(of: member) }
            case .blocked(let refusal):
                // Another step than last time is progress.
                if start(step) {
                    current?.deadline = now.advanced(by: timeout)
                } else if isOverdue {
                    throw Problem(refusal, of: member)
                }
            case .catchingUp where isOverdue: throw .notCaughtUp(member)
            case _ where isOverdue: throw Problem(.undecided, replica)
            case .waiting, .catchingUp: break
            case .needsProbe(let text):
                if start(step), let address = SocketAddress(text) {
                    return [.probe(member, address)]
                }
            case .needsTransfer:
                if start(step), replica.transferLeadership(to: nil, at: now) != nil {
                    throw .noSuccessor
                }
            }
            return []
        } catch {
            current = nil
            return operation.exchanges.map { .refuse($0, error) }
        }
    }

    /// Whether a step has still to be started.
    private mutating func start(_ step: MemberChangeStep) -> Bool {
        defer { current?.started = step }
        return current?.started != step
    }

    private func list(_ replica: borrowing ReplicaNode, at now: Instant) -> Response {
        let membership = replica.raft.membership
        let rows = membership.members.map { member in
            guard member.node != node else {
                return MembersBody.Row(member: member, status: replica.status)
            }
            let peer = replica.peerStates.first { $0.node == member.node && $0.isCurrent(at: now) }
            return MembersBody.Row(member: member, status: peer?.status)
        }
        let body = MembersBody(
            index: membership.index,
            leader: replica.raft.leader,
            changing: changingNode(replica),
            rows: rows,
            removed: membership.removed
        )
        return .json(body.bytes)
    }

    func changingNode(_ replica: borrowing ReplicaNode) -> NodeID? {
        guard replica.raft.isMembershipPending else { return current?.change.node }
        return Set(replica.raft.membership.members)
            .symmetricDifference(replica.raft.committedMembership.members).first?.node
    }
}
