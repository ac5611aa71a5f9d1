/// What became of one dial, as its backend, its phone and the webhook receiver saw it.
package struct CallStory: Sendable {
    package struct End: Sendable {
        /// `nil` if the call reached the verified target.
        let failure: String?
        let entries: Int
        let longestWait: Duration
        fileprivate let time = ContinuousClock.now

        package init(failure: String?, entries: Int, longestWait: Duration) {
            (self.failure, self.entries, self.longestWait) = (failure, entries, longestWait)
        }
    }

    /// From this long after a loss, every dial must ring.
    static let recovery = Duration.seconds(10)

    let attempt: String
    /// Since the loss; negative before it.
    let askedAt: Duration
    package var rings = 0
    package var end: End?
    /// As delivered: `verified`, or else the cause.
    package var outcome: String?
    var deliveredAt: ContinuousClock.Instant?
    /// Its requests that a flaky service has failed.
    package var failedRequests = 0
    package var hasFailedDial = false

    package init(attempt: String, askedAt: Duration) {
        (self.attempt, self.askedAt) = (attempt, askedAt)
    }

    var hasPassed: Bool { end != nil && end?.failure == nil }
    /// Nothing more can change its `fault`, apart from another ring.
    var isOver: Bool { end?.failure != nil || outcome != nil && (rings == 0 || end != nil) }

    /// It did not ring, or its caller had to type again, or the caller or the webhook waited for over 2 s.
    var isAffected: Bool {
        guard let end, let deliveredAt, hasPassed else { return true }
        return end.entries > 1 || max(end.longestWait, deliveredAt - end.time) > .seconds(2)
    }

    /// Among flaky services, a call must not suffer for the requests of others.
    package func fault(in loss: RegionLoss) -> String? {
        guard loss == .flaky, failedRequests == 0, end?.entries != 1 else { return fault }
        return fault
            ?? "\(rings == 0 ? "did not ring" : "was asked again"), though none of its requests failed"
    }

    /// Why it counts as lost.
    package var fault: String? {
        if rings > 1 { return "rang \(rings) times" }
        if rings == 0, !hasFailedDial, askedAt >= Self.recovery { return "did not ring" }
        if rings == 1, !hasPassed { return "was not verified: \(end?.failure ?? "it never ended")" }
        guard let outcome else { return "has no delivered outcome" }
        // After a leader's crash, nobody can know whether the carrier got its request.
        let truths = rings == 1 ? ["verified"] : ["not_placed", "no_callback", "outage"]
        return truths.contains(outcome) ? nil : "was wrongly delivered as \(outcome)"
    }
}
