import Journal
import Raft
import Testing

@Suite("where entries lie")
struct PositionsTests {
    /// The naive twin: each entry by itself.
    private struct Twin {
        struct Place: Hashable {
            var segment: UInt64
            var offset: Int
        }
        /// By index, from the oldest entry that is known on; one in `nowhere` is missing.
        var places: [Place?] = []
        /// The index of the first of them.
        var start: UInt64 = 1

        var last: UInt64 { start + UInt64(places.count) - 1 }
        var missing: [UInt64] { (start..<last + 1).filter { self[$0] == nil } }
        subscript(index: UInt64) -> Place? { places[Int(index - start)] }

        /// Segments that have entries, oldest first.
        var segments: [UInt64] {
            places.compactMap { $0?.segment }.reduce(into: []) {
                if $0.last != $1 { $0.append($1) }
            }
        }
        mutating func forget(before index: UInt64) {
            places.removeFirst(Int(index - start))
            start = index
        }
    }

    /// Positions and their twin, to which the same is done.
    private struct Pair {
        var positions = EntryPositions()
        var twin = Twin()
        var newest: UInt64 = 1
        var offset = 512
        static let size = 20 * 1024

        private mutating func span(_ index: UInt64, in segment: UInt64) -> EntryPositions.Span {
            offset += Self.size
            let at = offset - Self.size
            return .init(first: LogIndex(index), segment: segment, offset: at, end: offset)
        }

        mutating func append() {
            let span = span(twin.last + 1, in: newest)
            positions.append(span)
            twin.places.append(.init(segment: newest, offset: span.offset))
        }

        mutating func truncate(_ count: Int) {
            twin.places.removeLast(min(count, twin.places.count))
            positions.truncate(after: LogIndex(twin.last))
        }

        /// The log begins anew.
        mutating func restart(_ draws: inout Draws) {
            truncate(draws.below(3))
            let last = twin.last + UInt64(draws.below(6))
            positions.leaveHole(after: LogIndex(twin.last), through: LogIndex(last))
            while twin.last < last { twin.places.append(nil) }
            newest += 1000
        }

        mutating func lose(_ draws: inout Draws) {
            let sealed = twin.segments.filter { $0 < newest }
            guard !sealed.isEmpty else { return }
            let lost = sealed[draws.below(sealed.count)]
            positions.lose(segment: lost)
            for at in twin.places.indices where twin.places[at]?.segment == lost {
                twin.places[at] = nil
            }
        }

        /// Some of what is missing comes, into a segment that goes between.
        mutating func fill(_ draws: inout Draws) {
            let holes = positions.holes(through: LogIndex(twin.last))
            guard !holes.isEmpty else { return }
            let hole = holes[draws.below(holes.count)]
            let from = hole.lowerBound.number
            let through = from + UInt64(draws.below(Int(hole.upperBound.number - from) + 1))
            let before = (twin.start..<from).compactMap { twin[$0]?.segment }.last ?? 0
            let segment = before + 1
            // There is no number left.
            guard !twin.segments.contains(segment), segment < newest else { return }
            var spans: [EntryPositions.Span] = []
            for index in from...through {
                let span = span(index, in: segment)
                spans.append(span)
                twin.places[Int(index - twin.start)] = .init(segment: segment, offset: span.offset)
            }
            positions.fill(spans, through: LogIndex(through), of: LogIndex(twin.last))
        }

        /// Segments go for their age.
        mutating func age(_ draws: inout Draws) {
            let sealed = twin.segments.filter { $0 < newest }
            guard !sealed.isEmpty else { return }
            let removed = sealed[draws.below(min(2, sealed.count))]
            positions.removeFirst(through: removed)
            let last = (twin.start...twin.last).last {
                twin[$0].map { $0.segment <= removed } ?? false
            }
            if let last { twin.forget(before: last + 1) }
        }

        mutating func giveUp(_ draws: inout Draws) {
            guard let hole = positions.holes(through: LogIndex(twin.last)).first else { return }
            let index = hole.lowerBound.number + UInt64(draws.below(8))
            positions.giveUpHole(before: LogIndex(index), through: LogIndex(twin.last))
            twin.forget(before: min(index, hole.upperBound.number + 1))
        }

        func check(_ words: String) {
            let holes = positions.holes(through: LogIndex(twin.last))
            let missing = holes.flatMap { $0.lowerBound.number...$0.upperBound.number }
            #expect(missing == twin.missing, "\(words)")
            #expect(positions.span(of: LogIndex(twin.start - 1)) == nil, "\(words)")
            var next: UInt64?
            for index in (twin.start..<twin.last + 1).reversed() {
                let place = twin[index]
                if place != nil { next = index }
                let span = positions.span(of: LogIndex(index))
                #expect(span?.segment == place?.segment ?? EntryPositions.nowhere, "\(words)")
                #expect(
                    positions.entry(from: LogIndex(index)) == next.map(LogIndex.init),
                    "\(words)"
                )
                guard let place, let span else { continue }
                #expect(span.offset <= place.offset, "\(words)")
                #expect(place.offset + Self.size <= span.end, "\(words)")
                #expect(positions.spans(in: place.segment).contains(span), "\(words)")
            }
            #expect(positions.entry(from: .zero) == next.map(LogIndex.init), "\(words)")
        }
    }

    @Test("is known of each entry, whatever was cut, lost, fetched, given up or removed")
    func twins() {
        for seed in UInt64(1)...60 {
            var draws = Draws(state: seed)
            var pair = Pair()
            for step in 0..<150 {
                switch draws.below(20) {
                case 0..<10: for _ in 0...draws.below(4) { pair.append() }
                case 10, 11: pair.newest += 1000
                case 12: pair.truncate(draws.below(4))
                case 13: pair.restart(&draws)
                case 14, 15: pair.lose(&draws)
                case 16, 17: pair.fill(&draws)
                case 18: pair.age(&draws)
                default: pair.giveUp(&draws)
                }
                pair.check("seed \(seed), step \(step)")
            }
        }
    }

    @Test("a read takes in what follows in the same segment, as far as it should")
    func reach() {
        var positions = EntryPositions()
        for index in 1...8 {
            let offset = 512 + index * EntryPositions.spacing
            positions.append(
                .init(
                    first: LogIndex(UInt64(index)),
                    segment: index < 6 ? 1 : 2,
                    offset: offset,
                    end: offset + 100
                )
            )
        }
        func end(_ index: UInt64, _ spans: Int) -> Int? {
            positions.span(of: LogIndex(index), reaching: spans * EntryPositions.spacing)
                .map { ($0.end - 612) / EntryPositions.spacing }
        }
        #expect(end(2, 0) == 2 && end(2, 1) == 2 && end(2, 2) == 3)
        #expect(end(2, 9) == 5, "what lies in another segment takes another read")
        #expect(end(7, 9) == 8)
    }
}
