internal import Journal
internal import Raft
internal import Replica
internal import Store
internal import Verification

/// Data directories that are emptied or put back from an older copy, replicas whose state changes
/// behind their backs, and the operators who mend both.
extension World {
    // MARK: Directories

    /// It had lost something once, and its disk may still say so: a crash would have it repair again.
    ///
    /// Or it still lacks some of the log, which another one may be the last to have.
    func isMending(_ host: Host) -> Bool {
        guard host.hasLost else { return false }
        guard let process = host.process else { return true }
        return process.replica.raft.participation != .full || !process.replica.raft.isTermDurable
            || plan.keepsLog && !process.replica.journal.holes.isEmpty
            || neededPage(of: host) != nil
    }

    /// A node's directory is emptied, or an older copy of it is put in its place.
    ///
    /// Never at so many that what was promised could be lost.
    func replaceDirectory(_ host: Host, by copy: SimulatedDisk?, after delay: UInt64) {
        let isOther = { (other: Host) in other.number != host.number }
        let lost = hosts.filter {
            isOther($0) && ($0.isOut || isMending($0))
        }.count
        // Where a state is wrong those who are right have to be a majority.
        let isAnyWrong = hosts.contains { isOther($0) && $0.isCorrupt }
        guard lost < tolerance, !host.isOut, host.standing == .member,
            !isAnyWrong || speechless(but: host) < tolerance,
            !hosts.contains(where: {
                checker.records[$0.number].isRotten || $0.disk.isStateDamaged
            })
        else { return }
        kill(host.number)
        var place: UInt64 = 0
        while place == 0 { place = host.directories.next() }
        let outdated = copy.flatMap { outdatedInPlace(host, by: $0) }
        host.disk = outdated ?? copy ?? SimulatedDisk()
        // Its name is met, though perhaps no process has come up on it.
        if let found = try? IdentityFile.load(from: &host.disk), let file = found.file {
            host.meet(file.identity.directory)
        }
        if outdated == nil { host.disk.place = place }
        var start = SeededRandom(seed: options.seed, stream: "join", host.number << 32 | host.run)
        host.joins = start.chance(percent: 50)
        host.isOut = true
        host.isDirectorySound = true
        host.hasLost = true
        host.hasKeptState = false
        host.wasMet = false
        host.runBefore = host.run
        checker.replaced(host.number)
        oracle.replaced(host.number)
        statistics.replacedDirectories += 1
        let change = copy == nil ? "emptied" : "an older copy"
        let loss = outdated == nil ? "" : ", with its newest IDENTITY and without PROMISE"
        trace.note(now, "n\(host.number + 1)'s directory is \(change)\(loss)")
        restartLater(host, after: delay)
        queue.schedule(
            .readmit(node: host.number),
            at: now + delay + host.directories.below(30 * WorldPlan.second)
        )
    }

    /// What could be put back later: what a power cut would leave now.
    func copyDirectory(_ host: Host) {
        guard !host.isOut, !host.isCorrupt, host.disk.hasFiles else { return }
        var copy = host.disk
        copy.clearFaults()
        copy.badPages = BadPages()
        // What is written to either of them from now on is not what is on the other.
        copy.place = ~copy.place
        copy.cutPower(.nothing, &host.directories)
        host.copy = copy
    }

    /// An operator lets a node in with the directory it has now, as often as it takes; now and then two do.
    func readmit(_ node: Int) {
        guard hosts[node].isOut else { return }
        var operators = now % 3 == 0 ? 2 : 1
        queue.schedule(.readmit(node: node), at: now + 2 * WorldPlan.second)
        for host in hosts where host.number != node && !host.isPaused {
            guard let process = host.process, process.replica.raft.leader != nil,
                let directory = process.replica.knock(of: hosts[node].id)
            else { continue }
            let command = Command.readmit(
                Readmission(
                    node: hosts[node].id.number,
                    high: directory.high,
                    low: directory.low,
                    replaces: process.replica.directory(of: hosts[node].id).map {
                        .init(high: $0.high, low: $0.low)
                    },
                    request: RequestID(node: host.id.number, incarnation: 0, sequence: 0)
                )
            )
            let context = nextRequest
            nextRequest += 1
            guard
                case .taken(let id) = process.replica.submit(
                    command,
                    context: context,
                    at: instant(of: process)
                )
            else { continue }
            checker.submitted(command, as: id)
            process.frontEnd.operations.insert(context)
            wake(host.number, after: plan.turnDelay)
            operators -= 1
            if operators == 0 { return }
        }
    }

    /// Now and then somebody has changed the list of the members before a start: the node says so, and touches nothing.
    ///
    /// Then the old list is put back, and it starts as ever.
    func startWithOtherMembers(_ host: Host, _ configuration: ReplicaConfiguration) {
        var random = SeededRandom(
            seed: options.seed,
            stream: "members",
            host.number << 32 | host.run
        )
        guard random.chance(percent: 20) else { return }
        var disk = host.disk
        disk.clearFaults()
        guard let found = try? IdentityFile.load(from: &disk),
            found.file?.identity.hasSettledMembers == true
        else { return }
        var nodes = hosts.map(\.id)
        if nodes.count > 1, random.chance(percent: 50) {
            nodes.remove(at: (host.number + 1 + random.below(nodes.count - 1)) % nodes.count)
        } else {
            nodes.append(NodeID(UInt32(nodes.count + 1)))
        }
        var other = configuration
        other.release = .current
        other.raft.membership = Membership(voters: nodes)
        let before = disk.operations
        do throws(JournalError) {
            _ = try ReplicaNode(recovering: &disk, configuration: other, at: startInstant)
        } catch {
            if case .otherMembers = error, disk.operations == before { return }
        }
        checker.fail(
            "directories",
            "n\(host.number + 1) would start as one of nodes \(nodes), which its cluster does not have",
            at: now
        )
    }

    func note(_ notice: IdentityNotice, _ host: Host) {
        trace.note(now, "n\(host.number + 1): \(notice)")
        switch notice {
        case .repaired, .formed:
            checkFounderVotes(host)
            guard host.isOut else { return }
            host.isOut = false
            calmSince = now
        case .opened(let directory, let origin, let starts, _):
            if host.isOut, origin == .known, !host.wasMet, !isNew(directory, starts, host) {
                checker.fail(
                    "directories",
                    "n\(host.number + 1) takes a copy of its directory for the directory",
                    at: now
                )
            }
            host.wasMet = true
            host.meet(directory)
        case .readmitted(let node, _, let index):
            guard !checker.admissions.contains(index.number) else { return }
            checker.fail(
                "directories",
                "n\(host.number + 1) lets \(node) in at \(index), which was in already",
                at: now
            )
        case .restored:
            checker.fail(
                "one history per origin",
                "n\(host.number + 1) reports a restore, but there was none",
                at: now
            )
        case .voteRecordLost:
            guard !host.isOut else { return }
            checker.fail(
                "directories",
                "n\(host.number + 1) reports a lost vote record, which nothing has deleted",
                at: now
            )
        case .excluded, .repairing, .damaged, .membership, .stopForRemoval: break
        }
    }

    /// Until the members change, every member is a founder, and the others count on its vote.
    private func checkFounderVotes(_ host: Host) {
        guard let membership = host.process?.replica.raft.membership, membership.index == .zero,
            !membership.isVoter(host.id)
        else { return }
        checker.fail("a founder votes", "n\(host.number + 1) takes part as a learner", at: now)
    }

    /// A directory that is met for the first time, and yet is known where it lies.
    ///
    /// A copy must be known for one. But a start that fails, for
    /// want of power as a rule, may have drawn a new name before; it counts no more starts than there
    /// were since the directory was replaced.
    private func isNew(_ directory: DirectoryID, _ starts: UInt64, _ host: Host) -> Bool {
        !host.directoriesMet.contains(directory) && starts <= UInt64(host.run - host.runBefore)
    }

    // MARK: Greetings

    /// Two nodes greet each other over a link that could come up.
    ///
    /// - Returns: whether both let the other in.
    func greet(_ a: Int, _ b: Int) -> Bool {
        guard let one = hosts[a].process, let other = hosts[b].process else { return false }
        let refusal = judge(one, a, at: other, b)
        let back = judge(other, b, at: one, a)
        for node in [a, b] { wake(node, after: plan.turnDelay) }
        return refusal == nil && back == nil
    }

    /// `process` greets `judge`.
    private func judge(
        _ process: Process,
        _ node: Int,
        at judge: Process,
        _ peer: Int
    ) -> IdentityRefusal? {
        let refusal = judge.replica.refusal(
            of: process.replica.greeting,
            from: hosts[node].id,
            run: process.replica.configuration.incarnation,
            isRunning: false,
            at: startInstant
        )
        if let refusal {
            process.replica.refused(
                by: hosts[peer].id,
                refusal.description,
                kind: refusal.kind,
                at: startInstant
            )
            checker.observe(node, &process.replica, at: now)
            // A removed node that has missed the replacement of all others looks like one of an earlier cluster.
            let isEstranged =
                refusal == .otherCluster(hosts[node].id)
                && [node, peer].contains { hosts[$0].standing == .removed }
            if !hosts[node].isOut, !hosts[peer].isOut, refusal.kind != .other, !isEstranged,
                refusal.kind != .removed || ![.leaving, .removed].contains(hosts[node].standing)
            {
                checker.fail(
                    "directories",
                    "n\(peer + 1) refuses n\(node + 1), which nothing happened to: \(refusal)",
                    at: now
                )
            }
        }
        checker.observe(peer, &judge.replica, at: now)
        return refusal
    }

    // MARK: States

    /// A replica's state changes behind its back: it is as if an entry had not been applied.
    func corruptState(_ host: Host) {
        // Else a second node could have its checkpoint before anybody sees that it is wrong; or of three one falls so far
        // behind that it waits for a checkpoint, and the two others differ: then nobody can tell who is right.
        guard plan.keepsLog, plan.retentions.allSatisfy({ $0.retentionSeconds >= 300 }),
            hosts.count > 2, !host.isOut, let process = host.process,
            process.replica.isServing,
            process.replica.isStateAtRest,
            !hosts.contains(where: {
                // Nor may another one lose its state for a read that fails.
                $0.isCorrupt || checker.records[$0.number].isRotten
                    || $0.disk.failingReads > 0 || $0.disk.isStateDamaged
                    || $0.process?.replica.isServing == false
            })
        else { return }
        // Who has no state cannot say who is right.
        let lost = hosts.filter { $0 !== host && ($0.isOut || isMending($0)) }.count
        guard lost < tolerance, host.standing == .member else { return }
        let applied = process.replica.appliedIndex.number
        let marked = process.replica.machine.digest.marks.last?.index.number ?? 0
        // What was compared already stays as it was.
        let candidates = (marked..<applied).filter { checker.committed[Int($0)].changesState }
        guard !candidates.isEmpty else { return }
        let skipped = candidates[host.directories.below(candidates.count)]
        let limits = process.replica.configuration.limits
        let (committed, book) = (checker.committed, checker.book)
        process.replica.corruptState { machine in
            machine = StateMachine(limits: limits, hash: machine.hash)
            ReferenceState.apply(&machine, through: applied, committed, book, without: skipped + 1)
        }
        host.isCorrupt = true
        host.soundCheckpoint = process.replica.checkpoint
        host.isDirectorySound = false
        checker.corrupted(host.number)
        statistics.corruptStates += 1
        calmSince = now
        trace.note(now, "n\(host.number + 1)'s state is as if entry \(skipped + 1) were missing")
    }

    func note(_ notice: DigestNotice, _ host: Host) {
        trace.note(now, "n\(host.number + 1): \(notice)")
        switch notice {
        case .quarantined(let mismatch):
            guard host.isCorrupt else {
                checker.fail(
                    "digest",
                    "n\(host.number + 1) is quarantined, but its state is right: \(mismatch)",
                    at: now
                )
                return
            }
            statistics.foundByDigest += 1
            queue.schedule(
                .rebuild(node: host.number),
                at: now + host.directories.below(10 * WorldPlan.second)
            )
        case .noMajority:
            guard let wrong = hosts.first(where: \.isCorrupt) else {
                checker.fail(
                    "digest",
                    "no majority has a digest, but all states are right",
                    at: now
                )
                return
            }
            // Its operator compares the directories, unless the third node has spoken by then.
            queue.schedule(.rebuild(node: wrong.number), at: now + 100 * WorldPlan.second)
        case .rebuiltInVain(let mismatch):
            checker.fail(
                "digest",
                "n\(host.number + 1) built its state anew, and it is wrong: \(mismatch)",
                at: now
            )
        case .evidenceKept: host.hasKeptState = true
        case .rebuilding, .unconfirmed: break
        case .startsAnew:
            kill(host.number)
            restartLater(host, after: WorldPlan.millisecond)
        }
    }

    func rebuild(_ node: Int) {
        let host = hosts[node]
        guard host.isCorrupt, let process = host.process else { return }
        switch process.replica.rebuild(at: instant(of: process)) {
        case .begun: wake(node, after: plan.turnDelay)
        case .underWay: break
        // Its operator reads why, and sees to the others first.
        case .refused: queue.schedule(.rebuild(node: node), at: now + 2 * WorldPlan.second)
        }
    }

    /// A state that is right is built anew, where enough others have theirs.
    func rebuildSound(_ host: Host) {
        let areOthersSound = hosts.allSatisfy {
            !$0.isCorrupt && !$0.isOut && !$0.disk.isStateDamaged && !isMending($0)
        }
        let isMajoritySound =
            plan.story == .wrongSource && !host.isCorrupt && !host.isOut && !isMending(host)
            && speechless(but: host) < tolerance
        guard areOthersSound || isMajoritySound, let process = host.process,
            process.replica.rebuild(at: instant(of: process)) == .begun
        else { return }
        host.rebuildBegan = now
        wake(host.number, after: plan.turnDelay)
    }

    /// Whether a node waits for another state because an operator wanted that, and not for longer than it may take until
    /// somebody leads who can give it one.
    func awaitsState(_ host: Host) -> Bool {
        guard let began = host.rebuildBegan, let process = host.process else { return false }
        return process.replica.condition == .rebuilding
            && now < max(began, calmSince) + plan.patience + 60 * WorldPlan.second
    }

    /// The checkpoint that a start of a node whose state is wrong goes by: what that makes on the way is no better.
    func checkpointOnDisk(of host: Host, _ configuration: ReplicaConfiguration) -> EntryID? {
        guard host.isCorrupt else { return nil }
        var disk = host.disk
        disk.clearFaults()
        let store = try? StateStore.open(
            on: &disk,
            cluster: configuration.journal.cluster,
            node: host.id
        )
        return store?.checkpointEntry
    }

    /// A process has started: its state is right again, unless it began with a checkpoint of the wrong one.
    func started(_ host: Host, from checkpoint: EntryID?) {
        guard host.isCorrupt else { return }
        if !host.isDirectorySound, let checkpoint, checkpoint != host.soundCheckpoint {
            // The next comparison may come late: whoever had it built anew says so again.
            queue.schedule(
                .rebuild(node: host.number),
                at: now + host.directories.below(10 * WorldPlan.second)
            )
            return
        }
        stateIsRight(host)
    }

    private func stateIsRight(_ host: Host) {
        host.isCorrupt = false
        calmSince = now
        guard let process = host.process else { return }
        checker.rebuilt(host.number)
        checker.compareAll(host.number, &process.replica, at: now)
    }
}
