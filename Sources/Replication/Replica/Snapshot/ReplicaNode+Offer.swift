import Journal
import Raft
import Store

extension ReplicaNode {
    /// A follower needs an entry that is not on this disk any more, or starts empty against a long log:
    /// it gets the state instead.
    ///
    /// - Returns: whether it was told so.
    mutating func offerCheckpoint(to peer: NodeID, lacking index: LogIndex) -> Bool {
        // What differs from the others' is not handed on.
        guard isServing, let entry = store.manifest?.entry, entry.index >= index else {
            return false
        }
        let isLong = index == LogIndex(1) && entry.index.number >= configuration.snapshotLag
        let isGone = journal.cannotGive(index, committed: raft.commitIndex)
        guard isLong || isGone else { return false }
        // The core asks again. Where two differ, whom the third would have to agree with, it has its state from the log.
        guard mayHandOn(entry.index, mergedAt: compactor.compactedAt, to: peer, at: lastTurnAt)
        else {
            return journal.lacks(index) || !comparison.isSnapshotOverdue
        }
        output.send(.pull(.checkpointOffered(entry)), to: peer)
        return true
    }

    /// Gives a peer a piece of the newest checkpoint's manifest, or of a run of the one that it fetches.
    mutating func serveFile(
        _ file: String,
        offset: UInt64,
        count: UInt32,
        to peer: NodeID,
        at now: Instant
    ) {
        if file == RunName.manifest, offset == 0 {
            // Without an answer it asks again.
            if isServing, let entry = checkpoint,
                !mayHandOn(entry.index, mergedAt: compactor.compactedAt, to: peer, at: now)
            {
                return
            }
            beginOffer(to: peer, at: now)
        }
        let count = min(Int(count), PieceSize.largest)
        guard isServing, offset < 1 << 62, let offered = offers.renew(for: peer, at: now)
        else { return answerFile(file, offset, nil, to: peer) }
        // What nobody could compare when it was begun perhaps can be by now.
        guard
            mayHandOn(
                offered.manifest.entry.index,
                mergedAt: offered.compactedAt,
                to: peer,
                at: now
            )
        else { return }
        if file == RunName.manifest {
            let start = min(Int(offset), offered.manifestBytes.count)
            let end = min(start + count, offered.manifestBytes.count)
            return answerFile(file, offset, Array(offered.manifestBytes[start..<end]), to: peer)
        }
        guard offered.manifest.runs.contains(where: { $0.file == file }) else {
            return answerFile(file, offset, nil, to: peer)
        }
        // The answer is on its way, from a slow disk.
        guard !diskReads.owners.contains(.snapshotChunk(for: peer, offset: offset)) else { return }
        offers.noteRead(of: file, for: peer, store)
        let read = DiskRead(file, at: Int(offset), count: count)
        diskReads.issue(read, for: .snapshotChunk(for: peer, offset: offset), into: &output)
    }

    /// Returns whether the checkpoint at `entry` may be sent; if not, its comparison is requested.
    private mutating func mayHandOn(
        _ entry: LogIndex,
        mergedAt: LogIndex,
        to peer: NodeID,
        at now: Instant
    ) -> Bool {
        let tally = hashTally(at: now)
        return comparison.requestSnapshot(
            entry,
            compactedAt: mergedAt,
            for: peer,
            raft,
            tally,
            into: &output
        )
    }

    private mutating func beginOffer(to peer: NodeID, at now: Instant) {
        if let before = offers[peer] {
            if let run = before.lastFile {
                // Who begins anew in the middle of a run may have found it damaged.
                scrubber.prioritize(file: run)
                repairs.retry(with: peer, at: now)
            } else if before.manifest.entry == store.manifest?.entry {
                // Who had the manifest and asked for nothing more may have a log that begins behind it.
                checkpointer.request()
            }
        }
        offers.end(for: peer, &store)
        guard isServing else { return }
        guard let manifest = store.manifest else {
            checkpointer.request()
            return
        }
        comparison.snapshotStarted(at: now)
        offers.begin(manifest, compactedAt: compactor.compactedAt, to: peer, &store, at: now)
    }

    mutating func answerFile(_ file: String, _ offset: UInt64, _ bytes: [UInt8]?, to peer: NodeID) {
        output.send(.pull(.file(file, offset: offset, bytes)), to: peer)
    }
}
