internal import Raft

/// What is going to happen, ordered by virtual time; ties go by the order of scheduling.
struct EventQueue {
    private struct Key {
        var time: UInt64
        var order: UInt64
        var slot: Int32

        func precedes(_ other: Key) -> Bool {
            time != other.time ? time < other.time : order < other.order
        }
    }

    /// Events are ordered when their span comes: most are scheduled just ahead, and the thousands that the plan has
    /// need not be moved for each of them.
    private static var spanLength: UInt64 { 1 << 26 }
    private static var spanCount: UInt64 { 1 << 16 }

    /// What comes in the current span or before, as a heap.
    private var heap: [Key] = []
    /// What comes later, by span; the last one has all that is behind it, too.
    private var later: [[Key]] = []
    private var current = 0
    private var events: [Event?] = []
    private var free: [Int32] = []
    private var nextOrder: UInt64 = 0

    mutating func schedule(_ event: Event, at time: UInt64) {
        let slot: Int32
        if let reused = free.popLast() {
            slot = reused
            events[Int(slot)] = event
        } else {
            slot = Int32(events.count)
            events.append(event)
        }
        let key = Key(time: time, order: nextOrder, slot: slot)
        nextOrder += 1
        let span = Int(min(time / Self.spanLength, Self.spanCount - 1))
        guard span > current else { return push(key) }
        while later.count <= span { later.append([]) }
        later[span].append(key)
    }

    /// Takes out the next event, and sets the clock to its time.
    mutating func next(advancing now: inout UInt64) -> Event? {
        while heap.isEmpty {
            guard current + 1 < later.count else { return nil }
            current += 1
            for key in later[current] { push(key) }
            later[current] = []
        }
        let first = heap[0]
        let last = heap.removeLast()
        if !heap.isEmpty {
            heap[0] = last
            siftDown()
        }
        guard let event = events[Int(first.slot)].take() else {
            fatalError("invariant broken: event slot \(first.slot) is empty")
        }
        free.append(first.slot)
        invariant(first.time >= now, "an event of \(first.time) comes after \(now)")
        now = first.time
        return event
    }

    private mutating func push(_ key: Key) {
        heap.append(key)
        siftUp(heap.count - 1)
    }

    private mutating func siftUp(_ start: Int) {
        var heap = heap.mutableSpan
        let key = heap[start]
        var at = start
        while at > 0 {
            let parent = (at - 1) / 2
            guard key.precedes(heap[parent]) else { break }
            heap[at] = heap[parent]
            at = parent
        }
        heap[at] = key
    }

    /// Puts the first key, which came from the end, where it belongs.
    ///
    /// Most belong near the end again: the lesser children move up all the way, and the key up from there, which takes
    /// half of the comparisons (Wegener, "Bottom-up heapsort", 1993).
    private mutating func siftDown() {
        let count = heap.count
        var at = 0
        do {
            var heap = heap.mutableSpan
            let key = heap[0]
            while 2 * at + 2 < count {
                let child = heap[2 * at + 2].precedes(heap[2 * at + 1]) ? 2 * at + 2 : 2 * at + 1
                heap[at] = heap[child]
                at = child
            }
            if 2 * at + 1 < count {
                heap[at] = heap[2 * at + 1]
                at = 2 * at + 1
            }
            heap[at] = key
        }
        siftUp(at)
    }
}
