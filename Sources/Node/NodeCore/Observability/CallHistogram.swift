/// Counts of durations in buckets that suit phone calls, which outlast the range of `Histogram`.
struct CallHistogram {
    /// Inclusive upper bounds in nanoseconds; one more bucket has no bound.
    private static let bounds: [UInt64] = [2, 5, 10, 15, 20, 30, 45, 60, 90, 120, 300, 600, 1800]
        .map { $0 * 1_000_000_000 }

    private var counts = [UInt64](repeating: 0, count: bounds.count + 1)
    private var sum: UInt64 = 0

    mutating func observe(milliseconds: UInt64) {
        let nanoseconds = milliseconds &* 1_000_000
        counts[Self.bounds.firstIndex { nanoseconds <= $0 } ?? Self.bounds.count] += 1
        sum &+= nanoseconds
    }

    func write(_ labels: PrometheusText.Labels, to text: inout PrometheusText) {
        text.sample(labels, buckets: Array(zip(Self.bounds + [nil], counts)), sum: sum)
    }
}
