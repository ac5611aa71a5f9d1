package import Journal
import Raft
package import Verification

/// The attempts of which two states do not say the same, as of the newest entry that both include.
///
/// Both are of one log. What is held in memory is a mark of each attempt, and all of what differs.
package struct StateComparison: Sendable {
    package struct Difference: Sendable {
        package var attempt: AttemptID
        /// What each has of it; `nil` if it has not got it.
        package var one: AttemptSketch?
        package var other: AttemptSketch?
        /// The first entry about which they do not say the same.
        package var from: EntryIndex
    }

    /// Both include this entry.
    package let through: EntryIndex
    /// Attempts that both have.
    package let attempts: Int
    /// Attempts that differ.
    package let count: Int
    /// Those of them that differ first, in that order, up to `maxListed`.
    package let differences: [Difference]

    /// Where nearly all differ the first ones say why.
    package static let maxListed = 1000

    /// - Throws: `JournalError` if either directory has no state, or a damaged one.
    package init(_ one: inout some Disk, _ other: inout some Disk) throws(JournalError) {
        let ends = [
            try StateInspection.forEachAttempt(on: &one) { _ in },
            try StateInspection.forEachAttempt(on: &other) { _ in },
        ]
        let through = EntryIndex(ends.map(\.index.number).min() ?? 0)
        let table = Table(through: through)
        _ = try StateInspection.forEachAttempt(on: &one, table.note)
        _ = try StateInspection.forEachAttempt(on: &other, table.compare)
        // Of those that only the first has, and whose details may be gone, nothing can be said.
        table.marks = table.marks.filter(\.value.isKnown)
        _ = try StateInspection.forEachAttempt(on: &one, table.complete)
        self.through = through
        attempts = table.attempts
        count = table.differing + table.marks.count
        differences = table.differences
    }

    /// What the passes leave for each other.
    private final class Table {
        let through: EntryIndex
        /// Of the attempts of the first state that were not met in the other one.
        var marks: [AttemptID: AttemptMark] = [:]
        var attempts = 0
        var differing = 0
        private var found: [AttemptID: Difference] = [:]

        init(through: EntryIndex) { self.through = through }

        func note(_ outline: AttemptOutline) {
            marks[outline.attempt] = outline.sketch(through: through)?.mark
        }

        func compare(_ outline: AttemptOutline) {
            guard let sketch = outline.sketch(through: through) else { return }
            if let known = marks.removeValue(forKey: outline.attempt) {
                attempts += 1
                if known.agrees(with: sketch.mark) { return }
            } else if !sketch.mark.isKnown {
                return
            }
            differing += 1
            add(Difference(attempt: outline.attempt, other: sketch, from: through))
        }

        /// Adds what the first state has of those that differ.
        func complete(_ outline: AttemptOutline) {
            var difference = found[outline.attempt]
            if difference == nil, marks[outline.attempt] != nil {
                difference = Difference(attempt: outline.attempt, from: through)
            }
            guard var difference else { return }
            difference.one = outline.sketch(through: through)
            add(difference)
        }

        private func add(_ difference: Difference) {
            var difference = difference
            difference.from = AttemptSketch.parting(difference.one, difference.other)
            found[difference.attempt] = difference
        }

        var differences: [Difference] {
            let all = found.values.sorted {
                ($0.from, $0.attempt.text) < ($1.from, $1.attempt.text)
            }
            return Array(all.prefix(StateComparison.maxListed))
        }
    }
}
