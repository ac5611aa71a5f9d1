package import Providers
package import Raft
package import Verification

/// A circuit breaker for one carrier, in the leader's memory.
///
/// Failures for several numbers in a row open it; one number may itself be at fault. A success closes it, and so do
/// five minutes without a failure. Requests and calls count apart: a carrier can accept requests and ring no phone.
package struct CarrierHealth {
    /// In the order of preference.
    package enum Status: Comparable, Sendable { case working, callsFail, requestsFail }

    package struct Call: Sendable {
        package let attempt: AttemptID
        package let dial: UInt8
        /// The digest of the phone number.
        fileprivate let number: [UInt8]
        fileprivate var hasRung = false

        package init(attempt: AttemptID, dial: UInt8, number: [UInt8]) {
            (self.attempt, self.dial, self.number) = (attempt, dial, number)
        }
    }

    /// Different numbers in a row, up to those that open the breaker.
    private struct Streak {
        let limit: Int
        var numbers: Set<[UInt8]> = []
        var expiresAt: Instant?

        mutating func add(_ call: Call) {
            if numbers.count < limit { numbers.insert(call.number) }
            expiresAt = nil
        }

        mutating func isOpen(at now: Instant) -> Bool {
            expiresAt = expiresAt ?? now.advanced(by: .seconds(300))
            return numbers.count >= limit && now < expiresAt ?? now
        }
    }

    private static let probeInterval = Duration.seconds(30)
    /// A sample is enough, and bounds the work of a turn.
    private static let maxWatched = 16

    private var failedRequests = Streak(limit: 3)
    private var failedCalls = Streak(limit: 3)
    /// Some carriers report congestion or a blocked caller ID as busy.
    private var busyCalls = Streak(limit: 10)
    /// False once a call has rung and then failed, until one is answered.
    private var trustsRings = true
    /// Placed calls whose result may still change, oldest first.
    private var watched: [Call] = []
    private var nextProbeAt = Instant.distantFuture
    /// As of the last `update`.
    package private(set) var status = Status.working

    package init() {}

    /// Whether `update` may find something new without another dial.
    var isWatching: Bool { !watched.isEmpty || status != .working }

    /// Orders the carriers for a new dial; one that is due for a probe takes its usual place.
    package func rank(at now: Instant) -> Status { now >= nextProbeAt ? .working : status }

    package mutating func noteChosen(at now: Instant) {
        if now >= nextProbeAt { nextProbeAt = now.advanced(by: Self.probeInterval) }
    }

    package mutating func record(_ outcome: CarrierResult.Kind, of call: Call) {
        switch outcome {
        case .placed:
            failedRequests.numbers = []
            // The older half stays, so that slow failures are seen under any load.
            if watched.count == Self.maxWatched,
                let old = watched.dropFirst(Self.maxWatched / 2).firstIndex(where: \.hasRung)
            {
                watched.remove(at: old)
            }
            if watched.count < Self.maxWatched { watched.append(call) }
        case .declined, .unknown: failedRequests.add(call)
        case .blocked: break
        }
    }

    /// Counts what has become of the placed calls; `result` is `nil` for one that is no longer known.
    package mutating func update(at now: Instant, result: (Call) -> CallResult?) {
        var waiting: [Call] = []
        for var call in watched {
            switch result(call) {
            case .unknown: waiting.append(call)
            case .unanswered:
                if trustsRings, !call.hasRung {
                    (failedCalls.numbers, waiting) = ([], waiting.filter(\.hasRung))
                }
                call.hasRung = true
                waiting.append(call)
            case .cancelled, .failed: failedCalls.add(call)
            case .failedAfterRing:
                failedCalls.add(call)
                trustsRings = false
            case .busy:
                busyCalls.add(call)
                failedCalls.numbers = []
            // Older calls can no longer start a row of failures.
            case .answered:
                (failedCalls.numbers, busyCalls.numbers, trustsRings, waiting) = ([], [], true, [])
            case nil: break
            }
        }
        watched = waiting
        let callsFail = [failedCalls.isOpen(at: now), busyCalls.isOpen(at: now)].contains(true)
        status = failedRequests.isOpen(at: now) ? .requestsFail : callsFail ? .callsFail : .working
        let probeAt = min(nextProbeAt, now.advanced(by: Self.probeInterval))
        nextProbeAt = status == .working ? .distantFuture : probeAt
    }
}
