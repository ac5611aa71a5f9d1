/// An attempt as a state has it, to be held against what another state has of it.
package struct AttemptOutline: Sendable {
    let record: AttemptRecord
    package var attempt: AttemptID { record.id }

    /// What it had come to by an entry, which may be older than the state; `nil` if it was not there yet.
    package func sketch(through index: EntryIndex) -> AttemptSketch? {
        let decided = record.verdict.map(\.moment.index).flatMap { $0 <= index ? $0 : nil }
        guard !record.isCompact else {
            // Its details are gone: of before its decision nothing can be said.
            return AttemptSketch(state: decided.map { _ in record.state }, decidedAt: decided)
        }
        guard record.opened.index <= index else { return nil }
        var sketch = AttemptSketch(state: decided == nil ? .open : record.state, decidedAt: decided)
        sketch.lines = record.timeline.filter { $0.index <= index }.map { line in
            // Repeats are counted where they arrive, and come into the log later.
            var line = line
            line.repeats = 0
            line.lastRepeatAt = nil
            return line
        }
        return sketch
    }
}

/// What an attempt had come to by an entry of the log.
package struct AttemptSketch: Sendable {
    /// `nil` if nothing is known of it by then.
    package var state: AttemptState?
    package var decidedAt: EntryIndex?
    /// Its timeline, without repeats; `nil` if its retention time is over.
    package fileprivate(set) var lines: [TimelineEntry]?

    /// All of it in 16 bytes, for states with more attempts than memory has room for.
    package var mark: AttemptMark {
        AttemptMark(
            outcome: state.map { number(of: $0, decidedAt) } ?? 0,
            lines: lines.map { number(of: $0, 0) } ?? 0
        )
    }

    /// Never 0; another one in each process.
    private func number(of value: some Hashable, _ other: some Hashable) -> UInt64 {
        var hasher = Hasher()
        hasher.combine(value)
        hasher.combine(other)
        return UInt64(bitPattern: Int64(hasher.finalize())) | 1
    }

    /// The first entry about which two states that differ do not say the same.
    package static func parting(_ one: AttemptSketch?, _ other: AttemptSketch?) -> EntryIndex {
        let both = [one, other].compactMap { $0 }
        let decided = both.compactMap(\.decidedAt).min() ?? EntryIndex(0)
        guard both.allSatisfy({ $0.lines != nil }) else { return decided }
        let (lines, others) = (one?.lines ?? [], other?.lines ?? [])
        let same = zip(lines, others).prefix { $0 == $1 }.count
        return [lines, others].compactMap { $0.dropFirst(same).first?.index }.min() ?? decided
    }
}

/// What an attempt had come to, as numbers that can be compared.
package struct AttemptMark: Hashable, Sendable {
    /// 0 if nothing is known.
    let outcome: UInt64
    let lines: UInt64

    package var isKnown: Bool { outcome != 0 }

    /// Whether nothing that both know speaks against their being the same.
    package func agrees(with other: AttemptMark) -> Bool {
        guard isKnown, other.isKnown else { return true }
        return outcome == other.outcome && (lines == 0 || other.lines == 0 || lines == other.lines)
    }
}
