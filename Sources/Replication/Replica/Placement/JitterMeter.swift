import Raft

/// Measures by how much a peer's replies are repeatedly late, as those of a starved process or a congested link are.
struct JitterMeter: Hashable, Sendable {
    /// The replies that one pause has delayed arrive within this time, and count once.
    private static let interval = Duration.seconds(2)
    /// About a minute.
    private static let intervals = 30

    private var peaks: [UInt64] = []
    private var intervalEnds = Instant(nanoseconds: 0)

    /// In nanoseconds; the second highest peak, so that a single pause changes nothing.
    var jitter: UInt64 { peaks.sorted().dropLast().last ?? 0 }

    /// `delay` is what a round trip took beyond the shortest one.
    mutating func add(delay: UInt64, at now: Instant) {
        if intervalEnds <= now {
            intervalEnds = now.advanced(by: Self.interval)
            peaks = peaks.suffix(Self.intervals - 1) + [0]
        }
        peaks[peaks.count - 1] = max(peaks[peaks.count - 1], delay)
    }
}
