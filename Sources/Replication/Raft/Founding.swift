/// How a cluster continues the logs of an earlier one.
///
/// Its founders' logs may differ in age, and a majority of older ones would not have all that the others have applied. So
/// only the newest log can win the first election. The winner's first entry is a *restore entry*.
package struct Founding: Hashable, Sendable {
    /// The end of the newest founder's log; `nil` if all were empty, or if this node came later.
    package var entry: EntryID?
    /// The feature level that the restore entry activates; `nil` if a founder would not understand such an entry.
    package var restoreLevel: UInt8?

    func admitsCandidate(endingWith last: EntryID) -> Bool { last >= entry ?? .zero }

    /// Founders compare only the ends of their logs, so a node finds this out from its first leader, and stops.
    var adviceOnConflict: String {
        entry == nil
            ? ""
            : "; the cluster may have been founded from copies of different histories; stop all nodes, and run verdict recover on the newest copy"
    }

    /// A longer log already has the restore entry, so exactly one is committed.
    func firstEntry(after last: EntryID) -> (kind: Entry.Kind, payload: [UInt8]) {
        guard last == entry, let restoreLevel else { return (.noop, []) }
        return (.activation, [restoreLevel, 1])
    }
}

extension Entry {
    /// An activation with one more byte than it needs; stored logs also have such no-ops.
    @inlinable package var isRestore: Bool {
        kind == .noop && !payload.isEmpty || kind == .activation && payload.count > 1
    }
}

extension RaftNode {
    /// Makes a barred node a founder; what it promised to the earlier cluster needs no repair.
    package mutating func found(after entry: EntryID) {
        founding.entry = entry
        guard isRepairing else { return }
        isRepairing = false
        writes.changeHardState()
    }
}
