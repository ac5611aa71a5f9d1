import Journal
package import Raft
import Store
import Verification

/// Connects `IndexUpkeep` to the node's other work.
extension ReplicaNode {
    /// - Returns: whether more can be done at once.
    package mutating func driveIndex(at now: Instant) -> Bool {
        if indexUpkeep.isTimeToLook(at: now), isServing, !isRetired, checkpoint != nil,
            !checkpointer.isRunning, !compactor.isRunning, !store.isIndexBatchUnderWay
        {
            indexUpkeep.look(&store, machine, configuration.state.index, at: now)
        }
        guard indexUpkeep.isUnderWay, !isRetired else { return false }
        if !isServing { indexUpkeep.abandon(&store, until: now) }
        if indexUpkeep.isDiscarding, !store.hasRemovals, !store.isBatchUnderWay,
            !installer.isPublishing
        {
            restart()
        }
        return indexUpkeep.step(&store, &machine, configuration.state.index, at: now) {
            diskReads.issue($0, for: .indexRewrite, into: &output)
        }
    }

    mutating func rewriteReadCompleted(
        _ result: Result<[UInt8], DiskError>,
        of read: DiskRead,
        at now: Instant
    ) {
        do {
            try indexUpkeep.take(result, of: read, &store)
        } catch {
            indexUpkeep.abandon(&store, until: now.advanced(by: configuration.state.retryAfter))
            if let sequence = RunName.sequence(read.file) {
                scrubber.prioritize(file: store.run(after: sequence - 1, through: sequence))
            } else {
                scrubber.index.noteFailure(of: read, at: now)
            }
        }
    }

    /// Reads suspect pages again, and rebuilds a corrupt file once the cluster can spare this node.
    mutating func watchIndex(at now: Instant) {
        if let read = scrubber.index.nextRetry(store) {
            diskReads.issue(read, for: .indexScrub, into: &output)
        }
        guard let (file, reason, since) = scrubber.index.corruption, isServing else { return }
        let others = peers.voters(at: now)
        // A status is half a second old, so a busy peer seems to lag by thousands of entries.
        let spare = others.count {
            $0.condition.serves && hearsAll($0.node, others, at: now)
                && (peers[$0.node]?.status?.appliedIndex.number ?? 0) + 20_000
                    >= raft.commitIndex.number
        }
        guard isAlone || spare >= raft.membership.quorum else {
            return scrubber.index.postpone(to: now)
        }
        // Nodes that have waited for the same peer must not leave together.
        let rank = raft.membership.voters.count { $0 < node }
        guard since.advanced(by: .seconds(rank)) <= now else { return }
        discardIndex(file, reason)
    }

    /// Removes an index file and restarts the node, which rebuilds it.
    mutating func discardIndex(_ file: String, _ reason: String) {
        guard !indexUpkeep.isDiscarding else { return }
        output.notices.append(.index(.discarded(reason)))
        indexUpkeep.discard(file, &store)
    }
}
