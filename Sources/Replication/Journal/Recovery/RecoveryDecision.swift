import Raft

/// Every state in which startup can find the log; `LogScanner` reads it from the disk.
///
/// A node writes one batch at a time, and only after all earlier ones are durable. So a crash can
/// break only the last batch, and a broken batch with anything later on the disk is corruption.
///
/// The scan starts at the segment that holds the checkpoint's entry. The checkpoint covers all older
/// segments, so a missing or corrupt one is only a gap: the node starts and votes as usual, and
/// fetches those entries if it has peers. `SealedScanner` finds such gaps.
///
/// Two findings are thrown before any decision, and stop the node with its files unchanged: a failing
/// disk, and a file of another cluster, another node or a newer release.
struct LogEvidence {
    /// Why the scan has stopped after its last intact batch.
    enum End {
        /// Only zeroes follow.
        case clean
        /// Other bytes follow, but nothing shows that they were ever durable.
        case brokenBatch(TornTail)
        /// Something else on the disk shows that the log once went further.
        case lostWrites(DurabilityProof)
        /// A segment is unreadable, shortened or misnamed, or does not continue the one before it.
        case corruptSegment(JournalError)
        /// A later segment exists, but this one does not.
        case missingSegment(file: String)
        /// A batch has valid checksums, but contradicts the log before it.
        case contradiction(JournalError)
    }

    /// Where the checkpoint's last entry is, compared with the intact part of the log.
    enum Checkpoint {
        /// The log has that entry, or there is no checkpoint.
        case inLog
        /// The log lacks it, because the checkpoint has just been installed from a peer.
        case justInstalled
        /// The log lacks it, although this node once had it.
        case lost(DurabilityProof)
    }

    var end: End
    var checkpoint: Checkpoint
    /// Where the intact part of the log ends, for messages.
    var position: LogPosition
    /// Other nodes have the log too, so lost entries can be fetched again.
    var hasPeers: Bool
    /// The file `PROMISE` surely has this node's newest term and vote, of which the log is the other copy.
    var isVoteKnown: Bool
    /// Set if the log and `PROMISE` have different votes for one term.
    var voteConflict: JournalError?
}

/// What startup does with the log; `LogJournal.recover` carries it out.
enum RecoveryDecision {
    /// Keep the log, and zero a torn write at its end.
    ///
    /// A torn write was never acknowledged, so the node votes as usual. Corruption of the very last batch looks the
    /// same; peers that remember its acknowledgement then refuse the node.
    case resume(truncating: TornTail?)
    /// Continue the log after the checkpoint's entry.
    ///
    /// Whatever the node has acknowledged is in the checkpoint or was never committed, so it votes as usual.
    case reset(truncating: TornTail?)
    /// Keep the intact batches, and rename the corrupt segment and all later ones to `damaged-…`.
    ///
    /// The node may have lost entries that it acknowledged. So it durably marks itself as repairing, and
    /// does not vote until it has caught up from its peers.
    case repair(JournalError)
    /// The same as `repair`, but the log continues after the checkpoint's entry, which is later.
    case repairAndReset(JournalError)
    /// Stop the node with this error, and change no file.
    case refuse(JournalError)

    /// The table of recovery; `docs/internals/recovery.md` gives the reasons.
    init(_ found: LogEvidence) {
        self =
            switch (found.end, found.checkpoint) {
            // No write that was durable is lost.
            case (.clean, .inLog): .resume(truncating: nil)
            case (.clean, .justInstalled): .reset(truncating: nil)
            case (.brokenBatch(let torn), .inLog): .resume(truncating: torn)
            case (.brokenBatch(let torn), .justInstalled): .reset(truncating: torn)

            // A write that was durable is lost.
            case (.clean, .lost(let proof)), (.brokenBatch, .lost(let proof)):
                Self.afterLoss(found.position.corruption(shownBy: proof), found)
            case (.lostWrites(let proof), _):
                Self.afterLoss(found.position.corruption(shownBy: proof), found)
            case (.corruptSegment(let error), _): Self.afterLoss(error, found)
            case (.missingSegment(let file), _): Self.afterLoss(.missing(file: file), found)

            // No disk fault explains a contradiction, so a repair could hide a bug.
            case (.contradiction(let error), _): .refuse(error)
            }
        if case .refuse = self { return }
        if let conflict = found.voteConflict { self = .refuse(conflict) }
    }

    private static func afterLoss(_ error: JournalError, _ found: LogEvidence) -> RecoveryDecision {
        switch (hasPeers: found.hasPeers, isVoteKnown: found.isVoteKnown, found.checkpoint) {
        // Nobody can supply the lost entries, and going on would silently drop outcomes.
        case (hasPeers: false, isVoteKnown: _, _): .refuse(error)
        // The lost part may have held a vote, so the node could vote twice in one term.
        case (hasPeers: true, isVoteKnown: false, _): .refuse(.promiseLost(damage: "\(error)"))
        case (hasPeers: true, isVoteKnown: true, .inLog): .repair(error)
        case (hasPeers: true, isVoteKnown: true, .justInstalled),
            (hasPeers: true, isVoteKnown: true, .lost):
            .repairAndReset(error)
        }
    }
}

/// Something on the disk that exists only if the log was once durable beyond its last intact batch.
enum DurabilityProof: CustomStringConvertible {
    /// A later segment has an intact header.
    case laterSegment(file: String)
    /// A batch with a higher number has an intact header.
    case laterBatch(UInt64, file: String, offset: Int)
    /// A file has data but not its full size, which is durable before its first write.
    case shortenedFile(String, size: Int)
    /// `PROMISE` names this batch, and is written after the batch that it names.
    case promisedBatch(UInt64)
    /// The last segment has an index, which is written after the next segment has begun.
    case segmentIndex(file: String)
    /// The caller of `recover` knows that the log had this entry.
    case knownEntry(EntryID)
    /// The checkpoint ends with this entry, and the log ends before it.
    case laterCheckpoint(EntryID)
    /// The checkpoint ends with this entry, and the log has one of another term in its place.
    case differentCheckpoint(EntryID)

    var description: String {
        switch self {
        case .laterSegment(let file): "\(file) was begun"
        case .laterBatch(let number, let file, let offset):
            "batch \(number) is in \(file) at byte \(offset)"
        case .shortenedFile(let file, let size): "\(file) was cut to \(size) bytes"
        case .promisedBatch(let number): "\(Promise.file) names batch \(number)"
        case .segmentIndex(let file): "\(file) says that another segment follows"
        case .knownEntry(let entry): "it had \(entry)"
        case .laterCheckpoint(let entry): "a checkpoint stands for entries through \(entry)"
        case .differentCheckpoint(let entry):
            "a checkpoint stands for entries through \(entry), which is not in it"
        }
    }
}
