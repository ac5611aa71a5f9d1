/// What a node says of the cluster.
package struct ClusterView: Decodable, Sendable {
    package struct Node: Decodable, Sendable {
        package var node: Int
        package var role: String?
        var commit_index: UInt64?
        var applied_index: UInt64?
        var reachable: Bool?
        var round_trip_ms: Double?
        var disk: String?
        var condition: String?
        var directory: String?
        var starts: UInt64?
        var refused: String?
        var intake: Intake?
        var clock_correction_ms: Int64?
        var log_missing_entries: UInt64?
        var version: String?
        var supported_level: Int?
    }
    /// Callbacks that a node has acknowledged and the log does not have yet.
    package struct Intake: Codable, Sendable {
        var records: Int
        var bytes: Int
        var oldest_seconds: UInt64
    }
    /// For how long decided attempts are kept, in seconds.
    package struct Retention: Codable, Sendable {
        var details_seconds: UInt64
        var forget_after_seconds: UInt64?
    }
    package var leader: Int?
    package var term: UInt64
    package var nodes: [Node]
    /// Older nodes do not say.
    var retention: Retention?
    var level: Int?
    /// Fingerprints of its settings, by name.
    var configuration: [String: String]?
    /// The node that would lead best, and the mean of a decision with this leader and that one.
    var best_leader: Int?
    var decision_ms: Double?
    var best_decision_ms: Double?
}

/// The response of every route about members.
struct MemberList: Codable {
    struct Member: Codable {
        var node: Int
        var region: String
        var peer: String
        var http: String
        var `public`: String?
        var role: String?
        var reachable: Bool?
        var condition: String?
        var applied_index: UInt64?

        var isVoter: Bool { role == "voter" }
    }

    var index: UInt64
    var leader: Int?
    /// The node of a change in progress.
    var changing: Int?
    var members: [Member]
    var removed: [Int]
}

/// The result of a transfer of leadership.
struct Leadership: Decodable {
    var leader: Int
    var term: UInt64
}

struct Readmission: Decodable { var directory: String }

struct FinishedUpgrade: Decodable { var level: Int }

/// What a node says of a backup.
struct BackupState: Decodable {
    struct Entry: Decodable {
        var term: UInt64
        var index: UInt64
    }
    struct File: Decodable {
        var file: String
        var bytes: Int
        var checksum: UInt32
    }
    var backup: String
    var node: UInt32
    var cluster: String
    var directory: String?
    var digest_key_mark: String?
    var state: String
    var entry: Entry?
    var log_from: UInt64?
    /// Older nodes do not say.
    var compared: Bool?
    var files: [File]?
}
