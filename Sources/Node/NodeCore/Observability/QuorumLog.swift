package import Raft
package import Telemetry

/// Logs one line when the node loses the ability to commit, and one when it regains it.
package struct QuorumLog {
    /// Shorter outages, such as a leadership transfer or an ordinary election, are not reported.
    private var grace = Duration.seconds(10)
    private var unableSince: Instant?
    private var isReported = false

    package init() {}

    package mutating func observe(canCommit: Bool, at now: Instant, log: Log) {
        let since = unableSince ?? now
        if canCommit {
            if isReported {
                log.warning(
                    "raft",
                    "this node can commit again",
                    ["after_ms": .count(now.nanoseconds(since: since) / 1_000_000)]
                )
            }
            // Only a starting node needs the longer grace, to connect to its peers.
            (unableSince, isReported, grace) = (nil, false, .seconds(2))
            return
        }
        unableSince = since
        guard !isReported, since.advanced(by: grace) <= now else { return }
        isReported = true
        log.warning(
            "raft",
            "this node cannot commit; new requests wait or get 503; run verdict status"
        )
    }
}
