import Raft
import Verification

/// One carrier's pace, its load, and the claimed dials that wait only to be sent.
struct CarrierLane {
    let name: String
    var account: Dial.Account?
    var pace: DialPace
    var reachability = Reachability()
    /// The requests in flight and the unused claims; lost claims count until the next scan.
    var load = 0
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
