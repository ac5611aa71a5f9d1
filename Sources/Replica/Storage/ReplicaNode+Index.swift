import Journal
package import Raft
import Store
import Verification

/// Connects `IndexUpkeep` to the node's other work.
extension ReplicaNode {
    /// - Returns: whether more can be done at once.
    package mutating func driveIndex(at now: Instant) -> Bool {
        if indexUpkeep.isTimeToLook(at: now), isServing, !isRetired, checkpoint != nil,
            checkpointing.phase == .idle, !merging.isUnderWay, !store.isIndexBatchUnderWay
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
                scrubbing.state.urgent = store.run(after: sequence - 1, through: sequence)
            } else if indexUpkeep.noteFailure(limit: ReplicaNode.maxLoadFailures),
                // No request needs the page, so the cluster must not lose its majority for it.
                isAlone || peers.voters(at: now).count >= raft.membership.quorum
            {
                discardIndex("\(error)")
            }
        }
    }

    /// An unreadable page never means that a record is absent, so the node cannot go on with this file.
    mutating func discardIndex(_ reason: String) {
        guard !indexUpkeep.isDiscarding else { return }
        output.notices.append(.index(.discarded(reason)))
        indexUpkeep.discard(&store)
    }
}
