import Journal
import Raft

/// Fetches the entries that are missing in the middle of this node's log, one request at a time.
struct LogBackfill {
    enum Request {
        /// A rebuilt segment also needs entries that are here, and that the peers may have removed for their age.
        case local(from: LogIndex)
        case peer(NodeID, from: LogIndex, maxBytes: Int)
    }

    enum Progress {
        case none
        case stored(entries: Int)
        /// No connected peer has the wanted entry; the owner calls `skip`.
        ///
        /// `expiredBefore` is set if all members have removed the entries before it for their age.
        case unavailable(next: LogIndex, expiredBefore: LogIndex?)
    }

    private static let pauseAfterRefusal = Duration.milliseconds(500)
    private static let firstBackoff = Duration.seconds(1)
    private static let longestBackoff = Duration.seconds(60)

    /// The request in flight; its `source` may be this node.
    private var inFlight: (source: NodeID, from: LogIndex, sentAt: Instant)?
    /// The peer whose last response timed out, and which is asked for less next time.
    private var latePeer: NodeID?
    /// The position in the list of peers of the one that was asked last.
    private var rotation = 0
    private var pausedUntil: Instant?
    private var backoff = Duration.zero
    /// How many entries were missing when the peers last had none of them.
    private var missingAtBackoff = UInt64.max
    /// The first entry that each peer has from `surveyedFrom` on.
    private var firstAtPeer: [NodeID: LogIndex] = [:]
    private var surveyedFrom = LogIndex.zero
    private var wasIncomplete = false

    /// Whether a connected peer may still have some of the missing entries.
    func isWorthAsking(missing: UInt64) -> Bool { missing > 0 && missing != missingAtBackoff }

    /// Returns a notice when the log gets its first gap, or loses its last one.
    mutating func observe(missing: UInt64) -> Notice? {
        guard (missing > 0) != wasIncomplete else { return nil }
        wasIncomplete = missing > 0
        return wasIncomplete ? .logIncomplete(missing: missing) : .logComplete
    }

    /// The request that the owner has to send now, if any.
    mutating func nextRequest(
        of node: NodeID,
        _ journal: borrowing LogJournal,
        _ peers: inout PeerSet,
        at now: Instant
    ) -> Request? {
        if let inFlight {
            guard inFlight.sentAt.advanced(by: ReplicaNode.pullPatience) <= now else { return nil }
            latePeer = inFlight.source
            self.inFlight = nil
        }
        if let pausedUntil, pausedUntil > now { return nil }
        guard !peers.all.isEmpty, let wanted = journal.wantedEntry else { return nil }
        guard journal.lacks(wanted) else {
            inFlight = (node, wanted, now)
            return .local(from: wanted)
        }
        for _ in peers.all.indices {
            rotation = (rotation + 1) % peers.all.count
            guard peers.all[rotation].isConnected else { continue }
            let peer = peers.all[rotation].node
            inFlight = (peer, wanted, now)
            let size = peers.chunkSize(from: peer, isLate: latePeer == peer, at: now)
            if latePeer == peer { latePeer = nil }
            return .peer(peer, from: wanted, maxBytes: size)
        }
        return nil
    }

    /// Takes the result of a local request; a failed read times out, and is then repeated.
    mutating func receiveLocal(_ entries: [Entry], _ journal: inout LogJournal) {
        if journal.fill(entries) { inFlight = nil }
    }

    /// Takes a peer's response; `first` is the oldest entry that it has from `from` on.
    mutating func receive(
        _ entries: [Entry],
        from: LogIndex,
        first: LogIndex,
        of peer: NodeID,
        _ journal: inout LogJournal,
        _ peers: PeerSet,
        at now: Instant
    ) -> Progress {
        guard let inFlight, inFlight.source == peer, inFlight.from == from else { return .none }
        self.inFlight = nil
        if journal.fill(entries) {
            firstAtPeer.removeAll()
            return .stored(entries: entries.count)
        }
        guard entries.isEmpty else {
            pausedUntil = now.advanced(by: Self.pauseAfterRefusal)
            return .none
        }
        guard journal.wantedEntry == from else { return .none }
        return survey(from, peer: peer, has: first, peers, at: now)
    }

    /// Notes that a peer lacks the wanted entry, and concludes once all connected peers have said so.
    private mutating func survey(
        _ wanted: LogIndex,
        peer: NodeID,
        has first: LogIndex,
        _ peers: PeerSet,
        at now: Instant
    ) -> Progress {
        if surveyedFrom != wanted { firstAtPeer.removeAll() }
        surveyedFrom = wanted
        let isNews = firstAtPeer.updateValue(first, forKey: peer) != first
        let responses = peers.connected.map { firstAtPeer[$0] }
        // A peer that is behind, or cannot read its log, names no later entry.
        guard !responses.contains(nil),
            let next = responses.compactMap({ $0 }).filter({ $0 > wanted }).min()
        else {
            // The remaining peers may never respond, and the others would only repeat themselves.
            if !isNews { pausedUntil = now.advanced(by: Self.firstBackoff) }
            return .none
        }
        let oldest = firstAtPeer.values.min() ?? .zero
        let isExpired = firstAtPeer.count == peers.all.count && oldest > wanted
        firstAtPeer.removeAll()
        return .unavailable(next: next, expiredBefore: isExpired ? oldest : nil)
    }

    /// Goes on with the entry `next`, or backs off if the log has no place for it yet.
    mutating func skip(
        _ wanted: LogIndex,
        to next: LogIndex,
        _ journal: inout LogJournal,
        at now: Instant
    ) {
        guard journal.wantedEntry == wanted, !journal.pass(before: next) else { return }
        let missing = journal.missingEntries
        backoff =
            missing < missingAtBackoff ? Self.firstBackoff : min(backoff * 2, Self.longestBackoff)
        missingAtBackoff = missing
        pausedUntil = now.advanced(by: backoff)
    }

    /// A peer that has just connected may have what the others lack.
    mutating func peerConnected() {
        guard backoff > .zero else { return }
        backoff = .zero
        missingAtBackoff = .max
        pausedUntil = nil
    }
}

extension LogJournal {
    var missingEntries: UInt64 {
        holes.reduce(0) { $0 + $1.upperBound.number - $1.lowerBound.number + 1 }
    }
}
