extension Metrics {
    static func writeFeed(_ gauges: Gauges, _ text: inout PrometheusText) {
        text.gauge(
            "verdict_feed_items",
            gauges.feedItems,
            "Length of the feed at this node, including forgotten items."
        )
        text.gauge(
            "verdict_alerts",
            gauges.alerts,
            "Fraud reports and locks in the alert stream at this node, including forgotten ones."
        )
        text.gauge(
            "verdict_waiting_requests",
            gauges.waitingRequests,
            "Requests held by their wait parameter, and open event streams."
        )
        text.gauge(
            "verdict_waiting_requests_limit",
            gauges.waitingRequestsLimit,
            "Waiting requests beyond which new ones get 503."
        )
    }
}
