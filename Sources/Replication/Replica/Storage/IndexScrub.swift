import Journal
import Raft
import Store

/// Verifies the pages of the index files, and tells corruption from a passing failure.
struct IndexScrub {
    private struct Suspect {
        var pages: DiskRead
        var since: Instant
        var mismatches = 0
    }

    /// An I/O error that lasts this long is a bad sector.
    private static let patience = Duration.seconds(30)
    /// ENOMEM, ENFILE and EMFILE, which say nothing about the file.
    private static let shortages: [Int32] = [12, 23, 24]

    /// `since` is from when the node could have restarted.
    private(set) var corruption: (file: String, reason: String, since: Instant)?
    /// Pages that have failed; they are read until they pass or count as corrupt.
    private var suspect: Suspect?
    private var last: DiskRead?
    private var schedule = ScrubSchedule()
    private var isReading = false

    mutating func noteFailure(of pages: DiskRead, at now: Instant) {
        if suspect == nil { suspect = Suspect(pages: pages, since: now) }
    }

    mutating func postpone(to now: Instant) { corruption?.since = now }

    /// The read of suspect pages, if one is due.
    mutating func nextRetry(_ store: borrowing StateStore) -> DiskRead? {
        guard let pages = suspect?.pages, !isReading else { return nil }
        if !store.indexFiles.contains(pages.file) { (suspect, corruption) = (nil, nil) }
        isReading = suspect != nil && corruption == nil
        return isReading ? pages : nil
    }

    /// The next read of the round, if one is due.
    mutating func nextRead(
        _ store: borrowing StateStore,
        _ configuration: ReplicaConfiguration,
        at now: Instant
    ) -> DiskRead? {
        let (interval, rate) = (configuration.scrubInterval, configuration.scrubBytesPerSecond)
        guard !isReading, suspect == nil,
            last != nil || schedule.startIfDue(every: interval, bytesPerSecond: rate, at: now)
        else { return nil }
        last = store.indexPages(after: last, atMost: configuration.state.index.pagesPerRead)
        isReading = last != nil
        schedule.count(last?.count ?? 0)
        return last
    }

    /// - Returns: the reason, if this read proves its file corrupt.
    mutating func take(
        _ result: Result<[UInt8], DiskError>,
        of read: DiskRead,
        _ store: borrowing StateStore,
        at now: Instant
    ) -> String? {
        isReading = false
        noteFailure(of: read, at: now)
        guard var found = suspect,
            (found.pages.file, found.pages.offset) == (read.file, read.offset),
            store.indexFiles.contains(read.file)
        else { return nil }
        do {
            try store.verifyIndexPages(result.get(), of: read)
            suspect = nil
        } catch {
            switch error as? DiskError {
            case let failure? where Self.shortages.contains(failure.code): found.since = now
            case let failure? where !failure.isNoSuchFile: break
            default: found.mismatches += 1
            }
            suspect = found
            if found.mismatches >= ReplicaNode.maxLoadFailures
                || found.since.advanced(by: Self.patience) <= now
            {
                corruption = (read.file, "\(error)", now)
            }
        }
        return corruption?.reason
    }
}
