internal import Journal
internal import Raft
internal import Replica
internal import Requests
internal import Store
internal import Verification

extension World {
    func configuration(of host: Host) -> ReplicaConfiguration {
        var raft = RaftConfiguration(
            node: host.id,
            membership: foundingMembership(of: host),
            seed: host.random.next()
        )
        raft.electionTimeout = .nanoseconds(Int64(plan.shortTimeout ?? plan.electionTimeout))
        raft.heartbeatInterval = .nanoseconds(Int64(plan.heartbeat))
        raft.commitInference = plan.infers[Int(host.id.number) - 1]
        raft.maxAppendBytes = plan.maxAppendBytes
        raft.maxInflightAppends = plan.maxInflightAppends
        raft.maxCachedBytes = plan.maxCachedBytes
        raft.maxUncommittedBytes = plan.maxUncommittedBytes
        let journal = JournalConfiguration(
            cluster: "simulated",
            node: host.id,
            salt: host.random.next(),
            segmentSize: plan.segmentSize,
            tailBytes: plan.maxCachedBytes,
            maxPendingBytes: plan.maxPendingBytes
        )
        var replica = ReplicaConfiguration(
            raft: raft,
            journal: journal,
            incarnation: UInt64(host.run)
        )
        replica.release = host.release
        replica.requestHold = .nanoseconds(Int64(plan.requestHold))
        replica.forwardRetry = .nanoseconds(Int64(plan.forwardRetry))
        replica.maxForwardedBytes = plan.maxUncommittedBytes
        replica.state = plan.state
        replica.limits = plan.outcomes.limits
        replica.state.feedOrigin = UInt64(host.number) << 32 | UInt64(host.run)
        replica.state.webhooks = plan.outcomes.endpoints.map(\.name)
        if !plan.retentions.isEmpty { replica.state.retention = plan.retentions[host.number] }
        replica.keepsLog = plan.keepsLog
        replica.logSeconds = plan.upkeep?.logSeconds
        replica.journal.segmentSpan = plan.upkeep.map { 1000 * $0.segmentSeconds }
        if !plan.keepsLog { replica.snapshotLag = 30 }
        // Simulated data files are small.
        if host.run.isMultiple(of: 2) { replica.maxSnapshotRequestBytes = 8192 }
        replica.diskStall = .nanoseconds(Int64(plan.diskStall))
        replica.digestInterval = .nanoseconds(Int64(plan.digestInterval))
        replica.scrubInterval = .nanoseconds(Int64(plan.scrubInterval))
        replica.intake.fileSize = 4096
        replica.intake.bytes = plan.requestHold / WorldPlan.second % 3 == 0 ? 2048 : 256 * 1024
        if !host.run.isMultiple(of: 2) {
            (replica.intake.maxEvictedUnderWay, replica.maxEvictedRepeats) = (4, 4)
        }
        replica.placement = plan.placement
        replica.timing = plan.timing
        if isTieBreaker(host), let timeout = plan.regions?.tieBreakerTimeout {
            replica.raft.electionTimeout = timeout
            replica.timing?.fixedElectionTimeout = timeout
        }
        replica.identity = IdentityConfiguration(
            fresh: DirectoryID(high: host.directories.next(), low: host.directories.next()),
            place: host.disk.place
        )
        // The operator adds the setting to a cluster that runs.
        replica.identity?.isBootstrapManual = isBootstrapManual && !checker.committed.isEmpty
        return replica
    }

    // MARK: Up

    /// The process starts on what its disk has.
    func restart(_ node: Int, run: Int) {
        let host = hosts[node]
        guard host.process == nil, host.run == run, host.standing != .spare else { return }
        guard host.standing != .removed || !isHealing else { return }
        host.run += 1
        statistics.restarts += 1
        let configuration = configuration(of: host)
        compareCheckpoint(host, configuration)
        if plan.members == nil { startWithOtherMembers(host, configuration) }
        let checkpoint = checkpointOnDisk(of: host, configuration)
        // Enough for an identity and a file of the intake. A CHECKPOINT that no try can read is damage, which is for other
        // faults to do, and for one node at a time.
        host.disk.failingReads = min(host.disk.failingReads, 20)
        let replica: ReplicaNode
        do throws(JournalError) {
            replica = try ReplicaNode(
                recovering: &host.disk,
                configuration: configuration,
                at: startInstant
            )
        } catch {
            refusedToStart(host, error)
            return
        }
        let process = Process(replica: replica, run: host.run)
        if plan.outcomes.hasEvidence {
            process.replica.useEvidenceKeys(EvidenceKeys(simulated: host.id))
        }
        process.dispatchers = isTieBreaker(host) ? [] : makeDispatchers()
        setUpEgress(host, process)
        host.process = process
        if process.replica.condition != .rebuilding { host.rebuildBegan = nil }
        host.isPaused = false
        host.inbox = []
        calmSince = now
        trace.fold(UInt64(node) << 8 | 2)
        trace.note(
            now,
            """
            n\(node + 1) starts: term \(process.replica.raft.currentTerm), log ends at \
            \(process.replica.raft.lastIndex), applied \(process.replica.appliedIndex)
            """
        )
        // A node that rejected its snapshot keeps nothing of the diverged state.
        let isSetAside = process.replica.output.notices.contains {
            if case .checkpointSetAside = $0 { true } else { false }
        }
        started(host, from: isSetAside ? nil : checkpoint)
        checker.recovered(node, &process.replica, at: now)
        for peer in hosts.indices where peer != node && hosts[peer].process != nil {
            queue.schedule(.connect(node, peer), at: now + 1000)
        }
        host.turnAt = .max
        wake(node, after: 0)
    }

    /// The checkpoint on a disk is the state as it was at its entry.
    func compareCheckpoint(_ host: Host, _ configuration: ReplicaConfiguration) {
        // A faulty node's own snapshot may be wrong, but not one that it has just received.
        let isFaulty = checker.records[host.number].isRotten || host.isCorrupt
        let installed = host.installedSnapshot.take()
        guard !isFaulty || installed != nil else { return }
        var disk = host.disk
        disk.clearFaults()
        let found: (entry: EntryID, fingerprint: UInt64)?
        do throws(JournalError) {
            found = try ReplicaNode.canonicalFingerprint(
                ofCheckpointOn: &disk,
                version: { host.disk.version(of: $0) },
                configuration: configuration,
                remembering: &checker.canonical
            )
        } catch {
            guard !isFaulty, !host.disk.isStateDamaged, !host.mayHaveRottenIndex("\(error)")
            else { return }
            checker.fail(
                "state store",
                "n\(host.number + 1) has a checkpoint that cannot be used: \(error)",
                at: now
            )
            return
        }
        guard let found, !isFaulty || found.entry == installed else { return }
        checker.compareCheckpoint(
            host.number,
            found.entry.index.number,
            found.fingerprint,
            at: now
        )
    }

    private func refusedToStart(_ host: Host, _ error: JournalError) {
        statistics.refusedStarts += 1
        trace.note(now, "n\(host.number + 1) does not start: \(error)")
        if isFencedOut(host, by: error) { return }
        if case .disk(let error) = error {
            if error.code == SimulatedDisk.powerLost { powerLost(host.number) }
            // Its supervisor tries again.
            restartLater(host, after: 2 * WorldPlan.second)
            return
        }
        let isRotten = checker.records[host.number].isRotten
        let what = isRotten ? "damage that others can repair" : "a disk that nothing damaged"
        checker.fail("recovery", "n\(host.number + 1) refuses \(what): \(error)", at: now)
    }

    func restartLater(_ host: Host, after delay: UInt64) {
        queue.schedule(.restart(node: host.number, run: host.run), at: now + delay)
    }

    // MARK: Down

    /// The process ends: its memory is gone, what it wrote stays in the page cache.
    func kill(_ node: Int) {
        let host = hosts[node]
        guard let process = host.process else { return }
        statistics.crashes += 1
        trace.fold(UInt64(node) << 8 | 3)
        trace.note(now, "n\(node + 1) dies")
        host.process = nil
        host.isPaused = false
        host.queues = DiskQueue.idle
        host.termWhenStalled = nil
        host.inbox = []
        linksLost(of: node, isMachine: false)
        connectionsLost(process)
    }

    /// The machine loses its power: what was not synced may be lost.
    func cutPower(_ node: Int) {
        let host = hosts[node]
        statistics.powerCuts += 1
        trace.fold(UInt64(node) << 8 | 4)
        trace.note(now, "n\(node + 1) loses power")
        if let process = host.process {
            beginWhatIsUnderWay(host)
            host.process = nil
            linksLost(of: node, isMachine: true)
            connectionsLost(process)
        }
        host.isPaused = false
        host.inbox = []
        host.queues = DiskQueue.idle
        host.termWhenStalled = nil
        powerLost(node)
    }

    func powerLost(_ node: Int) {
        let host = hosts[node]
        host.disk.clearAtPowerCut()
        let survival = host.random.pick(
            [SimulatedDisk.Survival.nothing, .everything, .someSectors, .someSectors, .prefix]
        )
        host.disk.cutPower(survival, &host.random)
    }

    // MARK: Turns

    /// Makes sure that a turn comes soon.
    func wake(_ node: Int, after delay: UInt64) { scheduleTurn(hosts[node], at: now + delay) }

    private func scheduleTurn(_ host: Host, at time: UInt64) {
        guard time < host.turnAt, let process = host.process else { return }
        host.turnAt = time
        queue.schedule(.turn(node: host.number, run: process.run), at: time)
    }

    func lookAtClocks() {
        checker.observeClocks(hosts.map { $0.wall(at: now).milliseconds }, at: now)
    }

    func turn(_ node: Int, run: Int) {
        let host = hosts[node]
        guard let process = host.process, process.run == run else { return }
        // A turn that came earlier has replaced this one.
        guard host.turnAt <= now else { return }
        host.turnAt = .max
        if now >= checker.clocksSeenAt + WorldPlan.millisecond * 100 { lookAtClocks() }
        let wall = host.wall(at: now)
        var (hasMore, isIdle) = (false, true)
        for step in TurnStep.order(for: process.replica) {
            switch step {
            case .replicate: process.replica.replicate(at: instant(of: process), wall: wall)
            case .driveIndex: hasMore = process.replica.driveIndex(at: instant(of: process))
            case .apply:
                hasMore = process.replica.applyCommitted(at: instant(of: process)) || hasMore
            // The checker and the operator act at times of their own.
            case .resumeChecks, .changeMembers: break
            case .dispatchWebhooks:
                // Less often than in the server, which keeps runs fast.
                if now >= process.dispatchedAt + 100 * WorldPlan.millisecond {
                    watchEgress(host, process)
                    dispatch(host, process)
                }
            case .dispatchDials: dispatchDials(host, process)
            case .runReplica:
                hasMore = process.replica.turn(at: instant(of: process), wall: wall) || hasMore
            case .carryOut: isIdle = !carryOut(host, process) && !hasMore
            }
            guard host.process === process else { return }
            if step == .replicate || step == .apply || step == .runReplica {
                checker.observe(node, &process.replica, at: now)
            }
            if step == .runReplica { checker.observeRest(node, &process.replica, at: now) }
        }
        guard !killInGap(host, process) else { return }
        checkTrueTime(host, process)
        checkStalledLeader(host, process)
        checkBlindLeader(host, process)
        changeMembers(ifAhead: process)
        if areDialsDue(host, process) { wake(node, after: plan.turnDelay) }
        if hasMore { wake(node, after: plan.turnAgain) }
        let deadline = process.replica.nextDeadline(at: instant(of: process), wall: wall)
            .nanoseconds
        host.idleTurns =
            isIdle && deadline <= instant(of: process).nanoseconds ? host.idleTurns + 1 : 0
        if host.idleTurns > 100 {
            checker.fail("rests when idle", "n\(node + 1) asks for turns that do nothing", at: now)
        }
        if deadline != .max {
            // A deadline in wall time is in whole milliseconds; it must not be asked for again and
            // again within the same one.
            let wait =
                max(deadline, instant(of: process).nanoseconds + 10_000)
                - instant(of: process).nanoseconds
            scheduleTurn(host, at: now + wait)
        }
    }

    /// - Returns: whether there was anything.
    private func carryOut(_ host: Host, _ process: Process) -> Bool {
        guard !process.replica.output.isEmpty else { return false }
        swap(&process.output, &process.replica.output)
        carryOut(&process.output, host, process)
        process.output.removeAll()
        return true
    }

    private func carryOut(_ output: inout ReplicaOutput, _ host: Host, _ process: Process) {
        if let batch = output.batch { begin(batch, on: .log, host, process) }
        if let batch = output.intake { begin(batch, on: .intake, host, process) }
        for envelope in output.messages {
            if case .raft(let message) = envelope.message {
                checker.observe(message, from: host.number, at: now)
            }
            send(envelope.message, from: host.number, to: Int(envelope.to.number) - 1)
        }
        for read in output.diskReads {
            trace.fold(read)
            let delay = (20_000 + host.random.below(400_000)) * host.slowFactor
            queue.schedule(
                .diskRead(node: host.number, run: process.run, read),
                at: now + delay
            )
        }
        for peer in output.disconnects {
            breakLink(host.number, Int(peer.number) - 1, broken: false)
        }
        if let batch = output.background { begin(batch, on: .background, host, process) }
        for read in output.loads {
            trace.fold(read)
            let delay = (10_000 + host.random.below(400_000)) * host.slowFactor
            queue.schedule(
                .diskRead(node: host.number, run: process.run, read),
                at: now + delay
            )
        }
        for notice in output.notices {
            note(notice, host)
            // It cannot be used any more: the process ends, and a restart goes by the log.
            guard host.process === process else { return }
        }
        for completion in output.completions {
            // What a congested node learns seconds late would hide a gap.
            if case .applied = completion.result, host.slowness.latency < WorldPlan.second {
                progress?.decided(at: now)
            }
            resume(completion.context, .completed(completion.result), process)
        }
        for read in output.reads where !checkOperatorRead(read, process) {
            resume(read.context, .read(isReady: read.isReady), process)
        }
        for load in output.loaded { resume(load.context, .loaded(isReady: load.isReady), process) }
        for piece in output.backupPieces { backupPieceIsRead(piece) }
    }

    /// A leader whose disk hangs does not lead for long: it notices by itself, by the progress of what
    /// is under way, and no heartbeat that it still can send keeps it in office.
    ///
    /// Nor does a node campaign that knows that it could not keep its own vote.
    private func checkStalledLeader(_ host: Host, _ process: Process) {
        let term = process.replica.raft.currentTerm
        // A majority may need a slow disk, and only time tells it from a hung one.
        var mayBeNeeded: Bool {
            process.replica.diskWait(at: instant(of: process)) < 5 * plan.diskStall
                && !process.replica.hasFastMajorityOfOthers(at: instant(of: process))
        }
        // Where it knows of reads only that hang, it may well believe that it can keep its vote.
        if !process.replica.isLogStalled || !host[.log].isStalled || mayBeNeeded {
            host.termWhenStalled = nil
        } else if let before = host.termWhenStalled {
            if process.replica.raft.role == .candidate, term > before {
                checker.fail(
                    "hung candidate",
                    "n\(host.number + 1) campaigns in term \(term) while its disk hangs",
                    at: now
                )
            }
        } else {
            host.termWhenStalled = term
        }
        guard plan.members == nil, hosts.count > 1, host.isHung || host.isLogHung,
            host[.log].isStalled,
            process.replica.raft.role == .leader,
            // Its own vote would hang, too: those who count have to be enough to elect another one.
            process.replica.raft.hasQuorum, process.replica.raft.hasHeirs
        else {
            host.leadsStalledSince = nil
            return
        }
        let since = host.leadsStalledSince ?? now
        if host.leadsStalledSince == nil { host.stallPatience = plan.electionTimeout }
        host.leadsStalledSince = since
        // A successor has the time of a hand-over to take over, which follows the round trips: those of when it began.
        let timing = process.replica.raft.timing
        host.stallPatience = max(host.stallPatience, timing.replyTimeout, timing.transferTimeout)
        if !process.replica.hasFastMajorityOfOthers(at: instant(of: process)) {
            host.stallPatience = max(
                host.stallPatience,
                4 * plan.diskStall + timing.transferTimeout
            )
        }
        let limit = plan.diskStall + host.stallPatience + WorldPlan.second / 2
        guard now - since > limit else { return }
        checker.fail(
            "hung leader",
            """
            n\(host.number + 1) leads term \(term), and its disk has \
            done nothing for \((now - since) / 1_000_000) ms
            """,
            at: now
        )
    }

    /// Whether nothing keeps a node from taking over.
    private func isWell(_ host: Host) -> Bool {
        guard let process = host.process, !host.isPaused, !host.isHung, !host.isLogHung,
            !host.areReadsHung, host.slowFactor == 1
        else { return false }
        return process.replica.condition == .healthy && process.replica.diskRoom == .enough
            && !process.replica.isDiskStalled
    }

    /// A leader whose reads hang applies nothing: it does not stay where another voter is well.
    private func checkBlindLeader(_ host: Host, _ process: Process) {
        guard host.areReadsHung, process.replica.isDiskStalled,
            process.replica.raft.role == .leader, network.isWell,
            process.replica.raft.membership.voters.contains(where: { $0 != host.id }),
            hosts.allSatisfy({ $0 === host || isWell($0) })
        else {
            host.leadsBlindSince = nil
            return
        }
        let since = host.leadsBlindSince ?? now
        host.leadsBlindSince = since
        // A hand-over that fails is tried again after five election time-outs.
        guard now - since > 20 * plan.electionTimeout + 10 * WorldPlan.second else { return }
        checker.fail(
            "hung leader",
            "n\(host.number + 1) leads and applies nothing, and all others are well",
            at: now
        )
    }
}
