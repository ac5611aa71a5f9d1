package import Findings

/// What a node says of the cluster.
package struct ClusterView: Decodable, Sendable {
    package struct Node: Decodable, Sendable {
        package var node: Int
        package var region: String?
        package var role: String?
        package var commit_index: UInt64?
        package var applied_index: UInt64?
        package var reachable: Bool?
        package var round_trip_ms: Double?
        package var disk: String?
        package var condition: String?
        package var directory: String?
        package var starts: UInt64?
        package var refused: String?
        package var intake: Intake?
        package var clock_correction_ms: Int64?
        package var log_missing_entries: UInt64?
        package var caught_up: Bool?
        package var slow_sync_ms: UInt64?
        package var avoids_leading: [String]?
        package var version: String?
        package var supported_level: Int?
    }
    /// Whether `from` hears `to`.
    package struct Link: Decodable, Sendable {
        package var from: Int
        package var to: Int
        package var up: Bool?
        package var tls_error: String?
    }
    /// Callbacks that a node has acknowledged and the log does not have yet.
    package struct Intake: Codable, Sendable {
        package var records: Int
        var bytes: Int
        package var oldest_seconds: UInt64
    }
    /// For how long decided attempts are kept, in seconds.
    package struct Retention: Codable, Sendable {
        package var details_seconds: UInt64
        package var forget_after_seconds: UInt64?
    }
    /// Where the old data of the newest restore or recovery ends.
    package struct Restored: Codable, Sendable {
        package var as_of: String
        package var sequence, open_attempts: UInt64
        package var last_expires_at: String?
    }
    package var leader: Int?
    package var term: UInt64
    package var nodes: [Node]
    package var cluster: String?
    package var retention: Retention?
    package var links: [Link]?
    package var level: Int?
    package var log_time_lead_ms, retention_delay_seconds: UInt64?
    package var running_out: [String]?
    package var restored: Restored?
    package var refused_reload: String?
    package var snapshot: TransferProgress?
    /// Fingerprints of its settings, by name.
    package var configuration: [String: String]?
    /// The node that would lead best, and the mean of a decision with this leader and that one.
    package var best_leader: Int?
    package var decision_ms: Double?
    package var best_decision_ms: Double?
    package var findings: [Finding]?
}

/// The response of every route about members.
package struct MemberList: Codable {
    package struct Member: Codable {
        package var node: Int
        package var region: String
        package var peer: String
        package var http: String
        package var `public`: String?
        package var role: String?
        package var reachable: Bool?
        package var condition: String?
        package var applied_index: UInt64?

        package var isVoter: Bool { role == "voter" }

        package init(
            node: Int,
            region: String,
            peer: String,
            http: String,
            public origin: String? = nil
        ) {
            (self.node, self.region, self.peer, self.http) = (node, region, peer, http)
            (self.public) = (origin)
        }
    }

    package var index: UInt64
    package var leader: Int?
    /// The node of a change in progress.
    package var changing: Int?
    package var members: [Member]
    package var removed: [Int]
}

/// The result of a transfer of leadership.
package struct Leadership: Decodable {
    package var leader: Int
    package var term: UInt64
}

package struct Readmission: Decodable { package var directory: String }

package struct ConfirmedClock: Decodable { package var confirmed: String }

package struct FinishedUpgrade: Decodable { package var level: Int }

/// What a node says of a backup.
package struct BackupState: Decodable {
    package struct Entry: Decodable {
        package var term: UInt64
        package var index: UInt64
    }
    package struct File: Decodable {
        package var file: String
        package var bytes: Int
        package var checksum: UInt32
    }
    package var backup: String
    package var node: UInt32
    package var cluster: String
    package var directory: String?
    package var digest_key_mark: String?
    package var state: String
    package var entry: Entry?
    package var log_from: UInt64?
    package var compared, current: Bool?
    package var files: [File]?
}
