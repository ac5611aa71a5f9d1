package import Journal
package import Raft
import Store
package import Verification

/// The data directory of a stopped node, verified for a recovery after the loss of a majority.
package struct Survivor: Sendable {
    /// Why a directory cannot found a cluster.
    package enum Refusal: Error, Hashable, Sendable {
        case unreadable(JournalError)
        case empty
        /// The log may lack entries that the node had acknowledged.
        case repairing
        case diverged
        case rebuilding
    }

    /// What the new cluster will start with.
    package struct Preview: Sendable {
        package let point: RestorePoint
        /// Decided after `commitIndex`, so the old cluster may have decided them differently.
        package let uncommittedOutcomes: [(attempt: AttemptID, state: AttemptState)]
    }

    package let identity: DirectoryIdentity
    package let last: EntryID
    /// Entries after this one were not known to be committed.
    package let commitIndex: LogIndex
    /// The log has no gap from this entry on; the checkpoint covers the rest.
    package let firstIndex: LogIndex
    /// Log time of the last entry.
    package let time: Timestamp
    /// Queued callbacks, in their order.
    package let intake: [[UInt8]]
    /// Corrupt or unreadable parts of the intake; their callbacks are lost, as they would be for the node.
    package let intakeLosses: Int
    private let terms: [TermRun]
    private let state: StateInspection
    private let log: LogInspection
    private let digestKeyMark: UInt64

    /// Verifies every file and writes nothing.
    package static func read(_ disk: inout some Disk) throws(Refusal) -> Survivor {
        let survivor: Survivor?
        do { survivor = try Survivor(&disk) } catch { throw .unreadable(error) }
        guard let survivor else { throw .empty }
        let (log, state) = (survivor.log, survivor.state)
        if log.hardState.isRepairing || log.promise?.isRepairing == true
            || survivor.identity.repairingThrough != nil
        {
            throw .repairing
        }
        // A quarantined node keeps a diagnostic copy and takes no further checkpoint.
        if let kept = state.keptEntry, kept.index >= state.manifest?.entry.index ?? .zero {
            throw .diverged
        }
        if state.manifest?.isGivenUp == true { throw .rebuilding }
        guard survivor.last != .zero else { throw .empty }
        return survivor
    }

    private init?(_ disk: inout some Disk) throws(JournalError) {
        try RestoreMark.check(&disk)
        let state = try StateInspection(&disk)
        let checkpoint =
            state.manifest.map {
                LogCheckpoint(
                    last: $0.entry,
                    time: $0.time,
                    terms: $0.terms,
                    isFetched: $0.isFetched
                )
            } ?? .none
        let log = try LogInspection(&disk, after: checkpoint.last.index)
        if let damage = log.damage.first ?? state.damage.first {
            throw .damaged(file: damage.file, offset: damage.offset, what: damage.what)
        }
        guard let identity = log.identity else {
            if log.segments.isEmpty { return nil }
            throw .missing(file: IdentityFile.name)
        }
        let owner = JournalConfiguration(cluster: identity.cluster, node: identity.node, salt: 0)
        let end = try LogJournal.end(on: &disk, configuration: owner, after: checkpoint)
        var (first, next, time) = (LogIndex(1), LogIndex(1), checkpoint.time)
        try log.forEachEntry(on: &disk) { entry in
            guard entry.index >= next, entry.isInLog(through: end.last, end.terms) else { return }
            if entry.index > next { first = entry.index }
            (next, time) = (entry.index.next, max(time, entry.time))
        }
        if next <= end.last.index { first = end.last.index.next }
        guard first <= checkpoint.last.index.next else {
            throw .damaged(file: "the log", offset: 0, what: "entries before \(first) are missing")
        }
        let queued = try IntakeJournal.recover(from: &disk, configuration: owner)
        (self.identity, self.state, self.log) = (identity, state, log)
        (last, terms, firstIndex, self.time) = (end.last, end.terms, first, time)
        commitIndex = max(end.hardState.commitIndex, checkpoint.last.index)
        intake = queued.records.map(\.payload)
        intakeLosses = queued.damage.count + queued.journal.unread.count
        digestKeyMark = try DigestKeyMark.read(from: &disk) ?? 0
    }

    /// Replays the log in memory.
    package func preview(on disk: inout some Disk) throws(JournalError) -> Preview {
        var entries: [Entry] = []
        let checkpoint = state.manifest?.entry.index ?? .zero
        try forEachEntry(on: &disk) { if $0.index > checkpoint { entries.append($0) } }
        var replay = try OfflineState(state.manifest, on: &disk)
        var outcomes: [(attempt: AttemptID, state: AttemptState)] = []
        for entry in entries {
            let decided = try replay.apply(entry, on: &disk)
            if entry.index > commitIndex { outcomes += decided }
        }
        return Preview(point: replay.point, uncommittedOutcomes: outcomes)
    }

    /// Writes the directory of this node in a new cluster, in which every entry is committed.
    ///
    /// - Precondition: the target has the survivor's node number, by which the node recognises its queued callbacks.
    package func recover(
        from source: inout some Disk,
        to disk: inout some Disk,
        as target: Restoration.Target,
        progress: (_ copied: LogIndex) -> Void = { _ in }
    ) throws(JournalError) {
        precondition(target.node == identity.node && target.cluster != identity.cluster)
        let contents = Restoration.Contents(
            entry: last,
            time: time,
            firstIndex: firstIndex,
            terms: terms,
            checkpoint: state.manifest,
            state: state.digest,
            level: identity.level,
            digestKeyMark: digestKeyMark,
            intake: intake
        )
        try Restoration(contents, target).run(from: &source, to: &disk) {
            (source, body) throws(JournalError) in
            try forEachEntry(on: &source) { entry throws(JournalError) in
                try body(entry)
                progress(entry.index)
            }
        }
    }

    private func forEachEntry(
        on disk: inout some Disk,
        _ body: (Entry) throws(JournalError) -> Void
    ) throws(JournalError) {
        var next = firstIndex
        try log.forEachEntry(on: &disk) { entry throws(JournalError) in
            guard entry.index == next, entry.isInLog(through: last, terms) else { return }
            try body(entry)
            next = next.next
        }
    }
}

extension Entry {
    /// False for an entry that was truncated: index and term identify an entry (Log Matching).
    fileprivate func isInLog(through last: EntryID, _ terms: [TermRun]) -> Bool {
        index <= last.index && term == terms.last { $0.first <= index }?.term
    }
}
