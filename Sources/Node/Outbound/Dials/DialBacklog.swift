import Raft
import Verification

/// The leader's dials that wait for a claim; at each carrier, flows take turns, and each flow's oldest dial goes first.
///
/// Only a dial that comes back costs time that grows with the number of dials.
struct DialBacklog {
    struct Key: Hashable {
        let attempt: AttemptID
        let dial: UInt8

        init(_ attempt: AttemptID, dial: UInt8) {
            self.attempt = attempt
            self.dial = dial
        }

        init(_ pending: PendingDial) { (attempt, dial) = (pending.attempt, pending.dial.number) }
    }

    struct Entry {
        let key: Key
        /// The carriers that may take it; it waits for the first.
        let route: [Int]
        let queuedAt: Instant
        fileprivate let askedAt: EntryIndex
        fileprivate let startBy: LogTime
    }

    private struct Queue {
        let flow: String
        let route: [Int]
        /// Repeated retries go last in their flow, so that numbers which the carrier keeps refusing hold up no others.
        let isRetry: Bool
        var entries: ArraySlice<Entry>
    }

    /// By carrier, in the order of their next turns; none is empty.
    private var queues: [[Queue]]
    private var keys: Set<Key> = []

    init(carriers: Int) { queues = Array(repeating: [], count: carriers) }

    func contains(_ key: Key) -> Bool { keys.contains(key) }
    func isEmpty(at carrier: Int) -> Bool { queues[carrier].isEmpty }

    mutating func append(_ dial: PendingDial, route: [Int], isRetry: Bool, at now: Instant) {
        let entry = Entry(
            key: Key(dial),
            route: route,
            queuedAt: now,
            askedAt: dial.askedAt,
            startBy: dial.startBy
        )
        let carrier = route[0]
        keys.insert(entry.key)
        let place = queues[carrier].firstIndex {
            $0.flow == dial.flow && $0.route == route && $0.isRetry == isRetry
        }
        guard let place else {
            return queues[carrier].append(
                Queue(flow: dial.flow, route: route, isRetry: isRetry, entries: [entry])
            )
        }
        let older = queues[carrier][place].entries.lastIndex { $0.askedAt <= entry.askedAt }
        let index = older.map { $0 + 1 } ?? queues[carrier][place].entries.startIndex
        queues[carrier][place].entries.insert(entry, at: index)
    }

    /// Removes the dial whose turn it is, among those whose route `isOpen`.
    mutating func popNext(at carrier: Int, isOpen: ([Int]) -> Bool) -> Entry? {
        func hasFirstTry(_ flow: String) -> Bool {
            queues[carrier].contains { $0.flow == flow && !$0.isRetry && isOpen($0.route) }
        }
        let place = queues[carrier].firstIndex {
            isOpen($0.route) && !($0.isRetry && hasFirstTry($0.flow))
        }
        guard let place else { return nil }
        var queue = queues[carrier].remove(at: place)
        let entry = queue.entries.removeFirst()
        keys.remove(entry.key)
        if !queue.entries.isEmpty { queues[carrier].append(queue) }
        return entry
    }

    /// Removes the dials at the front of each queue that have waited too long.
    mutating func popOverdue(at time: LogTime) -> [Key] {
        var overdue: [Key] = []
        for carrier in queues.indices {
            for place in queues[carrier].indices {
                while let first = queues[carrier][place].entries.first, first.startBy <= time {
                    overdue.append(queues[carrier][place].entries.removeFirst().key)
                }
            }
            queues[carrier].removeAll { $0.entries.isEmpty }
        }
        keys.subtract(overdue)
        return overdue
    }
}
