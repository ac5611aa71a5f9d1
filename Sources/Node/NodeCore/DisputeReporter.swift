import API
package import Raft
package import Telemetry
package import Verification

/// Reports each dispute at one node, although all nodes apply it.
///
/// That node is the leader. A follower can apply an entry first, so it keeps the dispute until a leader has announced
/// the commit, and reports it if it becomes the leader before that.
package struct DisputeReporter {
    private let audit: AuditLog
    private let lastEntryAtStart: EntryID
    private var unreported: [Observation] = []

    package init(_ log: Log, lastEntryAtStart: EntryID) {
        audit = AuditLog(log)
        self.lastEntryAtStart = lastEntryAtStart
    }

    /// Takes what a loop iteration has applied.
    ///
    /// - Returns: the flow of each dispute that this node's metric counts.
    package mutating func report(_ observations: [Observation], _ raft: borrowing RaftNode)
        -> [String]
    {
        for observation in observations {
            guard case .disputed = observation.event else { continue }
            if !isReplay(LogIndex(observation.index.number), raft) {
                unreported.append(observation)
            }
        }
        guard !unreported.isEmpty else { return [] }
        let announced = raft.leaderCommit.number
        unreported.removeAll { $0.index.number <= announced }
        guard raft.role == .leader else { return [] }
        var flows: [String] = []
        for observation in exchange(&unreported, with: []) {
            guard case .disputed(let attempt, let outcome, let dispute) = observation.event else {
                continue
            }
            audit.disputed(attempt, in: observation.flow, outcome: outcome, dispute)
            // Metrics need no token, so a count would tell the sender of late digits that they were right.
            if dispute.event != .digits { flows.append(observation.flow) }
        }
        return flows
    }

    private func isReplay(_ index: LogIndex, _ raft: borrowing RaftNode) -> Bool {
        let term = raft.term(at: index) ?? .zero
        return index <= lastEntryAtStart.index && term <= lastEntryAtStart.term
    }
}
