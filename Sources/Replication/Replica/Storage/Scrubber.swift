import Journal
import Raft
import Store
import Verification

/// A scrub's totals since startup, for metrics.
package struct ScrubCounts: Hashable, Sendable {
    package var bytes: UInt64 = 0
    /// Completed rounds.
    package var rounds: UInt64 = 0
    /// Corrupt locations found.
    package var damages: UInt64 = 0
    package init() {}
}

/// Slowly rereads the log, the checkpoint and the index files, to find corruption before the bytes
/// are needed or a second copy breaks.
///
/// It owns the read budget, the position in each round and the ledger of known corruption. It runs
/// with the periodic tasks, and starts at most one round per `scrubInterval`. It has a corrupt
/// manifest rewritten, and keeps the log's end recorded in `PROMISE`. Other findings go to the node
/// (`ReplicaNode+Corruption.swift`).
struct Scrubber {
    /// The targets share the budget in rotation.
    enum Target: Int { case log, checkpoint, indexFiles }

    /// The ticks in a row for which a read gives way to record loads.
    private static let maxYields = 10

    private let bytesPerSecond: Int
    private let interval: Duration
    /// The bytes that may be read now.
    private var budget = 0
    private var target = Target.log

    private var logSchedule = ScrubSchedule()
    /// Since when the log has had batches that the file `PROMISE` does not cover.
    private var logEndUnrecordedSince: Instant?

    private var schedule = ScrubSchedule()
    /// The sequence numbers of the round's remaining data files; newer ones wait for the next round.
    private var remaining: (after: UInt64, through: UInt64) = (0, 0)
    private var priorityFile: Int?
    private var scan: DataFileScan?
    private var read: DiskRead?
    private var yields = 0
    private var isManifestDue = false
    private var manifestFailures = 0

    /// Failed lookups and index rewrites report their pages to it as well.
    var index = IndexScrub()
    private(set) var ledger = CorruptionLedger()
    /// Without the log, which the journal counts.
    private(set) var counts = ScrubCounts()
    /// Forces passing by address; see `RaftNode.place`.
    private let place: (any Sendable)? = nil

    init(bytesPerSecond: Int, interval: Duration) {
        (self.bytesPerSecond, self.interval) = (bytesPerSecond, interval)
    }

    var isEnabled: Bool { bytesPerSecond > 0 }

    /// Refills the budget, and has the log's end recorded so that startup notices a truncation.
    mutating func tick(_ journal: inout LogJournal, at now: Instant) {
        budget = min(budget + bytesPerSecond / 10, bytesPerSecond)
        logEndUnrecordedSince = journal.isEndPromised ? nil : logEndUnrecordedSince ?? now
        // A second late, since doing it for each commit would double the commit's time.
        if let since = logEndUnrecordedSince, since.advanced(by: .seconds(1)) <= now {
            logEndUnrecordedSince = nil
            journal.renewsPromise = true
        }
    }

    /// `nil` once the budget is spent.
    mutating func nextTarget() -> Target? {
        guard budget > 0 else { return nil }
        defer { target = Target(rawValue: target.rawValue + 1) ?? .log }
        return target
    }

    private mutating func charge(_ read: DiskRead?) -> DiskRead? {
        budget -= read?.count ?? 0
        return read
    }

    // MARK: The log and the index files

    mutating func nextLogRead(_ journal: inout LogJournal, at now: Instant)
        -> (read: DiskRead?, startsRound: Bool)
    {
        let startsRound = journal.beginsScrubRound
        guard
            !startsRound
                || logSchedule.startIfDue(every: interval, bytesPerSecond: bytesPerSecond, at: now)
        else { return (nil, false) }
        let read = charge(journal.planScrub())
        logSchedule.count(read?.count ?? 0)
        return (read, startsRound)
    }

    mutating func nextIndexRead(
        _ store: StateStore,
        _ configuration: ReplicaConfiguration,
        at now: Instant
    ) -> DiskRead? {
        charge(index.nextRead(store, configuration, at: now))
    }

    mutating func takeIndexPages(
        _ result: Result<[UInt8], DiskError>,
        of read: DiskRead,
        _ store: StateStore,
        at now: Instant
    ) -> Notice? {
        guard let reason = index.take(result, of: read, store, at: now) else { return nil }
        counts.damages += 1
        return .index(.corrupt(reason))
    }

    // MARK: The manifest

    /// The read of `CHECKPOINT`, once a round: a quiet node does not touch that file for weeks.
    mutating func nextManifestRead(_ store: StateStore) -> DiskRead? {
        guard isManifestDue, read == nil, let manifest = store.manifest else { return nil }
        return charge(DiskRead(RunName.manifest, at: 0, count: manifest.fileContent.count))
    }

    /// Has a corrupt manifest written again from memory.
    mutating func takeManifest(_ bytes: [UInt8]?, _ store: inout StateStore) -> Notice? {
        guard let manifest = store.manifest else { return nil }
        // Earlier releases wrote one copy instead of two.
        let isIntact = bytes == manifest.fileContent || bytes == manifest.encoded()
        manifestFailures += 1
        guard isIntact || manifestFailures >= ReplicaNode.maxLoadFailures else { return nil }
        (isManifestDue, manifestFailures) = (false, 0)
        if isIntact { return nil }
        counts.damages += 1
        store.isManifestDamaged = true
        return .runDamaged("\(RunName.manifest) is not what was written", .writtenAgain)
    }

    // MARK: Data files

    /// Reads the next chunk of a data file, or returns a complete scan that has findings.
    ///
    /// It returns that scan again at each tick, until the node calls `endScan`.
    mutating func stepDataFiles(
        _ store: inout StateStore,
        areLoadsWaiting: Bool,
        at now: Instant,
        issue: (DiskRead) -> DiskRead
    ) -> DataFileScan? {
        guard read == nil else { return nil }
        if let handle = scan?.handle {
            // A compaction may have replaced the file.
            if !store.isCurrent(handle) { endScan(&store) }
        } else if let handle = nextFile(store, at: now), let file = store.run(handle) {
            store.pin(handle)
            scan = DataFileScan(file, handle: handle, asOf: store.checkpointIndex)
        }
        guard let scan, !scan.isPaused(at: now) else { return nil }
        if scan.isComplete { return scan }
        guard let (offset, count) = scan.nextChunk else { return nil }
        if areLoadsWaiting, yields < Self.maxYields {
            yields += 1
        } else {
            yields = 0
            schedule.count(count)
            read = charge(issue(DiskRead(scan.file.file, at: offset, count: count)))
        }
        return nil
    }

    mutating func takeDataChunk(
        _ result: Result<[UInt8], DiskError>,
        of done: DiskRead,
        _ store: inout StateStore,
        at now: Instant
    ) {
        guard read == done else { return }
        read = nil
        if case .success(let bytes) = result { counts.bytes += UInt64(bytes.count) }
        scan?.take(result, of: done, at: now)
        guard let scan, scan.isComplete, scan.findings.isEmpty else { return }
        store.mend(scan.handle, .none)
        ledger.remove { $0.sequence == scan.file.sequence }
        endScan(&store)
    }

    /// Enters one remedy per finding of the complete scan in the ledger; returns what is news.
    mutating func record(_ remedies: [RunRemedy], applied: LogIndex, at now: Instant) -> [Notice] {
        guard let scan else { return [] }
        var notices: [Notice] = []
        for (finding, remedy) in zip(scan.findings, remedies) {
            let previous = ledger.record(remedy, at: FileOffset(scan.file, finding.offset))
            if previous == nil { counts.damages += 1 }
            if previous != remedy { notices.append(.runDamaged(finding.fault.reason, remedy)) }
        }
        ledger.endFile(applied: applied, at: now)
        return notices
    }

    mutating func pauseScan(until end: Instant) { scan?.pause(until: end) }

    mutating func endScan(_ store: inout StateStore) {
        if let handle = scan?.handle { store.unpin(handle) }
        (scan, read) = (nil, nil)
    }

    /// Scans a suspect file next.
    mutating func prioritize(file handle: Int?) { priorityFile = handle }

    /// The same, and cuts short an idle scan of that file, which may have passed the fault.
    mutating func rescan(file handle: Int, _ store: inout StateStore) {
        priorityFile = handle
        if scan?.handle == handle, read == nil { endScan(&store) }
    }

    /// A record is intact; another scan of its file shows whether that was all.
    mutating func clear(_ location: FileOffset, wasRepaired: Bool, _ store: inout StateStore) {
        if wasRepaired, !ledger.contains(location) { counts.damages += 1 }
        ledger.remove { $0 == location }
        let sequence = location.sequence
        guard let handle = store.run(after: sequence &- 1, through: sequence) else { return }
        priorityFile = handle
        // Even its read in flight may have the bytes from before the repair.
        if scan?.handle == handle { endScan(&store) }
    }

    private mutating func nextFile(_ store: StateStore, at now: Instant) -> Int? {
        if let handle = priorityFile.take(), store.isCurrent(handle) { return handle }
        if store.run(after: remaining.after, through: remaining.through) == nil {
            if remaining.through > 0 { endRound(store) }
            guard store.runCount > 0,
                schedule.startIfDue(every: interval, bytesPerSecond: bytesPerSecond, at: now)
            else {
                return nil
            }
            (isManifestDue, remaining) = (true, (0, store.lastRun))
        }
        let handle = store.run(after: remaining.after, through: remaining.through)
        if let handle, let file = store.run(handle) { remaining.after = file.sequence }
        return handle
    }

    private mutating func endRound(_ store: StateStore) {
        counts.rounds += 1
        remaining = (0, 0)
        let files = store.manifest?.runs ?? []
        ledger.remove { location in !files.contains { $0.sequence == location.sequence } }
    }
}
