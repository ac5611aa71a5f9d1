import Journal
package import Raft
import Store
package import Verification

/// Connects `RecordLoader` to requests and to the disk.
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
        guard loader.waiterCount < configuration.maxPendingRequests else { return .refused }
        let waiter = RecordLoader.Waiter(
            context: context,
            key: key,
            deadline: holdEnd(of: maxHold, since: now)
        )
        machine.hold(key)
        load(key, for: waiter)
        return .loading
    }

    /// Lets a long read give way to other work; it continues as after a load.
    package mutating func resumeInNextTurn(_ context: UInt64) {
        output.loaded.append(LoadCompletion(context: context, isReady: true))
    }

    /// Without a waiter, the record may be evicted again after the next iteration.
    mutating func load(_ key: RecordKey, for waiter: RecordLoader.Waiter? = nil) {
        loader.load(key, for: waiter, &store, machine) {
            diskReads.issue($0, for: .load, into: &output)
        }
    }

    mutating func prefetch() {
        guard machine.mayNeedLoads, !health.isStateUseless else { return }
        loader.prefetch(raft, &store, machine) { diskReads.issue($0, for: .load, into: &output) }
    }

    mutating func loadCompleted(
        _ result: Result<[UInt8], DiskError>,
        of read: DiskRead,
        at now: Instant
    ) {
        do {
            let waiters = try loader.take(result, of: read, &store, &machine) {
                diskReads.issue($0, for: .load, into: &output)
            }
            resume(waiters)
        } catch { loadFailed(error, at: now) }
    }

    mutating func retryLoads(at now: Instant) {
        for load in loader.tick(at: now, into: &output) {
            if machine.wants(load.place) {
                loader.start(load.place, after: load, &store) {
                    diskReads.issue($0, for: .load, into: &output)
                }
            } else {
                resume(load.waiters)
            }
        }
    }

    private mutating func resume(_ waiters: [RecordLoader.Waiter]) {
        for waiter in waiters {
            if machine.isUnloaded(waiter.key) {
                load(waiter.key, for: waiter)
            } else {
                // The state may have turned out to be wrong during the load.
                loader.wake(waiter, isReady: isServing, into: &output)
            }
        }
    }
}
