package import Verification

/// Repeats answered from this node's own state, counted until they are reported to the log.
///
/// A report is proposed under a number until it is seen applied, then the next one is made, so
/// that a report proposed twice counts once (`RepeatBatch`). A crash loses the counts not reported
/// yet: they are observations, not outcomes.
///
/// No node can apply a report, or any later entry, before it has all of the report's attempts in memory. So the repeats
/// of attempts that may be evicted are deferred, and each report takes only a few of them.
package struct RepeatLedger {
    /// Items in one report, at most, so that an entry stays of moderate size.
    package static let maxItemsPerReport = 1000

    private var fresh = RepeatQueue()
    private var deferred = RepeatQueue()
    private let maxItems: Int
    /// Repeats that found the ledger full, so that they appear in no count.
    package private(set) var dropped: UInt64 = 0

    package init(maxItems: Int) { self.maxItems = maxItems }

    package var isEmpty: Bool { count == 0 }
    package var count: Int { fresh.count + deferred.count }

    package mutating func note(_ callback: Callback, as key: CallbackKey? = nil) {
        note(callback, as: key, count: 1, lastAt: callback.origin.receivedAt)
    }

    /// Notes several receipts, the last of them at a time.
    package mutating func note(
        _ callback: Callback,
        as key: CallbackKey? = nil,
        count receipts: UInt32,
        lastAt at: WallTime
    ) {
        let item = RepeatBatch.Item(
            attempt: callback.attempt,
            key: key ?? callback.key,
            count: receipts,
            lastAt: at
        )
        guard !deferred.merge(item), !fresh.merge(item) else { return }
        if count < maxItems { fresh.append(item) } else { dropped += UInt64(receipts) }
    }

    mutating func drop(_ attempts: Set<AttemptID>) {
        fresh.drop(attempts)
        deferred.drop(attempts)
    }

    /// Takes out what the next report says, in the order in which it was first noted here.
    ///
    /// It takes `maxEvicted` deferred items. Unless that is zero, it takes more once they fill half of the ledger,
    /// because a slow report is better than lost counts.
    package mutating func takeReport(
        maxEvicted: Int = maxItemsPerReport,
        mayBeEvicted: (AttemptID) -> Bool = { _ in false }
    ) -> [RepeatBatch.Item] {
        let allowed = maxEvicted == 0 ? 0 : max(maxEvicted, deferred.count - maxItems / 2)
        // Neither queue starves the other.
        let reserved = min(allowed, deferred.count, Self.maxItemsPerReport / 2)
        var report: [RepeatBatch.Item] = []
        for item in fresh.takeFirst(Self.maxItemsPerReport - reserved) {
            if mayBeEvicted(item.attempt) { deferred.append(item) } else { report.append(item) }
        }
        return report + deferred.takeFirst(min(allowed, Self.maxItemsPerReport - report.count))
    }
}

/// Counts of repeats, oldest first, with one item for each callback.
private struct RepeatQueue {
    private struct Key: Hashable {
        let attempt: AttemptID
        let key: CallbackKey

        init(_ item: RepeatBatch.Item) { (attempt, key) = (item.attempt, item.key) }
    }

    private var items: [RepeatBatch.Item] = []
    /// Where a key stands in `items`, counted from the first item ever.
    private var places: [Key: Int] = [:]
    private var takenCount = 0

    var count: Int { items.count }

    /// Adds to the item of the same callback; returns false if there is none.
    mutating func merge(_ item: RepeatBatch.Item) -> Bool {
        guard let place = places[Key(item)] else { return false }
        let index = place - takenCount
        let sum = items[index].count.addingReportingOverflow(item.count)
        items[index].count = sum.overflow ? .max : sum.partialValue
        items[index].lastAt = item.lastAt
        return true
    }

    mutating func append(_ item: RepeatBatch.Item) {
        places[Key(item)] = takenCount + items.count
        items.append(item)
    }

    mutating func drop(_ attempts: Set<AttemptID>) {
        items.removeAll { attempts.contains($0.attempt) }
        guard items.count < places.count else { return }
        places.removeAll(keepingCapacity: true)
        for (index, item) in items.enumerated() { places[Key(item)] = takenCount + index }
    }

    mutating func takeFirst(_ limit: Int) -> [RepeatBatch.Item] {
        let taken = Array(items.prefix(limit))
        if taken.count == items.count {
            places = Dictionary(minimumCapacity: taken.count)
        } else {
            for item in taken { places[Key(item)] = nil }
        }
        items.removeFirst(taken.count)
        takenCount += taken.count
        return taken
    }
}
