import Journal
import Raft
import Replica
import Telemetry
import Verification

/// The metrics of consensus and storage.
extension MetricsPage {
    mutating func writeConsensus(_ replica: borrowing ReplicaNode) {
        let counters = replica.counters
        let placement = replica.placementView
        let role = replica.raft.role
        let roles: [Role] = [.follower, .candidate, .leader, .learner, .repairing, .preCandidate]
        text.gauge(
            "verdict_clock_correction_seconds",
            "Offset of the majority's clocks ahead of this node's; 0 while they agree.",
            Seconds.milliseconds(replica.clockCorrection)
        )
        text.gauge(
            "verdict_log_time_lead_seconds",
            "How far the dates of new outcomes and proofs are ahead of most clocks; 0 within 2 s.",
            Seconds.milliseconds(Int64(clamping: replica.dateLead))
        )
        text.gauge(
            "verdict_retention_delay_seconds",
            "How overdue deletions are after a jump of the date; see verdict clock confirm.",
            replica.machine.calendar.retentionDelay(at: replica.machine.time)
        )
        text.gauge(
            "verdict_log_missing_entries",
            "Log entries missing from this disk and being fetched from peers.",
            replica.missingEntries
        )
        text.gauge(
            "verdict_feature_level",
            "The active feature level.",
            Int(replica.machine.level.number)
        )
        text.gauge("verdict_raft_term", "The current term.", replica.raft.currentTerm.number)
        text.gauge(
            "verdict_raft_role",
            "1 for the role this node has.",
            by: "role",
            roles.map { ($0.rawValue, $0 == role) }
        )
        text.gauge(
            "verdict_raft_leader",
            "The leader's number; 0: none known.",
            Int(replica.raft.leader?.number ?? 0)
        )
        text.gauge(
            "verdict_raft_commit_index",
            "Last committed entry.",
            replica.raft.commitIndex.number
        )
        text.gauge("verdict_raft_applied_index", "Last applied entry.", replica.appliedIndex.number)
        text.gauge(
            "verdict_raft_last_log_index",
            "Last entry of the log.",
            replica.raft.lastIndex.number
        )
        text.gauge(
            "verdict_raft_durable_index",
            "Last entry on stable storage.",
            replica.raft.durableIndex.number
        )
        text.counter(
            "verdict_raft_elections_started_total",
            "Elections this node started.",
            metrics.electionsStarted
        )
        text.counter(
            "verdict_raft_elections_won_total",
            "Elections this node won.",
            metrics.electionsWon
        )
        text.counter(
            "verdict_raft_inferred_commits_total",
            "Commits that this node deduced from acknowledgements before the leader announced them.",
            replica.raft.inferredCommits
        )
        text.gauge(
            "verdict_raft_best_leader",
            "Number of the best leader; the current leader unless a transfer is worthwhile; 0: unknown.",
            Int(placement.best?.number ?? 0)
        )
        text.gauge(
            "verdict_raft_mean_decision_seconds",
            "Estimated network time of a decision, averaged over regions; leader is this or best.",
            by: "leader",
            [
                ("this", placement.mean.map(Seconds.nanoseconds)),
                ("best", placement.bestMean.map(Seconds.nanoseconds)),
            ]
        )
        text.gauge(
            "verdict_raft_election_timeout_seconds",
            "Current election timeout.",
            Seconds.nanoseconds(replica.raft.timing.electionTimeout)
        )
        text.gauge(
            "verdict_avoids_leading",
            "1 for each reason why this node prefers another leader.",
            by: "reason",
            replica.leaderPreference.reasons.map { ($0.name, $0.applies) }
        )
        text.counter(
            "verdict_raft_placement_moves_total",
            "Automatic leadership transfers from this node to a better-placed node.",
            counters.placementMoves
        )
        text.counter(
            "verdict_raft_leader_changes_total",
            "Changes of leader this node saw.",
            metrics.leaderChanges
        )
        text.counter("verdict_raft_proposals_total", "Commands proposed here.", counters.proposed)
        text.counter(
            "verdict_raft_forwards_total",
            "Commands forwarded to the leader.",
            counters.forwardedOut
        )
        text.counter(
            "verdict_raft_proposed_again_total",
            "Commands resent after no response.",
            counters.sentAgain
        )
    }

    mutating func writeJournal(_ replica: borrowing ReplicaNode, at now: Instant) {
        let room = replica.diskRoom
        text.histogram(
            "verdict_journal_sync_duration_seconds",
            "Time of one sync of the journal, which is the log on disk.",
            metrics.syncTime
        )
        text.counter("verdict_journal_syncs_total", "Syncs of the journal.", metrics.journalSyncs)
        text.counter(
            "verdict_journal_damages_total",
            "Corrupt regions found in the log.",
            metrics.logDamages
        )
        text.counter(
            "verdict_journal_written_bytes_total",
            "Bytes written to the journal.",
            metrics.journalBytesWritten
        )
        text.gauge(
            "verdict_disk_room",
            "1 for the current free space level; reserve: no new attempts, none: no writes.",
            by: "room",
            DiskRoom.allCases.map { ("\($0)", $0 == room) }
        )
        text.gauge(
            "verdict_disk_stalled",
            "1 while a batch takes longer than timers.disk_stall_seconds.",
            replica.isDiskStalled
        )
        text.gauge(
            "verdict_disk_wait_seconds",
            "Age of the disk batch in flight.",
            Seconds.nanoseconds(replica.diskWait(at: now))
        )
        text.counter(
            "verdict_disk_stalls_total",
            "Times the disk stalled.",
            replica.counters.diskStalls
        )
        text.counter(
            "verdict_disk_out_of_room_total",
            "Times there was no free space for another segment.",
            replica.counters.timesOutOfRoom
        )
        text.counter(
            "verdict_raft_unstored_entries_total",
            "Entries from the leader not stored for lack of free space.",
            replica.raft.unstoredEntries
        )
    }

    mutating func writeState(_ replica: borrowing ReplicaNode) {
        let files = replica.stateFiles
        text.gauge(
            "verdict_checkpoint_index",
            "Log index of the newest durable checkpoint; 0: none.",
            replica.checkpoint?.index.number ?? 0
        )
        text.counter("verdict_checkpoints_total", "Checkpoints made.", replica.counters.checkpoints)
        text.counter(
            "verdict_state_failures_total",
            "Failed checkpoints, compactions, index rewrites and removals of state files.",
            replica.counters.storeFailures
        )
        text.counter(
            "verdict_state_written_bytes_total",
            "Bytes written to state files.",
            metrics.stateBytesWritten
        )
        text.gauge(
            "verdict_open_attempts_bytes",
            "Memory used by or reserved for open attempts, which state.open_mib limits.",
            replica.machine.memoryUse.openBytes
        )
        text.gauge(
            "verdict_attempts_resident",
            "Attempts in memory.",
            replica.machine.residentCount
        )
        text.gauge(
            "verdict_attempts_settled",
            "Attempts written to a checkpoint's data files; may be an estimate.",
            replica.machine.settledCount
        )
        text.counter(
            "verdict_record_loads_total",
            "Attempts read back from disk.",
            replica.machine.loadCount
        )
        text.counter(
            "verdict_record_evictions_total",
            "Attempts evicted from memory.",
            replica.machine.evictionCount
        )
        text.gauge("verdict_state_runs", "Data files of the newest checkpoint.", files.count)
        text.gauge(
            "verdict_state_bytes",
            "Bytes of the checkpoint's data files; kind is all, or live (not superseded).",
            by: "kind",
            [("all", files.bytes), ("live", files.liveBytes)]
        )
        text.gauge(
            "verdict_unerased_file_timestamp_seconds",
            "Unix time at which the oldest data file was written that may hold erased bytes; 0: none.",
            files.oldestUnerased.map { max(1, $0 / 1000) } ?? 0
        )
    }

    mutating func writeScrub(_ replica: borrowing ReplicaNode) {
        let files = [("log", replica.logScrubCounts), ("state", replica.stateScrubCounts)]
        func counter(_ name: String, _ help: String, _ count: (ScrubCounts) -> UInt64) {
            text.counter(name, help, by: "files", files.map { ($0, count($1)) })
        }
        counter(
            "verdict_scrub_bytes_total",
            "Bytes of log segments and state data files scrubbed.",
            \.bytes
        )
        counter("verdict_scrub_rounds_total", "Completed scrub passes.", \.rounds)
        counter("verdict_scrub_damages_total", "Corrupt regions found by scrubbing.", \.damages)
    }

    mutating func writeIntake(_ replica: borrowing ReplicaNode, wall: WallTime) {
        let counters = replica.counters
        let depth = replica.intakeDepth(wall: wall)
        text.gauge(
            "verdict_intake_records",
            "Acknowledged callbacks in the intake that are not in the log yet.",
            depth.records
        )
        text.gauge("verdict_intake_bytes", "Bytes of the callbacks in the intake.", depth.bytes)
        text.gauge(
            "verdict_intake_oldest_seconds",
            "Age of the oldest callback in the intake.",
            Seconds.milliseconds(Int64(clamping: depth.oldestMilliseconds))
        )
        text.counter(
            "verdict_intake_taken_total",
            "Callbacks queued in the intake.",
            counters.takenIn
        )
        text.counter(
            "verdict_intake_replicated_total",
            "Intake callbacks committed to the log.",
            counters.intakeReplicated
        )
        text.counter(
            "verdict_intake_not_recorded_total",
            "Queued callbacks dropped because their attempt was unknown or at its size limit.",
            counters.intakeNotRecorded
        )
        text.counter(
            "verdict_intake_refused_total",
            "Callbacks the intake refused for lack of space.",
            counters.intakeRefused
        )
        text.counter(
            "verdict_intake_damages_total",
            "Corrupt regions found in the intake.",
            metrics.intakeDamages
        )
        text.histogram(
            "verdict_intake_sync_duration_seconds",
            "Time of one sync of the intake.",
            metrics.intakeSyncTime
        )
    }

    mutating func writeIntegrity(_ replica: borrowing ReplicaNode) {
        let condition = replica.condition
        text.gauge(
            "verdict_node_condition",
            "1 for this node's condition, such as healthy, repairing or quarantined.",
            by: "condition",
            NodeCondition.allCases.map { ($0.name, $0 == condition) }
        )
        text.gauge(
            "verdict_directory_starts",
            "Processes that have started on the data directory.",
            replica.directoryIdentity?.starts ?? 0
        )
        text.counter(
            "verdict_peers_refused_total",
            "Peer handshakes refused because the peer's data directory was emptied or replaced.",
            process.refusedPeers
        )
        text.gauge(
            "verdict_digest_index",
            "Log index of the newest state digest kept for comparison.",
            replica.machine.digest.marks.last?.index.number ?? 0
        )
        text.counter(
            "verdict_digest_checks_total",
            "State digests compared with the agreed digest.",
            replica.machine.counters.checkedDigests,
            carry: .highest
        )
        text.counter(
            "verdict_digest_unchecked_total",
            "Comparisons skipped because the majority's digest came after this node dropped its own.",
            replica.machine.counters.uncheckedDigests,
            carry: .highest
        )
        text.counter(
            "verdict_digest_disputes_total",
            "Times that no majority of the nodes had the same digest.",
            metrics.digestDisputes
        )
    }
}
