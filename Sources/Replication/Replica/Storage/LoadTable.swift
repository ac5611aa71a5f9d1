import Journal
import Raft
import Store
import Verification

/// Records under way from the disk, and who waits for them.
struct LoadTable {
    struct Waiter {
        var context: UInt64
        var key: RecordKey
        var deadline: Instant
    }

    struct Load {
        var place: RecordPlace
        var read: DiskRead
        var lookup: IndexLookup?
        var waiters: [Waiter]
        /// Times that it failed.
        var failures = 0
        /// Set after a failure: asked for again then.
        var retryAt: Instant?
    }

    private(set) var loads: [UInt64: Load] = [:]
    private var numbers: [RecordPlace: UInt64] = [:]
    private(set) var waiting = 0
    /// What the next entry has waited for; it needs all of that in memory at once.
    private var heldForEntry: Set<UInt64> = []
    var count: Int { loads.count }
    var isEmpty: Bool { loads.isEmpty }

    func isUnderWay(_ place: RecordPlace) -> Bool { numbers[place] != nil }

    mutating func begin(_ load: Load) {
        loads[load.read.number] = load
        numbers[load.place] = load.read.number
        waiting += load.waiters.count
    }

    mutating func wait(_ waiter: Waiter, for place: RecordPlace) {
        guard let number = numbers[place] else { return }
        loads[number]?.waiters.append(waiter)
        waiting += 1
    }

    mutating func finish(_ number: UInt64) -> Load? {
        guard let load = loads.removeValue(forKey: number) else { return nil }
        numbers[load.place] = nil
        waiting -= load.waiters.count
        return load
    }

    mutating func holdForEntry(_ places: [RecordPlace], in machine: inout StateMachine) {
        for place in places where heldForEntry.insert(place.hash).inserted {
            machine.hold(hash: place.hash)
        }
    }

    mutating func entryApplied(in machine: inout StateMachine) {
        guard !heldForEntry.isEmpty else { return }
        for hash in heldForEntry { machine.release(hash: hash) }
        heldForEntry = []
    }

    /// Nobody waits longer than until `end`.
    mutating func endHolds(by end: Instant) {
        loads = loads.mapValues { load in
            var load = load
            for i in load.waiters.indices {
                load.waiters[i].deadline = min(load.waiters[i].deadline, end)
            }
            return load
        }
    }

    /// Takes out those who waited too long.
    mutating func expire(at now: Instant) -> [Waiter] {
        guard waiting > 0 else { return [] }
        var expired: [Waiter] = []
        for number in loads.keys.sorted() {
            loads[number]?.waiters.removeAll { waiter in
                guard waiter.deadline <= now else { return false }
                expired.append(waiter)
                return true
            }
        }
        waiting -= expired.count
        return expired
    }

    /// Takes out the loads that failed and are to be tried again by now, oldest first.
    mutating func takeRetries(at now: Instant) -> [Load] {
        guard !loads.isEmpty else { return [] }
        let due = loads.filter { $0.value.retryAt.map { $0 <= now } ?? false }.map(\.key).sorted()
        return due.compactMap { finish($0) }
    }
}
