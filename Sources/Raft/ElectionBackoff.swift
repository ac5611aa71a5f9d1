/// Makes each wait of an election last as long as the elections since the last commit have taken.
///
/// The waits thus double with each fruitless term, and fit a slow majority after one. A healthy failover is over
/// within one timeout, so it is not affected.
struct ElectionBackoff {
    /// Bounds the cost of a candidate that dies after a long outage, in nanoseconds.
    private static let longest: UInt64 = 10_000_000_000

    private var firstTermBegan: Instant?
    private var mayYield = false

    mutating func termBegan(at now: Instant) {
        firstTermBegan = firstTermBegan ?? now
        mayYield = true
    }

    mutating func committed() { self = ElectionBackoff() }

    /// Whether to let a rival campaign first; once per fruitless term, since the rival may be unable to hear.
    mutating func takeYield() -> Bool {
        defer { mayYield = false }
        return mayYield
    }

    /// Lengthens a wait of `nanoseconds` that begins at `start`.
    func lengthen(_ nanoseconds: UInt64, from start: Instant) -> UInt64 {
        max(nanoseconds, min(start.nanoseconds(since: firstTermBegan ?? start), Self.longest))
    }
}
