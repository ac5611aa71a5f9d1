/// Shares a bounded part of each loop iteration among searches, feed pages, timelines and evidence.
///
/// One of them can take milliseconds, so hundreds at once would delay live calls and heartbeats.
package struct BulkReadQueue<Step> {
    /// Nanoseconds per iteration; the step that exceeds it still runs to its end.
    package static var budget: UInt64 { 1_000_000 }
    /// A few seconds of the largest pages.
    package static var capacity: Int { 1024 }

    private var steps: ArraySlice<Step> = []
    private var spent: UInt64 = 0
    private var hasDequeued = false

    package init() {}

    package var count: Int { steps.count }
    package var isEmpty: Bool { steps.isEmpty }
    /// New requests are then refused; those that have begun may still continue.
    package var isFull: Bool { steps.count >= Self.capacity }

    /// Whether a step may run without queueing; an urgent one may overtake the others, but not exceed the budget.
    package func admitsAtOnce(isUrgent: Bool) -> Bool {
        spent < Self.budget && (isUrgent || steps.isEmpty)
    }

    package mutating func append(_ step: Step) { steps.append(step) }
    package mutating func charge(nanoseconds: UInt64) { spent += nanoseconds }

    /// The oldest step, while the budget lasts; every iteration gets at least one.
    package mutating func next() -> Step? {
        guard spent < Self.budget || !hasDequeued else { return nil }
        hasDequeued = true
        return steps.popFirst()
    }

    package mutating func endIteration() { (spent, hasDequeued) = (0, false) }

    package mutating func take(where isOver: (Step) -> Bool) -> [Step] {
        let taken = steps.filter(isOver)
        // A new array also frees the steps that the slice has moved past.
        steps = steps.filter { !isOver($0) }[...]
        return taken
    }
}
