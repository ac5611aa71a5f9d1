/// One of the gapless sequences that consumers follow; they share pages, paging and webhooks.
package enum FeedStream: String, Hashable, Sendable, CaseIterable {
    case outcomes, alerts, disputes
}

extension StateMachine {
    package func feed(_ stream: FeedStream) -> Feed {
        switch stream {
        case .outcomes: feed
        case .alerts: alerts
        case .disputes: disputes.feed
        }
    }

    mutating func update<Result>(_ stream: FeedStream, _ change: (inout Feed) -> Result) -> Result {
        switch stream {
        case .outcomes: change(&feed)
        case .alerts: change(&alerts)
        case .disputes: change(&disputes.feed)
        }
    }

    /// False if the cluster's level is older than the stream.
    package func has(_ stream: FeedStream) -> Bool {
        switch stream {
        case .outcomes: clusterRules.hasFeed
        case .alerts: clusterRules.hasAlerts
        case .disputes: clusterRules.hasDisputeStream
        }
    }

    /// The items of all streams.
    package var itemCount: UInt64 { feed.count + alerts.count + disputes.feed.count }
}
