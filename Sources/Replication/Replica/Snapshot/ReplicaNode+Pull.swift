import Verification
import Journal
import Raft
import Store

extension ReplicaNode {
    /// How many entries of the log should be on this disk and are not.
    package var missingEntries: UInt64 { journal.missingEntries }

    /// Entries are missing, and a connected peer may still have some of them.
    ///
    /// A node that does not keep its log may have no place left for them, so nothing waits for those.
    var isFetchingLog: Bool {
        configuration.keepsLog && backfill.isWorthAsking(missing: missingEntries)
    }

    /// Part of the house-keeping: tells when part of the log begins to be missing, and when it is there again.
    mutating func watchGaps() {
        if let notice = backfill.observe(missing: missingEntries) { output.notices.append(notice) }
    }

    /// An answer that has not come by then will not come.
    static let pullPatience = Duration.seconds(2)

    // MARK: Asking

    /// Asks for the next entries that are missing on this disk, unless an answer is under way.
    mutating func pull(at now: Instant) {
        switch backfill.nextRequest(of: node, journal, &peers, at: now) {
        case .local(let from): serve(node, from: from, maxBytes: PieceSize.largest)
        case .peer(let peer, let from, let maxBytes):
            output.send(.pull(.entriesWanted(from: from, maxBytes: UInt32(maxBytes))), to: peer)
        case nil: break
        }
    }

    mutating func received(_ message: PullMessage, from peer: NodeID, at now: Instant) {
        switch message {
        case .entriesWanted(let from, let maxBytes):
            serve(peer, from: from, maxBytes: Int(maxBytes))
        case .checkpointOffered(let entry): receiveOffer(entry, from: peer, at: now)
        case .fileWanted(let file, let offset, let count):
            serveFile(file, offset: offset, count: count, to: peer, at: now)
        case .file(let file, let offset, let bytes):
            perform(
                installer.receive(bytes, of: file, offset: offset, from: peer, at: now),
                at: now
            )
        case .recordWanted(let trace): copies.enqueue(trace, from: peer)
        case .record(let trace, let payload):
            repairs.receive(payload, for: trace, from: peer, peers, at: now)
        case .comparisonWanted(let index):
            comparison.receiveRequest(index, raft, machine.digest, at: now)
        case .entries(let from, let first, let entries):
            receive(entries, from: from, first: first, of: peer, at: now)
        }
    }

    private mutating func receive(
        _ entries: [Entry],
        from: LogIndex,
        first: LogIndex,
        of peer: NodeID,
        at now: Instant
    ) {
        switch backfill.receive(
            entries,
            from: from,
            first: first,
            of: peer,
            &journal,
            peers,
            at: now
        ) {
        case .none: break
        case .stored(let count): counters.entriesFetched += UInt64(count)
        case .unavailable(let next, let expiredBefore):
            if let expiredBefore {
                journal.giveUp(before: expiredBefore, keptFrom: logKeptFrom)
                // What is older goes at once: whoever looks into the directory would take what is gone between for damage.
                removeOldLog()
            }
            backfill.skip(from, to: next, &journal, at: now)
        }
    }

    // MARK: Answering

    private mutating func serve(_ peer: NodeID, from: LogIndex, maxBytes: Int) {
        // The log begins at index 1, and a reply from index 0 would not decode.
        guard from > .zero else { return }
        for case .pull(let underWay) in diskReads.owners where underWay.peer == peer { return }
        let maxBytes = min(maxBytes, PieceSize.largest)
        guard from <= raft.commitIndex else {
            answer(peer, from, [])
            return
        }
        if from > raft.evictedIndex {
            answer(
                peer,
                from,
                raft.entries(from: from, through: raft.commitIndex, maxBytes: maxBytes)
            )
            return
        }
        guard let read = journal.planRead(from: from, maxBytes: maxBytes) else {
            answer(peer, from, [])
            return
        }
        let wanted = LogRead(peer: peer, from: from, maxBytes: maxBytes)
        diskReads.issue(read, for: .pull(wanted), into: &output)
    }

    mutating func answer(_ peer: NodeID, _ from: LogIndex, _ entries: [Entry]) {
        if peer == node { return backfill.receiveLocal(entries, &journal) }
        // Whoever lacks the same entries says which it has after them.
        let first = journal.nextEntry(from: from)
        output.send(.pull(.entries(from: from, first: first, entries)), to: peer)
    }
}
