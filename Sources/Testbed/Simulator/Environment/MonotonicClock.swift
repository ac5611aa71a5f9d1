internal import Raft

/// A process's monotonic clock, which can run at another rate than virtual time, and leap.
struct MonotonicClock {
    private var base = World.clockStart
    private var since: UInt64 = 0
    private var partsPerMillion: Int64 = 0

    func reading(at now: UInt64) -> Instant {
        let elapsed = Int64(now - since)
        return Instant(nanoseconds: base + UInt64(elapsed + elapsed * partsPerMillion / 1_000_000))
    }

    mutating func change(rate: Int64 = 0, leap: UInt64 = 0, at now: UInt64) {
        (base, since, partsPerMillion) = (reading(at: now).nanoseconds + leap, now, rate)
    }
}
