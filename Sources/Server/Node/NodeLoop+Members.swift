import API
import Configuration
import Providers
import Raft
import Replica

/// Makes the links and calls follow the membership.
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
}
