package import Journal
package import Raft
import Store
package import Verification

/// Settled attempts: their records are read before an entry that names them is applied, and before
/// they are read from the state.
extension ReplicaNode {
    /// Times that a record's read may fail before the state is given up.
    static var maxLoadFailures: Int { 3 }

    /// Whether an attempt can be read from the state now.
    ///
    /// If not its record is read, and a `LoadCompletion` with `context` tells; whoever waits asks
    /// again then.
    package mutating func makeAvailable(
        _ attempt: AttemptID,
        context: UInt64,
        at now: Instant
    ) -> Availability {
        guard machine.presence(of: attempt) == .unloaded else { return .ready }
        guard loads.waiting < configuration.maxPendingRequests else { return .refused }
        let waiter = LoadTable.Waiter(
            context: context,
            attempt: attempt,
            deadline: holdEnd(since: now)
        )
        machine.hold(attempt)
        enqueue(waiter)
        return .loading
    }

    private mutating func enqueue(_ waiter: LoadTable.Waiter) {
        placesToLoad.removeAll(keepingCapacity: true)
        machine.unloaded(waiter.attempt, into: &placesToLoad)
        // The last one's end finds the others in memory, or asks for them again.
        for place in placesToLoad where !loads.isUnderWay(place) { load(place) }
        if let place = placesToLoad.last { loads.wait(waiter, for: place) }
    }

    private mutating func load(
        _ place: RecordPlace,
        failures: Int = 0,
        _ waiters: [LoadTable.Waiter] = []
    ) {
        let read = diskReads.issue(store.read(place.location, number: 0), for: .load, into: &output)
        store.pin(place.location.run)
        loads.begin(LoadTable.Load(place: place, read: read, waiters: waiters, failures: failures))
    }

    /// Whether all that a committed entry names is in memory; what is not is read.
    mutating func isLoaded(_ entry: Entry) -> Bool {
        guard machine.settledCount > 0, entry.kind == .command else { return true }
        placesToLoad.removeAll(keepingCapacity: true)
        machine.unloaded(forCommand: entry.payload, into: &placesToLoad)
        guard !placesToLoad.isEmpty else { return true }
        for place in placesToLoad where !loads.isUnderWay(place) { load(place) }
        return false
    }

    /// Reads ahead for entries that are in the log and not applied yet, so that applying hardly ever
    /// waits.
    mutating func prefetch() {
        guard machine.settledCount > 0, !isStateUseless else { return }
        prefetched = max(min(prefetched, raft.lastIndex), appliedIndex)
        guard prefetched < raft.lastIndex, loads.count < configuration.state.maxLoads else {
            return
        }
        let entries = raft.entries(
            from: prefetched.next,
            through: raft.lastIndex,
            maxBytes: 1 << 18
        )
        for entry in entries {
            guard loads.count < configuration.state.maxLoads else { return }
            prefetched = entry.index
            _ = isLoaded(entry)
        }
    }

    mutating func loadCompleted(
        _ number: UInt64,
        _ result: Result<[UInt8], DiskError>,
        at now: Instant
    ) {
        guard let load = loads.finish(number) else { return }
        store.unpin(load.place.location.run)
        do {
            let bytes = try result.get()
            let record = try StateStore.record(in: bytes, of: load.read)
            try machine.load(record, from: load.place)
        } catch {
            return loadFailed(load, "\(error)", isChecksumWrong: error is JournalError, at: now)
        }
        for waiter in load.waiters { goOn(waiter) }
    }

    /// Who waited for a record finds the attempt in memory, or waits for another record; or there is no such attempt
    /// any more, which it finds as well.
    private mutating func goOn(_ waiter: LoadTable.Waiter) {
        if machine.presence(of: waiter.attempt) == .unloaded {
            enqueue(waiter)
        } else {
            tell(waiter, isReady: true)
        }
    }

    private mutating func tell(_ waiter: LoadTable.Waiter, isReady: Bool) {
        // Its state may have turned out to be wrong meanwhile.
        let isReady = isReady && isServing
        output.loaded.append(LoadCompletion(context: waiter.context, isReady: isReady))
        served.append(waiter.attempt)
    }

    /// Part of the turn, after evictions: those told before it were served behind the turn before.
    mutating func releaseServed() {
        guard !served.isEmpty else { return }
        for attempt in served[..<servedBefore] { machine.release(attempt) }
        served.removeFirst(servedBefore)
        servedBefore = served.count
    }

    private mutating func loadFailed(
        _ load: LoadTable.Load,
        _ reason: String,
        isChecksumWrong: Bool,
        at now: Instant
    ) {
        // It may have been moved by a merge in the meantime, and is asked for where it is now.
        guard machine.wants(load.place) else {
            for waiter in load.waiters { goOn(waiter) }
            return
        }
        let isRepairing =
            isChecksumWrong && repairRecord(in: load.read.file, at: load.read.offset, at: now)
        guard isRepairing || load.failures + 1 < ReplicaNode.maxLoadFailures else {
            for waiter in load.waiters { tell(waiter, isReady: false) }
            // Nothing is applied any more, and another state is on its way.
            guard !isStateUseless else { return }
            // Who asks for one attempt is not worth all others: only an entry that is to be applied cannot do without its
            // record, and where enough others serve nothing is lost meanwhile.
            if isNeededToApply(load.place) || mayGiveUp(at: now) { return giveUpState(reason) }
            scrubbing.state.urgent = load.place.location.run
            return
        }
        var again = load
        if !isRepairing { again.failures += 1 }
        again.retryAt = now.advanced(by: ReplicaNode.housekeepingInterval)
        loads.begin(again)
    }

    /// Whether the next committed entry names the attempt whose record stands there.
    private mutating func isNeededToApply(_ place: RecordPlace) -> Bool {
        guard isApplyBlocked, appliedIndex < raft.commitIndex,
            let entry = raft.entries(
                from: appliedIndex.next,
                through: appliedIndex.next,
                maxBytes: 1
            ).first
        else { return false }
        placesToLoad.removeAll(keepingCapacity: true)
        machine.unloaded(forCommand: entry.payload, into: &placesToLoad)
        return placesToLoad.contains(place)
    }

    /// Part of the house-keeping: who waited too long is told, and what failed is tried again.
    mutating func keepLoads(at now: Instant) {
        for waiter in loads.expire(at: now) { tell(waiter, isReady: false) }
        for load in loads.takeRetries(at: now) {
            guard machine.wants(load.place) else {
                for waiter in load.waiters { goOn(waiter) }
                continue
            }
            self.load(load.place, failures: load.failures, load.waiters)
        }
    }

    /// The state cannot be used any more.
    ///
    /// The log can: this node goes on to vote and to acknowledge, and has the leader's checkpoint instead.
    /// Alone it has nobody to ask. Where its whole log is there, the checkpoint is moved aside and the owner
    /// starts anew from the log; else it starts anew with what it has, since a read may fail once.
    mutating func giveUpState(_ reason: String, isDamaged: Bool = true) {
        guard stateFault == nil else { return }
        stateFault = reason
        helpedAt = lastTurnAt
        isRebuilding = true
        // Nothing is applied any more, so that it would never be that of an entry.
        if machine.isBetweenEntries { checkpointing.evidence = .settled }
        output.completions += requests.giveUpAll()
        raft.avoidOffice(true, at: lastTurnAt)
        output.notices.append(
            isDamaged ? .stateDamaged(reason, isAlone: isAlone) : .digest(.rebuilding)
        )
        handOverInQuarantine(at: lastTurnAt)
        guard isAlone, !journal.reachesBack else { return }
        retire()
        output.notices.append(.digest(.startsAnew))
    }

    /// Part of the house-keeping: a state that could not be read, or that an operator wanted to be built anew, and that
    /// nobody has any more, is begun anew with what is on the disk.
    ///
    /// A read may have failed for a while only; and if a record is lost for good, a node that has all others is of
    /// more use than one that has none. Those who have a state may not hand it on: one that nobody compared, while
    /// those are away with whom it could be. A state that differs from the others' is not gone back to.
    ///
    /// If the state was found damaged at the start, it is made again from the log: a cluster in which all are without a
    /// state would never have one again.
    mutating func startAnewWithoutHelp(at now: Instant) {
        guard isRebuilding, stateFault != nil || quarantine == nil, !hasDiffered, !isRetired,
            !isPublishingInstall
        else { return }
        if isStateWithheld(at: now), speaksForItself() { return }
        let hasHelp = peers.voters(at: now).contains { peer in
            peer.condition == .healthy
                || peer.condition == .damaged && damagedFetches < ReplicaNode.maxRefusedCopies
        }
        guard !hasHelp || helpedAt.advanced(by: ReplicaNode.patienceWithHelp) <= now else {
            helplessSince = nil
            store.isGivenUp = hasGivenUpCheckpoint
            return
        }
        let since = helplessSince ?? now
        helplessSince = since
        guard since.advanced(by: ReplicaNode.patienceWithoutHelp) <= now else { return }
        let others = peers.voters(at: now)
        // So many are there without a state that nobody is to have one any more.
        let isServed = others.contains { $0.condition.serves }
        let isDeserted =
            !isServed && others.count + 1 >= raft.membership.quorum
        // An operator wanted another state than this one: it comes back only where all gave theirs up at once.
        if stateFault == nil, !isDeserted { return }
        if isStateOfNoUse {
            // What one start could not use is of little use to the next, which begins to fetch another state anew; and this
            // node's vote is missed meanwhile. So that is only for where nobody is to have one any more, or where most are
            // gone for good.
            guard isDeserted || !isServed && isLogSound(since, now) else { return }
            // The log makes the state again, if the whole of it is there.
            guard store.manifest == nil || !journal.reachesBack else {
                goesByLog = true
                return
            }
        }
        // Durably, or the next start would do without it again.
        store.isGivenUp = false
        guard store.manifest?.isGivenUp != true else { return }
        retire()
        output.notices.append(.digest(.startsAnew))
    }

    /// Whether the leader is there and gives no state away, as it does while no majority says whose is right, and enough
    /// others are there to do without this node for the time that a start takes.
    ///
    /// Where two differ, only the third one can tell which of them is right.
    private mutating func isStateWithheld(at now: Instant) -> Bool {
        guard let withheld = pulling.withheld, withheld.by == raft.leader else { return false }
        let serving = peers.voters(at: now).count { $0.condition.serves }
        guard serving >= raft.membership.quorum else {
            // They could not agree yet, though their states may be the same.
            pulling.withheld = (withheld.by, now)
            return false
        }
        return withheld.since.advanced(by: ReplicaNode.patienceWithHelp) <= now
    }

    /// Goes back to the checkpoint that an operator wanted replaced, or to the log.
    ///
    /// - Returns: false if it has neither.
    private mutating func speaksForItself() -> Bool {
        guard let manifest = store.manifest else {
            guard isStateOfNoUse, journal.reachesBack else { return false }
            // Without a checkpoint a start goes by the log.
            retire()
            output.notices.append(.digest(.startsAnew))
            return true
        }
        if hasGivenUpCheckpoint {
            store.isGivenUp = false
            // Durably, or the next start would do without it again.
            guard !manifest.isGivenUp else { return true }
            retire()
            output.notices.append(.digest(.startsAnew))
            return true
        }
        guard isStateOfNoUse, journal.reachesBack else { return false }
        goesByLog = true
        return true
    }

    /// Whether most have been away for so long that they may be gone for good, and this log was read through without damage:
    /// it is the last one, and the state that goes for it the last one, too.
    private func isLogSound(_ since: Instant, _ now: Instant) -> Bool {
        since.advanced(by: ReplicaNode.patienceWithTheLost) <= now && journal.scrub.rounds > 0
            && journal.postponedDamage == nil
    }

    /// So long nobody need have given a piece of a state, though some could.
    private static var patienceWithHelp: Duration { .seconds(60) }
    private static var patienceWithoutHelp: Duration { .seconds(10) }
    /// Who was not heard for so long may be gone for good.
    static var patienceWithTheLost: Duration { .seconds(600) }

    var isAlone: Bool { raft.membership.voters.count < 2 }

    // MARK: For checkers

    /// An attempt as the state has it, wherever its record is; reads the disk at once.
    package borrowing func attempt(
        _ id: AttemptID,
        reading disk: DiskView,
        remembering known: inout CanonicalRecords
    ) -> AttemptView? {
        machine.attempt(
            id,
            version: { disk.version(store.file(of: $0.location)) },
            reading: { record(at: $0, disk.read) },
            remembering: &known
        )
    }

    /// An attempt's timeline, wherever its record is; reads the disk at once.
    package borrowing func timeline(
        _ id: AttemptID,
        reading disk: DiskView
    ) -> [TimelineEntry]? {
        machine.timeline(id) { place in record(at: place, disk.read) }
    }

    /// A number for the whole state, wherever its records are; reads the disk at once.
    package borrowing func canonicalFingerprint(
        reading disk: DiskView,
        remembering known: inout CanonicalRecords
    ) -> UInt64 {
        var versions: [Int: UInt64] = [:]
        return machine.canonicalFingerprint(
            version: { disk.version(of: $0, in: store, &versions) },
            reading: { record(at: $0, disk.read) },
            remembering: &known
        )
    }

    /// Entries of the log from one of them on, at least one unless the log has not got that one; reads the disk at once.
    package mutating func entries(
        from index: LogIndex,
        reading disk: DiskView
    ) throws(JournalError) -> [Entry] {
        let size = 1 << 16
        guard let read = journal.planRead(from: index, maxBytes: size) else { return [] }
        return try journal.entries(
            in: .success(disk.read(read)),
            of: read,
            from: index,
            maxBytes: size
        )
    }

    private borrowing func record(
        at place: RecordPlace,
        _ disk: (DiskRead) -> [UInt8]
    ) -> [UInt8] {
        let read = store.read(place.location, number: 0)
        return (try? StateStore.record(in: disk(read), of: read)).map { Array($0) } ?? []
    }
}

/// What is on a disk, for checkers: without faults and at once.
package struct DiskView {
    package let read: (DiskRead) -> [UInt8]
    /// Another number from each change of a file on.
    package let version: (_ file: String) -> UInt64

    package init(
        read: @escaping (DiskRead) -> [UInt8],
        version: @escaping (_ file: String) -> UInt64
    ) {
        self.read = read
        self.version = version
    }

    /// The version of a record's run, asked for once in a walk through all records.
    func version(
        of place: RecordPlace,
        in store: StateStore,
        _ versions: inout [Int: UInt64]
    ) -> UInt64 {
        let run = place.location.run
        if let version = versions[run] { return version }
        let version = version(store.file(of: place.location))
        versions[run] = version
        return version
    }
}
