package import Raft

/// What an operator wants of one member; asking again for a change that has been made succeeds.
package enum MemberChange: Hashable, Sendable {
    /// Adds a learner.
    case add(Member)
    case promote(NodeID)
    case remove(NodeID)
    /// Gives a node this member's addresses.
    case setAddress(Member)

    package var node: NodeID {
        switch self {
        case .add(let member), .setAddress(let member): member.node
        case .promote(let node), .remove(let node): node
        }
    }

    func isMade(in membership: Membership) -> Bool {
        let known = membership[node]
        return switch self {
        case .add(let member):
            known.map {
                $0.addedAt > .zero && $0.region == member.region && $0.hasAddresses(of: member)
            } ?? false
        case .setAddress(let member): known?.hasAddresses(of: member) ?? false
        case .promote: membership.isVoter(node)
        case .remove: membership.removed.contains(node)
        }
    }

    /// The membership after the change, as the entry `index`.
    func applied(to membership: Membership, at index: LogIndex) throws(MemberRefusal) -> Membership
    {
        guard !membership.removed.contains(node) else { throw .numberWasUsed }
        var member = membership[node]
        switch self {
        case .add(let new):
            guard member == nil else { throw .numberInUse }
            member = new
            member?.isVoter = false
            member?.addedAt = index
        case _ where member == nil: throw .notAMember
        case .promote: member?.isVoter = true
        case .remove: member = nil
        case .setAddress(let new):
            member?.peerAddress = new.peerAddress
            member?.httpAddress = new.httpAddress
            member?.publicOrigin = new.publicOrigin
        }
        if let member, !member.peerAddress.isEmpty,
            let other = membership.members.first(where: {
                $0.node != node && $0.sharesAddress(with: member)
            })
        {
            throw .addressInUse(by: other.node)
        }
        let new = membership.replacing(node, with: member, at: index)
        guard !new.voters.isEmpty else { throw .lastVoter }
        guard new.voters.count <= max(MemberChange.maxVoters, membership.voters.count),
            new.members.count <= Membership.maxMembers,
            new.encoded.count <= Membership.maxBytes
        else { throw .tooLarge }
        return new
    }

    package static let maxVoters = 9
}

/// Why a change is refused; nothing has changed.
package enum MemberRefusal: Error, Hashable, Sendable {
    case notLeader(known: NodeID?)
    case needsUpgrade
    case notAMember
    case numberInUse
    case numberWasUsed
    case addressInUse(by: NodeID)
    case lastVoter
    case tooLarge
    /// Another change, or a readmission, is not committed yet.
    case changePending
    case noQuorum(reachable: Int, needed: Int)
    /// The node to be added has a log, or belongs to a cluster.
    case notEmpty
    case otherDigestKey
    /// The node to be removed has acknowledged callbacks that are not committed yet.
    case hasQueuedCallbacks
    /// The leader lacks this many retained entries, which the node to be removed may have.
    case logIncomplete(missing: UInt64)
}

/// What a change needs next; the caller does it, and asks again.
package enum MemberChangeStep: Hashable, Sendable {
    case done
    case refused(MemberRefusal)
    /// It has been appended, or the leader cannot append yet.
    case waiting
    /// The learner lacks committed entries, or is not healthy.
    case catchingUp
    /// The node has to answer at this peer address first.
    case needsProbe(address: String)
    /// The leader cannot remove itself.
    case needsTransfer
    /// The node is running, and should finish its requests and its intake first.
    case needsStop
    /// The cause may pass; if it does not, the change is refused.
    case blocked(MemberRefusal)
}

extension Member {
    fileprivate func hasAddresses(of other: Member) -> Bool {
        (peerAddress, httpAddress, publicOrigin) == (
            other.peerAddress, other.httpAddress, other.publicOrigin
        )
    }

    fileprivate func sharesAddress(with other: Member) -> Bool {
        [peerAddress, httpAddress].contains { $0 == other.peerAddress || $0 == other.httpAddress }
    }
}
