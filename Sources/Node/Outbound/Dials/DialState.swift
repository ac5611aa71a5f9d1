import Raft
import Verification

/// What this process has done about one pending dial.
///
/// The leader queues a `waiting` dial in the `DialBacklog`. At its turn it submits a claim, and the dial is `claiming`.
/// Once that claim is applied, the dial is `ready` in its `CarrierLane`. It is then `sent`, and `reporting` until the log
/// has the result. A result that gives the claim back makes it `waiting` again; any other ends it.
struct DialState {
    struct Claim {
        let request: RequestID
        /// It is for the first of these carriers.
        let route: [Int]
    }

    enum Phase {
        case waiting
        /// A claim that seemed lost may still be committed, so there can be several.
        case claiming([Claim])
        case ready(Claim, since: Instant)
        case sent
        case reporting(DialCommand.Action)
    }

    private static let retryShareOfWait = 0.25

    /// The dial's number in its attempt.
    let dial: UInt8
    private(set) var phase = Phase.waiting
    /// Until then it submits nothing, since its last command may still be committed.
    var nextCommandAt = Instant(nanoseconds: 0)
    private var usedClaims: [RequestID] = []
    /// Tries during a carrier's pause say nothing about the dial.
    private var triesInPauses = 0

    init(dial: UInt8) { self.dial = dial }

    /// The requests that this process has made for it.
    var tries: Int { usedClaims.count }
    var isWaiting: Bool { if case .waiting = phase { true } else { false } }
    var isClaiming: Bool { if case .claiming = phase { true } else { false } }
    var isReady: Bool { if case .ready = phase { true } else { false } }
    var result: DialCommand.Action? {
        if case .reporting(let result) = phase { result } else { nil }
    }

    var unusedClaims: [Claim] {
        switch phase {
        case .claiming(let claims): claims
        case .ready(let claim, _): [claim]
        case .waiting, .sent, .reporting: []
        }
    }

    mutating func claimed(_ claim: Claim) { phase = .claiming(unusedClaims + [claim]) }

    /// The log has this claim, so all others are void.
    mutating func claimApplied(_ request: RequestID, at now: Instant) {
        if case .ready(let claim, _) = phase, claim.request == request { return }
        guard !unusedClaims.isEmpty else { return }
        phase =
            unusedClaims.first { $0.request == request }.map { .ready($0, since: now) } ?? .waiting
    }

    mutating func useClaim(inPause: Bool) {
        guard case .ready(let claim, _) = phase, !usedClaims.contains(claim.request) else {
            fatalError("invariant broken: a dial is sent without an unused claim")
        }
        usedClaims.append(claim.request)
        if inPause { triesInPauses += 1 }
        phase = .sent
    }

    mutating func report(_ result: DialCommand.Action) { phase = .reporting(result) }

    mutating func claimReturned() { phase = .waiting }

    /// A further wait after repeated refusals, so that a dial which keeps failing leaves turns to newer ones.
    func retryDelay(of pending: PendingDial, at time: LogTime) -> Duration {
        keepsFailing
            ? .milliseconds(time.milliseconds(since: pending.askedTime)) * Self.retryShareOfWait
            : .zero
    }

    /// One refusal may have been the carrier's fault, so a first retry keeps its place.
    var keepsFailing: Bool { tries - triesInPauses > 1 }
}
