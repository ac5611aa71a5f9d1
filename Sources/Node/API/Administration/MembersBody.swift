import Configuration
internal import HTTP
internal import Providers
internal import Raft
internal import Replica
internal import Verification

/// The response of every route under `/v1/cluster/members`.
struct MembersBody {
    struct Row {
        var member: Member
        /// `nil` if it cannot be reached.
        var status: NodeStatus?
    }

    var index: LogIndex
    var leader: NodeID?
    /// The node of a change in progress.
    var changing: NodeID?
    var rows: [Row]
    var removed: [NodeID]

    var bytes: [UInt8] {
        var json = JSONText()
        json.beginObject()
        json.member("index", index.number)
        for (name, node) in [("leader", leader), ("changing", changing)] {
            json.key(name)
            if let node { json.integer(node.number) } else { json.null() }
        }
        json.key("members")
        json.beginArray()
        for row in rows {
            json.beginObject()
            json.member("node", row.member.node.number)
            json.member("region", row.member.region)
            json.member("role", row.member.isVoter ? "voter" : "learner")
            json.member("peer", row.member.peerAddress)
            json.member("http", row.member.httpAddress)
            if !row.member.publicOrigin.isEmpty { json.member("public", row.member.publicOrigin) }
            json.member("reachable", row.status != nil)
            if let status = row.status {
                json.member("condition", status.condition.name)
                json.member("applied_index", status.appliedIndex.number)
            }
            json.endObject()
        }
        json.endArray()
        json.key("removed")
        json.beginArray()
        for node in removed { json.integer(node.number) }
        json.endArray()
        json.endObject()
        return json.bytes
    }
}

extension Problem {
    init(_ refusal: MemberRefusal, of member: NodeID) {
        let node = "node \(member.number)"
        func refused(_ detail: String) -> Problem { Problem(.memberRefused, detail) }
        self =
            switch refusal {
            case .notLeader(let known): .notLeader(leader: known?.number)
            case .needsUpgrade:
                Problem(
                    .upgradeNotFinished,
                    "the members of a cluster at feature level 1 cannot change; run verdict upgrade finish first, "
                        + "or verdict recover if a member is lost for good"
                )
            case .notAMember: Problem(.unknownMember, "\(node) is not a member")
            case .changePending:
                Problem(
                    .changePending,
                    "another change of members is in progress; repeat this one when it has ended"
                )
            case .numberInUse: refused("\(node) is a member already; choose another number")
            case .numberWasUsed: refused("\(node) was removed, and its number cannot be used again")
            case .addressInUse(let other):
                refused("node \(other.number) has this address; choose another, or remove it first")
            case .lastVoter: refused("\(node) is the only voter")
            case .tooLarge:
                refused(
                    "a cluster has at most \(MemberChange.maxVoters) voters and \(Membership.maxMembers) members, "
                        + "whose names and addresses must fit in \(Membership.maxBytes) bytes"
                )
            case .noQuorum(let reachable, let needed):
                refused(
                    "after this change \(needed) voters must respond, and only \(reachable) do; bring the others back first"
                )
            case .notEmpty:
                refused(
                    "\(node) has a log or a cluster already; empty its data directory and start it with --join"
                )
            case .hasQueuedCallbacks:
                refused(
                    "\(node) has queued callbacks; wait until its intake is empty, or stop the node first to give them up"
                )
            case .logIncomplete(let missing):
                refused(
                    "the leader lacks \(missing) log entries that \(node) may have; repeat this when they are fetched, or stop the node first to give them up"
                )
            case .otherDigestKey: refused("\(node) has another digest_key; give it this cluster's")
            }
    }

    static func unanswered(_ node: NodeID, _ reason: String) -> Problem {
        Problem(
            .memberUnreachable,
            "node \(node.number) of this cluster does not answer at that peer address (\(reason)); "
                + "check the address, and start it there (a new node with --join)"
        )
    }

    static func notCaughtUp(_ node: NodeID) -> Problem {
        Problem(
            .notCaughtUp,
            "node \(node.number) is unreachable, unhealthy or still catching up; try again later"
        )
    }

    static let noSuccessor = Problem(
        .memberRefused,
        "the leader must transfer leadership before it is removed, and no other voter took it"
    )
}
