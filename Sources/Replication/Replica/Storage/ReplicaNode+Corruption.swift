import Journal
import Raft
import Store
import Verification

/// What the node does about corruption in its data files, whichever job finds it.
///
/// It takes the cheapest remedy that applies:
/// 1. A compaction drops bytes that nobody needs.
/// 2. The next checkpoint rewrites a record that is in memory.
/// 3. `RecordRepairs` fetches a record from a peer.
/// 4. A restart rebuilds a file's record index.
/// 5. The node discards its state and installs a snapshot.
///
/// The last two wait until the cluster can spare the node. Meanwhile it serves as `damaged`,
/// unless a committed entry needs the record.
extension ReplicaNode {
    // MARK: Findings

    mutating func scrubFoundCorruption(_ scan: DataFileScan, at now: Instant) {
        // During a relocation, the state cannot tell which records are live.
        guard !checkpointer.isRelocating, !compactor.isRelocating else { return }
        var awaitsRepair = false
        for finding in scan.findings where finding.fault.part == .record && !finding.fault.isIOError
        {
            guard scan.startRemedy(for: finding, store, &machine) == .kept else { continue }
            if repairRecord(in: scan.file.file, at: finding.offset, at: now) { awaitsRepair = true }
        }
        guard !awaitsRepair else { return }
        let remedies = scan.findings.map { scan.startRemedy(for: $0, store, &machine) }
        if remedies.contains(.writtenAgain) { checkpointer.request() }
        output.notices += scrubber.record(remedies, applied: appliedIndex, at: now)
        store.mend(scan.handle, remedies.allSatisfy { $0 == .merged } ? .merge : .keep)
        guard let last = remedies.lastIndex(of: .kept) else { return scrubber.endScan(&store) }
        escalate(scan, reason: scan.findings[last].fault.reason, at: now)
    }

    mutating func compactionFailed(_ failure: Compactor.Failure, at now: Instant) {
        switch failure {
        case .io(let error):
            compactor.abort(&store, &machine, at: now)
            counters.storeFailures += 1
            output.notify(.storeFailed("merge", error))
        case .inconsistentState(let reason): giveUpState(reason)
        case .corrupt(let error, let file):
            guard scrubber.isEnabled else { return giveUpState("\(error)") }
            // No live record may be dropped for being corrupt.
            compactor.abort(&store, &machine, at: now)
            store.mend(file, .keep)
            scrubber.rescan(file: file, &store)
        }
    }

    mutating func loadFailed(_ failure: RecordLoader.Failure, at now: Instant) {
        let (place, read) = (failure.load.place, failure.load.read)
        if place.isLookup { scrubber.index.noteFailure(of: read, at: now) }
        let isRepairing = failure.isCorrupt && repairRecord(in: read.file, at: read.offset, at: now)
        if loader.retry(failure.load, isRepairing: isRepairing, at: now, into: &output) { return }
        guard !health.isStateUseless else { return }
        if place.isLookup {
            // An unreadable page never means that a record is absent, so the entry would wait for ever.
            if let found = scrubber.index.corruption, blocksNextEntry(place) {
                discardIndex(found.file, found.reason)
            }
        } else if blocksNextEntry(place) || mayDiscardState(at: now) {
            giveUpState(failure.reason)
        } else {
            // One failed request is no reason to stop serving all other attempts.
            scrubber.prioritize(file: place.location.run)
        }
    }

    private func blocksNextEntry(_ place: RecordPlace) -> Bool {
        let next = appliedIndex.next
        guard isApplyBlocked, next <= raft.commitIndex,
            let entry = raft.entries(from: next, through: next, maxBytes: 1).first
        else { return false }
        var missing: [RecordPlace] = []
        machine.unloaded(forCommand: entry.payload, into: &missing)
        return missing.contains(place)
    }

    // MARK: Repairing a record

    /// - Returns: whether the repair is worth waiting for.
    @discardableResult
    mutating func repairRecord(in file: String, at offset: Int, at now: Instant) -> Bool {
        repairs.request(file, offset: offset, store, hasPeers: !isAlone, at: now)
    }

    mutating func driveRepairs(at now: Instant) {
        // A discarded state may be usable again after its repairs.
        if health.isRepaired, !installer.isPublishing, !repairs.isAwaited(at: now) { restart() }
        repairs.tick(store, peers, &diskReads, at: now, into: &output)
        issue(copies.tick(&store, machine, into: &output), for: .recordCopy)
    }

    mutating func repairWritten() {
        guard let location = repairs.written() else { return }
        let text = "\(RunName.file(location.sequence)) at byte \(location.offset)"
        output.notices.append(.runDamaged(text, .repaired))
        health.recordRepaired()
        scrubber.clear(location, wasRepaired: true, &store)
    }

    // MARK: Restarting, or discarding the state

    /// Applies remedy 4 or 5; if neither is safe now, the next scrub round tries again.
    private mutating func escalate(_ scan: DataFileScan, reason: String, at now: Instant) {
        guard let since = scrubber.ledger.unrepairedSince else { return scrubber.endScan(&store) }
        if raft.role == .leader, !raft.isTransferring, let next = healthySuccessor(at: now) {
            _ = transferLeadership(to: next, at: now)
        }
        // Peers learn of it with the next ping, and must not discard their states at the same time.
        let announced = since.advanced(by: .seconds(2))
        guard announced <= now else { return scrubber.pauseScan(until: announced) }
        // A start reads the record indexes of uncovered data files only.
        let index = store.indexFile(covering: scan.handle)
        if isAlone, let index, canRepairByRestarting(scan, at: now) { discardIndex(index, reason) }
        guard mayDiscardState(at: now) else { return scrubber.endScan(&store) }
        guard raft.role != .leader else {
            guard raft.isTransferring || healthySuccessor(at: now) != nil else {
                return scrubber.endScan(&store)
            }
            return scrubber.pauseScan(until: now.advanced(by: .seconds(1)))
        }
        guard canRepairByRestarting(scan, at: now) else { return giveUpState(reason) }
        scrubber.endScan(&store)
        if let index { discardIndex(index, reason) } else { restart() }
    }

    /// A restart is tried only once, since a disk that lost the rebuilt index will do so again.
    ///
    /// It takes this node's vote away, so the other voters, if any, must be a majority.
    private func canRepairByRestarting(_ scan: DataFileScan, at now: Instant) -> Bool {
        scan.hasOnlyCorruptIndex && scrubber.ledger.unrepairedCount == 1 && store.mended.isEmpty
            && (isAlone || peers.voters(at: now).count >= raft.membership.quorum)
    }

    /// Whether the cluster can spare this node's state until it has installed a snapshot.
    ///
    /// Some peer must be healthy: a state that lacks one record is worth more than none. Damaged
    /// nodes go one at a time, lowest number first. A snapshot is verified as it arrives, so
    /// corruption that the leader has not found yet does not spread.
    func mayDiscardState(at now: Instant) -> Bool {
        let others = peers.voters(at: now)
        // A peer that lags, or that the next leader cannot reach, could not confirm the snapshot.
        let confirming = others.count {
            guard let applied = peers[$0.node]?.status?.appliedIndex else { return false }
            return $0.condition.serves && applied >= scrubber.ledger.unrepairedSinceIndex
                && hearsAll($0.node, others, at: now)
        }
        // Without comparisons there is nothing to confirm.
        let needed = configuration.digestInterval == nil ? 1 : raft.membership.quorum
        return confirming >= needed
            && others.contains { $0.condition == .healthy }
            && !others.contains {
                $0.condition == .rebuilding || $0.condition == .damaged && $0.node < node
            }
    }

    func hearsAll(_ peer: NodeID, _ others: [PeerSet.Voter], at now: Instant) -> Bool {
        let links = connectivity(at: now)
        return others.allSatisfy { $0.node == peer || links.hears(peer, $0.node) }
    }

    private func healthySuccessor(at now: Instant) -> NodeID? {
        let others = peers.voters(at: now)
        return successors(at: now).best {
            $0.health == .healthy && hearsAll($0.node, others, at: now)
        }
    }
}
