import Journal
import Raft
import Store
import Verification

/// A checkpoint that is fetched from another node.
///
/// Nothing of it counts until its manifest takes the place of the own one, in one step; a process that ends before
/// leaves runs that no manifest names, with which the next one goes on.
struct Installing {
    enum Phase {
        case manifest(bytes: [UInt8])
        /// Files are made for the runs that are not here.
        case room
        /// Of the run at this position, so many bytes are written.
        case run(Int, offset: Int)
        /// The manifest is written.
        case publishing
    }
    var source: NodeID
    var phase = Phase.manifest(bytes: [])
    /// As the source has it.
    var theirs: Manifest?
    /// The same with this node's number, and runs that have numbers of their own here.
    var ours: Manifest?
    var askedAt: Instant
    /// So many bytes at most.
    var asked = 0
    /// Questions in a row that got no answer.
    var unanswered = 0
    /// The run that is fetched, as far as it is looked through; `nil` if it is taken as it is.
    var scan: RunScan?
    /// Positions of runs that are here, and of those that were taken as they are.
    var here: Set<Int> = []
    var unsound: Set<Int> = []
    /// Of a run that was fetched in part before.
    var rest: (at: Int, run: FetchedRun)?
    /// The disk has a list of its runs, with a mark for each.
    var isListed = false
    /// It is for this one that the journal keeps its segments in their places.
    var keepsPlaces = false
    /// Something was fetched that was not here before.
    var hasNews = false
    /// The batch under way.
    var batch: DiskBatch?
    var isWriting = false
}

extension ReplicaNode {
    /// Numbers of batches that write what is fetched; the store counts its own from 1.
    static var installBatch: UInt64 { 1 << 63 }
    private static let maxUnanswered = 10
    /// After a damaged copy: a leader that finds the damage hands over meanwhile.
    private static let damagePause = Duration.seconds(5)
    /// After a checkpoint that was of no use: its source makes a newer one meanwhile.
    private static let newsPause = Duration.seconds(1)
    /// So many damaged copies are refused while somebody who is away may have a better one: a minute of them.
    static var maxRefusedCopies: Int { 12 }
    /// And so many while somebody is there who takes its own for whole, and has not found the damage in it yet.
    private static let maxRefusedForOthers = 120
    /// And so many by a node that may have the last whole copy of the record, which the source asks for meanwhile.
    private static let maxRefusedForRepair = 3
    /// More than flows, runs and terms of any cluster take.
    private static let maxManifestBytes = 64 * 1024 * 1024

    // MARK: Fetching

    /// A checkpoint is being fetched: what was committed since is not known here before it is in place.
    package var isFetchingCheckpoint: Bool { installing != nil }

    /// Its manifest is about to take the place of the own one.
    var isPublishingInstall: Bool {
        if case .publishing = installing?.phase { true } else { false }
    }

    /// A leader has not got the entries that this node needs, but a checkpoint.
    mutating func receiveOffer(_ entry: EntryID, from peer: NodeID, at now: Instant) {
        guard installing == nil, !isRetired, raft.leader == peer, entry.index > raft.commitIndex,
            now >= nextFetchAt ?? now
        else {
            return
        }
        beginInstall(from: peer, at: now)
    }

    /// A state that is to be built anew comes from the leader.
    private mutating func fetchForRebuild(at now: Instant) {
        guard isRebuilding, installing == nil, !isRetired,
            let leader = raft.leader, leader != node, now >= nextFetchAt ?? now
        else { return }
        beginInstall(from: leader, at: now)
    }

    private mutating func beginInstall(from source: NodeID, at now: Instant) {
        installing = Installing(source: source, askedAt: now)
        askForPiece(at: now)
    }

    private mutating func askForPiece(at now: Instant) {
        guard var install = installing else { return }
        let file: String
        let offset: Int
        switch install.phase {
        case .manifest(let bytes): (file, offset) = (RunName.manifest, bytes.count)
        case .run(let at, let done):
            guard let run = install.theirs?.runs[at] else { return }
            (file, offset) = (run.file, done)
        case .room, .publishing: return
        }
        if install.unanswered > 0, file == RunName.manifest, pulling.withheld?.by != install.source
        {
            pulling.withheld = (install.source, install.askedAt)
        }
        install.askedAt = now
        // An answer to the first question may still come: it must not pass for the shorter end of a file.
        let bytes = peers.chunkSize(from: install.source, at: now)
        install.asked = install.unanswered > 0 ? min(install.asked, bytes) : bytes
        install.unanswered += 1
        installing = install
        guard install.unanswered <= ReplicaNode.maxUnanswered else {
            return abandonInstall("\(install.source) does not answer")
        }
        // Nothing is there yet, and whoever leads answers sooner.
        if case .manifest = install.phase, let leader = raft.leader, leader != install.source {
            return abandonInstall("\(install.source) does not lead any more")
        }
        let message = PullMessage.fileWanted(
            file,
            offset: UInt64(offset),
            count: UInt32(install.asked)
        )
        output.send(.pull(message), to: install.source)
    }

    /// Asks again for what did not come.
    mutating func keepInstalling(at now: Instant) {
        if store.isMarkRefused, checkpointing.retryAt ?? now <= now { store.isMarkRefused = false }
        fetchForRebuild(at: now)
        keepFetched(at: now)
        guard let install = installing, !install.isWriting, install.batch == nil,
            install.askedAt.advanced(by: ReplicaNode.pullPatience) <= now
        else { return }
        askForPiece(at: now)
    }

    mutating func receiveFile(
        _ file: String,
        offset: UInt64,
        _ bytes: [UInt8]?,
        from peer: NodeID,
        at now: Instant
    ) {
        pulling.withheld = nil
        guard var install = installing, install.source == peer, !install.isWriting,
            install.batch == nil
        else { return }
        switch install.phase {
        case .manifest(let before):
            guard file == RunName.manifest, offset == UInt64(before.count) else { return }
            guard let bytes else {
                nextFetchAt = now.advanced(by: ReplicaNode.newsPause)
                return abandonInstall("the checkpoint is not there")
            }
            install.unanswered = 0
            let all = before + bytes
            guard all.count <= ReplicaNode.maxManifestBytes else {
                return abandonInstall("its manifest is larger than any")
            }
            guard bytes.count < install.asked else {
                install.phase = .manifest(bytes: all)
                installing = install
                return askForPiece(at: now)
            }
            begin(&install, all, at: now)
        case .run(let at, let done):
            guard let run = install.theirs?.runs[at], file == run.file, offset == UInt64(done)
            else {
                return
            }
            guard let bytes, !bytes.isEmpty, done + bytes.count <= run.bytes else {
                // The source has forgotten what it offered: it is asked for that again. Or it cannot read the
                // file, which shows the second time: asking again at once would go on for ever.
                if pulling.missing?.file == file, pulling.missing?.offset == done {
                    refuseCopy(at: now)
                } else {
                    nextFetchAt = now.advanced(by: ReplicaNode.newsPause)
                }
                pulling.missing = (file, done)
                return abandonInstall("\(file) is not there any more")
            }
            pulling.missing = nil
            install.unanswered = 0
            if let reason = damage(in: bytes, at: done, of: run, &install, at: now) {
                refuseCopy(at: now)
                return abandonInstall(reason, keepsPart: false)
            }
            install.batch = write(bytes, at: done, ofRun: at, install)
            install.phase = .run(at, offset: done + bytes.count)
            installing = install
        case .room, .publishing: return
        }
        if installing?.batch == nil { askForPiece(at: now) }
    }

    /// The manifest is there: its runs come next.
    private mutating func begin(
        _ install: inout Installing,
        _ bytes: [UInt8],
        at now: Instant
    ) {
        let manifest: Manifest
        do throws(JournalError) {
            manifest = try Manifest(bytes)
        } catch {
            // It may have been replaced between two pieces.
            return abandonInstall("\(error)")
        }
        let level: FeatureLevel
        do throws(JournalError) {
            level = try manifest.state().level
        } catch {
            // Of a newer program, for one: no start could use it.
            nextFetchAt = now.advanced(by: ReplicaNode.damagePause)
            return abandonInstall("\(error)")
        }
        guard supports(level) else {
            nextFetchAt = now.advanced(by: ReplicaNode.damagePause)
            return abandonInstall("it has feature level \(level)")
        }
        guard manifest.cluster == configuration.journal.cluster, isOfUse(manifest.entry) else {
            nextFetchAt = now.advanced(by: ReplicaNode.newsPause)
            return abandonInstall("it is no news")
        }
        registry?.require(level)
        output.notices.append(.installBegun(manifest.entry, from: install.source))
        install.theirs = manifest
        var ours = manifest
        ours.node = node
        ours.isGivenUp = false
        // Nobody can count on entries of this node's that the state does not stand for.
        ours.isFetched = !hasEntry(ours.entry)
        // Numbers that no run of this node has, nor will have before the next start.
        var number = max(nextFetchedRun, store.nextRun + (1 << 32))
        for at in ours.runs.indices {
            let run = takeFetched(manifest.runs[at], from: install.source)
            if let run, run.count == run.theirs.bytes {
                ours.runs[at] = run.ours
                install.here.insert(at)
            } else if let run, install.rest == nil {
                ours.runs[at] = run.ours
                install.rest = (at, run)
            } else {
                // Of two that are here in part the other one begins anew.
                if let run { store.remove(run.ours.file) }
                ours.runs[at].sequence = number
                number += 1
            }
        }
        forgetFetched()
        ours.nextRun = number
        // One number more, which names this try's manifest.
        nextFetchedRun = number + 1
        install.ours = ours
        makeRoom(&install)
        installing = install
    }

    /// Begins with the next run that is not here, or has all of them take the place of the own ones.
    func goOn(_ install: inout Installing) {
        guard let ours = install.ours else { return }
        guard let at = ours.runs.indices.first(where: { !install.here.contains($0) }) else {
            install.batch = publish(ours, &install.phase)
            return
        }
        install.phase = .run(at, offset: 0)
        guard let rest = install.rest, rest.at == at else { return }
        install.phase = .run(at, offset: rest.run.count)
        install.scan = rest.run.scan
        install.rest = nil
    }

    /// A start from a checkpoint at this entry finds all that it needs.
    private func isOfUse(_ entry: EntryID) -> Bool {
        if entry.index > raft.commitIndex { return true }
        // The own log goes on from there.
        return isRebuilding && !journal.lacks(entry.index) && entry.index >= journal.replaysFrom
            && hasEntry(entry)
    }

    /// Whether the own log has an entry, on the disk or not yet.
    private func hasEntry(_ entry: EntryID) -> Bool { raft.term(at: entry.index) == entry.term }

    /// Looks at a piece of a run: damage that the source has not found yet must not spread.
    ///
    /// The source looks through the run when it is asked anew (`beginOffer`), and hands leadership over. But where no
    /// other voter takes its own state for whole, one with a place that perhaps nobody will ever read is taken all the
    /// same: with it this node can decide, and have its state mended when the others are back. A node that has the log
    /// and lacks the state only, so that the cluster decides without it, waits for those who are away first.
    ///
    /// - Returns: why the run is not taken; `nil` if it is.
    private mutating func damage(
        in bytes: [UInt8],
        at offset: Int,
        of run: Run,
        _ install: inout Installing,
        at now: Instant
    ) -> String? {
        if offset == 0 { install.scan = RunScan(run, checksEnds: false) }
        do throws(JournalError) {
            try install.scan?.take(bytes)
            return nil
        } catch {
            let reason = "\(error), at \(install.source)"
            let others = peers.voters(at: now).filter { $0.node != install.source }
            let areAllThere = others.count + 2 >= raft.membership.voters.count
            let limit =
                others.contains { $0.condition == .healthy }
                ? ReplicaNode.maxRefusedForOthers
                : isRebuilding && !areAllThere
                    ? ReplicaNode.maxRefusedCopies
                    : store.runCount > 0 || appliedIndex > .zero
                        ? ReplicaNode.maxRefusedForRepair : 0
            if damagedFetches < limit { return reason }
            install.scan = nil
            if case .run(let at, _) = install.phase { install.unsound.insert(at) }
            output.notices.append(.runDamaged(reason, .kept))
            return nil
        }
    }

    private mutating func refuseCopy(at now: Instant) {
        damagedFetches += 1
        nextFetchAt = now.advanced(by: ReplicaNode.damagePause)
    }

    private func write(
        _ bytes: [UInt8],
        at offset: Int,
        ofRun at: Int,
        _ install: Installing
    ) -> DiskBatch? {
        guard let run = install.ours?.runs[at] else { return nil }
        var bytes = bytes
        run.renumber(&bytes, at: offset)
        var operations: [DiskOperation] = [
            .write(file: run.file, offset: offset, bytes: bytes), .sync(file: run.file),
        ]
        if offset + bytes.count == run.bytes { operations.append(.syncDirectory) }
        // What was not looked through, or is damaged there, is not gone on with.
        if install.isListed, let scan = install.scan, let theirs = install.theirs {
            operations += FetchFile.progress(
                FetchedRun(
                    source: install.source,
                    directory: nil,
                    theirs: theirs.runs[at],
                    ours: run,
                    count: offset + bytes.count,
                    scan: scan
                ),
                at: at,
                of: theirs.runs.count,
                piece: bytes.count
            )
        }
        return DiskBatch(number: ReplicaNode.installBatch, operations: operations)
    }

    /// A fetched manifest in the making; one that was given up may be in the way, so each try has its own.
    var temporaryManifest: String { RunName.temporary((1 << 62) + nextFetchedRun) }

    /// One step puts the fetched checkpoint in the place of the own one.
    private func publish(_ manifest: Manifest, _ phase: inout Installing.Phase) -> DiskBatch {
        phase = .publishing
        let file = temporaryManifest
        return DiskBatch(
            number: ReplicaNode.installBatch,
            operations: [
                .create(file: file, size: 0),
                .write(file: file, offset: 0, bytes: manifest.fileContent),
                .sync(file: file),
                .rename(from: file, to: RunName.manifest),
                .syncDirectory,
            ]
        )
    }

    /// The next batch of what was fetched, when the store's own is done.
    mutating func nextInstallBatch() -> DiskBatch? {
        guard installing?.isWriting == false, !store.isBatchUnderWay, let batch = installing?.batch
        else { return nil }
        if registry?.isFencePending == true { return nil }
        // What an earlier try left may take up the room.
        if case .room = installing?.phase, store.hasRemovals { return nil }
        // The promise must be there before the log may be found shorter than the checkpoint, and the state that differs
        // before another one takes its place.
        if case .publishing = installing?.phase, !journal.hasPromise || health.isEvidenceDue {
            return nil
        }
        if let ours = installing?.ours, ours.isFetched, hasEntry(ours.entry) {
            abandonInstall("the entries came meanwhile")
            return nil
        }
        if case .publishing = installing?.phase, let ours = installing?.ours {
            // Damage that was found in the log since then may lie behind it.
            guard isOfUse(ours.entry) else {
                abandonInstall("it is of no use any more")
                return nil
            }
            // A state is not durable before the log that it stands for: a start would take that for damaged.
            guard ours.isFetched || raft.durableIndex >= ours.entry.index else { return nil }
        }
        // Not through the optional: what that replaces in a noncopyable value is never freed (Swift 6.3).
        guard var install = installing else { return nil }
        if case .publishing = install.phase {
            install.keepsPlaces = !journal.keepsPlaces
            journal.keepsPlaces = true
        }
        install.isWriting = true
        install.batch = nil
        installing = install
        return batch
    }

    /// - Returns: whether the batch was one of what was fetched.
    mutating func installCompleted(
        _ number: UInt64,
        _ result: Result<Void, DiskError>,
        at now: Instant
    ) -> Bool {
        guard number == ReplicaNode.installBatch else { return false }
        guard var install = installing else { return true }
        install.isWriting = false
        if case .failure(let error) = result {
            // What it says of the run is durable: only a start would fetch that again.
            guard case .run = install.phase, error.operation.contains(FetchFile.name) else {
                installFailed(install, error, at: now)
                return true
            }
            install.isListed = false
        }
        // Not what comes, but what stays of it, is a help.
        if case .room = install.phase {} else { health.chunkWritten(at: now) }
        switch install.phase {
        case .publishing:
            installing = nil
            perform(health.restart(.installed(install.ours?.entry ?? .zero)), at: now)
            return true
        case .run(let at, let offset):
            install.hasNews = true
            guard let ours = install.ours, offset == ours.runs[at].bytes else { break }
            install.here.insert(at)
            goOn(&install)
        case .room: goOn(&install)
        case .manifest: break
        }
        installing = install
        if install.batch == nil { askForPiece(at: now) }
        return true
    }

    /// The disk has refused what was fetched.
    private mutating func installFailed(
        _ install: Installing,
        _ error: DiskError,
        at now: Instant
    ) {
        nextFetchAt = now.advanced(by: ReplicaNode.damagePause)
        // Else the disk may have the new manifest.
        if install.keepsPlaces, error.operation.contains(temporaryManifest),
            !error.operation.hasPrefix("rename")
        {
            journal.keepsPlaces = false
        }
        guard error.isLackOfRoom else { return abandonInstall("\(error)", keepsPart: false) }
        guard case .publishing = install.phase else { return foundNoRoom(install, error, at: now) }
        // Only what comes before the renaming takes room: the manifest is the one before, and the runs that are here
        // serve the next try. What that would not use goes.
        if error.operation != "create \(temporaryManifest)" { store.remove(temporaryManifest) }
        abandonInstall("\(error)")
    }

    /// The fetch ends in vain, but what is here of its runs serves the next one.
    ///
    /// - Parameters:
    ///   - reason: for the notice.
    ///   - keepsPart: whether what is here of the run under way is what the source has.
    mutating func abandonInstall(_ reason: String, keepsPart: Bool = true) {
        if let install = installing { keepRuns(of: install, keepsPart: keepsPart) }
        installing = nil
        output.notices.append(.installAbandoned(reason))
    }
}
