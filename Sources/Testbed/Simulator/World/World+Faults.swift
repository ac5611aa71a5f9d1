internal import Journal
internal import Raft
internal import Replica
internal import Verification

extension World {
    func begin(_ planned: Fault, _ number: Int) {
        // After the healing began nothing goes wrong any more.
        guard !isHealing else { return }
        let fault = aim(planned, number)
        trace.note(now, "FAULT \(number): \(fault)")
        if fault.kind != .backup { calmSince = now }
        statistics.faults[fault.kind, default: 0] += 1
        let host = hosts[fault.node]
        var ends = true
        switch fault.kind {
        case .kill:
            kill(fault.node)
            restartLater(host, after: fault.duration)
            ends = false
        case .powerCut:
            cutPower(fault.node)
            restartLater(host, after: fault.duration)
            ends = false
        case .blackout:
            for host in hosts {
                cutPower(host.number)
                restartLater(host, after: fault.duration + host.random.below(WorldPlan.second))
            }
            ends = false
        case .crashAtDiskOperation: host.disk.powerFailsAfter = Int(fault.amount)
        case .pause: host.isPaused = host.process != nil
        case .isolate, .split, .oneWay, .cutLink:
            partition(fault) { network.block(from: $0, to: $1) }
        case .slowLink:
            network.slowness[fault.node][fault.peer] = UInt64(fault.amount)
            network.slowness[fault.peer][fault.node] = UInt64(fault.amount)
        case .reset:
            if fault.node != fault.peer { breakLink(fault.node, fault.peer, broken: true) }
            ends = false
        case .clockJump:
            lookAtClocks()
            host.setClock(at: now, jump: fault.amount)
            lookAtClocks()
            ends = false
        case .clockDrift: host.setClock(at: now, drift: fault.amount)
        case .slowDisk: host.slowFactor = UInt64(fault.amount)
        case .hungDisk: host.isHung = true
        case .hungLog: host.isLogHung = true
        case .hungReads: host.areReadsHung = true
        case .fullDisk: host.disk.isFull = true
        case .failSync: host.disk.failsNextSync = true
        case .failWrite: host.disk.failsNextWrite = true
        case .failRead:
            // A record that cannot be read costs the node its state: that would be a second one, and
            // those who are right have to be a majority.
            let isAnyWrong = hosts.contains { $0.isCorrupt || $0.disk.isStateDamaged }
            // More than a few failed reads count as damage to the log, and this may be its last good copy.
            let repairing = hosts.count { $0 !== host && isMending($0) }
            if fault.amount > 3, repairing >= max(1, mostDamagedLogs) { break }
            if !isAnyWrong || speechless(but: host) < max(1, tolerance) {
                host.disk.failingReads = Int(fault.amount)
            }
        case .bitRot:
            rot(host, fault.duration, isOfEnd: fault.amount == 1)
            ends = false
        case .transfer:
            transfer(fault)
        case .rotateSecret: rotateSecret(within: fault.duration)
        case .wipe:
            if tolerance == 0 { startOnEmptyDirectory(host, for: fault.duration) }
            replaceDirectory(host, by: nil, after: fault.duration)
            ends = false
        case .restoreCopy: copyDirectory(host)
        case .corruptState:
            corruptState(host)
            ends = false
        case .rotRun:
            rotRun(host)
            ends = false
        case .lostPage:
            loseLogPage(host)
            ends = false
        case .backup:
            beginBackup(number, at: fault.node, fault.amount)
            ends = false
        case .rebuild:
            rebuildSound(host)
            ends = false
        }
        if ends {
            activeFaults += 1
            queue.schedule(.faultEnds(number), at: fault.endsAt)
        }
    }

    private func aim(_ planned: Fault, _ number: Int) -> Fault {
        let leader = hosts.firstIndex { $0.process?.replica.raft.role == .leader }
        if planned.countsFromLeader, let leader {
            var fault = planned
            fault.node = (planned.node + leader) % hosts.count
            fault.peer = (planned.peer + leader) % hosts.count
            aimed[number] = fault
            return fault
        }
        guard planned.aimsAtLeader, let leader, planned.kind != .bitRot,
            planned.kind != .restoreCopy
        else { return planned }
        var fault = planned
        if fault.peer == leader { fault.peer = fault.node }
        fault.node = leader
        aimed[number] = fault
        return fault
    }

    func end(_ fault: Fault) {
        guard !isHealing else { return }
        let host = hosts[fault.node]
        trace.note(now, "ends: \(fault)")
        calmSince = now
        activeFaults -= 1
        switch fault.kind {
        case .crashAtDiskOperation: host.disk.powerFailsAfter = nil
        case .pause: resume(host)
        case .isolate, .split, .oneWay, .cutLink:
            partition(fault) { network.unblock(from: $0, to: $1) }
            partition(fault) { release(from: $0, to: $1) }
        case .slowLink:
            network.slowness[fault.node][fault.peer] = 1
            network.slowness[fault.peer][fault.node] = 1
        case .clockDrift: host.setClock(at: now, drift: 0)
        case .slowDisk: host.slowFactor = 1
        case .hungDisk: unhang(host)
        case .hungLog: unhangLog(host)
        case .hungReads: host.areReadsHung = false
        case .fullDisk: host.disk.isFull = false
        case .failSync, .failWrite, .failRead: host.disk.clearFailures()
        case .rotateSecret: if secret == toldSecret { secret += 1 }
        case .transfer: endDeafness()
        case .restoreCopy:
            if let copy = host.copy {
                replaceDirectory(host, by: copy, after: WorldPlan.second)
            }
            host.copy = nil
        case .kill, .powerCut, .blackout, .reset, .clockJump, .bitRot, .wipe, .corruptState,
            .rotRun, .lostPage, .backup, .rebuild:
            break
        }
    }

    private func partition(_ fault: Fault, _ change: (Int, Int) -> Void) {
        switch fault.kind {
        case .isolate:
            for peer in hosts.indices where peer != fault.node {
                change(fault.node, peer)
                change(peer, fault.node)
            }
        case .split:
            for a in hosts.indices {
                for b in hosts.indices where fault.amount >> a & 1 != fault.amount >> b & 1 {
                    change(a, b)
                }
            }
        case .oneWay: change(fault.node, fault.peer)
        default:
            change(fault.node, fault.peer)
            change(fault.peer, fault.node)
        }
    }

    /// The leader, whoever it is, is told to hand over; now and then it cannot hear its successor
    /// for a while, and goes on believing that it leads.
    private func transfer(_ fault: Fault) {
        let leader = hosts.first { host in
            host.process?.replica.raft.role == .leader && !host.isPaused
        }
        guard let leader, let process = leader.process else { return }
        _ = process.replica.transferLeadership(to: nil, at: instant(of: process))
        checker.observe(leader.number, &process.replica, at: now)
        wake(leader.number, after: plan.turnDelay)
        guard fault.amount > 0, deafNode == nil else { return }
        deafNode = leader.number
        for peer in hosts.indices where peer != leader.number {
            network.block(from: peer, to: leader.number)
        }
    }

    private func endDeafness() {
        guard let node = deafNode else { return }
        deafNode = nil
        for peer in hosts.indices where peer != node {
            network.unblock(from: peer, to: node)
            release(from: peer, to: node)
        }
    }

    func resume(_ host: Host) {
        guard host.isPaused else { return }
        host.isPaused = false
        host.leadsStalledSince = nil
        var missed = host.inbox
        host.inbox = []
        // A process may look at its clients' sockets before it looks at its peers'.
        if host.random.chance(percent: 50) {
            missed = missed.filter(\.isRequest) + missed.filter { !$0.isRequest }
        }
        for event in missed { queue.schedule(event, at: now) }
        if host.process != nil {
            host.turnAt = .max
            wake(host.number, after: 0)
        }
    }

    func unhang(_ host: Host) {
        host.isHung = false
        goOn(host, [.background, .intake, .log])
    }

    func unhangLog(_ host: Host) {
        host.isLogHung = false
        goOn(host, [.log])
    }

    private func goOn(_ host: Host, _ queues: [DiskQueue.Name]) {
        guard let process = host.process else { return }
        for name in queues where host[name].isStalled {
            host[name].isStalled = false
            queue.schedule(.diskStep(node: host.number, run: process.run, name), at: now)
        }
    }

    /// So many logs can be damaged at a time and mended again: the others are a majority, or in a cluster of two the
    /// one disk that has all that was ever committed.
    private var mostDamagedLogs: Int { hosts.count == 2 ? 1 : tolerance }

    /// Nodes that cannot say whose state is right, or say what is wrong.
    func speechless(but host: Host) -> Int {
        hosts.count { other in
            other !== host
                && (other.isCorrupt || other.disk.isStateDamaged || other.isOut || isMending(other)
                    || other.process?.replica.isServing == false)
        }
    }

    /// A machine goes down and its disk is damaged; never at so many that data could be lost.
    private func rot(_ host: Host, _ duration: UInt64, isOfEnd: Bool) {
        // The other of two nodes may have corruption that its scrub has not found yet.
        if hosts.count == 2, hosts[1 - host.number].hasLost { return }
        let lost = hosts.filter {
            checker.records[$0.number].isRotten || $0.isOut
                || $0.number != host.number && isMending($0)
        }.count
        guard !host.isOut, !hosts.contains(where: { $0.isCorrupt || $0.disk.isStateDamaged }),
            lost < mostDamagedLogs || checker.records[host.number].isRotten
        else { return }
        if host[.log].batch == nil, host.process?.replica.journal.isEndPromised == true {
            host.disk.exposeEndOfLog()
        }
        cutPower(host.number)
        restartLater(host, after: duration)
        let what = isOfEnd ? host.disk.rotEnd(&host.random) : host.disk.rot(&host.random)
        guard let what else { return }
        checker.damaged(host.number)
        host.hasLost = true
        host.hasKeptState = false
        host.rottenIndexFiles.formUnion(host.disk.rottenIndexFiles)
        trace.note(now, "n\(host.number + 1): \(what)")
    }

    /// A bit flips in a run of the state while a node runs; at a minority at most, so that what is damaged can be had
    /// from the others.
    ///
    /// Where the log is kept for good the record's checksum may go as well, so that it takes a whole state to mend it.
    private func rotRun(_ host: Host) {
        let damaged = hosts.count { $0.disk.isStateDamaged }
        let leavesNoTrace =
            plan.keepsLog && plan.retentions.isEmpty && plan.upkeep?.logSeconds == nil
            && host.directories.chance(percent: 50)
        guard damaged < tolerance, !host.disk.isStateDamaged,
            host.process?.replica.isServing == true,
            !hosts.contains(where: { other in
                other.isCorrupt || other.isOut || isMending(other)
                    || other.disk.failingReads > 0
                    || checker.records[other.number].isRotten
                    || other.process?.replica.isServing == false
            }),
            let rot = host.disk.rotRun(&host.directories, withChecksum: leavesNoTrace)
        else { return }
        statistics.rottenRuns += 1
        for other in hosts
        where other.fetchesFrom == host.number
            && other.process?.replica.isFetchingCheckpoint == true
        {
            other.fetchesDamage = true
        }
        if let damaged = rot.damaged { damagedRecords.append((damaged, rot.original)) }
        trace.note(now, "n\(host.number + 1): a bit flips in \(rot.file) at \(rot.offset)")
    }

    /// A host's disk for checkers.
    func view(of host: Host) -> DiskView {
        DiskView(
            read: { [unowned self] in peek($0, at: host) },
            version: { host.disk.version(of: $0) }
        )
    }

    /// What a checker reads: as it was written, though a bit flipped since.
    private func peek(_ read: DiskRead, at host: Host) -> [UInt8] {
        var bytes = host.disk.peek(read)
        // A few bytes of a data file's footer can equal the start of an index page.
        guard read.file.hasSuffix(".run") else { return bytes }
        // A copy of a damaged run is damaged as well.
        for (damaged, original) in damagedRecords where bytes.starts(with: damaged) {
            bytes.replaceSubrange(0..<original.count, with: original)
        }
        return bytes
    }

    /// The nodes learn the next secret, one after another: most of them before the platform signs with it, some too late.
    private func rotateSecret(within time: UInt64) {
        guard toldSecret < secret else { return }
        toldSecret = secret
        var random = SeededRandom(seed: options.seed, stream: "secrets", secret)
        for host in hosts {
            let isLate = random.chance(percent: 20)
            let delay = isLate ? time + random.below(20 * WorldPlan.second) : random.below(time + 1)
            queue.schedule(.learnSecret(node: host.number, generation: secret), at: now + delay)
        }
    }
}
