package import Raft

/// What a node remembers of one member of its cluster, itself included.
package struct MemberRecord: Hashable, Sendable {
    package var node: NodeID
    /// The directory that stands for this member.
    package var directory: DirectoryID
    /// The entry of the log that admitted this directory; zero for one the cluster was formed with.
    ///
    /// Of two records of a member, the one with the later entry holds.
    package var admittedAt: LogIndex
    /// How often a process had started on that directory when it was last met, and which process.
    package var starts: UInt64 = 0
    package var run: UInt64 = 0
    /// What it is known to have promised: the newest term, and an entry that it keeps.
    ///
    /// A directory that has reached less is an older copy. Until the cluster is formed, the entry is the end of the log
    /// that the directory came with.
    package var promisedTerm: Term = .zero
    package var promisedEntry: EntryID = .zero
    /// The entry was promised in an earlier term: it may have been replaced since, unless it is committed.
    package var isPromiseOfEarlierTerm = false

    package init(node: NodeID, directory: DirectoryID, admittedAt: LogIndex) {
        self.node = node
        self.directory = directory
        self.admittedAt = admittedAt
    }

    /// A member that has not been met: it has no directory yet.
    static func unmet(_ node: NodeID) -> MemberRecord {
        MemberRecord(node: node, directory: .none, admittedAt: .zero)
    }
    package var isMet: Bool { directory != .none }
}

/// What the file `IDENTITY` of a data directory says.
package struct DirectoryIdentity: Hashable, Sendable {
    package var cluster: String
    package var node: NodeID
    package var directory: DirectoryID
    /// Of which directory this is a copy, if it was found to be one.
    package var copiedFrom: DirectoryID?
    /// Processes that have started on this directory, and the newest one's own random number.
    package var starts: UInt64
    package var run: UInt64
    /// Tells this place on this disk from the place of a copy; 0 if it is not known.
    package var place: UInt64
    /// This directory belongs to a cluster: it was formed with it, or was admitted to it.
    package var isFormed: Bool
    /// It did before it was copied, or another one took its place: its log is that of these members still.
    package var wasFormed = false
    /// It was made from a backup or a survivor, so an operator meant it to found a cluster.
    package var wasRestored = false
    /// It founded a cluster beside the one that it belongs to; its log must never be used again.
    package var isSecondCluster = false
    /// Set while this node may have lost what it promised: it takes part again when its log is
    /// durable through this entry, at least.
    package var repairingThrough: LogIndex?
    /// The last entry of the backup that this directory was made from, until its cluster is formed.
    ///
    /// It forms one with none but directories whose logs end there too: what the state stands for is
    /// committed, and the others have to have it.
    package var restoredThrough: EntryID?
    /// The end of the newest founder's log, if this directory founded its cluster from old data.
    package var foundedAfter: EntryID?
    /// The feature level that a release must support to open this directory; stored as the file's format version.
    package var level: UInt8 = 1
    /// All members, sorted by number, as far as they have been met.
    package var members: [MemberRecord]
    /// The newest membership that is known to be committed; `nil` while the founding list stands.
    package var membership: Membership?

    package init(
        cluster: String,
        node: NodeID,
        directory: DirectoryID,
        run: UInt64,
        place: UInt64
    ) {
        self.cluster = cluster
        self.node = node
        self.directory = directory
        starts = 1
        self.run = run
        self.place = place
        isFormed = false
        members = [MemberRecord(node: node, directory: directory, admittedAt: .zero)]
    }

    package subscript(member node: NodeID) -> MemberRecord? {
        members.first { $0.node == node }
    }

    package mutating func set(_ record: MemberRecord) {
        if let i = members.firstIndex(where: { $0.node == record.node }) {
            members[i] = record
        } else {
            members.append(record)
            members.sort { $0.node < $1.node }
        }
    }
}

// MARK: Who the members are

extension DirectoryIdentity {
    /// Whether others may count on this directory as one of just these members.
    ///
    /// They do as soon as it has met them all, since each forms the cluster when it hears so. From then on only the
    /// log changes the list: majorities of two lists need not have a node in common, and what one of them decided the other
    /// would not know.
    package var hasSettledMembers: Bool {
        isFormed || wasFormed || members.count > 1 && members.allSatisfy(\.isMet)
    }

    /// Takes part in a cluster from now on; `last` is the newest entry that its founders came with.
    package mutating func form(after last: EntryID) {
        isFormed = true
        restoredThrough = nil
        foundedAfter = last == .zero ? nil : last
        for at in members.indices { members[at].promisedEntry = .zero }
    }

    /// Stops being the directory that the cluster counts on, and goes on under the given ID.
    package mutating func leaveCluster(as newID: DirectoryID) {
        if newID != directory { copiedFrom = directory }
        directory = newID
        if isFormed { wasFormed = true }
        isFormed = false
        foundedAfter = nil
        repairingThrough = nil
        let nodes = members.map(\.node)
        members = [MemberRecord(node: node, directory: newID, admittedAt: .zero)]
        expect(nodes)
    }

    /// Makes the list that of these nodes, in order of their numbers.
    package mutating func expect(_ nodes: [NodeID]) {
        members = nodes.map { self[member: $0] ?? .unmet($0) }
    }

    /// Makes the list that of a committed membership.
    package mutating func adopt(_ new: Membership) {
        membership = new
        level = max(level, 2)
        members = new.members.map { member in
            let directory = DirectoryID(
                high: UInt64(member.directory >> 64),
                low: UInt64(truncatingIfNeeded: member.directory)
            )
            return self[member: member.node]
                ?? MemberRecord(node: member.node, directory: directory, admittedAt: member.addedAt)
        }
    }

    /// Refuses to be the directory of another node, of another cluster, or of one with other members.
    func check(
        _ configuration: JournalConfiguration,
        members expected: [NodeID]
    ) throws(JournalError) {
        let file = IdentityFile.name
        guard cluster == configuration.cluster else {
            throw .otherCluster(file: file, found: cluster, expected: configuration.cluster)
        }
        guard node == configuration.node else {
            throw .otherNode(file: file, found: node, expected: configuration.node)
        }
        let found = members.map(\.node)
        guard found == expected || !hasSettledMembers || membership != nil else {
            throw .otherMembers(file: file, found: found, expected: expected)
        }
    }
}
