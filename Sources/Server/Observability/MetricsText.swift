internal import Verification
extension Metrics {
    /// Everything in the Prometheus text format.
    package func text(_ gauges: Gauges) -> [UInt8] {
        var text = PrometheusText(continuing: history.totals)
        write(gauges, &text)
        return text.bytes
    }

    /// The history for the loop that replaces this one.
    package func finalHistory(_ gauges: Gauges) -> MetricsHistory {
        var text = PrometheusText(continuing: history.totals, recordsTotals: true)
        write(gauges, &text)
        var next = history
        next.totals = text.totals
        return next
    }

    private func write(_ gauges: Gauges, _ text: inout PrometheusText) {
        text.begin(
            "verdict_build_info",
            .gauge,
            help: "Always 1; labels give version, node and region."
        )
        text.sample(
            [
                ("version", gauges.version), ("node", String(gauges.node)),
                ("region", gauges.region),
            ],
            1
        )
        text.gauge(
            "verdict_uptime_seconds",
            history.uptimeSeconds,
            "Time since the process started."
        )
        text.gauge("verdict_ready", gauges.isReady ? 1 : 0, "1 while /readyz returns 200.")
        text.gauge("verdict_routable", gauges.isRoutable ? 1 : 0, "1 while /routez returns 200.")
        text.gauge(
            "verdict_cluster_nodes",
            UInt64(gauges.peers.count + 1),
            "Members, including this node and learners."
        )
        text.gauge("verdict_cluster_voters", UInt64(gauges.voters), "Members that vote.")
        text.gauge("verdict_learner", gauges.isLearner ? 1 : 0, "1 if this node does not vote.")
        writeHTTP(gauges, &text)
        writeDecisions(gauges, &text)
        Metrics.writeFeed(gauges, &text)
        writeConsensus(gauges, &text)
        writeQueues(gauges, &text)
        writeJournal(gauges, &text)
        writeState(gauges, &text)
        Metrics.writeScrub(gauges, &text)
        writeIntake(gauges, &text)
        writeIntegrity(gauges, &text)
        Metrics.writePeers(gauges.peers, &text)
        Metrics.writeWebhooks(gauges.webhooks, &text)
        writeCredentials(gauges, &text)
        writeProcess(gauges.process, &text)
    }

    private func writeHTTP(_ gauges: Gauges, _ text: inout PrometheusText) {
        text.begin(
            "verdict_http_request_duration_seconds",
            .histogram,
            help: "Time from a complete request to its response, by route."
        )
        for route in RouteKind.allCases {
            text.histogram([("route", route.name)], requestTime[route.rawValue])
        }
        text.begin(
            "verdict_http_requests_total",
            .counter,
            help: "Requests answered, by route and status; route none matched no route."
        )
        requests.forEach { route, status, count in
            text.sample([("route", route), ("status", status)], count)
        }
        text.counter(
            "verdict_http_malformed_total",
            malformed,
            "Malformed HTTP messages refused."
        )
        text.counter(
            "verdict_http_unauthenticated_total",
            unauthenticated,
            "Requests without a valid token or signature."
        )
        text.gauge("verdict_http_connections", gauges.connections, "Open HTTP connections.")
        text.counter(
            "verdict_http_connections_accepted_total",
            connectionsAccepted,
            "HTTP connections accepted."
        )
        text.counter(
            "verdict_http_connections_refused_total",
            connectionsRefused,
            "HTTP connections refused at the connection limit."
        )
        text.counter(
            "verdict_http_received_bytes_total",
            httpBytesReceived,
            "Bytes received over HTTP."
        )
        text.counter("verdict_http_sent_bytes_total", httpBytesSent, "Bytes sent over HTTP.")
    }

    private func writeDecisions(_ gauges: Gauges, _ text: inout PrometheusText) {
        text.gauge("verdict_attempts", gauges.attempts, "Attempts stored.")
        text.counter("verdict_attempts_opened_total", opened, "Attempts opened at this node.")
        text.begin(
            "verdict_callbacks_total",
            .counter,
            help: "Callbacks answered at this node, by disposition."
        )
        for label in DispositionLabel.allCases {
            text.sample([("disposition", "\(label)")], dispositions[label])
        }
        text.counter("verdict_polls_total", polls, "Polls answered from state.")
        text.counter("verdict_holds_total", holds, "Hold responses sent to calls.")
        text.counter(
            "verdict_calls_moved_total",
            movedCalls,
            "Calls sent to another node or to their fallback URL."
        )
        text.begin(
            "verdict_outcomes_total",
            .counter,
            help: "Attempts decided in the whole cluster, by state.",
            carry: .highest
        )
        for label in OutcomeLabel.allCases {
            text.sample([("state", "\(label)")], outcomes[label])
        }
        text.begin(
            "verdict_refusals_total",
            .counter,
            help: "Commands refused by the state machine, by reason."
        )
        for label in RefusalKind.allCases {
            text.sample([("reason", label.name)], refusals[label])
        }
    }

    private func writeConsensus(_ gauges: Gauges, _ text: inout PrometheusText) {
        text.begin(
            "verdict_clock_correction_seconds",
            .gauge,
            help: "Offset of the majority's clocks ahead of this node's; 0 while they agree."
        )
        text.sample([], milliseconds: gauges.clockCorrectionMilliseconds)
        text.gauge(
            "verdict_log_missing_entries",
            gauges.missingEntries,
            "Log entries missing from this disk and being fetched from peers."
        )
        text.gauge("verdict_feature_level", gauges.featureLevel, "The active feature level.")
        text.gauge("verdict_raft_term", gauges.term, "The current term.")
        text.begin("verdict_raft_role", .gauge, help: "1 for the role this node has.")
        for role in Gauges.Role.allCases {
            text.sample([("role", role.rawValue)], role == gauges.role ? 1 : 0)
        }
        text.gauge(
            "verdict_raft_leader",
            UInt64(gauges.leader),
            "The leader's number; 0: none known."
        )
        text.gauge("verdict_raft_commit_index", gauges.commitIndex, "Last committed entry.")
        text.gauge("verdict_raft_applied_index", gauges.appliedIndex, "Last applied entry.")
        text.gauge("verdict_raft_last_log_index", gauges.lastLogIndex, "Last entry of the log.")
        text.gauge(
            "verdict_raft_durable_index",
            gauges.durableIndex,
            "Last entry on stable storage."
        )
        text.counter(
            "verdict_raft_elections_started_total",
            electionsStarted,
            "Elections this node started."
        )
        text.counter(
            "verdict_raft_elections_won_total",
            electionsWon,
            "Elections this node won."
        )
        text.counter(
            "verdict_raft_inferred_commits_total",
            gauges.inferredCommits,
            "Commit index advances that this node inferred."
        )
        text.gauge(
            "verdict_raft_best_leader",
            UInt64(gauges.bestLeader),
            "Number of the best leader; the current leader unless a transfer is worthwhile; 0: unknown."
        )
        text.begin(
            "verdict_raft_mean_decision_seconds",
            .gauge,
            help:
                "Mean network time of a decision over all regions, with the current and the best leader."
        )
        if let mean = gauges.meanDecision { text.sample([("leader", "this")], nanoseconds: mean) }
        if let mean = gauges.bestMeanDecision {
            text.sample([("leader", "best")], nanoseconds: mean)
        }
        text.begin(
            "verdict_raft_election_timeout_seconds",
            .gauge,
            help: "Current election timeout."
        )
        text.sample([], nanoseconds: gauges.electionTimeout)
        text.counter(
            "verdict_raft_placement_moves_total",
            gauges.placementMoves,
            "Automatic leadership transfers from this node to a better-placed node."
        )
        text.counter(
            "verdict_raft_leader_changes_total",
            leaderChanges,
            "Changes of leader this node saw."
        )
        text.counter("verdict_raft_proposals_total", proposals, "Commands proposed here.")
        text.counter(
            "verdict_raft_forwards_total",
            forwards,
            "Commands forwarded to the leader."
        )
        text.counter(
            "verdict_raft_proposed_again_total",
            proposedAgain,
            "Commands resent after no response."
        )
        text.begin(
            "verdict_commit_duration_seconds",
            .histogram,
            help: "Time from proposal to commit."
        )
        text.histogram([], commitTime)
        text.begin(
            "verdict_apply_duration_seconds",
            .histogram,
            help: "Time to apply a batch of committed entries."
        )
        text.histogram([], applyTime)
        text.begin(
            "verdict_loop_turn_duration_seconds",
            .histogram,
            help: "Busy time of one event loop iteration."
        )
        text.histogram([], turnTime)
        text.begin(
            "verdict_loop_turn_longest_seconds",
            .gauge,
            help: "Longest event loop iteration since startup.",
            carry: .highest
        )
        text.sample([], nanoseconds: longestTurn)
        text.begin(
            "verdict_replica_turn_duration_seconds",
            .histogram,
            help: "Time per loop iteration spent on consensus, checkpoints and compaction."
        )
        text.histogram([], replicaTime)
        text.begin(
            "verdict_replica_turn_longest_seconds",
            .gauge,
            help:
                "Longest time in one loop iteration on consensus, checkpoints and compaction since startup.",
            carry: .highest
        )
        text.sample([], nanoseconds: longestReplicaTurn)
    }

    private func writeQueues(_ gauges: Gauges, _ text: inout PrometheusText) {
        text.begin("verdict_queue_depth", .gauge, help: "Items waiting, by queue.")
        text.sample([("queue", "proposals")], gauges.waitingProposals)
        text.sample([("queue", "reads")], gauges.waitingReads)
        text.sample([("queue", "held")], gauges.heldRequests)
        text.sample([("queue", "disk")], gauges.waitingWrites)
    }

    private func writeJournal(_ gauges: Gauges, _ text: inout PrometheusText) {
        text.begin(
            "verdict_journal_sync_duration_seconds",
            .histogram,
            help: "Time of one sync of the journal."
        )
        text.histogram([], syncTime)
        text.counter("verdict_journal_syncs_total", journalSyncs, "Syncs of the journal.")
        text.counter(
            "verdict_journal_damages_total",
            logDamages,
            "Corrupt regions found in the log."
        )
        text.counter(
            "verdict_journal_written_bytes_total",
            journalBytesWritten,
            "Bytes written to the journal."
        )
        text.begin(
            "verdict_disk_room",
            .gauge,
            help: "1 for the current free space level; reserve: no new attempts, none: no writes."
        )
        for room in Gauges.DiskRoom.allCases {
            text.sample([("room", room.rawValue)], room == gauges.diskRoom ? 1 : 0)
        }
        text.gauge(
            "verdict_disk_stalled",
            gauges.isDiskStalled ? 1 : 0,
            "1 while a batch takes longer than timers.disk_stall_seconds."
        )
        text.begin(
            "verdict_disk_wait_seconds",
            .gauge,
            help: "Age of the disk batch in flight."
        )
        text.sample([], nanoseconds: gauges.diskWaitNanoseconds)
        text.counter("verdict_disk_stalls_total", diskStalls, "Times the disk stalled.")
        text.counter(
            "verdict_disk_out_of_room_total",
            timesOutOfRoom,
            "Times there was no free space for another segment."
        )
        text.counter(
            "verdict_raft_unstored_entries_total",
            unstoredEntries,
            "Entries from the leader not stored for lack of free space."
        )
    }

    private func writeIntegrity(_ gauges: Gauges, _ text: inout PrometheusText) {
        text.begin("verdict_node_condition", .gauge, help: "1 for the condition this node is in.")
        for name in gauges.conditions {
            text.sample([("condition", name)], name == gauges.condition ? 1 : 0)
        }
        text.gauge(
            "verdict_directory_starts",
            gauges.directoryStarts,
            "Processes that have started on the data directory."
        )
        text.counter(
            "verdict_peers_refused_total",
            refusedPeers,
            "Peer handshakes refused because the peer's data directory is not the admitted one."
        )
        text.gauge(
            "verdict_digest_index",
            gauges.digestIndex,
            "Log index of the newest state digest kept for comparison."
        )
        text.begin(
            "verdict_digest_checks_total",
            .counter,
            help: "State digests compared with the agreed digest.",
            carry: .highest
        )
        text.sample(gauges.digestsChecked)
        text.begin(
            "verdict_digest_unchecked_total",
            .counter,
            help: "Agreed digests not compared because the local digest was no longer kept.",
            carry: .highest
        )
        text.sample(gauges.digestsUnchecked)
        text.counter(
            "verdict_digest_disputes_total",
            digestDisputes,
            "Times that no majority of the nodes had the same digest."
        )
    }

    private func writeState(_ gauges: Gauges, _ text: inout PrometheusText) {
        text.gauge(
            "verdict_checkpoint_index",
            gauges.checkpointIndex,
            "Log index of the newest durable checkpoint; 0: none."
        )
        text.counter("verdict_checkpoints_total", gauges.checkpoints, "Checkpoints made.")
        text.counter(
            "verdict_state_failures_total",
            gauges.storeFailures,
            "Failed checkpoints, compactions and removals of state files."
        )
        text.counter(
            "verdict_state_written_bytes_total",
            stateBytesWritten,
            "Bytes written to state files."
        )
        text.gauge(
            "verdict_attempts_resident",
            gauges.residentAttempts,
            "Attempts in memory."
        )
        text.gauge(
            "verdict_attempts_settled",
            gauges.settledAttempts,
            "Attempts with a record on disk."
        )
        text.counter(
            "verdict_record_loads_total",
            gauges.recordLoads,
            "Attempts read back from disk."
        )
        text.counter(
            "verdict_record_evictions_total",
            gauges.recordEvictions,
            "Attempts evicted from memory."
        )
        text.gauge("verdict_state_runs", gauges.runs, "Data files of the newest checkpoint.")
        text.begin(
            "verdict_state_bytes",
            .gauge,
            help: "Bytes of the checkpoint's data files, all and live."
        )
        text.sample([("kind", "all")], gauges.runBytes)
        text.sample([("kind", "live")], gauges.liveRunBytes)
    }

    private static func writePeers(_ peers: [Gauges.Peer], _ text: inout PrometheusText) {
        text.begin("verdict_peer_connected", .gauge, help: "1 while the link to the peer is up.")
        for peer in peers {
            text.sample([("peer", String(peer.node))], peer.isConnected ? 1 : 0)
        }
        text.begin(
            "verdict_peer_round_trip_seconds",
            .gauge,
            help: "Measured round trip to the peer."
        )
        for peer in peers {
            guard let trip = peer.roundTripNanoseconds else { continue }
            text.sample([("peer", String(peer.node))], nanoseconds: trip)
        }
        text.begin(
            "verdict_peer_clock_offset_seconds",
            .gauge,
            help: "How far the peer's wall clock is ahead of this node's."
        )
        for peer in peers {
            guard let offset = peer.clockOffsetMilliseconds else { continue }
            text.sample([("peer", String(peer.node))], milliseconds: offset)
        }
        text.begin("verdict_peer_sent_bytes_total", .counter, help: "Bytes sent to the peer.")
        for peer in peers { text.sample([("peer", String(peer.node))], peer.bytesSent) }
        text.begin(
            "verdict_peer_received_bytes_total",
            .counter,
            help: "Bytes received from the peer."
        )
        for peer in peers { text.sample([("peer", String(peer.node))], peer.bytesReceived) }
        text.begin("verdict_peer_queued_bytes", .gauge, help: "Bytes queued for the peer.")
        for peer in peers { text.sample([("peer", String(peer.node))], peer.queuedBytes) }
    }
}

extension PrometheusText {
    mutating func gauge(_ name: String, _ value: UInt64, _ help: String) {
        begin(name, .gauge, help: help)
        sample(value)
    }
    mutating func counter(_ name: String, _ value: UInt64, _ help: String) {
        begin(name, .counter, help: help)
        sample(value)
    }
}
