package import Raft
import Verification

/// What this node knows of a peer, for operators and for where to send.
package struct PeerState: Hashable, Sendable {
    package var node: NodeID
    var isVoter = false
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
    var meter = RoundTripMeter()
    var delays = JitterMeter()
    /// Its latest round-trip report, and when that arrived.
    var report: RoundTripReport?
    var reportedAt = Instant(nanoseconds: 0)
    /// When the last ping that it answered was sent.
    var answeredPingSentAt = Instant(nanoseconds: 0)
    /// `answeredPingSentAt` at the report's arrival; links keep their order, so the report is no older.
    var reportWrittenAfter = Instant(nanoseconds: 0)
    /// What it last said for operators, on this link or an earlier one.
    package var details: NodeDetails?
    /// Its last `PeerMessage.diagnostics` on this link.
    package internal(set) var diagnostics: [UInt8]?
    /// Its last report on each kind of service.
    package internal(set) var services: [ServiceReport.Kind: ServiceReport] = [:]

    /// Its last announcement, on this link or an earlier one.
    package internal(set) var webhooks: [WebhookAnnouncement] = []
    /// Whether that came on this link, so that its process cannot have other settings.
    var hasAnnouncedWebhooks = false

    /// Set while it is being removed.
    var departure: DepartureStage?

    /// Whether `webhooks` may be outdated; a link that is silent counts as lost.
    package func isSilentAboutWebhooks(at now: Instant) -> Bool {
        !hasAnnouncedWebhooks || !isReachable(at: now)
    }

    package var vitals: NodeVitals? { report.flatMap(NodeVitals.init(reportedIn:)) }

    var hasFastDisk: Bool { status?.isDiskStalled != true && vitals?.isDiskSlow != true }

    /// Nanoseconds per sync; 0 for a fast disk, which the timers' margins cover.
    var slowSyncTime: UInt64 { hasFastDisk ? 0 : vitals?.syncTime ?? 0 }

    /// Orders voters by how soon they answer a new leader: slow disks come last, and then their syncs count too.
    func replyOrder(roundTrip: UInt64) -> (Int, UInt64) {
        (hasFastDisk ? 0 : 1, roundTrip + slowSyncTime)
    }

    /// Whether its disk is fast, and its replies are not regularly late by `nanoseconds`.
    func isPrompt(within nanoseconds: UInt64) -> Bool {
        hasFastDisk && delays.jitter < nanoseconds
    }

    /// What it reports of itself; `preference` counts until its first report.
    func asVoter(assuming preference: LeaderPreference) -> LeaderRanking.Voter {
        var voter = LeaderRanking.Voter(node)
        let vitals = vitals
        voter.health = LeaderRanking.Health(status)
        voter.preference = vitals?.preference ?? preference
        voter.hasSlowDisk = vitals?.isDiskSlow == true
        return voter
    }

    /// A peer heard from within this time counts as reachable.
    static let reachableWithin = Duration.seconds(2)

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

    @inline(__always)
    func isReachable(at now: Instant) -> Bool {
        guard isConnected, let lastHeardAt else { return false }
        return lastHeardAt.advanced(by: PeerState.reachableWithin) > now
    }

    /// Whether `status` and `vitals` describe the present.
    ///
    /// A peer begins each link with its status and its release. Until then, what is known may be of any age.
    package func isCurrent(at now: Instant) -> Bool { release != nil && isReachable(at: now) }

    /// A leaving node may have queued callbacks, so a short loss of its link must not count as its death.
    func mayStillDrain(at now: Instant) -> Bool {
        departure == .draining && lastHeardAt.map { $0.advanced(by: .seconds(10)) > now } == true
    }

    func freshReport(at now: Instant) -> RoundTripReport? {
        reportedAt.advanced(by: Connectivity.freshness) > now ? report : nil
    }

    /// Whether it reports having heard from another node recently.
    func hears(_ other: NodeID, at now: Instant) -> Bool {
        freshReport(at: now)?[other]?.isHeard ?? false
    }

    /// When it last heard from another node, in this node's nanoseconds; `nil` if never.
    func lastHeard(_ other: NodeID) -> UInt64? {
        guard let silence = report?[other]?.silence, silence != .max else { return nil }
        let age = (meter.least ?? 0) / 2 + UInt64(silence) * 1_000_000
        return reportedAt.nanoseconds > age ? reportedAt.nanoseconds - age : 0
    }

    /// A lower bound of `lastHeard`, which holds even if the report was delayed.
    func lastHeardAtEarliest(_ other: NodeID) -> UInt64? {
        guard let silence = report?[other]?.silence, silence != .max else { return nil }
        let written = reportWrittenAfter.nanoseconds + (meter.least ?? 0) / 2
        return written - min(written, UInt64(silence) * 1_000_000)
    }

    /// Whether it has recently reported, after `since`, not hearing `other` since then.
    func isDeaf(to other: NodeID, since: UInt64, at now: Instant) -> Bool {
        freshReport(at: now) != nil && reportedAt.nanoseconds > since
            && lastHeard(other) ?? 0 <= since
    }
}
