import API
import Configuration
import HTTP
import Providers
import Raft
import Replica
import Requests
import Verification

/// `/v1/cluster/members`, and the links that follow the membership.
extension NodeLoop {
    /// The committed members.
    var currentPeers: [NodeConfiguration.Peer] { replica.raft.committedMembership.peers }

    func followMembers() {
        if replica.isRemoved { beginLeaving() }
        guard members.takeChange(to: replica.raft.membershipVersion) else { return }
        let membership = replica.raft.committedMembership
        peers.follow(membership)
        frontEnd.calls.follow(membership)
        needsTurn = true
        warnOfIgnoredOrigins()
        guard configuration.peers.count == 1, membership.members.count > 1, members.takeWarning()
        else { return }
        log.warning(
            "node",
            "the cluster has grown, but peers lists only this node, which could found a second cluster after losing its disk; list the members"
        )
    }

    /// After the first change the origins come from the log, and an edit of `peers` has no effect.
    private func warnOfIgnoredOrigins() {
        for member in currentPeers {
            guard
                let own = configuration.peers.first(where: { $0.node == member.node })?
                    .publicOrigin,
                own.text != member.publicOrigin?.text
            else { continue }
            log.warning(
                "node",
                "peers[].public differs from the cluster's and is ignored; change that with verdict member set-address --public",
                [
                    "peer": .number(Int64(member.node.number)), "configured": .text(own.text),
                    "used": .text(member.publicOrigin?.text ?? ""),
                ]
            )
        }
    }

    func membersBody() -> Response {
        let membership = replica.raft.membership
        let rows = membership.members.map { member in
            guard member.node != configuration.node else {
                return MembersBody.Row(member: member, status: replica.status)
            }
            let peer = replica.peerStates.first { $0.node == member.node }
            let isReachable = peer.map { replica.isReachable($0, at: now) } ?? false
            return MembersBody.Row(member: member, status: isReachable ? peer?.status : nil)
        }
        let changing =
            replica.raft.isMembershipPending
            ? Set(membership.members).symmetricDifference(replica.raft.committedMembership.members)
                .first?.node
            : members.current?.change.node
        let body = MembersBody(
            index: membership.index,
            leader: replica.raft.leader,
            changing: changing,
            rows: rows,
            removed: membership.removed
        )
        return .json(body.bytes)
    }

    func changeMembers(_ change: MemberChange, _ exchange: Exchange) throws(Problem) {
        let timers = configuration.timers
        var patience = timers.requestHold
        // A learner that lags is not waited for.
        if case .promote = change { patience = min(.seconds(2), patience) }
        guard
            members.begin(
                change,
                for: exchange,
                caughtUpAt: replica.raft.commitIndex,
                until: now.advanced(by: patience)
            )
        else { throw Problem(MemberRefusal.changePending, of: change.node) }
        needsTurn = true
    }

    func driveMemberChange() {
        guard let operation = members.current else { return }
        let node = operation.change.node
        if case .failure(let failure) = operation.probe {
            return finishMemberChange(.unanswered(node, failure.reason))
        }
        let step = replica.changeMembers(
            operation.change,
            probed: try? operation.probe?.get(),
            caughtUpAt: operation.caughtUpAt,
            at: now
        )
        let isOverdue = operation.deadline <= now
        switch step {
        case .done: finishMemberChange(nil)
        case .refused(let refusal): finishMemberChange(Problem(refusal, of: node))
        case .needsStop:
            // A stop cannot be cancelled, so the removal has to follow however long the node drains.
            members.extend(until: now.advanced(by: configuration.timers.requestHold))
            if members.start(step) { replica.requestStop(of: node) }
        case .blocked(let refusal):
            // Another step than last time is progress.
            if members.start(step) {
                members.extend(until: now.advanced(by: configuration.timers.requestHold))
            } else if isOverdue {
                finishMemberChange(Problem(refusal, of: node))
            }
        case .catchingUp where isOverdue: finishMemberChange(.notCaughtUp(node))
        case _ where isOverdue: finishMemberChange(Problem(.undecided, replica))
        case .waiting, .catchingUp: break
        case .needsProbe(let text):
            guard members.start(step), let address = SocketAddress(text) else { break }
            peers.probe(node, at: address)
            needsTurn = true
        case .needsTransfer:
            guard !members.start(step) || replica.transferLeadership(to: nil, at: now) != nil else {
                break
            }
            finishMemberChange(.noSuccessor)
        }
    }

    private func finishMemberChange(_ problem: Problem?) {
        for exchange in members.finish() {
            if let problem {
                frontEnd.refuse(exchange, problem)
            } else {
                frontEnd.respond(exchange, membersBody())
            }
        }
    }
}
