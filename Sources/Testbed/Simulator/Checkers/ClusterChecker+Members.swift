internal import Raft
internal import Replica

/// Every membership that was ever in a log.
struct MembershipBook {
    let founding: Membership
    /// The newest one whose entry is committed.
    var committed: Membership
    fileprivate var entries: [(id: EntryID, membership: Membership)] = []

    init(founding: Membership) { (self.founding, committed) = (founding, founding) }

    /// For each membership, its voters' values in ascending order.
    func votersValues(_ values: [UInt64]) -> [[UInt64]] {
        ([founding] + entries.map(\.membership)).map { membership in
            membership.voters.map { values[Int($0.number) - 1] }.sorted()
        }
    }

    /// The founding one and those of a log, oldest first.
    func all(in log: LogShape) -> [Membership] {
        [founding]
            + entries.filter { log.term(at: $0.id.index) == $0.id.term }.map(\.membership)
            .sorted { $0.index < $1.index }
    }
}

extension ClusterChecker {
    /// A leader has appended a configuration entry.
    mutating func observeConfiguration(
        _ entry: Entry,
        by node: Int,
        commit: LogIndex,
        at now: UInt64
    ) {
        guard let membership = entry.membership else { return }
        let before = members.all(in: records[node].log).last?.index ?? .zero
        if records[node].log.term(at: commit) != entry.term || commit < before {
            fail(
                "one change at a time",
                "n\(node + 1) appends the membership \(entry.id) with only \(commit) committed",
                at: now
            )
        }
        members.entries.append((entry.id, membership))
    }

    /// A node uses the newest membership of its log, or a committed one that is newer.
    mutating func observeMembership(_ node: Int, _ used: Membership, at now: UInt64) {
        guard !members.entries.isEmpty, let newest = members.all(in: records[node].log).last,
            used.index != newest.index
        else { return }
        let isCommitted = members.entries.contains {
            $0.membership == used
                && committed.dropFirst(Int($0.id.index.number) - 1).first?.id == $0.id
        }
        guard !isCommitted || used.index < newest.index else { return }
        fail(
            "newest membership",
            "n\(node + 1) uses the membership of \(used.index), and its log has that of \(newest.index)",
            at: now
        )
    }

    /// A state carries the newest membership that it has applied, also after a restart or an install.
    mutating func observeAppliedMembership(_ node: Int, _ payload: [UInt8], at now: UInt64) {
        let applied = records[node].applied
        guard members.committed.index > .zero, members.committed.index <= applied,
            payload != members.committed.encoded
        else { return }
        fail("applied membership", "the state of n\(node + 1) lacks it at \(applied)", at: now)
    }

    /// Whether nodes are a majority under the membership of an entry in a node's log, or under a later one.
    func isMajority(_ nodes: [Int], for index: LogIndex, inLogOf node: Int) -> Bool {
        let all = members.all(in: records[node].log)
        let first = all.lastIndex { $0.index <= index } ?? 0
        return all[first...].contains { membership in
            nodes.count { membership.isVoter(NodeID(UInt32($0 + 1))) } >= membership.quorum
        }
    }
}
