import Raft
import Verification

/// What time it is, as far as a majority's clocks show it.
///
/// A leader stamps its own clock, held within a tolerance of what most members' clocks show: log time decides
/// when attempts expire and for how long they are kept, none of which can be taken back, so one clock that
/// is wrong must not decide it. Where less than half of the clocks are wrong, the median of all lies between two that
/// are right, as in approximate agreement (Dolev and others, "Reaching approximate agreement in the presence of
/// faults", JACM 33, 1986).
package enum AgreedTime {
    /// How far the own clock may be from the others', in milliseconds: far more than a synchronized clock is, and than
    /// a pong is under way.
    package static let tolerance: UInt64 = 1000

    /// The time to stamp, in milliseconds since the Unix epoch.
    ///
    /// `clocks` are what the other voters' clocks have reached, as far as it is known; `voters` counts them all.
    /// With `waitsForAll` those that are not known yet are waited for where it depends on them which are right. The
    /// own clock counts if it is within `bound` of what most show.
    ///
    /// - Returns: `nil` while too few clocks are known to tell which are right.
    package static func reading(
        own: UInt64,
        voters: Int,
        clocks: some Sequence<UInt64>,
        waitsForAll: Bool = false,
        within bound: UInt64 = tolerance
    ) -> UInt64? {
        // So many may be wrong; of two, either one.
        let wrong = voters / 2
        guard voters > 1 else { return own }
        // The greatest time that more than `wrong` clocks have reached, and the least that as many have not passed.
        var (highest, lowest) = (UInt64?.none, UInt64?.none)
        func consider(_ time: UInt64) {
            var (notBelow, notAbove) = (own >= time ? 1 : 0, own <= time ? 1 : 0)
            for clock in clocks {
                if clock >= time { notBelow += 1 }
                if clock <= time { notAbove += 1 }
            }
            if notBelow > wrong { highest = max(highest ?? time, time) }
            if notAbove > wrong { lowest = min(lowest ?? time, time) }
        }
        consider(own)
        for clock in clocks { consider(clock) }
        guard let highest, let lowest else { return nil }
        let (sum, isOver) = highest.addingReportingOverflow(bound)
        let latest = isOver ? .max : sum
        let earliest = lowest > bound ? lowest - bound : 0
        if waitsForAll, earliest > latest, clocks.reduce(1, { known, _ in known + 1 }) < voters {
            return nil
        }
        // Where half of the clocks are not known and the others differ, the one behind counts: what is past its time is
        // gone for good, while whose attempt expires when time leaps can be called again.
        return min(max(own, earliest), latest)
    }

    /// How far the own clock is behind what most voters show, in milliseconds; 0 while no majority shows another time
    /// than it does.
    ///
    /// Of two clocks of three that differ nobody knows which one is wrong.
    package static func correction(
        own: UInt64,
        voters: Int,
        clocks: some Sequence<UInt64>,
        tolerance: UInt64
    ) -> Int64 {
        var (ahead, behind) = (0, 0)
        for clock in clocks {
            if clock > own, clock - own > tolerance { ahead += 1 }
            if clock < own, own - clock > tolerance { behind += 1 }
        }
        guard max(ahead, behind) > voters / 2,
            let time = reading(own: own, voters: voters, clocks: clocks, within: 0)
        else { return 0 }
        return Int64(clamping: time) - Int64(clamping: own)
    }
}

/// What a peer's clock showed when it answered, and when the answer came.
struct ClockReading: Hashable, Sendable {
    var wall: WallTime
    var at: Instant
    /// In milliseconds; the clock may be ahead of `wall` by this much.
    var roundTrip: UInt64 = 0

    /// What it has surely reached by now, in milliseconds: how long the answer was under way is not counted.
    @inline(__always)
    func reached(at now: Instant) -> UInt64 {
        let (sum, isOver) = wall.milliseconds.addingReportingOverflow(
            now.nanoseconds(since: at) / 1_000_000
        )
        return isOver ? .max : sum
    }

    /// Whether this one tells more than a newer one, whose round trip took so long.
    ///
    /// An answer may have waited in a socket for as long as its node was stopped: then the peer's clock is ahead of
    /// what it shows by up to the whole round trip. What is within that, and ahead, is nearer to the clock; what is
    /// not is from before the clock was set. Clocks are read in whole milliseconds, and drift by less than a
    /// thousandth.
    func isBetter(than newer: ClockReading, roundTrip: UInt64) -> Bool {
        let (known, shown) = (reached(at: newer.at), newer.reached(at: newer.at))
        let drift = newer.at.nanoseconds(since: at) / 1000
        let (span, isOver) = roundTrip.addingReportingOverflow(drift)
        return known > shown && known - shown <= (isOver ? .max : span) / 1_000_000 + 2
    }
}

/// What the clocks of those peers that vote have reached, as far as it is known.
///
/// Each turn of a leader goes through them several times, so nothing is allocated or copied for it.
struct KnownClocks: Sequence, IteratorProtocol {
    private static let freshMilliseconds: UInt64 = 2000

    private let own: UInt64
    private let peers: [PeerState]
    private let now: Instant
    private var position = 0

    init(own: WallTime, peers: [PeerState], now: Instant) {
        (self.own, self.peers, self.now) = (own.milliseconds, peers, now)
    }

    /// The clocks, each plus its round trip if its ping was sent before this node resumed.
    func allowingForPause(until resumedAt: Instant) -> [UInt64] {
        peers.filter(\.isVoter).compactMap(\.clock).map {
            let spansPause = $0.at.nanoseconds(since: resumedAt) / 1_000_000 < $0.roundTrip
            return UInt64(clamping: UInt128(estimate($0)) + UInt128(spansPause ? $0.roundTrip : 0))
        }
    }

    /// The earliest time that a majority's clocks have certainly not passed; `nil` without their recent readings.
    func ceiling(voters: Int) -> UInt64? {
        let recent = peers.filter(\.isVoter).compactMap(\.clock)
            .filter { age(of: $0) < Self.freshMilliseconds }
        let bounds = recent.map {
            UInt64(clamping: UInt128($0.reached(at: now)) + UInt128($0.roundTrip))
        }
        return (bounds + [own]).sorted().dropFirst(voters / 2).first
    }

    private func age(of clock: ClockReading) -> UInt64 {
        now.nanoseconds(since: clock.at) / 1_000_000
    }

    /// An old reading has advanced by this node's monotonic clock, which a time service slews by up to a tenth.
    ///
    /// So within that margin it sides with the slowest clock, and cannot confirm this node's own error.
    private func estimate(_ clock: ClockReading) -> UInt64 {
        let (time, age) = (clock.reached(at: now), age(of: clock))
        guard age >= Self.freshMilliseconds else { return time }
        let least = time - Swift.min(time, age / 10)
        return peers.reduce(own >= least ? Swift.min(own, time) : time) { slowest, peer in
            guard peer.isVoter, let other = peer.clock?.reached(at: now), other >= least else {
                return slowest
            }
            return Swift.min(slowest, other)
        }
    }

    mutating func next() -> UInt64? {
        while position < peers.count {
            defer { position += 1 }
            if peers[position].isVoter, let clock = peers[position].clock {
                return estimate(clock)
            }
        }
        return nil
    }
}
