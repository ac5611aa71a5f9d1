import Raft
import Verification

/// All per-peer state, addressed by `NodeID`; events of non-members are ignored.
struct PeerSet {
    typealias Voter = (node: NodeID, condition: NodeCondition)

    /// After this long without a chunk request a link counts as idle.
    private static let pacingPause = Duration.seconds(5)

    /// Sorted by node.
    private(set) var all: [PeerState] = []
    /// The core's `membershipVersion` that `all` follows.
    private(set) var version: UInt64 = 0
    private(set) var cuts = CutDetector()
    private var nextPingAt: Instant
    /// This node's condition as of the last round of pings.
    private var toldCondition: NodeCondition?

    init(_ raft: borrowing RaftNode, at now: Instant) {
        nextPingAt = now
        follow(raft)
    }

    /// The peers are the committed members, and the newest membership says which of them vote.
    mutating func follow(_ raft: borrowing RaftNode) {
        let (own, newest) = (raft.id, raft.membership)
        all = raft.committedMembership.nodes.filter { $0 != own }.map { node in
            var peer = self[node] ?? PeerState(node: node)
            peer.isVoter = newest.isVoter(node)
            return peer
        }
        version = raft.membershipVersion
    }

    subscript(node: NodeID) -> PeerState? { index(of: node).map { all[$0] } }

    private func index(of node: NodeID) -> Int? { all.indices.first { all[$0].node == node } }

    // MARK: Links

    func isConnected(_ node: NodeID) -> Bool {
        index(of: node).map { all[$0].isConnected } ?? false
    }

    var connected: [NodeID] { all.compactMap { $0.isConnected ? $0.node : nil } }

    var connectedVoterCount: Int { all.indices.count { all[$0].isConnected && all[$0].isVoter } }

    /// The reachable voters, each with the condition that it reports.
    func voters(at now: Instant) -> [Voter] {
        all.compactMap { peer in
            guard peer.isVoter, peer.isReachable(at: now), let status = peer.status else {
                return nil
            }
            return (peer.node, status.condition)
        }
    }

    /// Returns false for a non-member.
    mutating func connect(_ node: NodeID, at now: Instant) -> Bool {
        guard let i = index(of: node) else { return false }
        all[i].isConnected = true
        all[i].hasAnnouncedWebhooks = false
        all[i].lastHeardAt = now
        return true
    }

    /// Returns false for a non-member.
    mutating func disconnect(_ node: NodeID, hasExited: Bool = false) -> Bool {
        guard let i = index(of: node) else { return false }
        all[i].isConnected = false
        all[i].roundTrip = nil
        if hasExited { all[i].delays = JitterMeter() }
        all[i].release = nil
        all[i].diagnostics = nil
        all[i].marks = []
        if hasExited || all[i].departure == .ready { all[i].departure = nil }
        // `clock` stays: both clocks keep running, so it still tells which are right.
        all[i].clockOffset = nil
        return true
    }

    /// Records the result of a handshake; returns whether an existing link must be closed.
    mutating func greeted(by node: NodeID, refusal: IdentityRefusal?, isRunning: Bool) -> Bool {
        // Refusing a second process says nothing about the one that is still heard.
        guard let i = index(of: node), refusal == nil || !isRunning else { return false }
        // An earlier process may only have been silent; if so, it greets again.
        let mustClose = refusal != nil && all[i].isWelcome && all[i].isConnected
        all[i].isWelcome = refusal == nil
        all[i].refusal = refusal
        return mustClose
    }

    /// The member was readmitted with a new data directory.
    mutating func replaced(_ node: NodeID) {
        if let i = index(of: node) { all[i].isWelcome = false }
    }

    // MARK: Messages

    /// Notes the arrival of a message; returns false if it must be dropped.
    mutating func accept(from node: NodeID, checksIdentity: Bool, timeout: UInt64, at now: Instant)
        -> Bool
    {
        guard let i = index(of: node), !checksIdentity || all[i].isWelcome else { return false }
        cuts.silenceEnded(
            now.nanoseconds(since: all[i].lastHeardAt ?? now),
            timeout: timeout,
            at: now
        )
        all[i].lastHeardAt = now
        return true
    }

    mutating func received(_ status: NodeStatus, from node: NodeID) {
        guard let i = index(of: node) else { return }
        all[i].status = status
        all[i].note(status.mark)
    }

    mutating func received(
        _ report: RoundTripReport,
        from node: NodeID,
        timeout: UInt64,
        at now: Instant
    ) {
        guard let i = index(of: node) else { return }
        all[i].release = Release(announcedIn: report)
        if let old = all[i].report { cuts.compare(old, with: report, timeout: timeout, at: now) }
        all[i].report = report
        all[i].reportedAt = now
        all[i].reportWrittenAfter = all[i].answeredPingSentAt
    }

    mutating func received(_ details: NodeDetails, from node: NodeID) {
        if let i = index(of: node) { all[i].details = details }
    }

    mutating func received(_ webhooks: [WebhookAnnouncement], from node: NodeID) {
        guard let i = index(of: node) else { return }
        all[i].webhooks = webhooks
        all[i].hasAnnouncedWebhooks = true
    }

    mutating func received(diagnostics: [UInt8], from node: NodeID) {
        if let i = index(of: node) { all[i].diagnostics = diagnostics }
    }

    mutating func received(_ report: ServiceReport, from node: NodeID) {
        guard let i = index(of: node) else { return }
        all[i].services[report.kind] = report
    }

    mutating func note(_ stage: DepartureStage, of node: NodeID) {
        if let i = index(of: node), all[i].departure != .ready { all[i].departure = stage }
    }

    mutating func forgetClocks() { for i in all.indices { all[i].clock = nil } }

    /// Records a pong: the peer's clock and a round trip in nanoseconds.
    mutating func received(
        _ clock: ClockReading,
        isTrusted: Bool,
        from node: NodeID,
        roundTrip sample: UInt64,
        ownClock: WallTime,
        electionTimeout: UInt64
    ) {
        guard let i = index(of: node) else { return }
        var reading = clock
        reading.roundTrip = sample / 1_000_000
        if let known = all[i].clock, known.isBetter(than: clock, roundTrip: sample) {
            reading.wall = WallTime(milliseconds: known.reached(at: clock.at))
        }
        if isTrusted { all[i].clock = reading }
        // Assumes that the pong took half the round trip (RFC 5905 §8).
        let own = Int64(clamping: ownClock.milliseconds)
        let then = own - min(own, Int64(clamping: sample / 2_000_000))
        all[i].clockOffset = Int64(clamping: clock.wall.milliseconds) - then
        // The smoothing of TCP's round-trip estimate (RFC 6298 §2).
        all[i].roundTrip = all[i].roundTrip.map { $0 - $0 / 8 + sample / 8 } ?? sample
        all[i].meter.add(sample)
        all[i].answeredPingSentAt = Instant(nanoseconds: clock.at.nanoseconds - sample)
        all[i].delays.add(delay: sample - (all[i].meter.least ?? sample), at: clock.at)
        // A pong that a chunk delayed arrives after that chunk.
        if isFetching(from: i, at: clock.at) {
            all[i].pieces.pingTook(sample, electionTimeout: electionTimeout)
        }
    }

    /// Whether to ping now: periodically, and when the condition changes, since peers act on it.
    mutating func takePing(_ condition: NodeCondition, every interval: Duration, at now: Instant)
        -> Bool
    {
        guard nextPingAt <= now || toldCondition != condition else { return false }
        toldCondition = condition
        nextPingAt = now.advanced(by: interval)
        return true
    }

    // MARK: Pacing

    /// Bytes to request from a peer now; `isLate` if the previous chunk has not arrived.
    mutating func chunkSize(from node: NodeID, isLate: Bool = false, at now: Instant) -> Int {
        guard let i = index(of: node) else { return PieceSize.least }
        if !isFetching(from: i, at: now) { all[i].pieces.begins(roundTrip: all[i].roundTrip) }
        if isLate { all[i].pieces.cameTooLate() }
        all[i].askedForPieceAt = now
        return all[i].pieces.bytes
    }

    private func isFetching(from i: Int, at now: Instant) -> Bool {
        all[i].askedForPieceAt.map { $0.advanced(by: PeerSet.pacingPause) > now } ?? false
    }
}
