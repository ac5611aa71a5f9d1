package import Raft
package import Verification

/// A circuit breaker for one carrier, in the leader's memory.
///
/// Requests and calls are counted apart, since a carrier can accept every request and ring no phone.
package struct CarrierHealth {
    /// In the order of preference.
    package enum Status: Comparable, Sendable {
        case working, callsFail, requestsFail
    }

    package struct Call: Sendable {
        package let attempt: AttemptID
        package let dial: UInt8

        package init(attempt: AttemptID, dial: UInt8) {
            (self.attempt, self.dial) = (attempt, dial)
        }
    }

    /// Failures in a row that open the breaker.
    private static let maxFailures = 3
    private static let probeInterval = Duration.seconds(30)
    /// A sample is enough, and bounds the work of a turn.
    private static let maxWatched = 16

    private var failedRequests = 0
    private var failedCalls = 0
    /// Placed calls that have not reached a phone yet, oldest first.
    private var watched: [Call] = []
    private var nextProbeAt = Instant.distantFuture
    /// As of the last `update`.
    package private(set) var status = Status.working

    package init() {}

    /// Orders the carriers for a new dial; one that is due for a probe takes its usual place.
    package func rank(at now: Instant) -> Status { now >= nextProbeAt ? .working : status }

    package mutating func noteChosen(at now: Instant) {
        if now >= nextProbeAt { nextProbeAt = now.advanced(by: Self.probeInterval) }
    }

    package mutating func record(_ outcome: DialDispatcher.Outcome, of call: Call) {
        switch outcome {
        case .placed:
            failedRequests = 0
            if watched.count < Self.maxWatched { watched.append(call) }
        case .declined, .unknown: failedRequests += 1
        case .blocked: break
        }
    }

    /// Counts what has become of the placed calls; `progress` is `nil` for one that is no longer known.
    package mutating func update(at now: Instant, progress: (Call) -> DialProgress?) {
        var waiting: [Call] = []
        for call in watched {
            switch progress(call) {
            case .waiting: waiting.append(call)
            case .failed: failedCalls += 1
            // Older calls can no longer start a row of failures.
            case .reachedPhone: (failedCalls, waiting) = (0, [])
            case nil: break
            }
        }
        watched = waiting
        status =
            failedRequests >= Self.maxFailures
            ? .requestsFail : failedCalls >= Self.maxFailures ? .callsFail : .working
        nextProbeAt =
            status == .working
            ? .distantFuture : min(nextProbeAt, now.advanced(by: Self.probeInterval))
    }
}
