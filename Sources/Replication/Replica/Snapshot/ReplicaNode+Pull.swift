import Verification
import Journal
import Raft
import Store

/// What this node fetches from others, and reads for them.
struct Pulling {
    /// Whom it asked for entries, itself perhaps, and when.
    var asked: (peer: NodeID, from: LogIndex, at: Instant)?
    /// Who did not answer in time.
    var late: NodeID?
    /// Positions in the list of peers, tried in turn.
    var turn = 0
    /// Nobody had what was wanted when it was asked last.
    var restsUntil: Instant?
    /// How long that lasted, and how many entries were missing then.
    var rest = (time: Duration.zero, missing: UInt64.max)
    /// Checkpoints that peers fetch, one a peer.
    var offered: [Offered] = []
    /// The first entry that each peer says it has from the one on that it was asked for, and has not got.
    var oldest: [NodeID: LogIndex] = [:]
    var oldestFrom = LogIndex.zero
}

extension ReplicaNode {
    /// How many entries of the log should be on this disk and are not.
    package var missingEntries: UInt64 {
        journal.holes.reduce(0) { $0 + $1.upperBound.number - $1.lowerBound.number + 1 }
    }

    /// Entries are missing, and a connected peer may still have some of them.
    ///
    /// A node that does not keep its log may have no place left for them, so nothing waits for those.
    var isFetchingLog: Bool {
        configuration.keepsLog && missingEntries > 0 && missingEntries != pulling.rest.missing
    }

    /// Part of the house-keeping: tells when part of the log begins to be missing, and when it is there again.
    mutating func watchGaps() {
        let missing = missingEntries
        guard (missing > 0) != isLogIncomplete else { return }
        isLogIncomplete = missing > 0
        output.notices.append(isLogIncomplete ? .logIncomplete(missing: missing) : .logComplete)
    }

    /// An answer that has not come by then will not come.
    static let pullPatience = Duration.seconds(2)

    // MARK: Asking

    /// Asks for the next entries that are missing on this disk, unless an answer is under way.
    ///
    /// Those with which a segment begins that is made larger are here, and are read here: the others may have removed
    /// them for their age.
    mutating func pull(at now: Instant) {
        if let asked = pulling.asked {
            guard asked.at.advanced(by: ReplicaNode.pullPatience) <= now else { return }
            pulling.late = asked.peer
            pulling.asked = nil
        }
        if let rest = pulling.restsUntil, rest > now { return }
        guard !peers.all.isEmpty, let wanted = journal.wantedEntry else { return }
        guard journal.lacks(wanted) else {
            let own = configuration.raft.node
            pulling.asked = (own, wanted, now)
            serve(own, from: wanted, maxBytes: PieceSize.largest)
            return
        }
        for _ in peers.all.indices {
            pulling.turn = (pulling.turn + 1) % peers.all.count
            let peer = peers.all[pulling.turn]
            guard peer.isConnected else { continue }
            pulling.asked = (peer.node, wanted, now)
            let size = peers.chunkSize(from: peer.node, isLate: pulling.late == peer.node, at: now)
            if pulling.late == peer.node { pulling.late = nil }
            let message = PullMessage.entriesWanted(
                from: wanted,
                maxBytes: UInt32(size)
            )
            output.send(.pull(message), to: peer.node)
            return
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
            guard let asked = pulling.asked, asked.peer == peer, asked.from == from else { return }
            pulling.asked = nil
            if journal.fill(entries) {
                counters.entriesFetched += UInt64(entries.count)
                pulling.oldest.removeAll()
            } else if entries.isEmpty {
                skip(from, peer, first, at: now)
            } else {
                // Somebody else may have them.
                pulling.restsUntil = now.advanced(by: .milliseconds(500))
            }
        }
    }

    /// A peer has only newer entries than the one that is wanted.
    ///
    /// If all have, it is gone for its age. Or nobody who is there has it for now: then what they have of the rest comes
    /// first.
    private mutating func skip(
        _ wanted: LogIndex,
        _ peer: NodeID,
        _ first: LogIndex,
        at now: Instant
    ) {
        guard journal.wantedEntry == wanted else { return }
        if pulling.oldestFrom != wanted { pulling.oldest.removeAll() }
        pulling.oldestFrom = wanted
        let isNews = pulling.oldest.updateValue(first, forKey: peer) != first
        // Who is behind itself, or cannot read what it has, says nothing of the rest.
        let answers = peers.connected.map { pulling.oldest[$0] }
        guard !answers.contains(nil),
            let next = answers.compactMap({ $0 }).filter({ $0 > wanted }).min()
        else {
            // Whoever is left to be asked may not answer, and those who did will say the same again.
            if !isNews { pulling.restsUntil = now.advanced(by: .seconds(1)) }
            return
        }
        let oldest = pulling.oldest.values.min() ?? .zero
        if pulling.oldest.count == peers.all.count, oldest > wanted {
            journal.giveUp(before: oldest, keptFrom: logKeptFrom)
            // What is older goes at once: whoever looks into the directory would take what is gone between for damage.
            removeOldLog()
        }
        pulling.oldest.removeAll()
        if journal.wantedEntry == wanted, !journal.pass(before: next) { restFromPulling(at: now) }
    }

    /// Nothing more can be had for now; the longer that goes on, the longer it takes until all are asked again.
    private mutating func restFromPulling(at now: Instant) {
        let missing = missingEntries
        pulling.rest =
            missing < pulling.rest.missing
            ? (.seconds(1), missing) : (min(pulling.rest.time * 2, .seconds(60)), missing)
        pulling.restsUntil = now.advanced(by: pulling.rest.time)
    }

    /// Somebody is there who may have what the others have not.
    mutating func pullFromNewcomer() {
        guard pulling.rest.time > .zero else { return }
        pulling.rest = (.zero, .max)
        pulling.restsUntil = nil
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
        if peer == configuration.raft.node {
            // What could not be read is tried again as if no answer had come.
            if journal.fill(entries) { pulling.asked = nil }
            return
        }
        // Whoever lacks the same entries says which it has after them.
        let first = journal.nextEntry(from: from)
        output.send(.pull(.entries(from: from, first: first, entries)), to: peer)
    }
}
