package import Providers
package import Raft
package import Verification

/// Everything a node is told before it starts, but for its secrets.
package struct NodeConfiguration: Sendable {
    /// Another node of the cluster, or this one, as all of them know it.
    package struct Peer: Hashable, Sendable {
        package var node: NodeID
        package var region: String
        /// Where the others reach it.
        package var address: SocketAddress
        /// Where its HTTP interface is reached.
        package var http: SocketAddress
        /// Where platforms reach it, for moving a call there; `nil` if that is not known.
        package var publicOrigin: PublicOrigin?

        package init(node: NodeID, region: String, address: SocketAddress, http: SocketAddress) {
            self.node = node
            self.region = region
            self.address = address
            self.http = http
        }
    }

    package struct Timers: Hashable, Sendable {
        package var heartbeat: Duration = .milliseconds(100)
        package var electionTimeout: Duration = .milliseconds(1000)
        /// Whether the two above were set; else they follow measured round trips.
        package var isHeartbeatFixed = false
        package var isElectionTimeoutFixed = false
        /// Bounds of what follows them.
        package var leastElectionTimeout: Duration = .milliseconds(400)
        package var mostElectionTimeout: Duration = .milliseconds(5000)
        /// Whether followers may infer commits while this node leads.
        package var commitInference = true
        /// How long a request may wait for a leader or a commit before it is answered 503.
        package var requestHold: Duration = .milliseconds(8000)
        /// From the first byte of a request to the end of its head.
        package var httpHead: Duration = .milliseconds(10_000)
        /// From the end of the head to the end of the body.
        package var httpBody: Duration = .milliseconds(20_000)
        /// Between requests of one connection; above the 60 s to 600 s of common load balancers.
        package var httpIdle: Duration = .milliseconds(620_000)
        /// How long a stopping node fails its health checks but still serves.
        package var drain: Duration = .zero
        /// How long a stopping node hands over and drains before it exits anyway.
        package var shutdown: Duration = .milliseconds(5000)
        /// A disk on which a batch takes longer counts as stalled, and its node leads no more.
        package var diskStall: Duration = .seconds(2)
        package init() {}
    }

    package struct Limits: Hashable, Sendable {
        /// Open HTTP connections.
        package var connections = 10_000
        package var headBytes = 16 * 1024
        package var bodyBytes = 64 * 1024
        /// Requests that wait for a decision; more are answered 503.
        package var pendingRequests = 20_000
        /// Requests with `wait` and event streams; more are answered 503.
        package var waitingRequests = 1000
        /// Bytes of callbacks held in the intake; more are answered 503.
        package var intakeBytes = 64 * 1024 * 1024
        /// Nothing more is taken in while the oldest of them is older.
        package var intakeAge = Duration.seconds(24 * 3600)
        package init() {}
    }

    /// How long attempts are kept, and how their state is held.
    package struct State: Hashable, Sendable {
        /// Replicated: proposed by a leader where the state has something else; nil: the state's stay, whatever they are.
        package var retention: RetentionSettings?
        /// How long this node keeps its log; nil: for the retention time, or 19 days after any erasure.
        ///
        /// With a short log, no peer may be able to fill a gap, and the log shows only a recent divergence.
        package var logSeconds: UInt64?
        /// Bytes of log after which a checkpoint is made.
        package var checkpointBytes = 64 * 1024 * 1024
        /// Changed attempts after which a checkpoint is made, too.
        package var checkpointAttempts = 100_000
        /// The memory of open attempts beyond which opens are refused, in bytes.
        package var openBytes = 1024 * 1024 * 1024
        /// What decided attempts that are on disk may take in memory, in bytes.
        package var cacheBytes = 128 * 1024 * 1024
        /// New records in the data files after which an index file is written.
        package var indexAfterRecords = 1 << 20
        package init() {}

        /// The longest time that one segment of the log covers: a day, or more where the log is kept so long that daily
        /// segments of full size would waste the disk.
        package var segmentSeconds: UInt64 {
            let kept = (retention ?? .default).retentionSeconds
            return max(86_400, min(kept, logSeconds ?? kept) / 16)
        }
    }

    package struct Log: Hashable, Sendable {
        package enum Format: Hashable, Sendable { case logfmt, json }
        package enum Level: UInt8, Hashable, Comparable, Sendable {
            case debug, info, warning, error
            package static func < (a: Level, b: Level) -> Bool { a.rawValue < b.rawValue }
        }
        package var format: Format = .logfmt
        package var level: Level = .info
        /// Whether each request gets a line.
        package var hasRequests = false
        package init() {}
    }

    /// The file this was read from.
    package var source: String
    /// The cluster's name; nodes of another one are refused.
    package var cluster: String
    package var node: NodeID
    package var region: String
    /// Relative paths were resolved against the configuration file's directory.
    package var dataDirectory: String
    package var secretsFile: String
    /// Where this node listens for HTTP.
    package var http: SocketAddress
    /// The origins in the URLs that platforms call and sign; only a node that avoids leading may have none.
    package var publicOrigins: [PublicOrigin]
    /// Where this node listens for its peers.
    package var peerListen: SocketAddress
    /// As at start-up; `NodeTLS` has what is in use.
    package var tls: TLSSettings
    /// The paths in all settings whose name ends in `ca`, `certificate` or `key`.
    package var pemFiles: [String]
    /// All nodes of the cluster, this one included, sorted by number.
    ///
    /// Until the first membership change, a node refuses to start if these numbers were edited. Afterwards the list may
    /// differ between nodes, and a node tries an address from it before the one in the log.
    package var peers: [Peer]
    /// With an empty log, the node founds no cluster until `verdict bootstrap` asks for that.
    package var isBootstrapManual: Bool
    /// Sorted by name; `default` is among them.
    package var flows: [FlowSettings]
    /// Whether the file has flows, but not `default`.
    package var hasOnlyNamedFlows = false
    package var allowedTargets: TargetAllowList
    /// Sorted by name.
    package var webhooks: [WebhookSettings]
    /// Sorted by name; each node may have its own region's URLs.
    package var checkers: [CheckerSettings]
    /// `nil` if this node places no calls.
    package var dialing: DialSettings?
    package var timers: Timers
    package var limits: Limits
    package var state: State
    /// Goes into every open that this node receives.
    package var guessLimit: GuessLimit
    package var log: Log
    /// Whether leadership moves to where it is best, after so long.
    ///
    /// A leader that is short of CPU may stay: if the votes travel slowly, it can resume and win again.
    package var movesLeader: Bool
    package var leaderStableFor: Duration
    /// False for a tie-breaker, or a node in a drained region.
    package var prefersToLead: Bool
    /// Size of one segment of the journal, in bytes.
    ///
    /// Between a quarter and a half of a segment is reserved, so that callbacks can still be recorded on a full disk.
    package var journalSegmentBytes: Int
    /// Bytes of the file system that the node leaves free when it makes a file.
    ///
    /// Checkpoints and compactions may use them, because they free more space.
    package var journalReserveBytes: Int
    /// The data directory may be moved or copied to another place, or lie on a file system whose
    /// file numbers change, without being taken for a copy.
    package var dataMayMove: Bool
    /// The leader has the nodes compare their states this often; `nil`: never.
    package var digestInterval: Duration?
    var warnings: [ConfigurationError.Finding]
    /// The file's top-level members, for telling which ones were edited.
    var settings: [String: String] = [:]

    /// NIST SP 800-63B allows at most 100 failures in a row.
    static let defaultGuessLimit = GuessLimit(failures: 100, lockSeconds: 0)

    /// The scheme of the nodes' `http` addresses.
    package var scheme: String { tls.http == nil ? "http" : "https" }

    private static let callSections = [
        "flows", "allowed_targets", "dialing", "checkers", "webhooks",
    ]

    /// This configuration with those settings that a reload takes from a newer version of the file.
    ///
    /// Dials and checks in flight keep their settings. A changed webhook keeps its position, retries and dead letters,
    /// and repeats the requests that were in flight. New `states` apply from the leader's reload on.
    package func applying(_ newer: NodeConfiguration) -> NodeConfiguration {
        var applied = self
        (applied.flows, applied.allowedTargets) = (newer.flows, newer.allowedTargets)
        (applied.dialing, applied.checkers) = (
            newer.dialing, newer.checkers + checkers(missingFrom: newer)
        )
        applied.hasOnlyNamedFlows = newer.hasOnlyNamedFlows
        applied.webhooks = newer.webhooks
        applied.prefersToLead = newer.prefersToLead
        applied.dataMayMove = newer.dataMayMove
        applied.isBootstrapManual = newer.isBootstrapManual
        applied.settings["bootstrap"] = newer.settings["bootstrap"]
        return applied
    }

    /// They keep serving until the restart, because open attempts may name them.
    func checkers(missingFrom newer: NodeConfiguration) -> [CheckerSettings] {
        checkers.filter { old in !newer.checkers.contains { $0.name == old.name } }
    }

    /// The top-level settings that differ in a newer version of the file and take effect only at a restart.
    package func settingsNeedingRestart(in newer: NodeConfiguration) -> [String] {
        let reloadable =
            Self.callSections + ["bootstrap", "peer_tls", "secrets"]
            + (scheme == newer.scheme ? ["tls"] : [])
        return Set(settings.keys).union(newer.settings.keys).subtracting(reloadable)
            .filter { settings[$0] != newer.settings[$0] }.sorted()
    }

    /// The flow of that name; `nil` names the default one.
    package func flow(named name: String?) -> FlowSettings? {
        flows.first { $0.name == (name ?? FlowSettings.unnamed) }
    }
}

extension NodeConfiguration {
    /// What an operator should change, though the node starts with it.
    package func warnings(with secrets: Secrets, at now: WallTime) -> [String] {
        let unsigned = secrets.signingKeys.isEmpty ? flows.filter(\.hasProof) : []
        let clients = secrets.clients.flatMap { $0.warnings(flows: flows.map(\.name), at: now) }
        let isPartial = !secrets.evidence.isEmpty && secrets.evidence.keys(for: self) == nil
        let evidence =
            isPartial
            ? [
                "evidence: needs cluster_keys and node_keys.\(node.number); until then this node signs nothing"
            ]
            : []
        let voices = flows.flatMap { VoiceWarnings.of($0, on: secrets.providers.keys.sorted()) }
        let undetected = flows.filter { $0.call?.hangsUpOnMachine == true }.flatMap { flow in
            (dialing?.carriers ?? []).filter {
                CarrierKind.named($0.provider)?.detectsMachines == false
            }.map {
                "flows.\(flow.name).on_machine: the carrier \($0.name) detects no machines, so a mailbox hears the prompt"
            }
        }
        let layout = RegionLayout(voters: peers.map(\.region)).warnings.map { "peers: \($0)" }
        let names = flows.map(\.name)
        let unsent = webhooks.flatMap {
            $0.flows.warnings(at: "webhooks.\($0.name).flows", configured: names)
        }
        let platforms = secrets.providerWarnings(flows: names)
        let own: [String] = voices + undetected + unsent + layout + OriginWarnings.of(self)
        return warnings.map(\.description) + own.map { "\(source): \($0)" }
            + (clients + platforms + evidence).map { "\(secretsFile): \($0)" }
            + CarrierWarnings.of(self, secrets)
            + unsigned.map {
                "\(source): flows.\($0.name).proof: needs signing_keys in \(secretsFile); "
                    + "until then this flow cannot open attempts"
            }
    }

    /// The main settings, one a line, for people.
    package var summary: String {
        let nodes = peers.map { "\($0.node.number) (\($0.region))" }
        let origins = publicOrigins.map(\.text).joined(separator: ", ")
        let targets = allowedTargets.prefixes.map(\.description)
        return """
            \(source): good
            cluster  \(cluster)
            node     \(node.number) (\(region))
            http     \(http), \(origins.isEmpty ? "without a public origin" : "called as \(origins)")
            peer     \(peerListen)
            tls      \(scheme); between nodes \(tls.peer?.mode.rawValue ?? "off")
            nodes    \(nodes.joined(separator: ", "))
            data     \(dataDirectory)
            flows    \(flows.map { "\($0.name) (\($0.kind))" }.joined(separator: ", "))
            keeps    \(state.retention.map { "\($0)" } ?? "decided attempts as the cluster does")
            targets  \(targets.isEmpty ? "none allowed" : targets.joined(separator: ", "))
            secrets  \(secretsFile)
            """
    }
}
