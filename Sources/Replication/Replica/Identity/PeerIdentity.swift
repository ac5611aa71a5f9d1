package import Journal
package import Raft
internal import Verification

/// What a node says of its data directory when it greets a peer.
package struct PeerIdentity: Hashable, Sendable {
    package var directory: DirectoryID
    /// Processes that have started on it, this one included.
    package var starts: UInt64
    /// What its log and promises have come to: never less than it promised anybody.
    package var term: Term
    package var lastEntry: EntryID
    /// It belongs to a cluster.
    package var isFormed: Bool
    /// It says itself that it has lost what it promised, and counts for nothing until it has
    /// caught up.
    package var isRepairing: Bool
    /// Which directory stands for which member, as far as its disk has it.
    package var members: [MemberTag]
    /// Tells the key that its digests are made with from others.
    package var digestKeyMark: UInt64
    /// The committed membership on its disk; `nil` while the founding list stands.
    package var membership: Membership?

    package init(
        directory: DirectoryID,
        starts: UInt64,
        term: Term,
        lastEntry: EntryID,
        isFormed: Bool,
        isRepairing: Bool,
        members: [MemberTag],
        digestKeyMark: UInt64 = 0
    ) {
        self.digestKeyMark = digestKeyMark
        self.directory = directory
        self.starts = starts
        self.term = term
        self.lastEntry = lastEntry
        self.isFormed = isFormed
        self.isRepairing = isRepairing
        self.members = members
    }
}

/// Which directory stands for a member, and since which entry of the log.
package struct MemberTag: Hashable, Sendable {
    package var node: NodeID
    package var directory: DirectoryID
    package var admittedAt: LogIndex
    package init(node: NodeID, directory: DirectoryID, admittedAt: LogIndex) {
        self.node = node
        self.directory = directory
        self.admittedAt = admittedAt
    }
    init(_ record: MemberRecord) {
        self.init(
            node: record.node,
            directory: record.directory,
            admittedAt: record.admittedAt
        )
    }
    init(_ admission: Admission) {
        self.init(admission.readmission, at: LogIndex(admission.index.number))
    }
    init(_ readmission: Readmission, at index: LogIndex) {
        self.init(
            node: NodeID(readmission.node),
            directory: DirectoryID(high: readmission.high, low: readmission.low),
            admittedAt: index
        )
    }
}

/// What a refusal means to the one who is refused; the raw value is the byte on the wire.
package enum RefusalKind: UInt8, Hashable, Sendable, CaseIterable {
    case other = 0
    /// The cluster counts on another directory.
    case notMember = 1
    /// It once promised more than it has.
    case lostPromises = 2
    /// It is no longer a member, and has to stop.
    case removed = 3
}

/// Why a peer is not let in; in words that say what happened and what to do.
package enum IdentityRefusal: Hashable, Sendable, CustomStringConvertible {
    /// Its directory is not the one that stands for it: it was emptied, or is a copy.
    case otherDirectory(NodeID, found: DirectoryID, known: DirectoryID)
    /// Its cluster and this node's have no directory in common.
    case otherCluster(NodeID)
    /// No more processes have started on it than are known, without this one: an older copy was put in its place.
    case olderCopy(NodeID, starts: UInt64, known: UInt64)
    /// It has less than it promised: an older copy was put in its place.
    case brokenPromise(NodeID, found: EntryID, term: Term, promised: EntryID, promisedTerm: Term)
    /// An entry that may be committed puts another directory in the place of this one.
    case beingReplaced(NodeID, by: DirectoryID)
    /// Another process with the same directory is there.
    case secondProcess(NodeID)
    /// The peer's cluster counts on another directory of this node.
    case replaced(NodeID, found: DirectoryID, known: DirectoryID?)
    /// The only voter's directory is not the one that its learners know; no majority could readmit it.
    case onlyVoterLostData(NodeID)
    /// It founded a cluster on an emptied directory, while the real one went on.
    case secondCluster(NodeID)
    /// A copy cannot tell whether the members that it knows are the last ones.
    case cannotFound(NodeID)
    /// This node is not let in itself.
    case excluded(String)
    /// Its configuration names other members.
    case otherMembers(NodeID, found: [NodeID], known: [NodeID])
    /// It has not been added, as far as this node knows.
    case notAMember(NodeID)
    case removed(NodeID)
    /// It said nothing of its directory.
    case noIdentity(NodeID)
    /// Its digests are made with another key: what one takes for the right digits is wrong to the other.
    case otherDigestKey(NodeID)
    /// This directory was restored from a backup that ends with one entry, and its log ends with another.
    case otherRestore(NodeID, found: EntryID, restored: EntryID)

    package var description: String {
        switch self {
        case .otherDirectory(let node, let found, let known):
            """
            node \(node.number) comes with data directory \(found), but the cluster counts on \
            \(known): its directory has lost its file PROMISE, was emptied or is a copy; put the right directory back if there is one, or let it in \
            with: verdict readmit \(node.number)
            """
        case .otherCluster(let node):
            """
            node \(node.number) has the data directory of another cluster, such as an earlier one; put the right one \
            back, or start it on an empty one and run: verdict readmit \(node.number)
            """
        case .olderCopy(let node, let starts, let known):
            """
            node \(node.number) comes with an older copy of its data directory (start \(starts), but \
            \(starts == known ? "another process was seen with that start" : "start \(known) was seen")\
            ); put the newest one back, or let it in with: verdict readmit \(node.number)
            """
        case .brokenPromise(let node, let found, let term, let promised, let promisedTerm):
            """
            node \(node.number) comes with an older copy of its data directory: its log ends with \
            \(found) in term \(term), but it had promised \(promised) in term \(promisedTerm); put \
            the newest one back, or let it in with: verdict readmit \(node.number)
            """
        case .beingReplaced(let node, let directory):
            """
            data directory \(directory) is about to take the place of that of node \(node.number), which counts for nothing \
            until the log says whether it does
            """
        case .secondProcess(let node):
            """
            a second process says it is node \(node.number) with the same data directory; stop one \
            of them: a copy of a directory must not run beside it
            """
        case .replaced(let node, let found, let known):
            """
            the cluster counts on data directory \(known?.description ?? "none") of node \
            \(node.number), and this one is \(found): it has lost its file PROMISE, was emptied, is a copy, or was replaced; put the right directory back if there is one, or let \
            it in with: verdict readmit \(node.number)
            """
        case .otherMembers(let node, let found, let known):
            """
            node \(node.number) has nodes \(found.listed) for peers, and the node that refuses it \
            \(known.listed): give all nodes the same list
            """
        case .notAMember(let node):
            "node \(node.number) is not a member; add it with verdict member add"
        case .removed(let node):
            "node \(node.number) was removed from the cluster; a new node needs a new number"
        case .onlyVoterLostData(let node):
            """
            node \(node.number) is the only voter, and its data directory was emptied or is a copy, so it may lack \
            outcomes; put the right one back, or run verdict recover on a learner
            """
        case .secondCluster(let node):
            """
            node \(node.number) founded a second cluster on an emptied or outdated data directory, and what it decided \
            there does not count; stop it, set that directory aside, list all members in peers, and start it on an empty one; \
            then readmit it
            """
        case .cannotFound(let node):
            """
            the data directory of node \(node.number) is a copy, has lost its file PROMISE or was replaced, and founds no cluster because the members \
            have changed; if the cluster still runs, let it in with: verdict readmit \(node.number); otherwise run \
            verdict recover on the newest copy
            """
        case .excluded(let reason): reason
        case .otherRestore(let node, let found, let restored):
            """
            node \(node.number) comes with a log that ends with \(found), but another node of this new \
            cluster was restored from a backup that ends with \(restored): restore the directories of all \
            nodes from one backup (verdict restore), or run verdict recover on the newest directory
            """
        case .noIdentity(let node): "node \(node.number) says nothing of its data directory"
        case .otherDigestKey(let node):
            """
            node \(node.number) has another digest_key than the node that refuses it: right digits would be taken for wrong \
            ones; give all nodes the same, and remove DIGEST-KEY from the directory of the one whose key changes
            """
        }
    }

    /// The one who is refused has lost promises, and should know it itself.
    package var kind: RefusalKind {
        switch self {
        case .olderCopy, .brokenPromise, .onlyVoterLostData: .lostPromises
        case .otherDirectory, .otherCluster, .otherRestore: .notMember
        case .removed: .removed
        case .beingReplaced, .secondProcess, .replaced, .excluded, .noIdentity, .otherDigestKey,
            .otherMembers, .notAMember, .secondCluster, .cannotFound:
            .other
        }
    }
}
