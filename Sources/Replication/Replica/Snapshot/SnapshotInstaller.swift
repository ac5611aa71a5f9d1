import Journal
import Raft
import Store
import Verification

/// Fetches a peer's checkpoint and puts it in the place of this node's.
struct SnapshotInstaller: ~Copyable {
    /// What the node must do, in order.
    enum Action {
        /// Call `request`.
        case requestChunk(from: NodeID)
        case send(PullMessage, to: NodeID)
        /// Call `begin`.
        case manifestReceived(Manifest, from: NodeID)
        case reportUnsupported(FeatureLevel)
        case require(FeatureLevel)
        case write(DiskBatch)
        /// Part of the snapshot is durable.
        case progress
        case notify(Notice)
        /// Call `abandon`; `keepsPart` if the incomplete run matches the source's so far.
        case abandon(String, keepsPart: Bool = true)
        case installed(EntryID)
    }

    /// What decides whether a corrupt snapshot is accepted.
    struct Facts {
        var reachable: [PeerSet.Voter]
        var voterCount: Int
        var isRebuilding: Bool
        var hasState: Bool
    }

    private static let maxUnanswered = 10
    /// More than the flows, runs and terms of any cluster take.
    private static let maxManifestBytes = 64 * 1024 * 1024
    /// Backoff after a corrupt copy; a leader that finds the corruption steps down meanwhile.
    private static let damagePause = Duration.seconds(5)
    /// Backoff after a useless checkpoint; its source makes a newer one meanwhile.
    private static let stalePause = Duration.seconds(1)
    private static let diskFullPause = Duration.seconds(10)
    /// Corrupt copies refused (a minute of them) while an unreachable node may have a better one.
    private static let maxRefusedCopies = 12

    private let node: NodeID
    private let cluster: String
    private let maxLevel: FeatureLevel
    /// Bytes that must stay free for the restart.
    private let reserve: Int
    private var download: SnapshotDownload?
    private var fetched: FetchedRuns
    private var nextFetchAt: Instant?
    /// Copies that were corrupt or unreadable at their source.
    private var refusedCopies = 0
    /// Above the number of every run fetched so far.
    private var nextRun: UInt64
    /// The source that does not answer requests for its manifest.
    private var withheld: (by: NodeID, since: Instant)?
    /// The chunk that the source last reported missing.
    private var missing: (file: String, offset: Int)?
    /// As in `RaftNode`: avoids a copy for each call of a nonmutating method.
    private let place: (any Sendable)? = nil

    init(_ configuration: ReplicaConfiguration, resuming runs: [FetchedRun], at now: Instant) {
        node = configuration.raft.node
        cluster = configuration.journal.cluster
        maxLevel = configuration.release.level
        reserve = configuration.roomForStart ?? configuration.journal.segmentSize
        fetched = FetchedRuns(runs, at: now)
        // The next attempt replaces the list before it creates files.
        nextRun = runs.map { $0.ours.sequence + 2 }.max() ?? 0
    }

    var isActive: Bool { download != nil }
    var source: NodeID? { download?.source }
    var isWriting: Bool { download?.isWriting == true }
    var isPublishing: Bool { if case .publishing = download?.phase { true } else { false } }
    var acceptsCorruptSource: Bool { refusedCopies < Self.maxRefusedCopies }

    func progress(at now: Instant) -> SnapshotProgress? { download?.progress(at: now) }

    // MARK: Requests

    /// Starts a download unless one is active or the backoff lasts.
    mutating func fetch(from source: NodeID, at now: Instant) -> [Action] {
        guard download == nil, now >= nextFetchAt ?? now else { return [] }
        download = SnapshotDownload(source: source, askedAt: now)
        return nextRequest
    }

    /// Repeats an unanswered request, or expires the files of abandoned downloads.
    mutating func tick(_ store: inout StateStore, at now: Instant) -> [Action] {
        guard let askedAt = download?.askedAt else {
            fetched.expire(at: now, from: &store)
            return []
        }
        return askedAt.advanced(by: ReplicaNode.pullPatience) <= now ? nextRequest : []
    }

    private var nextRequest: [Action] {
        guard let download, download.wanted != nil else { return [] }
        return [.requestChunk(from: download.source)]
    }

    /// `bytes` may always be in flight.
    mutating func request(bytes: Int, leader: NodeID?, _ facts: Facts, at now: Instant)
        -> [Action]
    {
        guard case .run = download?.phase else {
            return requestManifest(bytes: bytes, leader: leader, at: now)
        }
        let actions = writeArrivedChunks(facts, at: now)
        if case .abandon = actions.last { return actions }
        return actions + requestChunks(bytes: bytes, at: now)
    }

    private mutating func requestChunks(bytes: Int, at now: Instant) -> [Action] {
        guard var job = download, case .run(let at, let offset) = job.phase else { return [] }
        if job.wanted != nil, job.ahead.isWaiting,
            job.askedAt.advanced(by: ReplicaNode.pullPatience) <= now
        {
            job.unanswered += 1
            guard job.unanswered < Self.maxUnanswered else {
                return [.abandon("\(job.source) does not answer")]
            }
            job.ahead = ReadAhead()
        }
        let run = job.theirs[at]
        let ranges = job.ahead.requests(
            for: offset..<run.bytes,
            of: run.file,
            bytes: bytes,
            at: now
        )
        if !ranges.isEmpty { job.askedAt = now }
        download = job
        return ranges.map {
            .send(
                .fileWanted(run.file, offset: UInt64($0.lowerBound), count: UInt32($0.count)),
                to: job.source
            )
        }
    }

    private mutating func requestManifest(bytes: Int, leader: NodeID?, at now: Instant) -> [Action]
    {
        guard var job = download, let (file, offset) = job.wanted else { return [] }
        if job.unanswered > 0, withheld?.by != job.source {
            withheld = (job.source, job.askedAt)
        }
        job.askedAt = now
        // A late response to the first request must not pass for the short end of a file.
        job.asked = job.unanswered > 0 ? min(job.asked, bytes) : bytes
        job.unanswered += 1
        download = job
        if job.unanswered > Self.maxUnanswered {
            return [.abandon("\(job.source) does not answer")]
        }
        // Nothing is lost yet, and the leader answers sooner.
        if let leader, leader != job.source {
            return [.abandon("\(job.source) does not lead any more")]
        }
        return [
            .send(
                .fileWanted(file, offset: UInt64(offset), count: UInt32(job.asked)),
                to: job.source
            )
        ]
    }

    mutating func disconnected(_ peer: NodeID) { if withheld?.by == peer { withheld = nil } }

    /// Whether the leader has long withheld its snapshot, as it does until a majority confirms it.
    ///
    /// `othersAreQuorum`: the serving peers can compare states, and can spare this node for a restart.
    mutating func isWithheld(by leader: NodeID?, othersAreQuorum: Bool, at now: Instant) -> Bool {
        guard let (source, since) = withheld, source == leader else { return false }
        // Until then they cannot agree, even if their states are equal.
        if !othersAreQuorum { withheld = (source, now) }
        return othersAreQuorum && since.advanced(by: StateHealth.snapshotTimeout) <= now
    }

    // MARK: Chunks

    /// Takes a chunk; `bytes` is `nil` if the source lacks it.
    mutating func receive(
        _ bytes: [UInt8]?,
        of file: String,
        offset: UInt64,
        from peer: NodeID,
        at now: Instant
    ) -> [Action] {
        withheld = nil
        guard var job = download, job.source == peer else { return [] }
        if case .manifest(let before) = job.phase {
            guard file == RunName.manifest, offset == before.count else { return [] }
            job.unanswered = 0
            guard let bytes else {
                return backOff(Self.stalePause, "the checkpoint is not there", at: now)
            }
            let all = before + bytes
            if all.count > Self.maxManifestBytes {
                return [.abandon("its manifest is too large")]
            }
            job.phase = .manifest(bytes: all)
            download = job
            guard bytes.count < job.asked else { return nextRequest }
            do {
                return [.manifestReceived(try Manifest(all), from: peer)]
            } catch {
                // It may have been replaced between two chunks.
                return [.abandon("\(error)")]
            }
        }
        guard job.ahead.store(bytes ?? [], of: file, offset: offset, at: now) else { return [] }
        job.unanswered = 0
        job.askedAt = now
        download = job
        return [.requestChunk(from: peer)]
    }

    /// Verifies and queues the next bytes, if they have arrived and the disk is free.
    private mutating func writeArrivedChunks(_ facts: Facts, at now: Instant) -> [Action] {
        guard var job = download, case .run(let at, _) = job.phase, let (file, done) = job.wanted,
            let bytes = job.ahead.take(from: done, of: file)
        else { return [] }
        let run = job.theirs[at]
        let peer = job.source
        guard !bytes.isEmpty, done + bytes.count <= run.bytes else {
            // The source has forgotten its offer and is asked again. A second miss means that it
            // cannot read the file; prompt retries would never end.
            let isRepeat = missing?.file == file && missing?.offset == done
            if isRepeat { refusedCopies += 1 }
            missing = (file, done)
            let pause = isRepeat ? Self.damagePause : Self.stalePause
            return backOff(pause, "\(file) is not there any more", at: now)
        }
        missing = nil
        var actions: [Action] = []
        if done == 0 { job.scan = RunScan(run, checksEnds: false) }
        do {
            try job.scan?.take(bytes)
        } catch {
            let reason = "\(error), at \(peer)"
            guard refusedCopies >= Self.refusalLimit(for: peer, facts) else {
                refusedCopies += 1
                return backOff(Self.damagePause, reason, keepsPart: false, at: now)
            }
            job.scan = nil
            job.unsound.insert(at)
            actions = [.notify(.runDamaged(reason, .kept))]
        }
        job.write(bytes, at: done, ofRun: at)
        download = job
        return actions
    }

    /// Corrupt copies to refuse before one is accepted: undetected corruption must not spread.
    ///
    /// Asked again, the source scrubs the run (`beginOffer`) and transfers leadership. But if no
    /// other voter is healthy, a copy with a bad record that may never be read lets this node
    /// decide, and can be repaired when the others return.
    private static func refusalLimit(for source: NodeID, _ facts: Facts) -> Int {
        let others = facts.reachable.filter { $0.node != source }
        // A healthy peer may merely not have found the same corruption yet.
        if others.contains(where: { $0.condition == .healthy }) { return 120 }
        // This node has the log, so the cluster can commit while it waits for unreachable peers.
        if facts.isRebuilding, others.count + 2 < facts.voterCount { return maxRefusedCopies }
        // It may have the last intact copy of the record, which the source requests meanwhile.
        return facts.hasState ? 3 : 0
    }

    /// Checks the manifest, and plans the download of its runs.
    mutating func begin(
        _ manifest: Manifest,
        _ directory: DirectoryID?,
        _ raft: borrowing RaftNode,
        _ journal: borrowing LogJournal,
        _ store: inout StateStore,
        isRebuilding: Bool,
        at now: Instant
    ) -> [Action] {
        guard var job = download else { return [] }
        let level: FeatureLevel
        do { level = try manifest.state().level } catch {
            // From a newer release, for example: no start could use it.
            return backOff(Self.damagePause, "\(error)", at: now)
        }
        guard level <= maxLevel else {
            let reason = "it has feature level \(level)"
            return [.reportUnsupported(level)] + backOff(Self.damagePause, reason, at: now)
        }
        guard manifest.cluster == cluster,
            Self.isUsable(manifest.entry, raft, journal, isRebuilding)
        else {
            return backOff(
                Self.stalePause,
                "the snapshot is not newer than the local state",
                at: now
            )
        }
        var ours = manifest
        ours.node = node
        ours.isGivenUp = false
        // Nobody can rely on entries of this node that the snapshot does not cover.
        ours.isFetched = !raft.has(ours.entry)
        // Numbers that no run of this node can get before the next start.
        ours.nextRun = max(nextRun, store.nextRun + (1 << 32))
        for at in ours.runs.indices {
            let run = fetched.take(manifest.runs[at], from: job.source, directory)
            if let run, run.count == run.theirs.bytes {
                ours.runs[at] = run.ours
                job.here.insert(at)
            } else if let run, job.rest == nil {
                ours.runs[at] = run.ours
                job.rest = (at, run)
            } else {
                // Only one partial run is resumed.
                if let run { store.remove(run.ours.file) }
                ours.runs[at].sequence = ours.nextRun
                ours.nextRun += 1
            }
        }
        fetched.removeAll(from: &store)
        nextRun = ours.nextRun + 1
        job.temporary = RunName.temporary((1 << 62) + nextRun)
        job.theirs = manifest.runs
        job.ours = ours
        job.allocate(reserve: reserve, directory)
        job.start = (now, job.receivedBytes)
        if job.isListed { fetched.listed() }
        download = job
        return [.require(level), .notify(.installBegun(manifest.entry, from: job.source))]
    }

    /// Whether a start from a checkpoint at this entry finds all that it needs.
    private static func isUsable(
        _ entry: EntryID,
        _ raft: borrowing RaftNode,
        _ journal: borrowing LogJournal,
        _ isRebuilding: Bool
    ) -> Bool {
        if entry.index > raft.commitIndex { return true }
        // This node's log must continue from there.
        guard isRebuilding, !journal.lacks(entry.index), entry.index >= journal.replaysFrom else {
            return false
        }
        return raft.has(entry)
    }

    // MARK: Disk

    /// Releases the queued batch once the store's own is done.
    mutating func nextBatch(
        _ raft: borrowing RaftNode,
        _ journal: inout LogJournal,
        _ store: borrowing StateStore,
        _ health: StateHealth
    ) -> [Action] {
        guard !isWriting, !store.isBatchUnderWay, let batch = download?.batch, var job = download,
            let ours = job.ours
        else { return [] }
        // An earlier attempt's files may occupy the space.
        if case .room = job.phase, store.hasRemovals { return [] }
        // The promise must be durable before the log can be found shorter than the checkpoint, and
        // the evidence before the diverged state is replaced.
        if isPublishing, !journal.hasPromise || health.isEvidenceDue { return [] }
        if ours.isFetched, raft.has(ours.entry) {
            return [.abandon("the log entries arrived first")]
        }
        if isPublishing {
            // Corruption may have been found since in the log after the checkpoint.
            guard Self.isUsable(ours.entry, raft, journal, health.isRebuilding) else {
                return [.abandon("the snapshot is obsolete")]
            }
            // A start would take a state that is durable before its log for corrupt.
            if !ours.isFetched, raft.durableIndex < ours.entry.index { return [] }
            job.keepsPlaces = !journal.keepsPlaces
            journal.keepsPlaces = true
        }
        job.isWriting = true
        job.batch = nil
        // Not through the optional: Swift 6.3 would leak the old value inside a noncopyable type.
        download = job
        return [.write(batch)]
    }

    mutating func written(
        _ result: Result<Void, DiskError>,
        _ journal: inout LogJournal,
        _ store: inout StateStore,
        at now: Instant
    ) -> [Action] {
        guard var job = download else { return [] }
        job.isWriting = false
        if case .failure(let error) = result {
            // If only the list failed, the chunk is durable; just a restart would fetch it again.
            guard case .run = job.phase, error.operation.contains(FetchFile.name) else {
                return failed(job, error, &journal, &store, at: now)
            }
            job.isListed = false
        }
        var actions: [Action] = [.progress]
        switch job.phase {
        case .publishing:
            download = nil
            return [.progress, .installed(job.ours?.entry ?? .zero)]
        case .run(let at, let offset):
            job.hasProgressed = true
            guard offset == job.runs[at].bytes else { break }
            job.here.insert(at)
            job.advance()
        case .room:
            actions = []
            job.advance()
        case .manifest: break
        }
        download = job
        return actions + nextRequest
    }

    private mutating func failed(
        _ job: SnapshotDownload,
        _ error: DiskError,
        _ journal: inout LogJournal,
        _ store: inout StateStore,
        at now: Instant
    ) -> [Action] {
        // From the rename on, the disk may have the new manifest.
        if job.keepsPlaces, error.operation.contains(job.temporary),
            !error.operation.hasPrefix("rename")
        {
            journal.keepsPlaces = false
        }
        guard error.isLackOfRoom else {
            return backOff(Self.damagePause, "\(error)", keepsPart: false, at: now)
        }
        let reason: String
        switch job.phase {
        case .publishing:
            // Only steps before the rename take space: the old manifest holds and the runs are kept.
            if error.operation != "create \(job.temporary)" { store.remove(job.temporary) }
            return backOff(Self.damagePause, "\(error)", at: now)
        case .room where job.uncreated.isEmpty:
            // All files exist, and serve the next attempt if that comes soon.
            reason = "not enough free space to restart from it"
        default:
            // Two states do not fit. The log needs the space, so nothing is kept.
            for run in job.runs { store.remove(run.file) }
            download = nil
            let bytes = job.runs.reduce(0) { $0 + $1.bytes }
            reason = "not enough free space for its \(bytes) bytes beside the local state"
        }
        store.remove(job.temporary)
        return backOff(Self.diskFullPause, "\(reason): \(error)", at: now)
    }

    private mutating func backOff(
        _ pause: Duration,
        _ reason: String,
        keepsPart: Bool = true,
        at now: Instant
    ) -> [Action] {
        nextFetchAt = now.advanced(by: pause)
        return [.abandon(reason, keepsPart: keepsPart)]
    }

    /// Ends the download, and keeps its usable files for the next one.
    mutating func abandon(
        keepsPart: Bool,
        _ directory: DirectoryID?,
        _ store: inout StateStore,
        at now: Instant
    ) {
        guard let job = download else { return }
        job.salvage(keepsPart: keepsPart, directory, into: &fetched, &store, at: now)
        download = nil
    }
}

extension RaftNode {
    /// Whether the log has an entry, durable or not.
    fileprivate func has(_ entry: EntryID) -> Bool { term(at: entry.index) == entry.term }
}
