/// The body that opens an attempt.
struct OpenRequest: Encodable, Sendable {
    struct Challenge: Encodable, Sendable {
        var digits: String?
        var generate: Bool?
        var max_tries: Int?
    }
    var flow: String?
    var subject: String?
    var expires_in: Int?
    var challenge: Challenge?
    var targets: [String: String]?
    var call: String?
    var language: String?
    var variables: [String: String]?
}

/// An attempt as the API shows it.
struct Attempt: Decodable, Sendable {
    struct Outcome: Decodable, Sendable {
        var state: String
        var index: UInt64
        var decided_at: String
        var channel: String?
        var call: String?
        var region: String?
        var verified_call: String?
        var reason: String?
    }
    struct Counts: Decodable, Sendable {
        var callbacks: UInt64
        var repeated: UInt64
        var mismatched: UInt64
        var late: UInt64
        var contradicted: UInt64
        var stale: UInt64
    }
    struct Challenge: Decodable, Sendable {
        var digits: String
    }
    var attempt: String
    var flow: String?
    var subject: String?
    var state: String
    var terminal: Bool?
    var opened_at: String?
    var expires_at: String?
    var tries_left: Int?
    var challenge: Challenge?
    var url_token: String?
    var language: String?
    var variables: [String: String]?
    var outcome: Outcome?
    var fraud_reported_at: String?
    var counts: Counts?
}

/// A timeline as the API shows it.
package struct Timeline: Decodable, Sendable {
    struct Entry: Decodable, Sendable {
        var index: UInt64
        var at: String
        var received_at: String?
        var region: String?
        var node: Int?
        var client: String?
        var provider: String?
        var call: String?
        var key: String?
        var event: String?
        var disposition: String?
        var state_before: String?
        var state_after: String?
        var repeats: UInt64?
        var code: String?
        var answered_by: String?
        var turned_away: Bool?
        var received_in_time: Bool?
    }
    var attempt: String
    var entries: [Entry]
}

/// The result of a search.
struct AttemptPage: Decodable {
    var attempts: [Attempt]
    var next: String?
}

/// A subject's failures and locks.
struct SubjectState: Decodable {
    struct Lock: Decodable {
        var reason: String
        var flow: String?
        var until: String?
    }
    var subject: String
    var failures: UInt32
    var locked: Bool
    var locked_until: String?
    var locks: [Lock]?
}
