import API
import Configuration
import HTTP
import Journal
import Outbound
import Raft
import Replica
import Verification

/// The body of `/metrics`, in which each metric is one statement that reads its value from its owner.
///
/// `docs/reference/metrics.md` is generated from this page.
struct MetricsPage {
    private let node: Node
    let process: ProcessFacts
    let metrics: Metrics
    var text: PrometheusText

    /// With `recordsTotals`, `text.totals` holds the values that the next loop continues from.
    init(of node: Node, _ replica: borrowing ReplicaNode, recordsTotals: Bool = false) {
        self.node = node
        process = node.facts(replica)
        metrics = node.metrics
        text = PrometheusText(continuing: metrics.earlierTotals, recordsTotals: recordsTotals)
        writeNode(replica)
        text.writeFindings(of: node, replica, process)
        writeHTTP(process.http)
        writeDecisions(replica)
        writeFeed(replica)
        writeConsensus(replica)
        writeLoop(replica)
        writeJournal(replica, at: node.now)
        writeState(replica)
        writeScrub(replica)
        writeIntake(replica, wall: node.wall)
        writeIntegrity(replica)
        writePeers(replica)
        text.writeWebhooks(node.webhooks.endpoints, replica, at: node.frontEnd.clocks)
        text.writeDials(of: node, replica)
        text.writeChecks(node.checkers)
        writeCredentials(replica)
        writeProcess(node.process.usage)
    }

    private mutating func writeNode(_ replica: borrowing ReplicaNode) {
        let configuration = node.configuration
        let membership = replica.raft.membership
        text.begin(
            "verdict_build_info",
            .gauge,
            help: "Always 1; labels give version, node and region."
        )
        text.sample(
            [
                ("version", Release.current.version), ("node", String(configuration.node.number)),
                ("region", configuration.region),
            ],
            1
        )
        text.gauge(
            "verdict_uptime_seconds",
            "Time since the process started.",
            process.uptimeSeconds
        )
        text.gauge(
            "verdict_ready",
            "1 while /readyz returns 200.",
            node.frontEnd.health.readiness(replica).status == 200
        )
        text.gauge(
            "verdict_routable",
            "1 while /routez returns 200.",
            node.frontEnd.health.routability(replica).status == 200
        )
        text.gauge(
            "verdict_behind",
            "1 while the node follows a leader but is more than 3 s behind it.",
            replica.lag(at: node.now) == .behind
        )
        text.gauge(
            "verdict_cluster_nodes",
            "Members, including this node and learners.",
            process.links.count + 1
        )
        text.gauge("verdict_cluster_voters", "Members that vote.", membership.voters.count)
        text.gauge(
            "verdict_learner",
            "1 if this node does not vote.",
            !membership.isVoter(configuration.node)
        )
    }

    private mutating func writeHTTP(_ http: ProcessFacts.HTTPCounters) {
        text.histogram(
            "verdict_http_request_duration_seconds",
            "Time from a complete request to its response, by route.",
            by: "route",
            RouteKind.allCases.map { ($0.name, node.frontEnd.metrics.requestTime[$0.rawValue]) }
        )
        text.writeRequests(node.frontEnd.metrics.requests)
        text.counter(
            "verdict_http_malformed_total",
            "Malformed HTTP messages refused.",
            node.frontEnd.metrics.malformed
        )
        text.counter(
            "verdict_http_unauthenticated_total",
            "Requests without a valid token or signature.",
            node.frontEnd.metrics.unauthenticated
        )
        text.gauge(
            "verdict_http_connections",
            "Open HTTP connections.",
            node.host.connections.connectionCount
        )
        text.counter(
            "verdict_http_connections_accepted_total",
            "HTTP connections accepted.",
            http.accepted
        )
        text.counter(
            "verdict_http_connections_refused_total",
            "HTTP connections refused at the connection limit.",
            http.refused
        )
        text.counter(
            "verdict_http_received_bytes_total",
            "Bytes received over HTTP.",
            http.bytesReceived
        )
        text.counter(
            "verdict_http_sent_bytes_total",
            "Bytes sent over HTTP.",
            http.bytesSent
        )
    }

    private mutating func writeDecisions(_ replica: borrowing ReplicaNode) {
        let counters = replica.machine.counters
        let states = AttemptState.allCases
        text.gauge(
            "verdict_attempts",
            "Attempts stored.",
            states.map(counters.attempts).reduce(0, +)
        )
        text.counter(
            "verdict_attempts_opened_total",
            "Attempts opened at this node.",
            node.frontEnd.metrics.opened
        )
        text.counter(
            "verdict_callbacks_total",
            "Callbacks answered at this node, by disposition.",
            by: "disposition",
            node.frontEnd.metrics.dispositions.series { "\($0)" }
        )
        text.counter(
            "verdict_polls_total",
            "Polls answered; a poll writes nothing to the log.",
            node.frontEnd.metrics.polls
        )
        text.counter(
            "verdict_holds_total",
            "Hold responses sent to calls.",
            node.frontEnd.metrics.holds
        )
        text.counter(
            "verdict_calls_moved_total",
            "Calls sent to another node or to their fallback URL.",
            node.frontEnd.metrics.movedCalls
        )
        text.counter(
            "verdict_outcomes_total",
            "Attempts decided in the whole cluster, by state.",
            by: "state",
            states.filter { $0 != .open }.map { ("\($0)", counters.attempts(in: $0)) },
            carry: .highest
        )
        metrics.outcomes.write(to: &text)
        text.counter(
            "verdict_refusals_total",
            "This node's requests refused because of stored state, such as a lock; sum over the nodes.",
            by: "reason",
            node.frontEnd.metrics.refusals.series(named: \.name)
        )
    }

    private mutating func writeFeed(_ replica: borrowing ReplicaNode) {
        text.gauge(
            "verdict_feed_items",
            "Length of the feed at this node, including items deleted for their age.",
            replica.machine.feed.count
        )
        text.gauge(
            "verdict_alerts",
            "Fraud reports and locks at this node, including those deleted for their age.",
            replica.machine.alerts.count
        )
        text.gauge(
            "verdict_queued_reads",
            "Searches, feed pages, timelines and evidence requests that wait behind live calls.",
            node.frontEnd.queuedReads
        )
        text.gauge(
            "verdict_waiting_requests",
            "Requests held by their wait parameter, and open event streams.",
            node.frontEnd.waitingReaders.count
        )
        text.gauge(
            "verdict_waiting_requests_limit",
            "Waiting requests beyond which new ones get 503.",
            node.frontEnd.waitingReaders.limit
        )
    }

    private mutating func writeLoop(_ replica: borrowing ReplicaNode) {
        text.histogram(
            "verdict_commit_duration_seconds",
            "Time from proposal to commit.",
            node.frontEnd.metrics.commitTime
        )
        text.histogram(
            "verdict_apply_duration_seconds",
            "Time to apply a batch of committed entries.",
            metrics.applyTime
        )
        text.histogram(
            "verdict_loop_turn_duration_seconds",
            "Busy time of one event loop iteration.",
            metrics.turnTime
        )
        text.gauge(
            "verdict_loop_turn_longest_seconds",
            "Longest event loop iteration since startup.",
            Seconds.nanoseconds(metrics.longestTurn),
            carry: .highest
        )
        text.histogram(
            "verdict_replica_turn_duration_seconds",
            "Time per loop iteration spent on consensus, checkpoints and compaction.",
            metrics.replicaTime
        )
        text.gauge(
            "verdict_replica_turn_longest_seconds",
            "Longest time in one loop iteration on consensus, checkpoints and compaction since startup.",
            Seconds.nanoseconds(metrics.longestReplicaTurn),
            carry: .highest
        )
        text.gauge(
            "verdict_queue_depth",
            "Items waiting, by queue.",
            by: "queue",
            [
                ("proposals", replica.forwardedCount), ("reads", replica.pendingReads),
                ("held", replica.pendingRequests), ("disk", replica.journal.pendingBytes),
            ]
        )
    }

    private mutating func writePeers(_ replica: borrowing ReplicaNode) {
        let links = process.links
        let states = replica.peerStates
        func each<Value>(_ value: (ProcessFacts.Link) -> Value) -> [(String, Value)] {
            links.map { (String($0.peer.number), value($0)) }
        }
        text.gauge(
            "verdict_peer_connected",
            "1 while the link to the peer is up.",
            by: "peer",
            each(\.isUp)
        )
        text.gauge(
            "verdict_peer_round_trip_seconds",
            "Measured round trip to the peer.",
            by: "peer",
            each { link in states.first { $0.node == link.peer }?.roundTrip.map(Seconds.nanoseconds)
            }
        )
        text.gauge(
            "verdict_peer_clock_offset_seconds",
            "How far the peer's wall clock is ahead of this node's.",
            by: "peer",
            each { link in
                states.first { $0.node == link.peer }?.clockOffset.map(Seconds.milliseconds)
            }
        )
        text.counter(
            "verdict_peer_sent_bytes_total",
            "Bytes sent to the peer.",
            by: "peer",
            each(\.bytesSent)
        )
        text.counter(
            "verdict_peer_received_bytes_total",
            "Bytes received from the peer.",
            by: "peer",
            each(\.bytesReceived)
        )
        text.gauge(
            "verdict_peer_queued_bytes",
            "Bytes queued for the peer.",
            by: "peer",
            each(\.queuedBytes)
        )
    }

    private mutating func writeCredentials(_ replica: borrowing ReplicaNode) {
        let terms = process.certificateTerms
        text.gauge(
            "verdict_certificate_expiry_timestamp_seconds",
            "Unix time at which a certificate in use expires.",
            by: "use",
            terms.map { ($0.use, $0.end) }
        )
        text.gauge(
            "verdict_certificate_lifetime_seconds",
            "Time from that certificate's start to its expiry.",
            by: "use",
            terms.map { ($0.use, $0.lifetimeSeconds) }
        )
        text.gauge(
            "verdict_disk_free_bytes",
            "Free space of the data directory's file system, including journal.reserve_mib.",
            process.freeDiskBytes ?? 0
        )
        text.gauge(
            "verdict_client_expiry_timestamp_seconds",
            "Unix time at which a client's tokens expire.",
            by: "client",
            node.secrets.clients.map { ($0.name, $0.expiresAt.map { $0.milliseconds / 1000 }) }
        )
        text.begin(
            "verdict_token_last_used_timestamp_seconds",
            .gauge,
            help:
                "Unix time at which this node last saw a token, by its place in the client's list; 0 if not since its start."
        )
        for use in node.frontEnd.tokenUses {
            text.sample(
                [("client", use.client), ("token", "\(use.place)")],
                use.lastAt.milliseconds / 1000
            )
        }
        text.counter(
            "verdict_tls_handshake_failures_total",
            "TLS handshakes that failed or timed out, by port.",
            by: "port",
            [
                ("http", process.http.handshakeFailures),
                ("peer", process.peerHandshakeFailures),
            ]
        )
        text.gauge(
            "verdict_configuration_hash",
            "Hash of the running settings that should be equal on all nodes, without secrets. Files that differ only in a stated default share one.",
            node.reporter.agreedSettingsHash(replica)
        )
        text.gauge(
            "verdict_last_reload_successful",
            "0 if the last reload left old settings, secrets or certificates in use.",
            process.refusedReload == nil
        )
        text.gauge(
            "verdict_settings_awaiting_restart",
            "Top-level settings that the last reload found changed, but that need a restart.",
            process.settingsAwaitingRestart.count
        )
        text.gauge(
            "verdict_may_move",
            "1 while journal.may_move is set.",
            node.configuration.dataMayMove
        )
    }

    /// The metrics that Prometheus client libraries export for every process.
    private mutating func writeProcess(_ usage: ProcessUsage) {
        text.counter(
            "process_cpu_seconds_total",
            "User and system CPU time.",
            usage.cpuNanoseconds.map(Seconds.nanoseconds),
            carry: .highest
        )
        text.gauge("process_resident_memory_bytes", "Resident memory.", usage.residentBytes)
        text.gauge("process_virtual_memory_bytes", "Virtual memory.", usage.virtualBytes)
        text.gauge("process_open_fds", "Open file descriptors.", usage.openDescriptors)
        text.gauge("process_max_fds", "Limit of open file descriptors.", usage.maxDescriptors)
        text.gauge(
            "process_start_time_seconds",
            "Unix time of the process's start.",
            Seconds.milliseconds(Int64(clamping: process.startMilliseconds))
        )
    }
}
