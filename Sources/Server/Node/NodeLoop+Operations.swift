import API
import Configuration
import HTTP
import Journal
import Raft
import Reactor
import Replica
import Requests
import Verification

/// Operator actions.
extension NodeLoop {
    /// Hands leadership over; answered when another leader is seen, or the transfer failed.
    func handOver(to target: NodeID, forwards: Bool, _ exchange: Exchange) throws(Problem) {
        switch replica.transferLeadership(to: target, at: now) {
        case nil:
            admin.add(exchange, .transferring(target))
            needsTurn = true
        case .alreadyLeader:
            frontEnd.respond(exchange, handedOver())
        case .notLeader(let known):
            guard forwards else { throw .notLeader(leader: known?.number) }
            try forwardTransfer(to: target, exchange)
        case .notVoter:
            throw .invalid(field: "node", "is not a voter")
        case .transferring, .noTarget:
            throw .notHandedOver(to: target.number, leader: replica.raft.leader?.number)
        }
    }

    private func forwardTransfer(to target: NodeID, _ exchange: Exchange) throws(Problem) {
        guard replica.raft.membership.isVoter(target) else {
            throw .invalid(field: "node", "is not a voter")
        }
        if isLeading(target) { return frontEnd.respond(exchange, handedOver()) }
        guard replica.requestTransfer(to: target, at: now) else {
            throw .notHandedOver(to: target.number, leader: replica.raft.leader?.number)
        }
        // The leader's own time limit, and time for the request and the news to travel.
        let timing = replica.raft.timing
        let deadline = now.advanced(nanoseconds: timing.transferTimeout + timing.replyTimeout)
        admin.add(exchange, .awaitingLeader(target, until: deadline))
        needsTurn = true
    }

    /// A node that is cut off may still remember a former leader.
    private func isLeading(_ node: NodeID) -> Bool {
        guard replica.raft.leader == node else { return false }
        return node == configuration.node
            || replica.link(from: configuration.node, to: node, at: now)?.isUp == true
    }

    /// Answers the forwarded transfers that have succeeded or timed out.
    func finishForwardedTransfers() {
        for case (let exchange, .awaitingLeader(let target, let deadline)) in admin.all
        where isLeading(target) || deadline <= now {
            finishTransfer(to: target, succeeded: isLeading(target), exchange)
        }
    }

    func transferEnded(to target: NodeID, succeeded: Bool) {
        for case (let exchange, .transferring(target)) in admin.all {
            finishTransfer(to: target, succeeded: succeeded, exchange)
        }
    }

    private func finishTransfer(to target: NodeID, succeeded: Bool, _ exchange: Exchange) {
        admin.take(exchange.context)
        guard !succeeded else { return frontEnd.respond(exchange, handedOver()) }
        frontEnd.refuse(
            exchange,
            .notHandedOver(to: target.number, leader: replica.raft.leader?.number)
        )
    }

    private func handedOver() -> Response {
        .json(
            HandOverBody.bytes(
                leader: replica.raft.leader?.number ?? 0,
                term: replica.raft.currentTerm.number
            )
        )
    }

    /// Lets the directory in that this node refused for a node; answered when the log says so.
    func readmit(_ node: NodeID, _ exchange: Exchange) throws(Problem) {
        guard let directory = replica.knock(of: node) else { throw .notWaiting(node.number) }
        let there = replica.votersThere(without: node, at: now)
        let needed = replica.raft.membership.quorum
        guard there >= needed else { throw .cannotReadmit(node.number, there, of: needed) }
        let readmission = Readmission(
            node: node.number,
            high: directory.high,
            low: directory.low,
            replaces: replica.directory(of: node).map { .init(high: $0.high, low: $0.low) },
            request: configuration.unnumberedRequest
        )
        switch replica.submit(
            .readmit(readmission),
            context: exchange.context,
            heldSince: exchange.startedAt,
            at: now
        )
        {
        case .taken:
            admin.add(exchange, .committing { [unowned self] in readmitted(node, directory, $0) })
            needsTurn = true
        case .refused: throw .overloaded(retryAfter: 1)
        }
    }

    private func readmitted(_ node: NodeID, _ directory: DirectoryID, _ exchange: Exchange) {
        // Another one may have been let in meanwhile.
        guard replica.directory(of: node) == directory else {
            return frontEnd.refuse(exchange, Problem.notWaiting(node.number))
        }
        frontEnd.respond(
            exchange,
            .json(ReadmissionBody.bytes(node: node.number, directory: "\(directory)"))
        )
    }

    /// Builds this node's state anew, unless it is needed.
    func rebuild(_ node: NodeID, _ exchange: Exchange) throws(Problem) {
        guard node == configuration.node else { throw .otherNode(node.number) }
        // Nobody would give it a state.
        if let problem = Problem(admissionOf: replica) { throw problem }
        if case .refused(let refusal) = replica.rebuild(at: now) { throw Problem(refusal) }
        needsTurn = true
        frontEnd.respond(
            exchange,
            .json(RebuildBody.bytes(node: node.number, condition: replica.condition.name))
        )
    }

    /// Activates this release's feature level; answered when this node has applied that.
    func finishUpgrade(_ exchange: Exchange) throws(Problem) {
        let blockers = replica.finishUpgrade(context: exchange.context, at: now)
        guard blockers.isEmpty else {
            throw .upgradeRefused(by: blockers, level: replica.configuration.release.level)
        }
        admin.add(
            exchange,
            .committing { [unowned self] in
                frontEnd.respond($0, .json(UpgradeBody.bytes(level: replica.machine.level.number)))
            }
        )
        needsTurn = true
    }
}
