package import Findings
internal import HTTP
internal import Replica
internal import Verification

/// The body of `GET /v1/cluster`: the cluster as one node sees it.
package struct ClusterBody: Hashable, Sendable {
    package struct Node: Hashable, Sendable {
        package var node: UInt32
        package var region: String
        /// `leader`, `follower`, `pre_candidate`, `candidate` or `learner`; `unknown` for a peer not
        /// heard of.
        package var role: String
        /// `good`, `reserve` (no room for new attempts), `full` or `stalled`; `nil` for a peer not heard
        /// of.
        package var disk: String?
        /// As last heard; `nil` if this node cannot know.
        package var commitIndex: UInt64?
        package var appliedIndex: UInt64?
        package var isReachable: Bool
        /// Milliseconds; 0 for the answering node, `nil` if none was measured.
        package var roundTripMilliseconds: Double?
        /// Where the node serves HTTP, such as `http://127.0.0.1:8101`.
        package var http: String
        /// Whether it does all that it is there for; `unknown` for a peer not heard of.
        package var condition = "unknown"
        /// The data directory that stands for it, in hexadecimal; `nil` if none is known yet.
        package var directory: String?
        /// Processes that have started on that directory.
        package var starts: UInt64?
        /// Why the answering node does not let it in, or for itself, why it is not let in.
        package var refused: String?
        /// What it has acknowledged and the log does not have yet; `nil` if this node cannot know.
        package var intake: Intake?
        /// As last heard; `nil` if never.
        package var certificates: [Certificate]?
        /// How far its clock is behind what most nodes' clocks show; 0 while no majority shows another time, `nil` for
        /// the other nodes.
        package var clockCorrectionMilliseconds: Int64?
        /// Entries of the log that are not on its disk, and should be; `nil` for the other nodes.
        package var missingEntries: UInt64?
        /// `nil` for a peer that is unreachable.
        package var isCaughtUp: Bool?
        /// Set only while its disk is slow.
        package var slowSyncMilliseconds: UInt64?
        package var reasonsNotToLead: [String] = []
        /// Its release and the highest feature level of that; `nil` for a peer not heard of.
        package var version: String?
        package var supportedLevel: UInt8?

        package init(
            node: UInt32,
            region: String,
            role: String,
            disk: String? = nil,
            commitIndex: UInt64?,
            appliedIndex: UInt64?,
            isReachable: Bool,
            roundTripMilliseconds: Double?,
            http: String
        ) {
            self.node = node
            self.region = region
            self.role = role
            self.disk = disk
            self.commitIndex = commitIndex
            self.appliedIndex = appliedIndex
            self.isReachable = isReachable
            self.roundTripMilliseconds = roundTripMilliseconds
            self.http = http
        }
    }

    package struct Certificate: Hashable, Sendable {
        /// `http`, `peer` or `ca`.
        package var use: String
        /// Milliseconds since the Unix epoch.
        package var expiresAt: UInt64

        package init(use: String, expiresAt: UInt64) {
            self.use = use
            self.expiresAt = expiresAt
        }
    }

    /// The link between two nodes, as `from` sees it.
    package struct Link: Hashable, Sendable {
        package var from: UInt32
        package var to: UInt32
        /// `nil` if the answering node cannot know.
        package var isUp: Bool?
        package var roundTripMilliseconds: Double?
        /// Known only of the answering node's own links.
        package var tlsError: String?

        package init(from: UInt32, to: UInt32, isUp: Bool?, roundTripMilliseconds: Double?) {
            self.from = from
            self.to = to
            self.isUp = isUp
            self.roundTripMilliseconds = roundTripMilliseconds
        }
    }

    package struct Intake: Hashable, Sendable {
        package var records: Int
        package var bytes: Int
        package var oldestSeconds: UInt64

        package init(records: Int, bytes: Int, oldestSeconds: UInt64) {
            self.records = records
            self.bytes = bytes
            self.oldestSeconds = oldestSeconds
        }
    }

    /// For how long decided attempts are kept, in seconds, as of what the answering node has applied.
    package struct Retention: Hashable, Sendable {
        package var detailsSeconds: UInt64
        /// `nil`: for ever.
        package var forgetAfterSeconds: UInt64?

        package init(detailsSeconds: UInt64, forgetAfterSeconds: UInt64?) {
            self.detailsSeconds = detailsSeconds
            self.forgetAfterSeconds = forgetAfterSeconds
        }
    }

    /// `nil` while no leader is known.
    package var leader: UInt32?
    package var term: UInt64
    /// The node that answers.
    package var node: UInt32
    /// Sorted by number.
    package var nodes: [Node]
    /// The node that would lead best; `nil` until all round trips are known.
    ///
    /// Another one than the leader only where the gain is worth a move.
    package var bestLeader: UInt32?
    /// These five are left out while there is nothing to report.
    var dateLeadMilliseconds: UInt64 = 0
    var retentionDelaySeconds: UInt64 = 0
    var runningOut: [String] = []
    var restored: RestorePoint?
    var refusedReload: String?
    /// Set while the answering node downloads one.
    var snapshot: SnapshotProgress?
    /// The mean of a decision over all regions, in milliseconds of round trips: with the leader there
    /// is, and with the best one.
    package var decisionMilliseconds: Double?
    package var bestDecisionMilliseconds: Double?
    /// The silence of a leader that starts an election, in milliseconds.
    package var electionTimeoutMilliseconds: Double?
    package var retention: Retention
    /// The feature level, as of what the answering node has applied.
    package var level: UInt8 = 1
    /// Fingerprints of the answering node's settings that should be equal on all nodes, by name.
    package var configuration: [String: String] = [:]
    /// The cluster's name.
    package var cluster = ""
    /// The reader's, so that the console offers only what they may do.
    package var scopes: [String] = []
    package var links: [Link] = []
    package internal(set) var findings: [Finding] = []

    package init(
        leader: UInt32?,
        term: UInt64,
        node: UInt32,
        retention: Retention,
        nodes: [Node]
    ) {
        self.retention = retention
        self.leader = leader
        self.term = term
        self.node = node
        self.nodes = nodes
    }

    /// Removes what tells of other flows.
    mutating func limit(to flows: Set<String>) {
        let prefix = "flows."
        findings.removeAll { !$0.isVisible(within: flows) }
        configuration = configuration.filter { name, _ in
            !name.hasPrefix(prefix) || flows.contains(String(name.dropFirst(prefix.count)))
        }
    }

    /// The document; what is not known is `null`, so that every member is always there.
    package var bytes: [UInt8] {
        var json = JSONText()
        json.beginObject()
        json.member("leader", orNull: leader.map { UInt64($0) })
        json.member("term", term)
        json.member("node", node)
        json.member("level", level)
        json.member("best_leader", orNull: bestLeader.map { UInt64($0) })
        json.milliseconds("decision_ms", decisionMilliseconds)
        json.milliseconds("best_decision_ms", bestDecisionMilliseconds)
        json.milliseconds("election_timeout_ms", electionTimeoutMilliseconds)
        json.key("retention")
        json.beginObject()
        json.member("details_seconds", retention.detailsSeconds)
        json.member("forget_after_seconds", orNull: retention.forgetAfterSeconds)
        json.endObject()
        json.key("nodes")
        json.beginArray()
        for node in nodes {
            json.beginObject()
            json.member("node", node.node)
            json.member("region", node.region)
            json.member("role", node.role)
            json.key("disk")
            if let disk = node.disk { json.string(disk) } else { json.null() }
            json.member("commit_index", orNull: node.commitIndex)
            json.member("applied_index", orNull: node.appliedIndex)
            json.member("reachable", node.isReachable)
            json.milliseconds("round_trip_ms", node.roundTripMilliseconds)
            json.member("http", node.http)
            json.member("condition", node.condition)
            json.member("directory", orNull: node.directory)
            json.member("starts", orNull: node.starts)
            json.member("refused", orNull: node.refused)
            json.key("intake")
            if let intake = node.intake {
                json.beginObject()
                json.member("records", intake.records)
                json.member("bytes", intake.bytes)
                json.member("oldest_seconds", intake.oldestSeconds)
                json.endObject()
            } else {
                json.null()
            }
            json.key("clock_correction_ms")
            if let correction = node.clockCorrectionMilliseconds {
                json.integer(correction)
            } else {
                json.null()
            }
            json.member("log_missing_entries", orNull: node.missingEntries)
            if let isCaughtUp = node.isCaughtUp { json.member("caught_up", isCaughtUp) }
            if let time = node.slowSyncMilliseconds { json.member("slow_sync_ms", time) }
            if !node.reasonsNotToLead.isEmpty {
                json.key("avoids_leading")
                json.beginArray()
                for reason in node.reasonsNotToLead { json.string(reason) }
                json.endArray()
            }
            json.member("version", orNull: node.version)
            json.member("supported_level", orNull: node.supportedLevel.map { UInt64($0) })
            json.certificates(node.certificates)
            json.endObject()
        }
        json.endArray()
        json.key("configuration")
        json.beginObject()
        for (name, fingerprint) in configuration.sorted(by: <) { json.member(name, fingerprint) }
        json.endObject()
        json.member("cluster", cluster)
        json.links(links)
        if !scopes.isEmpty {
            json.key("scopes")
            json.beginArray()
            for scope in scopes { json.string(scope) }
            json.endArray()
        }
        if dateLeadMilliseconds > 0 { json.member("log_time_lead_ms", dateLeadMilliseconds) }
        if retentionDelaySeconds > 0 {
            json.member("retention_delay_seconds", retentionDelaySeconds)
        }
        if !runningOut.isEmpty {
            json.key("running_out")
            json.beginArray()
            for warning in runningOut { json.string(warning) }
            json.endArray()
        }
        if let snapshot {
            json.key("snapshot")
            json.beginObject()
            json.member("bytes", snapshot.bytes)
            json.member("total_bytes", snapshot.totalBytes)
            if let seconds = snapshot.secondsLeft { json.member("seconds_left", seconds) }
            json.endObject()
        }
        if let restored { json.restored(restored) }
        if let refusedReload { json.member("refused_reload", refusedReload) }
        json.findings(findings, withSubjects: false)
        json.endObject()
        return json.bytes
    }
}

extension JSONText {
    fileprivate mutating func restored(_ point: RestorePoint) {
        key("restored")
        beginObject()
        member("as_of", milliseconds: point.date.milliseconds)
        member("sequence", point.sequence)
        member("open_attempts", point.openAttempts)
        if let last = point.lastExpiry {
            member("last_expires_at", milliseconds: last.milliseconds)
        }
        endObject()
    }

    fileprivate mutating func certificates(_ certificates: [ClusterBody.Certificate]?) {
        key("certificates")
        guard let certificates else { return null() }
        beginArray()
        for certificate in certificates {
            beginObject()
            member("use", certificate.use)
            member("expires_at", milliseconds: certificate.expiresAt)
            endObject()
        }
        endArray()
    }

    fileprivate mutating func links(_ links: [ClusterBody.Link]) {
        key("links")
        beginArray()
        for link in links {
            beginObject()
            member("from", link.from)
            member("to", link.to)
            key("up")
            if let isUp = link.isUp { bool(isUp) } else { null() }
            milliseconds("round_trip_ms", link.roundTripMilliseconds)
            if let error = link.tlsError { member("tls_error", error) }
            endObject()
        }
        endArray()
    }

    fileprivate mutating func milliseconds(_ name: String, _ value: Double?) {
        key(name)
        if let value, let microseconds = UInt64(exactly: (value * 1000).rounded()) {
            thousandths(microseconds)
        } else {
            null()
        }
    }

    fileprivate mutating func member(_ name: String, orNull value: String?) {
        key(name)
        if let value { string(value) } else { null() }
    }

    fileprivate mutating func member(_ name: String, orNull value: UInt64?) {
        key(name)
        if let value { integer(value) } else { null() }
    }
}
