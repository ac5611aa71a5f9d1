import Client
import Digest
import HTTP
import Verification

/// The result of one run of `verdict evidence audit`.
struct AuditReport: Encodable {
    struct Finding: Error, Encodable {
        enum Kind: String, Encodable {
            case signatures, rewritten, shortened, restored
            case wrongItem = "wrong_item"
            case twoOutcomes = "two_outcomes"
        }

        var kind: Kind
        var message: String

        init(_ kind: Kind, _ message: String) { (self.kind, self.message) = (kind, message) }
    }

    /// Of the checkpoint that the cluster served.
    var origin: String?
    var size: UInt64?
    /// Of the checkpoint that the last finished run saved.
    var previous_size: UInt64?
    var read: UInt64 = 0
    var skipped: UInt64 = 0
    var remarks: [String] = []
    var finding: Finding?

    var text: String {
        let notes = remarks.map { "Remark: \($0).\n" }.joined()
        if let finding {
            return notes + "Finding: \(finding.message).\nThe saved checkpoint was not replaced."
        }
        let previous = previous_size.map { "the last audit had \($0)" } ?? "this is the first audit"
        return notes
            + "No findings. \(origin ?? "") has \(size ?? 0) signed outcomes; \(previous). Read \(read) outcomes."
    }
}

/// Recomputes the feed's Merkle tree, and compares it with the signed checkpoints of this run and the last.
final class Auditor {
    private typealias Finding = AuditReport.Finding
    private typealias Tree = (size: UInt64, root: Merkle.Hash)

    /// How the cluster's tree relates to one that is known.
    private enum Link { case consistent, different, shorter, forgotten }

    private static let pageSize = 1000
    private static let itemsPerSave: UInt64 = 10_000

    private let client: ClusterClient
    private let state: AuditState
    private let givenKeys: [UInt8]?
    private let quorum: Int?
    private let progress = ProgressLine()
    private var report = AuditReport()
    /// Whether the items read since the saved checkpoint have no gap.
    private var continuesSaved = false
    /// The cluster has shown that it has forgotten the items below this sequence.
    private var oldest: UInt64 = 0
    private var reusedIDs = 0

    init(_ arguments: Arguments) throws(CommandFailure) {
        guard let path = try arguments.path("--state") else {
            throw arguments.failure("--state is missing")
        }
        quorum = try arguments.integer("--quorum", 1...64)
        givenKeys = try arguments.value("--keys").map(TrustedKeys.text(at:))
        client = try ClusterClient(arguments)
        state = try AuditState(path: path)
    }

    func run() throws(CommandFailure) -> AuditReport {
        report.previous_size = state.checkpoint?.head.size
        do {
            try audit()
        } catch let finding as Finding {
            report.finding = finding
        } catch {
            throw CommandFailure(wrapping: error, prefix: "refused: ")
        }
        return report
    }

    private func audit() throws {
        let checkpoint = try fetchCheckpoint()
        let (head, saved) = (checkpoint.head, state.checkpoint?.head.tree)
        // After an interrupted run, the items read reach beyond the saved checkpoint.
        let read: Tree = (state.tree.size, state.tree.root)
        let isProved = try saved.map { try require($0, in: head) } ?? true
        if read.size != saved?.size { _ = try require(read, in: head) }
        let known = max(read.size, saved?.size ?? 0)
        guard head.size >= known else {
            report.remarks.append(
                "the node's checkpoint is older than the \(known) outcomes audited before, as it is without a quorum"
                    + (isProved ? "; the two are consistent" : "; they are too old to be compared")
            )
            return
        }
        if state.hasLostIDs {
            report.remarks.append(
                "\(state.path).ids was missing or corrupt; the feed was read again"
            )
            state.tree = MerkleFrontier()
        }
        try follow(to: head)
        let isLinked = isProved || continuesSaved
        if !isLinked {
            report.remarks.append(
                "consistency with the saved checkpoint is not proved, because the cluster has forgotten the "
                    + "outcomes after it; \(state.path) keeps that checkpoint too"
            )
        }
        try state.finish(with: checkpoint, isLinked: isLinked)
    }

    // MARK: Checkpoints

    private func fetchCheckpoint() throws -> SignedCheckpoint {
        var keys = try TrustedKeys(parsing: givenKeys ?? client.keys())
        keys.quorum = quorum
        if givenKeys == nil {
            report.remarks.append("the keys came from the cluster itself; pin them with --keys")
        }
        let checkpoint = try SignedCheckpoint(parsing: client.checkpoint()[...])
        (report.origin, report.size) = (checkpoint.head.origin, checkpoint.head.size)
        var refusal: String?
        do { _ = try keys.verify(checkpoint) } catch {
            refusal = "the checkpoint's signatures are refused: \(error.reason)"
        }
        // Pinned keys name the old origin, so a restore must be reported whether or not they fit.
        if let origin = state.origin, origin != checkpoint.head.origin {
            if let refusal { report.remarks.append(refusal) }
            throw try restore(from: origin, to: checkpoint.head)
        }
        if let refusal { throw Finding(.signatures, refusal) }
        return checkpoint
    }

    private func restore(from origin: String, to head: TreeHead) throws -> Finding {
        var audited: Tree = (state.tree.size, state.tree.root)
        if let saved = state.checkpoint?.head, saved.size > audited.size { audited = saved.tree }
        let outcomes = "the \(audited.size) audited outcomes"
        let relation =
            switch head.size < audited.size ? .shorter : try link(audited, head) {
            case .consistent: "still contains \(outcomes)"
            case .different: "does not contain \(outcomes): it was continued differently"
            case .shorter: "does not contain \(outcomes): it has only \(head.size)"
            case .forgotten: "cannot be compared with \(outcomes), which it has forgotten"
            }
        return Finding(
            .restored,
            """
            the origin changed from \(origin) to \(head.origin), as it does after a restore from a backup.
            The new history \(relation).
            To begin a new audit, keep \(state.path) as evidence, fetch the new keys with \
            verdict evidence keys, and name a new file with --state
            """
        )
    }

    /// Asks for a consistency proof between a known tree and a checkpoint, whichever is larger.
    private func link(_ known: Tree, _ head: TreeHead) throws -> Link {
        guard known.size != head.size else {
            return known.root == head.root ? .consistent : .different
        }
        let (old, new) = known.size < head.size ? (known, head.tree) : (head.tree, known)
        guard old.size > 0 || new.size > head.size else { return .consistent }
        switch try client.proof(from: old.size, to: new.size) {
        case .hashes(let proof):
            return Merkle.isConsistent(old, with: new, proof: proof) ? .consistent : .different
        case .beyondEnd: return .shorter
        case .forgotten: return .forgotten
        }
    }

    /// Throws a finding unless the trees are consistent; returns false if the proof's items are forgotten.
    private func require(_ known: Tree, in head: TreeHead) throws -> Bool {
        switch try link(known, head) {
        case .consistent: return true
        case .forgotten: return false
        case .different: throw rewritten(known.size, head)
        case .shorter: throw shortened(below: max(known.size, head.size))
        }
    }

    private func rewritten(_ size: UInt64, _ head: TreeHead) -> Finding {
        Finding(
            .rewritten,
            "the history was rewritten: the checkpoint of \(head.size) outcomes is not consistent with the first \(size) as audited"
        )
    }

    private func shortened(below size: UInt64) -> Finding {
        Finding(
            .shortened,
            "the history was shortened: \(size) outcomes were signed, and the feed has fewer"
        )
    }

    // MARK: The feed

    private func follow(to head: TreeHead) throws {
        defer { if report.read > 0 { progress.say("read \(report.read) outcomes") } }
        var savedAt = state.tree.size
        try compareWithSaved(head)
        while state.tree.size < head.size {
            var items = try nextItems(head)[...]
            let first = items.first?.sequence ?? head.size
            if first > state.tree.size {
                guard try skip(to: first, head) else { break }
                items = items.drop { $0.sequence < state.tree.size }
            }
            for item in items where state.tree.size < head.size {
                try take(item)
                try compareWithSaved(head)
            }
            progress.tell("\(state.tree.size) of \(head.size) outcomes")
            // Only a proved prefix is saved, so that one bad response cannot spoil later runs.
            if state.tree.size - savedAt >= Auditor.itemsPerSave,
                try require((state.tree.size, state.tree.root), in: head)
            {
                try state.save(origin: head.origin)
                savedAt = state.tree.size
            }
        }
        guard state.tree.size < head.size || state.tree.root == head.root else {
            throw Finding(
                .rewritten,
                "the history was rewritten: the feed's \(head.size) outcomes do not have the signed root"
            )
        }
        if reusedIDs > 0 {
            report.remarks.append(
                "\(reusedIDs) IDs were used again after their first outcome was forgotten"
            )
        }
    }

    private func compareWithSaved(_ head: TreeHead) throws {
        guard let saved = state.checkpoint?.head, saved.size == state.tree.size else { return }
        guard saved.root == state.tree.root else { throw rewritten(saved.size, head) }
        continuesSaved = true
    }

    /// The next page; it is empty only if all items are forgotten.
    private func nextItems(_ head: TreeHead) throws -> [FeedPage.Item] {
        for _ in 0..<client.nodes.count {
            guard
                let (page, isFromOldest) = try client.page(
                    from: state.tree.size,
                    limit: Auditor.pageSize
                )
            else {
                throw shortened(below: head.size)
            }
            guard page.flows == nil else {
                throw CommandFailure(
                    .no,
                    "the token is limited to flows, but an audit must read every outcome"
                )
            }
            guard page.origin == head.origin else {
                throw Finding(
                    .restored,
                    "the feed's origin is \(page.origin), and the checkpoint's is \(head.origin); run the audit again"
                )
            }
            if !page.items.isEmpty || isFromOldest { return page.items }
            // A node without a quorum serves what it has.
            client.moveToNextNode()
        }
        throw CommandFailure(.unreachable, "no node serves feed item \(state.tree.size) yet")
    }

    /// Continues the tree after forgotten items; returns false if no item of the checkpoint is left.
    private func skip(to first: UInt64, _ head: TreeHead) throws -> Bool {
        // A consistency proof from an odd size above 1 holds the whole frontier.
        let (start, size) = (state.tree.size, min(max(first | 1, 3), head.size))
        (oldest, continuesSaved) = (first, false)
        report.skipped += size - start
        report.remarks.append(
            "skipped outcomes \(start) to \(size - 1): the cluster has forgotten those before \(first)"
        )
        guard size < head.size else { return false }
        guard case .hashes(let proof) = try client.proof(from: size, to: head.size) else {
            throw CommandFailure(
                .unreachable,
                "the feed's start moved during the audit; run it again"
            )
        }
        guard let tree = MerkleFrontier(size: size, provedConsistentWith: head.size, by: proof),
            Merkle.isConsistent((size, tree.root), with: head.tree, proof: proof)
        else { throw rewritten(size, head) }
        state.tree = tree
        return true
    }

    private func take(_ item: FeedPage.Item) throws {
        let sequence = state.tree.size
        // The leaf has the flow's digest and not its name, so the name cannot be checked.
        guard let bytes = item.leaf.flatMap({ Base64.decode($0) }), let leaf = OutcomeLeaf(bytes),
            item.sequence == sequence, leaf.sequence == sequence, leaf.attempt.text == item.attempt,
            leaf.state.name == item.state, leaf.index.number == item.index,
            RFC3339.string(milliseconds: leaf.decidedAt.milliseconds) == item.decided_at
        else {
            throw Finding(.wrongItem, "feed item \(sequence) is missing or differs from its leaf")
        }
        state.tree.append(Merkle.leafHash(bytes))
        report.read += 1
        guard let earlier = state.note(leaf.attempt, at: sequence) else { return }
        if earlier >= oldest {
            oldest = try client.page(from: earlier, limit: 1)?.page.items.first?.sequence ?? oldest
        }
        guard earlier < oldest else {
            throw Finding(
                .twoOutcomes,
                "attempt \(leaf.attempt) has two outcomes: feed items \(earlier) and \(sequence)"
            )
        }
        reusedIDs += 1
    }
}

extension TreeHead {
    fileprivate var tree: (size: UInt64, root: Merkle.Hash) { (size, root) }
}
