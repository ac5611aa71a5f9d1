import Journal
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
        maxHold: Duration? = nil,
        at now: Instant
    ) -> Availability {
        guard machine.presence(of: attempt) == .unloaded else { return .ready }
        return makeAvailable(.attempt(attempt), context: context, maxHold: maxHold, at: now)
    }

    /// The same for a record of any kind.
    package mutating func makeAvailable(
        _ key: RecordKey,
        context: UInt64,
        maxHold: Duration? = nil,
        at now: Instant
    )
        -> Availability
    {
        guard machine.isUnloaded(key) else { return .ready }
        guard loads.waiting < configuration.maxPendingRequests else { return .refused }
        let waiter = LoadTable.Waiter(
            context: context,
            key: key,
            deadline: holdEnd(of: maxHold, since: now)
        )
        machine.hold(key)
        enqueue(waiter)
        return .loading
    }

    /// Lets a long read give way to other work; it continues as after a load.
    package mutating func resumeInNextTurn(_ context: UInt64) {
        output.loaded.append(LoadCompletion(context: context, isReady: true))
    }

    /// Reads a record that no client waits for; it stays in memory for the next iteration.
    mutating func prefetch(_ key: RecordKey) {
        placesToLoad.removeAll(keepingCapacity: true)
        machine.unloaded(key, into: &placesToLoad)
        for place in placesToLoad where !loads.isUnderWay(place) { load(place) }
    }

    private mutating func enqueue(_ waiter: LoadTable.Waiter) {
        placesToLoad.removeAll(keepingCapacity: true)
        machine.unloaded(waiter.key, into: &placesToLoad)
        // The last one's end finds the others in memory, or asks for them again.
        for place in placesToLoad where !loads.isUnderWay(place) { load(place) }
        if let place = placesToLoad.last { loads.wait(waiter, for: place) }
    }

    private mutating func load(
        _ place: RecordPlace,
        continuing lookup: IndexLookup? = nil,
        failures: Int = 0,
        _ waiters: [LoadTable.Waiter] = []
    ) {
        let lookup = place.isLookup ? lookup ?? store.lookup(of: place.hash) : nil
        let wanted = lookup?.wanted ?? store.read(place.location, number: 0)
        let read = diskReads.issue(wanted, for: .load, into: &output)
        if !place.isLookup { store.pin(place.location.run) }
        loads.begin(
            LoadTable.Load(
                place: place,
                read: read,
                lookup: lookup,
                waiters: waiters,
                failures: failures
            )
        )
    }

    /// Whether all that a committed entry names is in memory; what is not is read, and listed in `placesToLoad`.
    mutating func isLoaded(_ entry: Entry) -> Bool {
        guard machine.mayNeedLoads, entry.kind == .command else { return true }
        placesToLoad.removeAll(keepingCapacity: true)
        machine.unloaded(forCommand: entry.payload, into: &placesToLoad)
        guard !placesToLoad.isEmpty else { return true }
        for place in placesToLoad where !loads.isUnderWay(place) { load(place) }
        return false
    }

    /// Reads ahead for entries that are in the log and not applied yet, so that applying hardly ever
    /// waits.
    mutating func prefetch() {
        guard machine.mayNeedLoads, !health.isStateUseless else { return }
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
        if !load.place.isLookup { store.unpin(load.place.location.run) }
        do {
            let bytes = try result.get()
            if var lookup = load.lookup {
                try lookup.take(bytes)
                guard lookup.wanted == nil else {
                    return self.load(
                        load.place,
                        continuing: lookup,
                        failures: load.failures,
                        load.waiters
                    )
                }
                // The records are read at once, since nobody would ask again for a prefetched entry.
                for (place, _) in store.finish(lookup, into: &machine)
                where !loads.isUnderWay(place) { self.load(place) }
            } else {
                try machine.load(StateStore.record(in: bytes, of: load.read), from: load.place)
            }
        } catch {
            return loadFailed(load, "\(error)", isChecksumWrong: error is JournalError, at: now)
        }
        for waiter in load.waiters { goOn(waiter) }
    }

    /// Who waited for a record finds the attempt in memory, or waits for another record; or there is no such attempt
    /// any more, which it finds as well.
    private mutating func goOn(_ waiter: LoadTable.Waiter) {
        if machine.isUnloaded(waiter.key) {
            enqueue(waiter)
        } else {
            tell(waiter, isReady: true)
        }
    }

    private mutating func tell(_ waiter: LoadTable.Waiter, isReady: Bool) {
        // Its state may have turned out to be wrong meanwhile.
        let isReady = isReady && isServing
        output.loaded.append(LoadCompletion(context: waiter.context, isReady: isReady))
        served.append(waiter.key)
    }

    /// Part of the turn, after evictions: those told before it were served behind the turn before.
    mutating func releaseServed() {
        guard !served.isEmpty else { return }
        for key in served[..<servedBefore] { machine.release(key) }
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
        guard machine.wants(load.place),
            !load.place.isLookup || store.indexFiles.contains(load.read.file)
        else {
            for waiter in load.waiters { goOn(waiter) }
            return
        }
        if load.place.isLookup { scrubber.index.noteFailure(of: load.read, at: now) }
        let isRepairing =
            isChecksumWrong && repairRecord(in: load.read.file, at: load.read.offset, at: now)
        guard isRepairing || load.failures + 1 < ReplicaNode.maxLoadFailures else {
            for waiter in load.waiters { tell(waiter, isReady: false) }
            // Nothing is applied any more, and another state is on its way.
            guard !health.isStateUseless else { return }
            if load.place.isLookup {
                // An unreadable page never means that a record is absent, so the entry would wait for ever.
                if let found = scrubber.index.corruption, isNeededToApply(load.place) {
                    discardIndex(found.file, found.reason)
                }
                return
            }
            // Who asks for one attempt is not worth all others: only an entry that is to be applied cannot do without its
            // record, and where enough others serve nothing is lost meanwhile.
            if isNeededToApply(load.place) || mayDiscardState(at: now) {
                return giveUpState(reason)
            }
            scrubber.prioritize(file: load.place.location.run)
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
}
