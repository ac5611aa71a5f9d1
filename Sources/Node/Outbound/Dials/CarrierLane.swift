import Raft
import Verification

/// One carrier's pace, its load, and the claimed dials that wait only to be sent.
struct CarrierLane {
    let name: String
    var account: Dial.Account?
    var reachability = Reachability()
    /// The requests in flight and the unused claims; lost claims count until the next scan.
    private(set) var load = 0
    private var pace: DialPace
    private let maxInFlight: Int
    /// Oldest first; some may have ended meanwhile.
    private var ready: ArraySlice<(askedAt: EntryIndex, attempt: AttemptID)> = []

    init(_ carrier: DialDispatcher.Carrier) {
        name = carrier.name
        maxInFlight = carrier.maxInFlight
        pace = DialPace(interval: carrier.interval)
    }

    var hasRoom: Bool { load < maxInFlight }
    var deadline: Instant { ready.isEmpty ? .distantFuture : pace.nextSendAt }

    var pausedUntil: Instant { pace.pausedUntil }

    /// When the next dial may be claimed: one that can fail over to another carrier, and one that cannot.
    var nextClaimAt: (withFailover: Instant, without: Instant) {
        (pace.nextClaimAt(canFailOver: true), pace.nextClaimAt(canFailOver: false))
    }

    func maySend(at now: Instant) -> Bool { now >= pace.nextSendAt }
    func isPaused(at now: Instant) -> Bool { pace.isPaused(at: now) }

    mutating func recount(load: Int) { self.load = load }

    /// Uses up a turn, also if the claim then cannot be submitted.
    mutating func takeTurn(canFailOver: Bool, readySince: Instant, at now: Instant) {
        pace.claimed(canFailOver: canFailOver, readySince: readySince, at: now)
    }

    mutating func claimed() { load += 1 }
    mutating func sent(readySince: Instant, at now: Instant) {
        pace.sent(readySince: readySince, at: now)
    }
    mutating func placed(sentAt: Instant, at now: Instant) { pace.placed(sentAt: sentAt, at: now) }
    mutating func ended() { load -= 1 }

    mutating func slowDown(retryAfterSeconds: UInt64, at now: Instant) {
        pace.slowDown(retryAfterSeconds: retryAfterSeconds, at: now)
    }

    mutating func addReady(_ dial: PendingDial) {
        let older = ready.lastIndex { $0.askedAt <= dial.askedAt }
        ready.insert((dial.askedAt, dial.attempt), at: older.map { $0 + 1 } ?? ready.startIndex)
    }

    /// The oldest ready dials, as many as the pace may let go now.
    func due(at now: Instant) -> [AttemptID] { ready.prefix(pace.maxSends(at: now)).map(\.attempt) }

    mutating func dropFinished(isReady: (AttemptID) -> Bool) {
        while let first = ready.first, !isReady(first.attempt) { ready.removeFirst() }
    }
}
