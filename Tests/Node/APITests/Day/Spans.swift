/// The times of a day in which some condition has held.
struct Spans {
    private var spans: [ClosedRange<Double>] = []

    mutating func follow(_ holds: Bool, at now: Double) {
        let isOpen = spans.last?.upperBound == .infinity
        if holds, !isOpen { spans.append(now ... .infinity) }
        if !holds, isOpen { spans.append(spans.removeLast().lowerBound...now) }
    }

    func overlap(_ other: ClosedRange<Double>) -> Bool { spans.contains { $0.overlaps(other) } }

    /// The start of the first gap of that length, from `time` on.
    func firstGap(of seconds: Double, from time: Double) -> Double {
        spans.reduce(time) { $1.overlaps($0...$0 + seconds) ? $1.upperBound : $0 }
    }
}
