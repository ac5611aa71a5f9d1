/// What became of one dial, as its backend, its phone and the webhook receiver saw it.
package struct CallStory: Sendable {
    package struct End: Sendable {
        /// `nil` if the call reached the verified target.
        let failure: String?
        let entries: Int
        let longestWait: Duration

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

    package init(attempt: String, askedAt: Duration) {
        (self.attempt, self.askedAt) = (attempt, askedAt)
    }

    var hasPassed: Bool { end != nil && end?.failure == nil }
    /// Nothing more can change its `fault`, apart from another ring.
    var isOver: Bool { end?.failure != nil || outcome != nil && (rings == 0 || end != nil) }

    /// Why it counts as lost.
    package var fault: String? {
        if rings > 1 { return "rang \(rings) times" }
        if rings == 0, askedAt >= Self.recovery { return "did not ring" }
        if rings == 1, !hasPassed { return "was not verified: \(end?.failure ?? "it never ended")" }
        guard let outcome else { return "has no delivered outcome" }
        // After a leader's crash, nobody can know whether the carrier got its request.
        let truths = rings == 1 ? ["verified"] : ["not_placed", "no_callback", "outage"]
        return truths.contains(outcome) ? nil : "was wrongly delivered as \(outcome)"
    }
}
