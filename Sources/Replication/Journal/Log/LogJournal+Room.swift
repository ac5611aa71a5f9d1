import Raft

/// Where the disk has no room for another segment.
extension LogJournal {
    /// Has `nextBatch` try once more to make the next segment, if there was no room for it.
    package mutating func tryForRoom() {
        triesForRoom = isOutOfRoom
        keepingHouseWaits = false
        rebuilding.triesToSitOut = max(0, rebuilding.triesToSitOut - 1)
    }

    /// A segment that is to be made again waits for its turn to be tried.
    package var waitsForRoom: Bool { rebuilding.triesToSitOut > 0 }

    /// Bytes of the newest segment that are free.
    var left: Int {
        guard restartTime == nil, !leavesNewest || spareCapacity == nil else { return 0 }
        return segments.last.map { $0.capacity - $0.used } ?? 0
    }
    var pendingFitsNewest: Bool { pending.size <= left }

    /// False from when the next segment could not be made, until it could.
    ///
    /// What the newest segment still holds is the reserve then.
    @inline(__always)
    package var hasRoom: Bool { !isOutOfRoom }

    /// Bytes that records of entries may take up now, with all that waits counted off.
    ///
    /// Exact while there is no room for another segment: what is appended within it can be written,
    /// and a few sectors are left for terms and votes, without which no leader could be elected. While
    /// there is room it only bounds what may wait for a disk that does not get on.
    @inline(__always)
    package var room: Int {
        guard isOutOfRoom else {
            return max(0, configuration.maxPendingBytes - waitingSize)
        }
        return max(0, left - keptForPromises - waitingSize)
    }

    /// Bytes of the batch in the making, and of what goes along with entries: a truncation, a hard
    /// state.
    @inline(__always)
    private var waitingSize: Int { max(pending.bytes.count, BatchHeader.size) + 128 }

    /// Bytes of the last segment that no entry may take.
    @inline(__always)
    private var keptForPromises: Int { min(64 * 1024, configuration.segmentSize / 8) }

    /// Whether a change of term or vote could be written.
    @inline(__always)
    package var canPromise: Bool {
        !isOutOfRoom || Sector.roundUp(max(pending.bytes.count, BatchHeader.size) + 64) <= left
    }
}
