package import Raft

/// Where the entries of the log lie on disk, to within some tens of kilobytes.
///
/// Sparse: a span of neighbouring entries shares one element. A long log still has millions of them, so they are kept
/// by segment: one comes or goes without the others being moved, and what is looked for with each batch, a hole, is
/// looked for among segments.
package struct EntryPositions: Sendable {
    /// Bytes after which a new span is begun.
    package static let spacing = 32 * 1024
    /// Spacing in segments that were made again, in which nothing is ever cut.
    static let sealedSpacing = 128 * 1024
    /// The segment of entries that are not on this disk.
    package static let nowhere: UInt64 = 0

    /// Entries from `first` up to the next span's; all begin at `offset` or later in the segment
    /// and end at `end` or before.
    package struct Span: Hashable, Sendable {
        package var first: LogIndex
        package var segment: UInt64
        package var offset: Int
        package var end: Int

        package init(first: LogIndex, segment: UInt64, offset: Int, end: Int) {
            self.first = first
            self.segment = segment
            self.offset = offset
            self.end = end
        }
    }

    /// The entries of one segment, or a run of entries that are not on this disk though older ones are, or should be.
    struct Stretch: Sendable {
        /// Its first entry and its segment, to be found without a look at the spans.
        let first: LogIndex
        let segment: UInt64
        /// Never empty; one in a hole.
        var spans: [Span]

        init(_ spans: [Span]) {
            invariant(!spans.isEmpty, "a stretch of no entries")
            first = spans[0].first
            segment = spans[0].segment
            self.spans = spans
        }

        static func hole(from first: LogIndex) -> Stretch {
            Stretch([Span(first: first, segment: nowhere, offset: 0, end: 0)])
        }

        var isHole: Bool { segment == nowhere }
    }

    /// In the order of their entries, which is that of the segments.
    private(set) var stretches: [Stretch] = []
    /// How many of them are holes: seldom any.
    private var holeCount = 0
    /// Set when the newest span lost entries: what follows in the file starts a new one.
    private var isCut = false

    package init() {}

    private mutating func replace(_ range: Range<Int>, with new: [Stretch]) {
        holeCount += new.count(where: \.isHole) - stretches[range].count(where: \.isHole)
        stretches.replaceSubrange(range, with: new)
    }

    // MARK: At the end

    /// Notes entries that directly follow the newest ones.
    package mutating func append(_ span: Span, spacing: Int = spacing) {
        let newest = stretches.count - 1
        guard newest >= 0, stretches[newest].segment == span.segment else {
            isCut = false
            return replace(stretches.count..<stretches.count, with: [Stretch([span])])
        }
        let last = stretches[newest].spans.count - 1
        if !isCut, span.offset - stretches[newest].spans[last].offset < spacing {
            stretches[newest].spans[last].end = span.end
        } else {
            stretches[newest].spans.append(span)
            isCut = false
        }
    }

    /// Keeps the entries through `kept`; those after it, through `last`, are not on this disk.
    package mutating func leaveHole(after kept: LogIndex, through last: LogIndex) {
        truncate(after: kept)
        guard kept < last else { return }
        replace(stretches.count..<stretches.count, with: [.hole(from: kept.next)])
    }

    /// Adds what comes after all of these.
    mutating func append(contentsOf other: EntryPositions) {
        replace(stretches.count..<stretches.count, with: other.stretches)
        isCut = other.isCut
    }

    /// Adds the spans of a segment as they are: where one ends, entries may have been dropped.
    mutating func append(contentsOf segment: [Span]) {
        guard !segment.isEmpty else { return }
        replace(stretches.count..<stretches.count, with: [Stretch(segment)])
        isCut = true
    }

    package mutating func truncate(after index: LogIndex) {
        let kept = stretches.lastIndex { $0.first <= index } ?? -1
        replace(kept + 1..<stretches.count, with: [])
        while kept >= 0, let span = stretches[kept].spans.last, span.first > index {
            stretches[kept].spans.removeLast()
        }
        isCut = true
    }

    // MARK: Holes

    /// Runs of entries that are not on this disk though older ones are, or should be.
    package func holes(through last: LogIndex) -> [ClosedRange<LogIndex>] {
        // This is asked with each batch.
        guard holeCount > 0 else { return [] }
        return stretches.indices.compactMap { at in
            let end = end(of: at, last)
            guard stretches[at].isHole, stretches[at].first < end else { return nil }
            return stretches[at].first...end.previous
        }
    }

    /// The entry behind those of a stretch, of a log that ends with `last`.
    private func end(of at: Int, _ last: LogIndex) -> LogIndex {
        at + 1 < stretches.count ? stretches[at + 1].first : last.next
    }

    /// The entries of a segment are not to be had from it.
    package mutating func lose(segment: UInt64) {
        guard let at = stretches.firstIndex(where: { $0.segment == segment }) else { return }
        // Two holes side by side are one.
        let isBeforeHole = at + 1 < stretches.count && stretches[at + 1].isHole
        let isBehindHole = at > 0 && stretches[at - 1].isHole
        replace(
            at..<at + (isBeforeHole ? 2 : 1),
            with: isBehindHole ? [] : [.hole(from: stretches[at].first)]
        )
    }

    /// Entries of a hole are there now.
    ///
    /// - Parameters:
    ///   - found: contiguous, of one segment, and all in one hole.
    ///   - last: the last of them.
    ///   - end: the last entry of the log, which may be in the hole.
    package mutating func fill(_ found: [Span], through last: LogIndex, of end: LogIndex) {
        guard let from = found.first?.first, let at = stretch(of: from), stretches[at].isHole
        else { return }
        var filled = [Stretch(found)]
        // What is still missing before them was found to be so since they came.
        if stretches[at].first < from { filled.insert(stretches[at], at: 0) }
        if last.next < self.end(of: at, end) { filled.append(.hole(from: last.next)) }
        replace(at..<at + 1, with: filled)
    }

    /// Forgets that the first entries of the first hole ever were, and all before them.
    ///
    /// - Parameters:
    ///   - index: the first entry that somebody has.
    ///   - last: where the log ends, which may be with the hole.
    package mutating func giveUpHole(before index: LogIndex, through last: LogIndex) {
        guard let at = stretches.firstIndex(where: \.isHole) else { return }
        let left = max(stretches[at].first, index)
        replace(0..<at + 1, with: left < end(of: at, last) ? [.hole(from: left)] : [])
    }

    /// Forgets entries whose segments were removed, and what was missing between them.
    ///
    /// What is missing behind them stays: it may be had from others.
    package mutating func removeFirst(through segment: UInt64) {
        let last = stretches.lastIndex { !$0.isHole && $0.segment <= segment }
        if let last { replace(0..<last + 1, with: []) }
    }

    /// Whether the entries just before those of a segment, or of the next one that has any, are not on this disk.
    func isHole(before segment: UInt64) -> Bool {
        let at = stretches.firstIndex { $0.segment >= segment } ?? stretches.count
        return at > 0 && stretches[at - 1].isHole
    }

    // MARK: Looking up

    /// The spans of one segment.
    package func spans(in segment: UInt64) -> [Span] {
        stretches.last { $0.segment == segment }?.spans ?? []
    }

    /// The position in `stretches` of the one that holds an entry; nil if the log begins behind it.
    func stretch(of index: LogIndex) -> Int? { stretches.last(upTo: index, \.first) }

    /// The span that holds an entry, with those behind it in its segment that begin within so many bytes.
    package func span(of index: LogIndex, reaching bytes: Int = 0) -> Span? {
        guard let at = stretch(of: index) else { return nil }
        let spans = stretches[at].spans
        guard let place = spans.last(upTo: index, \.first) else { return nil }
        var span = spans[place]
        for next in spans[(place + 1)...] {
            guard next.offset - span.offset < bytes else { break }
            span.end = next.end
        }
        return span
    }

    /// The first entry from this one on that is on this disk.
    package func entry(from index: LogIndex) -> LogIndex? {
        let at = stretch(of: index)
        if let at, !stretches[at].isHole { return index }
        return stretches[((at ?? -1) + 1)...].first { !$0.isHole }?.first
    }

    /// Whether the entry found at a place is the log's, and not one that was truncated away.
    ///
    /// Entries written after a truncation start a new span, which takes over its indexes from
    /// older spans; so a dropped entry lies before its span's start or in another segment.
    func isCurrent(_ index: LogIndex, segment: UInt64, offset: Int) -> Bool {
        guard let span = span(of: index) else { return false }
        return span.segment == segment && span.offset <= offset
    }
}

extension Array {
    /// The position of the last element that begins with an entry or before it, of a list in that order.
    fileprivate func last(upTo index: LogIndex, _ first: (Element) -> LogIndex) -> Int? {
        var low = 0
        var high = count
        while low < high {
            let middle = (low + high) / 2
            if first(self[middle]) <= index { low = middle + 1 } else { high = middle }
        }
        return low == 0 ? nil : low - 1
    }
}
