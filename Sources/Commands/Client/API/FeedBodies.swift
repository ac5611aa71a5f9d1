/// A page of the feed, the alerts or the disputes.
package struct FeedPage: Decodable {
    /// An alert has `type` and `at`, and a dispute `state`, `claimed` and `at`; the others are an outcome's.
    package struct Item: Decodable {
        package var sequence: UInt64
        package var attempt, flow: String
        package var type, state, reason, cause, country, carrier, decided_at, leaf, at: String?
        package var region, claimed: String?
        package var index: UInt64?
        package var after_restore: Bool?
    }
    package var origin: String
    package var items: [Item]
    /// The last sequence that was examined.
    package var cursor: UInt64?
    /// Set if the token is limited to these.
    package var flows: [String]?
}

/// The hashes, in Base64, that show one checkpoint to extend another.
package struct ConsistencyProof: Decodable { package var proof: [String] }

/// The delivery of each configured webhook.
package struct WebhookList: Decodable {
    package struct Webhook: Decodable {
        package var name: String
        package var destination: String
        package var stream: String
        package var registered: Bool
        package var paused: Bool
        package var paused_until: String?
        package var cursor: UInt64
        package var lag: UInt64
        package var retries: Int
        package var dead_letter_sequences: [UInt64]
        package var skipped: UInt64
        package var last_error: String?
        package var last_error_at: String?
    }
    package var webhooks: [Webhook]
}

package struct SummaryPage: Decodable {
    package struct Group: Decodable {
        package var flow, state, cause, carrier, country, region, hour, day: String?
        package var count, verified: Int
    }

    package var groups: [Group]
}
