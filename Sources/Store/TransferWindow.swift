/// How many chunks of a snapshot or backup may be requested at once.
///
/// As in TCP Vegas, it grows until the chunks begin to queue. Heartbeats and commits wait in that same queue.
package struct TransferWindow: Sendable {
    /// A chunk has queued if it takes so many times as long as the fastest.
    private static let queueingFactor = 1.3
    /// Covers the jitter of a short link, in nanoseconds.
    private static let slack = 2e6
    /// For each chunk, so the window grows by half or halves in a round trip.
    private static let step = 0.5

    private let range: ClosedRange<Int>
    private var size: Double
    private var fastest = Double.infinity

    package init(_ range: ClosedRange<Int>) {
        self.range = range
        size = Double(range.lowerBound)
    }

    package var chunks: Int { Int(size) }

    package mutating func arrived(afterNanoseconds latency: UInt64) {
        fastest = min(fastest, Double(latency))
        let hasQueued = Double(latency) > fastest * Self.queueingFactor + Self.slack
        size += hasQueued ? -Self.step : Self.step
        size = min(max(size, Double(range.lowerBound)), Double(range.upperBound))
    }
}
