import Raft

/// Tells a cut link from a congested or lossy one, whose silences end by themselves.
///
/// Every node sees every link in its peers' reports, so a new leader knows what misled the previous one.
struct CutDetector {
    private static let memory = Duration.seconds(60)
    private static let longSilence: UInt64 = 5_000_000_000

    private var isCautiousUntil = Instant(nanoseconds: 0)

    /// Some node has heard another again after `silence` nanoseconds.
    mutating func silenceEnded(_ silence: UInt64, timeout: UInt64, at now: Instant) {
        if silence >= timeout { isCautiousUntil = now.advanced(by: Self.memory) }
    }

    /// Finds the silences that have ended between two reports of one peer.
    mutating func compare(
        _ old: RoundTripReport,
        with new: RoundTripReport,
        timeout: UInt64,
        at now: Instant
    ) {
        for (before, after) in zip(old.items, new.items)
        where before.node == after.node && after.silence < before.silence && before.silence != .max
        {
            silenceEnded(UInt64(before.silence) * 1_000_000, timeout: timeout, at: now)
        }
    }

    /// The nanoseconds of silence that count as a cut.
    func silenceOfCut(timeout: UInt64, at now: Instant) -> UInt64 {
        now < isCautiousUntil ? max(timeout, Self.longSilence) : timeout
    }
}
