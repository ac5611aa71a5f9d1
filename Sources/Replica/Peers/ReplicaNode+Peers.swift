import Journal
package import Raft
import Verification

/// What this node knows of a peer, for operators and for where to send.
package struct PeerState: Hashable, Sendable {
    package var node: NodeID
    let isVoter: Bool
    package var isConnected = false
    /// Smoothed round trip, in nanoseconds; `nil` until measured on this link.
    package var roundTrip: UInt64?
    /// How far its wall clock is ahead of this node's, in milliseconds, as of the last round trip.
    package var clockOffset: Int64?
    /// How much it is asked for at a time, and when it was last.
    var pieces = PieceSize()
    var askedForPieceAt: Instant?
    /// What its clock showed when it was heard last, on this link or an earlier one.
    var clock: ClockReading?
    package var lastHeardAt: Instant?
    @inline(__always)
    package var status: NodeStatus?
    /// What it has announced on this link.
    package var release: Release?
    /// The newest digests that it has said, oldest first: all of the state that it has now.
    var marks: [DigestMark] = []
    /// Its directory is the one that stands for it.
    var isWelcome = false
    /// Why it was not let in when it last greeted.
    package var refusal: IdentityRefusal?

    package init(node: NodeID, isVoter: Bool) {
        self.node = node
        self.isVoter = isVoter
    }

    /// Others may be a mark ahead or behind when it says this one.
    mutating func note(_ mark: DigestMark?) {
        guard let mark else {
            marks = []
            return
        }
        guard marks.last != mark else { return }
        if let last = marks.last, last.index >= mark.index { marks = [] }
        if marks.count == StateDigest.maxMarks { marks.removeFirst() }
        marks.append(mark)
    }
}

extension ReplicaNode {
    /// After so long without a piece the way to a peer is as it is without any.
    private static let pacingPause = Duration.seconds(5)

    /// How many bytes a peer is asked for now.
    ///
    /// - Parameters:
    ///   - peer: whoever is asked.
    ///   - isLate: the last piece that it was asked for has not come.
    ///   - now: this moment.
    /// - Returns: bytes at most.
    mutating func pieceSize(from peer: NodeID, isLate: Bool = false, at now: Instant) -> Int {
        guard let i = peers.firstIndex(where: { $0.node == peer }) else { return PieceSize.least }
        let last = peers[i].askedForPieceAt
        if last.map({ $0.advanced(by: ReplicaNode.pacingPause) <= now }) ?? true {
            peers[i].pieces.begins(roundTrip: peers[i].roundTrip)
        }
        if isLate { peers[i].pieces.cameTooLate() }
        peers[i].askedForPieceAt = now
        return peers[i].pieces.bytes
    }

    package var peerStates: [PeerState] { peers }

    /// What this node says of itself.
    package var status: NodeStatus {
        NodeStatus(
            role: raft.role,
            term: raft.currentTerm,
            commitIndex: raft.commitIndex,
            appliedIndex: appliedIndex,
            room: diskRoom,
            isDiskStalled: diskWatch.isStalled,
            promised: raft.promisedEntry,
            condition: condition,
            mark: newestMark
        )
    }

    /// A peer that answered a ping within this time counts as reachable.
    package static let reachableWithin = Duration.seconds(2)

    /// Whether a peer has been heard from lately.
    package func isReachable(_ peer: PeerState, at now: Instant) -> Bool {
        guard peer.isConnected, let heard = peer.lastHeardAt else { return false }
        return heard.advanced(by: ReplicaNode.reachableWithin) > now
    }

    /// A link to this peer is up; messages to it can be sent.
    package mutating func peerConnected(_ peer: NodeID, at now: Instant) {
        guard let i = peers.firstIndex(where: { $0.node == peer }) else { return }
        peers[i].isConnected = true
        peers[i].lastHeardAt = now
        raft.peerConnected(peer, at: now, into: &actions)
        settle(at: now)
        pullFromNewcomer()
        askForRecords(peer, at: now)
        // Forwards on the old link may be lost.
        if raft.leader == peer {
            requests.requeueAll()
            reads.requeueAll()
        }
        output.send(.ping(sentAt: now, status), to: peer)
        // Before the members, so that a new cluster's first leader knows every release.
        if configuration.release.level > .one {
            output.send(.roundTrips(roundTripReport(at: now)), to: peer)
        }
        sendMembers(to: peer)
    }

    /// The link to this peer is down.
    ///
    /// `broken` means that the connection was closed or reset by the peer's system: its process
    /// ended.
    package mutating func peerDisconnected(_ peer: NodeID, broken: Bool, at now: Instant) {
        guard let i = peers.firstIndex(where: { $0.node == peer }) else { return }
        peers[i].isConnected = false
        peers[i].roundTrip = nil
        peers[i].release = nil
        peers[i].marks = []
        if pulling.withheld?.by == peer { pulling.withheld = nil }
        // Its clock goes on meanwhile, as this node's does: what was seen of it still tells which are right.
        peers[i].clockOffset = nil
        // It may come back with less than it has now.
        registry?.keepNotes()
        raft.peerDisconnected(peer, broken: broken, at: now, into: &actions)
        settle(at: now)
    }

    /// A message came over the link that `peer` identified itself on.
    package mutating func received(_ message: PeerMessage, from peer: NodeID, at now: Instant) {
        guard let i = peers.firstIndex(where: { $0.node == peer }) else { return }
        guard registry == nil || peers[i].isWelcome else { return }
        peers[i].lastHeardAt = now
        switch message {
        case .raft(let message):
            guard message.from == peer, supports(message) else { return }
            notePromise(message)
            raft.received(message, at: now, into: &actions)
            settle(at: now)
        case .forward(let forward):
            receiveForward(forward, from: peer)
        case .forwardRefused(let number):
            if raft.leader == peer { requests.refused(forward: number) }
        case .readIndex(let round):
            receiveReadIndex(round: round, from: peer, at: now)
            settle(at: now)
        case .readIndexReply(let round, let index):
            if let index {
                reads.resolved(round: round, index: index)
            } else {
                reads.refused(round: round)
            }
        case .pull(let message): received(message, from: peer, at: now)
        case .ping(let sentAt, let status):
            note(status, of: i)
            output.send(.pong(sentAt: sentAt, wall: wall(at: now), self.status), to: peer)
        case .members(let tags, let isFormed):
            receiveMembers(tags, isFormed: isFormed, from: peer, at: now)
        case .pong(let sentAt, let wall, let status):
            note(status, of: i)
            if peer == raft.leader {
                learning.leaderHad(committed: status.commitIndex, askedAt: sentAt)
            }
            let sample = now.nanoseconds(since: sentAt)
            let reading = ClockReading(wall: wall, at: now)
            if peers[i].clock?.isBetter(than: reading, roundTrip: sample) != true {
                peers[i].clock = reading
            }
            peers[i].clockOffset = clockOffset(of: wall, roundTrip: sample, at: now)
            // The smoothing of TCP's round-trip estimate (RFC 6298 §2).
            peers[i].roundTrip = peers[i].roundTrip.map { $0 - $0 / 8 + sample / 8 } ?? sample
            placement.meters[i].add(sample)
            // One that a piece held up comes behind it.
            if let asked = peers[i].askedForPieceAt,
                asked.advanced(by: ReplicaNode.pacingPause) > now
            {
                peers[i].pieces.pingTook(sample, electionTimeout: raft.timing.electionTimeout)
            }
        case .roundTrips(let report):
            noteRelease(in: report, of: i)
            received(report, from: i, at: now)
        case .activationWanted(let level):
            if level == configuration.release.level, raft.role == .leader {
                activation.peerRequested()
            }
        }
    }

    /// This node's clock, as it was shown to the last turn, and what has passed since.
    private func wall(at now: Instant) -> WallTime {
        let passed = now.nanoseconds(since: lastTurnAt) / 1_000_000
        let (sum, over) = lastWall.milliseconds.addingReportingOverflow(passed)
        return WallTime(milliseconds: over ? .max : sum)
    }

    /// How far a peer's clock is ahead, if its answer took half the round trip (RFC 5905 §8).
    private func clockOffset(of peer: WallTime, roundTrip: UInt64, at now: Instant) -> Int64 {
        let own = Int64(clamping: wall(at: now).milliseconds)
        let then = own - min(own, Int64(clamping: roundTrip / 2_000_000))
        return Int64(clamping: peer.milliseconds) - then
    }

    private mutating func note(_ status: NodeStatus, of peer: Int) {
        peers[peer].status = status
        peers[peer].note(status.mark)
        guard status.role != .repairing, status.condition != .excluded else { return }
        guard status.promised > .zero else { return }
        note(peers[peer].node, term: status.term, status.promised)
    }

    /// Reads for a peer, one at a time: the core asks again after a while, and while the disk hangs
    /// its wishes must not pile up.
    mutating func planJournalRead(_ wanted: LogRead) {
        // Only its last wish counts.
        deferredReads.removeAll { $0.peer == wanted.peer }
        for case .replication(let underWay) in diskReads.owners where underWay.peer == wanted.peer {
            if underWay.from != wanted.from { deferredReads.append(wanted) }
            return
        }
        if offerCheckpoint(to: wanted.peer, lacking: wanted.from) { return }
        guard let read = journal.planRead(from: wanted.from, maxBytes: wanted.maxBytes) else {
            // Applied here but not on this disk yet: it will be, or the node will stop.
            return deferredReads.append(wanted)
        }
        diskReads.issue(read, for: .replication(wanted), into: &output)
    }
}
