/// How many chunks of a snapshot or backup may be requested at once.
///
/// As in LEDBAT (RFC 6817), it aims at a short queueing delay. Heartbeats and commits wait in that same queue.
package struct TransferWindow: Sendable {
    /// The delay to aim at, as a share of the fastest chunk's time.
    private static let targetShare = 0.2
    /// Covers the jitter of a short link, in nanoseconds.
    private static let slack = 2e6
    /// The most that it changes in a round trip; more would overshoot.
    private static let gain = 0.2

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
        let target = fastest * Self.targetShare + Self.slack
        let delay = Double(latency) - fastest
        size += Self.gain * max(-1, 1 - delay / target)
        size = min(max(size, Double(range.lowerBound)), Double(range.upperBound))
    }
}
