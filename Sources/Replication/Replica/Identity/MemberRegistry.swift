internal import Journal
internal import Raft
internal import Verification

/// Which directory stands for each member, and what each is known to have promised.
///
/// docs/internals/raft.md has the rules and why they suffice.
///
/// An object, held by its node alone: each turn and each message looks into it, and a value of this size would be copied
/// every time.
final class MemberRegistry {
    private(set) var file: IdentityFile
    let origin: DirectoryOrigin
    /// Sorted; each has its record in the table, met or not.
    private var members: [NodeID] { file.identity.members.map(\.node) }
    /// False for a node that joins a cluster, or knows of a membership change.
    private var mayForm: Bool
    var isBootstrapManual = false
    /// As of the start: only a formed node gets log entries.
    private let isLogEmpty: Bool
    private(set) var isRemoved = false
    /// True while an only voter gives its peers time to object to its directory.
    var delaysFounding = false
    /// For when this directory turns out to have lost its promises: its new name.
    private let fresh: DirectoryID

    private var writer: IdentityWriter
    /// While the cluster is not formed: what the members say they have on their disks.
    private var heard: [NodeID: [MemberTag]] = [:]
    /// Directories that knocked for a member that counts on another one.
    private(set) var knocks: [NodeID: DirectoryID] = [:]
    /// The nodes that do not know this directory, as of their last handshake.
    private var strangers: Set<NodeID> = []
    /// Why the cluster does not take this node, if it said so.
    private(set) var exclusion: String? {
        didSet { if exclusion != oldValue { isExclusionNews = exclusion != nil } }
    }
    /// The log has not been told of it yet, whoever said it first: a peer's refusal, or its greeting.
    private(set) var isExclusionNews = false
    /// Members whose directory changed: links to the old one have to go.
    private var replaced: [NodeID] = []
    /// Entries of this node's log that let directories in, and are not applied yet.
    private var coming = PendingReadmissions()

    init(
        file: IdentityFile,
        origin: DirectoryOrigin,
        mayForm: Bool,
        isLogEmpty: Bool,
        fresh: DirectoryID
    ) {
        self.file = file
        self.origin = origin
        self.mayForm = mayForm
        self.isLogEmpty = isLogEmpty
        self.fresh = fresh
        writer = IdentityWriter(durable: file.identity)
    }

    var identity: DirectoryIdentity { file.identity }
    var durable: DirectoryIdentity { writer.durable }
    var isWriting: Bool { writer.isWriting }
    /// Asked with each message, for which the whole identity is too large to copy.
    func member(_ node: NodeID) -> MemberRecord? { file.identity.members.first { $0.node == node } }
    var node: NodeID { file.identity.node }
    var tags: [MemberTag] { durable.members.map(MemberTag.init) }

    /// Whether this node may take part, by what its disk has.
    var participation: Participation {
        guard durable.isFormed, identity.isFormed, !isRemoved else { return .barred }
        if delaysFounding { return .barred }
        if let own = identity[member: node], successor(of: own) != nil { return .barred }
        return identity.repairingThrough.map { .repairing(through: $0) } ?? .full
    }

    /// Whether this directory was a member at an entry.
    ///
    /// Earlier entries may be those of a lost cluster, with other directories and another feed origin.
    func wasMember(at index: LogIndex) -> Bool {
        file.identity.isFormed && index >= member(node)?.admittedAt ?? .zero
            && file.identity.foundedAfter.map { index > $0.index } != false
    }

    func takeReplaced() -> [NodeID] {
        defer { replaced = [] }
        return replaced
    }

    func endFoundingDelay() { delaysFounding = false }

    func exclusionIsTold() { isExclusionNews = false }

    // MARK: Greetings

    /// Whether a peer that greets is who the cluster counts on; nil if it is.
    ///
    /// `run` is the process's own random number; `isRunning` says that an earlier process of this
    /// peer is known to be there still, `isCommitted` that the entry which it promised is known to be.
    func refusal(
        of greeting: PeerIdentity,
        from peer: NodeID,
        run: UInt64,
        isRunning: Bool,
        isCommitted: Bool,
        ownLastEntry: EntryID
    ) -> IdentityRefusal? {
        let others = greeting.members.map(\.node)
        let (own, theirs) = (
            identity.membership?.index ?? .zero, greeting.membership?.index ?? .zero
        )
        // A peer that lags learns the membership from this node's greeting, but cannot vouch for an unformed node.
        guard theirs == own ? others == members : theirs < own && identity.isFormed else {
            return .otherMembers(peer, found: others, known: members)
        }
        learn(greeting.members, isFormed: greeting.isFormed, from: peer)
        if greeting.isFormed, !identity.isFormed, let exclusion { return .excluded(exclusion) }
        if let refusal = refusalOfRestored(greeting, from: peer) { return refusal }
        guard var record = identity[member: peer] else {
            return .otherMembers(peer, found: others, known: members)
        }
        guard record.directory == greeting.directory else {
            guard identity.isFormed || greeting.isFormed else {
                // Not formed yet: nobody has promised anything.
                if record.isMet { heard[peer] = nil }
                record = MemberRecord(
                    node: peer,
                    directory: greeting.directory,
                    admittedAt: .zero
                )
                record.promisedEntry = greeting.lastEntry
                noteOwnLog(endingWith: ownLastEntry)
                meet(&record, greeting, run)
                return nil
            }
            knocks[peer] = greeting.directory
            return .otherDirectory(peer, found: greeting.directory, known: record.directory)
        }
        if let successor = successor(of: record) {
            return .beingReplaced(peer, by: successor)
        }
        let refusal = record.refusal(
            of: greeting,
            run: run,
            isRunning: isRunning,
            isCommitted: isCommitted,
            isFormed: identity.isFormed
        )
        if let refusal { return refusal }
        // A repairing node may have lost the entry, and does not vote until it has caught up.
        if greeting.isRepairing, identity.isFormed { record.promisedEntry = .zero }
        strangers.remove(peer)
        knocks[peer] = nil
        // Whoever said that this node is not in was behind.
        if greeting.isFormed, identity.isFormed, !isRemoved { exclusion = nil }
        meet(&record, greeting, run)
        return nil
    }

    /// A directory that was restored from a backup forms a cluster with those restored from the same one.
    ///
    /// The backup's entries are committed: a majority without them could elect a leader that lacks them.
    private func refusalOfRestored(
        _ greeting: PeerIdentity,
        from peer: NodeID
    ) -> IdentityRefusal? {
        guard let restored = identity.restoredThrough, !identity.isFormed, !greeting.isFormed,
            greeting.lastEntry != restored
        else { return nil }
        heard[peer] = nil
        return .otherRestore(peer, found: greeting.lastEntry, restored: restored)
    }

    private func meet(
        _ record: inout MemberRecord,
        _ greeting: PeerIdentity,
        _ run: UInt64
    ) {
        record.starts = greeting.starts
        record.run = run
        guard identity[member: record.node] != record else { return }
        file.identity.set(record)
        writer.schedule()
    }

    /// A peer that belongs to the cluster refused this node.
    ///
    /// If that `voidsPromises`, it knows of promises that this directory does not keep; then this node
    /// must not count on them either, not even with peers that know nothing of it.
    func refused(_ reason: String, voidsPromises: Bool) {
        if exclusion == nil { exclusion = reason }
        if voidsPromises, identity.directory != fresh { leaveCluster(as: fresh) }
    }

    /// A peer counts on another directory for this node, but may itself belong to another cluster.
    ///
    /// A formed node gives up only if no majority is left for it. A real member's greeting tells it sooner.
    func refusedAsUnknown(by peer: NodeID, _ reason: String, own: Membership) {
        strangers.insert(peer)
        guard
            !identity.isFormed || own.voters.count(where: { !strangers.contains($0) }) < own.quorum
        else { return }
        refused(reason, voidsPromises: false)
    }

    /// This directory is not, or not any more, the one that the cluster counts on.
    private func leaveCluster(as directory: DirectoryID) {
        file.identity.leaveCluster(as: directory)
        writer.schedule()
    }

    // MARK: Membership

    /// Whether a peer's word on the membership may be taken: a formed directory believes only its own cluster.
    func trusts(_ greeting: PeerIdentity) -> Bool {
        greeting.isFormed && (!identity.isFormed || sharesDirectory(with: greeting))
    }

    func sharesDirectory(with greeting: PeerIdentity) -> Bool {
        greeting.members.contains {
            $0.directory != .none && member($0.node)?.directory == $0.directory
        }
    }

    /// Gives up this directory's cluster if a greeting shows that the real one has gone on without it.
    ///
    /// The greeting has this node in a newer membership than `own`. From a stranger, that means that this directory was
    /// emptied or copied. From a member, it means that an only voter was rolled back, since no other node could lead.
    /// Without a log this is like any emptied directory. A log would reuse the real cluster's terms and indexes.
    func checkFounding(
        against greeting: PeerIdentity,
        from peer: NodeID,
        own: Membership,
        hasLog: Bool
    ) {
        guard identity.isFormed, greeting.isFormed, let theirs = greeting.membership,
            theirs[node] != nil, theirs.index > own.index,
            trusts(greeting) ? own.voters == [node] : member(peer) == nil && !identity.wasRestored
        else { return }
        strangers.insert(peer)
        // One node of an earlier cluster greets in the same way, so it takes two.
        let witnesses = strangers.count { member($0) == nil }
        guard own.voters == [node] || theirs.voters == [peer] || witnesses > 1
        else { return }
        leaveCluster(as: identity.directory)
        mayForm = false
        guard hasLog else { return }
        file.identity.isSecondCluster = true
        exclude(.secondCluster(node))
    }

    var isSecondCluster: Bool { file.identity.isSecondCluster }

    /// Follows a committed membership; nothing more is stored in the log until that is durable.
    func adopt(_ membership: Membership) {
        guard membership.index > identity.membership?.index ?? .zero else { return }
        mayForm = false
        if membership.removed.contains(node) { return removed() }
        guard membership[node] != nil else { return }
        file.identity.adopt(membership)
        writer.schedule()
    }

    func removed() {
        isRemoved = true
        exclusion = IdentityRefusal.removed(node).description
    }

    // MARK: Who stands for whom

    /// Takes in what a peer says of the members.
    func learn(_ tags: [MemberTag], isFormed: Bool, from peer: NodeID) {
        // Who counts on others is refused at its greeting.
        guard tags.map(\.node) == members else { return }
        // The other founders of a second cluster may not have been found out yet, and would take this node back.
        guard !isSecondCluster else { return }
        guard isFormed else {
            if !identity.isFormed { heard[peer] = tags }
            return
        }
        let own = tags.first { $0.node == node }
        guard identity.isFormed else {
            // The word of a cluster that was formed stands above what was gathered here.
            guard let own, own.directory == identity.directory else {
                exclude(known: own?.directory)
                return
            }
            exclusion = nil
            form(with: own.admittedAt == .zero ? tags : [])
            for tag in tags { take(tag) }
            if own.admittedAt > .zero { file.identity.repairingThrough = own.admittedAt }
            writer.schedule()
            return
        }
        for tag in tags { admit(tag) }
    }

    func exclude(_ refusal: IdentityRefusal) {
        if exclusion == nil { exclusion = refusal.description }
    }

    private func exclude(known: DirectoryID?) {
        exclude(
            identity.membership?.voters == [node]
                ? .onlyVoterLostData(node)
                : .replaced(node, found: identity.directory, known: known)
        )
    }

    private func take(_ tag: MemberTag) {
        if let known = identity[member: tag.node], MemberTag(known) == tag { return }
        var record = MemberRecord(
            node: tag.node,
            directory: tag.directory,
            admittedAt: tag.admittedAt
        )
        if let known = identity[member: tag.node], known.directory == tag.directory {
            record.starts = known.starts
            record.run = known.run
        }
        file.identity.set(record)
        writer.schedule()
    }

    /// The table that this directory got when it became a member already reflects earlier entries.
    func admit(logged tag: MemberTag) { if wasMember(at: tag.admittedAt) { admit(tag) } }

    /// An entry of the log lets a directory stand for a member.
    func admit(_ tag: MemberTag) {
        guard identity.isFormed, let known = identity[member: tag.node],
            tag.admittedAt > known.admittedAt
        else { return }
        if tag.node == node {
            guard tag.directory == identity.directory else {
                exclude(known: tag.directory)
                leaveCluster(as: identity.directory)
                return
            }
            file.identity.repairingThrough = tag.admittedAt
        } else if known.directory != tag.directory {
            replaced.append(tag.node)
            knocks[tag.node] = nil
        }
        take(tag)
    }

    // MARK: What the log is about to say

    /// The directory that an entry of this node's log puts in the place of a member's.
    ///
    /// From the moment that the entry is in the log, committed or not, the directory before it counts for nothing here. So
    /// the entry is committed by a majority without that one; and a node that has the entry, but has not heard that it is
    /// committed, elects no leader with its help, who would lack what the successor has acknowledged since.
    private func successor(of record: MemberRecord) -> DirectoryID? {
        coming.successor(of: record, counts: wasMember)
    }

    /// Entries are appended to the log, of which the end may be cut before.
    ///
    /// - Returns: whether other directories may count now.
    func follow(_ entries: some Sequence<Entry>, after end: LogIndex?) -> Bool {
        var isNews = end.map { coming.truncate(after: $0) } ?? false
        for entry in entries {
            guard let admission = coming.append(entry) else { continue }
            isNews = true
            guard let record = identity[member: admission.tag.node], record.node != node,
                admission.replaces(record), wasMember(at: entry.index)
            else { continue }
            replaced.append(record.node)
        }
        return isNews
    }

    var isReadmissionPending: Bool { !coming.isEmpty }

    /// What entries through this one said is known by now.
    func applied(through index: LogIndex) { coming.applied(through: index) }

    // MARK: Forming

    /// The cluster is formed when every member has the same table on its disk as this one has.
    ///
    /// Each has its own directory there, so nobody is missing.
    ///
    /// Only then may any of them promise anything: from then on every member knows every other's
    /// directory, so that no emptied one is ever taken for new.
    @discardableResult
    private func formIfAgreed() -> Bool {
        guard isFounding, writer.isIdle else { return false }
        let tags = tags
        guard members.allSatisfy({ $0 == node || heard[$0] == tags }) else { return false }
        form(with: tags)
        writer.schedule()
        heard = [:]
        return true
    }

    private var isFounding: Bool {
        !file.identity.isFormed && !durable.isFormed && exclusion == nil && mayForm
    }

    var awaitsBootstrap: Bool { isBootstrapManual && isLogEmpty && isFounding }

    /// Forms a cluster of empty directories; the other founders follow a formed member.
    ///
    /// - Returns: false if the founders do not agree yet, or if one has a log, and so forms the cluster itself.
    func bootstrap() -> Bool {
        identity.members.allSatisfy { $0.promisedEntry.index == .zero } && formIfAgreed()
    }

    /// Each founder has stored where every log ended before any of them forms, so all find the same newest entry.
    private func form(with founders: [MemberTag]) {
        let ends = identity.members.filter { founders.contains(MemberTag($0)) }.map(\.promisedEntry)
        file.identity.form(after: ends.max() ?? .zero)
    }

    /// Only before the first meeting is the log sure to have no entry of the new cluster.
    private func noteOwnLog(endingWith last: EntryID) {
        guard identity.members.count(where: \.isMet) == 1, var own = member(node) else { return }
        own.promisedEntry = last
        file.identity.set(own)
    }

    // MARK: Promises

    /// Notes a member's promise, as `MemberRecord.note` describes it.
    func note(_ peer: NodeID, term: Term, entry: EntryID, isCommitted: Bool) {
        guard file.identity.isFormed, let before = member(peer) else { return }
        var record = before
        record.note(term: term, entry: entry, isCommitted: isCommitted)
        guard record != before else { return }
        file.identity.set(record)
        writer.scheduleLazily()
    }

    /// What was noted shall be on the disk soon.
    func keepNotes() { writer.flush() }

    /// Writes the file again: both slots, one after the other.
    func renew() { writer.schedule() }

    /// This node takes full part again.
    func repaired() {
        guard identity.repairingThrough != nil else { return }
        file.identity.repairingThrough = nil
        writer.schedule()
    }

    // MARK: Feature level

    /// Makes older releases refuse this directory, once the next write is durable.
    func require(_ level: FeatureLevel) {
        guard level.number > file.identity.level else { return }
        file.identity.level = level.number
        writer.schedule()
    }

    /// A level or a membership is not durable yet: nothing that builds on it may be stored.
    var isFencePending: Bool {
        file.identity.level > durable.level
            || file.identity.membership?.index != durable.membership?.index
    }

    // MARK: Disk

    /// What has to be written, if anything has.
    func nextWrite() -> [DiskOperation]? {
        guard !isWriting else { return nil }
        if !awaitsBootstrap { formIfAgreed() }
        return writer.begin(&file)
    }

    /// What was handed out is durable.
    ///
    /// - Returns: whether others should hear of it.
    func written() -> Bool {
        let before = (tags, durable.isFormed, durable.membership?.index)
        writer.complete()
        return before != (tags, durable.isFormed, durable.membership?.index)
    }
}
