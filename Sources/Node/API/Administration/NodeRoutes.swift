import Configuration
import HTTP
import Journal
import Raft
import Replica
import Requests
import Verification

/// The routes that found a cluster, transfer leadership, readmit a disk, rebuild a node's state and finish an upgrade.
struct NodeRoutes {
    private enum Wait {
        /// This node is transferring its leadership.
        case transfer(NodeID)
        /// This node has asked the leader to transfer leadership.
        case forwardedTransfer(NodeID, until: Instant)
        case readmission(NodeID, DirectoryID)
        case upgrade
    }

    private var waits = WaitList<Wait>()
    private let node: NodeID
    private let requestID: RequestID

    init(_ configuration: NodeConfiguration) {
        (node, requestID) = (configuration.node, configuration.unnumberedRequest)
    }

    /// - Returns: `nil` if the request waits.
    mutating func serve(
        _ request: Request,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode,
        at now: Instant
    ) throws(Problem) -> Response? {
        let membership = replica.raft.membership
        func member(_ number: UInt32) throws(Problem) -> NodeID {
            guard membership[NodeID(number)] != nil else {
                throw .invalid(field: "node", "is not a node of this cluster")
            }
            return NodeID(number)
        }
        switch exchange.route.kind {
        case .handOver:
            let body = try BodyReader.transfer(request)
            let target = try member(body.node)
            guard let wait = try transfer(to: target, forwards: body.forwards, &replica, at: now)
            else { return Self.leader(replica) }
            waits.add(exchange, wait)
        case .readmit:
            try readmit(member(BodyReader.handOver(request)), exchange, &replica, at: now)
        case .rebuild: return try rebuild(member(BodyReader.handOver(request)), &replica, at: now)
        case .finishUpgrade:
            let blockers = replica.finishUpgrade(context: exchange.context, at: now)
            guard blockers.isEmpty else {
                throw .upgradeRefused(by: blockers, level: replica.configuration.release.level)
            }
            waits.add(exchange, .upgrade)
        case .bootstrap: return try bootstrap(&replica, at: now)
        default: fatalError("invariant broken: \(exchange.route.kind) is not about nodes")
        }
        return nil
    }

    /// - Returns: `nil` if the request is not waiting here.
    mutating func resume(
        _ context: UInt64,
        _ event: RequestHandler.Event,
        _ replica: borrowing ReplicaNode
    ) -> [Administration.Action]? {
        guard let (exchange, wait) = waits.take(context) else { return nil }
        switch (wait, event) {
        case (.readmission(let member, let directory), .completed(.applied)):
            // Another directory may have been readmitted meanwhile.
            guard replica.directory(of: member) == directory else {
                return [.refuse(exchange, .notWaiting(member.number))]
            }
            let body = ReadmissionBody.bytes(node: member.number, directory: "\(directory)")
            return [.respond(exchange, .json(body))]
        case (.upgrade, .completed(.applied)):
            let body = UpgradeBody.bytes(level: replica.machine.level.number)
            return [.respond(exchange, .json(body))]
        case (.readmission, .completed), (.upgrade, .completed):
            return [.refuse(exchange, Problem(.undecided, replica))]
        default:
            waits.add(exchange, wait)
            return []
        }
    }

    mutating func abandon(_ context: UInt64) { waits.take(context) }

    // MARK: Leadership

    /// - Returns: `nil` if the target leads already.
    private func transfer(
        to target: NodeID,
        forwards: Bool,
        _ replica: inout ReplicaNode,
        at now: Instant
    ) throws(Problem) -> Wait? {
        // All writes would wait until the transfer has timed out.
        if let leader = replica.raft.leader, leader == node || forwards,
            replica.raft.membership.isVoter(target),
            replica.link(from: leader, to: target, at: now)?.isUp == false
        {
            var problem = Self.notTransferred(to: target, replica)
            problem.detail += "; the leader cannot reach it"
            throw problem
        }
        switch replica.transferLeadership(to: target, at: now) {
        case nil: return .transfer(target)
        case .alreadyLeader: return nil
        case .notLeader(let known) where !forwards: throw .notLeader(leader: known?.number)
        case .notLeader where replica.raft.membership.isVoter(target):
            if Self.isLeading(target, replica, at: now) { return nil }
            guard replica.requestTransfer(to: target, at: now) else {
                throw Self.notTransferred(to: target, replica)
            }
            // The leader's own time limit, and time for the request and the news to travel.
            let limit = replica.raft.timing.transferTimeout + replica.raft.timing.replyTimeout
            return .forwardedTransfer(target, until: now.advanced(nanoseconds: limit))
        case .notLeader, .notVoter: throw .invalid(field: "node", "is not a voter")
        case .transferring, .noTarget: throw Self.notTransferred(to: target, replica)
        }
    }

    mutating func finishTransfers(
        to target: NodeID,
        succeeded: Bool,
        _ replica: borrowing ReplicaNode
    ) -> [Administration.Action] {
        waits.finish { exchange, wait in
            guard case .transfer(target) = wait else { return nil }
            return succeeded
                ? .respond(exchange, Self.leader(replica))
                : .refuse(exchange, Self.notTransferred(to: target, replica))
        }
    }

    /// Answers the forwarded transfers that have succeeded or timed out.
    mutating func finishForwardedTransfers(_ replica: borrowing ReplicaNode, at now: Instant)
        -> [Administration.Action]
    {
        waits.finish { exchange, wait in
            guard case .forwardedTransfer(let target, let deadline) = wait else { return nil }
            if Self.isLeading(target, replica, at: now) {
                return .respond(exchange, Self.leader(replica))
            }
            guard deadline <= now else { return nil }
            return .refuse(exchange, Self.notTransferred(to: target, replica))
        }
    }

    /// A node that is cut off may still remember a former leader.
    private static func isLeading(_ node: NodeID, _ replica: borrowing ReplicaNode, at now: Instant)
        -> Bool
    {
        guard replica.raft.leader == node else { return false }
        let own = replica.configuration.raft.node
        if node == own { return true }
        return replica.link(from: own, to: node, at: now)?.isUp == true
    }

    private static func leader(_ replica: borrowing ReplicaNode) -> Response {
        let (leader, term) = (replica.raft.leader?.number ?? 0, replica.raft.currentTerm.number)
        return .json(HandOverBody.bytes(leader: leader, term: term))
    }

    private static func notTransferred(to target: NodeID, _ replica: borrowing ReplicaNode)
        -> Problem
    {
        .notHandedOver(to: target.number, leader: replica.raft.leader?.number)
    }

    // MARK: Disks

    private func bootstrap(_ replica: inout ReplicaNode, at now: Instant) throws(Problem)
        -> Response
    {
        switch replica.bootstrap(at: now) {
        case .founded: return .json(BootstrapBody.bytes(node: node.number))
        case .alreadyFounded: throw .alreadyFounded(exclusion: replica.exclusion)
        case .notWaiting:
            throw .notAdmitted(
                "this node does not wait for a bootstrap: it has a log, has bootstrap set to automatic, or was started with --join"
            )
        case .notReady(let wait) where wait.command == nil: throw .notAdmitted("\(wait)")
        case .notReady: throw .notAdmitted("the founders are still meeting; repeat the request")
        }
    }

    /// Proposes to accept the data directory that this node has refused for a member.
    private mutating func readmit(
        _ member: NodeID,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode,
        at now: Instant
    ) throws(Problem) {
        guard let directory = replica.knock(of: member) else { throw .notWaiting(member.number) }
        let voters = replica.votersThere(without: member, at: now)
        let needed = replica.raft.membership.quorum
        guard voters >= needed else { throw .cannotReadmit(member.number, voters, of: needed) }
        let readmission = Readmission(
            node: member.number,
            high: directory.high,
            low: directory.low,
            replaces: replica.directory(of: member).map { .init(high: $0.high, low: $0.low) },
            request: requestID
        )
        let submission = replica.submit(
            .readmit(readmission),
            context: exchange.context,
            heldSince: exchange.startedAt,
            at: now
        )
        guard case .taken = submission else { throw .overloaded(retryAfter: 1) }
        waits.add(exchange, .readmission(member, directory))
    }

    private func rebuild(_ member: NodeID, _ replica: inout ReplicaNode, at now: Instant)
        throws(Problem) -> Response
    {
        guard member == node else { throw .otherNode(member.number) }
        // No peer would send it a snapshot.
        if let problem = Problem(admissionOf: replica) { throw problem }
        if case .refused(let refusal) = replica.rebuild(at: now) { throw Problem(refusal) }
        return .json(RebuildBody.bytes(node: node.number, condition: replica.condition.name))
    }
}
