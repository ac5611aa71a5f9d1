import Verification

/// The leader's pending dials that wait for a carrier, in one queue per carrier.
///
/// A turn of the dispatcher looks only at what has changed, so its cost does not grow with a hanging carrier's queue.
struct DialBacklog {
    struct Key: Hashable {
        let attempt: AttemptID
        let dial: UInt8

        init(_ pending: PendingDial) { (attempt, dial) = (pending.attempt, pending.dial.number) }
    }

    private var queues: [ArraySlice<Key>]
    private var routes: [Key: [Int]] = [:]
    private var seenChanges: UInt64?

    init(carriers: Int) { queues = Array(repeating: [], count: carriers) }

    /// Returns the pending dials that may have changed since the last call, and are in no queue.
    mutating func changes(in machine: borrowing StateMachine) -> [PendingDial] {
        let changed = seenChanges.flatMap(machine.dialChanges.attempts)
        seenChanges = machine.dialChanges.count
        guard let changed else { return machine.pendingDials.filter { routes[Key($0)] == nil } }
        return changed.compactMap { machine.pendingDial(of: $0) }.filter { routes[Key($0)] == nil }
    }

    /// `route` lists the carriers that may take the dial; it waits for the first.
    ///
    /// - Returns: false if it is waiting already.
    mutating func append(_ key: Key, route: [Int]) -> Bool {
        guard routes[key] == nil else { return false }
        routes[key] = route
        queues[route[0]].append(key)
        return true
    }

    mutating func popFirst(of carrier: Int) -> (key: Key, route: [Int])? {
        guard let key = queues[carrier].popFirst() else { return nil }
        return (key, routes.removeValue(forKey: key) ?? [])
    }
}
