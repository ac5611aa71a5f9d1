/// A page of the feed or of the alerts.
struct FeedPage: Decodable {
    /// An alert has `type` and `at`; an outcome has the other optional members.
    struct Item: Decodable {
        var sequence: UInt64
        var attempt, flow: String
        var type, state, reason, decided_at, leaf, at: String?
        var index: UInt64?
    }
    var origin: String
    var items: [Item]
}

/// The hashes, in Base64, that show one checkpoint to extend another.
struct ConsistencyProof: Decodable { var proof: [String] }

/// The delivery of each configured webhook.
struct WebhookList: Decodable {
    struct Webhook: Decodable {
        var name: String
        var destination: String
        /// Release 0.2.0 does not send it.
        var stream: String?
        var registered: Bool
        var paused: Bool
        var paused_until: String?
        var cursor: UInt64
        var lag: UInt64
        var retries: Int
        var dead_letter_sequences: [UInt64]
        var skipped: UInt64
        var last_error: String?
        var last_error_at: String?
    }
    var webhooks: [Webhook]
}
