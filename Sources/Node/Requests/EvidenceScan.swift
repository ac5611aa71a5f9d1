package import Digest
package import Replica
package import Verification
internal import Raft

package enum EvidenceQuery: Sendable {
    case checkpoint
    case keys
    /// `from` must not be above `to`.
    case consistency(from: UInt64, to: UInt64)
    /// `flows` are those that the client is limited to.
    case file(AttemptID, flows: FlowFilter)
}

package enum EvidenceReply: Sendable {
    case checkpoint(SignedCheckpoint)
    case keys([VerifierKey])
    case consistency([Merkle.Hash])
    case file(EvidenceFile)
    case obstacle(EvidenceObstacle)
    case unknownAttempt
    case forbiddenFlow
    case notDecided
    /// The attempt was opened at level 1, so its record does not name a leaf.
    case predatesEvidence
    /// The outcomes that the proof needs were deleted after their retention time.
    case forgotten
}

/// Answers an `EvidenceQuery`, and keeps its place across loads and the wait for signatures.
struct EvidenceScan {
    private let query: EvidenceQuery
    /// The size that the checkpoint must have, fixed at the first look so that a growing feed is not chased.
    private var size: UInt64?
    private var source: EvidenceSource?
    private var file: EvidenceFile?
    private var subtrees: SubtreeScan?

    init(_ query: EvidenceQuery) { self.query = query }

    /// Unless the state `isCurrent`, it does not wait for a checkpoint that a ReadIndex could outdate.
    mutating func run(_ replica: borrowing ReplicaNode, isCurrent: Bool) -> Scan {
        let members = replica.raft.membership
        switch query {
        case .keys:
            // A shorter list would lower the majority that verifiers demand.
            let obstacle = replica.evidenceObstacle(needing: members.voters.count)
            return .reply(obstacle.map { .obstacle($0) } ?? .keys(replica.verifierKeys))
        case .checkpoint:
            if let obstacle = replica.evidenceObstacle(needing: members.quorum) {
                return .reply(.obstacle(obstacle))
            }
            let size = self.size ?? replica.machine.feed.count
            self.size = size
            if let newest = replica.signedCheckpoint, newest.head.size >= size || !isCurrent {
                return .reply(.checkpoint(newest))
            }
            return isCurrent ? .needsCheckpoint(size) : .done(.unavailable(.undecided))
        case .consistency(let from, let to):
            let count = replica.machine.feed.count
            guard to <= count else { return .done(.beyondEnd(count: count)) }
            subtrees =
                subtrees
                ?? SubtreeScan(Merkle.consistencyPath(from: from, to: to), around: max(from, 1) - 1)
            return hashes(replica.machine) { .consistency($0) }
        case .file(let attempt, let flows):
            if let stop = beginFile(of: attempt, flows: flows, replica) { return stop }
            guard var file else { return .reply(.forgotten) }
            return hashes(replica.machine) {
                file.proof = $0
                return .file(file)
            }
        }
    }

    /// Makes the file without its proof; returns what has to happen first, or why there is none.
    private mutating func beginFile(
        of attempt: AttemptID,
        flows: FlowFilter,
        _ replica: borrowing ReplicaNode
    ) -> Scan? {
        guard file == nil else { return nil }
        if source == nil {
            if replica.machine.isUnloaded(.attempt(attempt)) { return .needs(.attempt(attempt)) }
            source = replica.machine.evidenceSource(of: attempt)
        }
        guard let source else { return .reply(.unknownAttempt) }
        guard flows.allows(source.flow) else { return .reply(.forbiddenFlow) }
        if let obstacle = replica.evidenceObstacle(needing: replica.raft.membership.quorum) {
            return .reply(.obstacle(obstacle))
        }
        guard let sequence = source.sequence else {
            return .reply(source.state.isTerminal ? .predatesEvidence : .notDecided)
        }
        guard let checkpoint = replica.signedCheckpoint, checkpoint.head.size > sequence else {
            return .needsCheckpoint(sequence + 1)
        }
        let page = replica.machine.feed.page(of: sequence)
        if let key = replica.machine.unloadedFeedPage(page) { return .needs(key) }
        guard let item = replica.machine.feedItems(page: page, in: sequence..<sequence + 1).first
        else { return .reply(.forgotten) }
        let extra = item.leaf + source.timeline
        file = EvidenceFile(extra: extra, index: sequence, proof: [], checkpoint: checkpoint)
        let path = Merkle.inclusionPath(of: sequence, in: checkpoint.head.size)
        subtrees = SubtreeScan(path, around: sequence)
        return nil
    }

    private mutating func hashes(
        _ machine: borrowing StateMachine,
        reply: ([Merkle.Hash]) -> EvidenceReply
    ) -> Scan {
        switch subtrees?.run(machine) {
        case .done(let hashes): .reply(reply(hashes))
        case .needs(let key): .needs(key)
        case .forgotten, nil: .reply(.forgotten)
        }
    }
}

extension Scan {
    fileprivate static func reply(_ reply: EvidenceReply) -> Scan { .done(.evidence(reply)) }
}
