import API
import Configuration
import Providers
import Raft
import Telemetry

/// Notices changes of the membership, and warns where the configured `peers` no longer fit it.
struct MembershipWatch {
    private let configured: [NodeConfiguration.Peer]
    private let log: Log
    private var followedVersion: UInt64?
    private var hasWarnedOfGrowth = false

    init(_ configuration: NodeConfiguration, _ log: Log) {
        configured = configuration.peers
        self.log = log
    }

    /// The committed membership, if it may have changed since the last call.
    mutating func takeChange(_ raft: borrowing RaftNode) -> Membership? {
        guard followedVersion != raft.membershipVersion else { return nil }
        followedVersion = raft.membershipVersion
        let membership = raft.committedMembership
        for member in membership.peers { warnOfIgnoredOrigin(of: member) }
        if configured.count == 1, membership.members.count > 1, !hasWarnedOfGrowth {
            hasWarnedOfGrowth = true
            log.warning(
                "node",
                "the cluster has grown, but peers lists only this node, which could found a second cluster after losing its disk; list the members"
            )
        }
        return membership
    }

    /// After the first change the origins come from the log, and an edit of `peers` has no effect.
    private func warnOfIgnoredOrigin(of member: NodeConfiguration.Peer) {
        guard let own = configured.first(where: { $0.node == member.node })?.publicOrigin,
            own.text != member.publicOrigin?.text
        else { return }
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
