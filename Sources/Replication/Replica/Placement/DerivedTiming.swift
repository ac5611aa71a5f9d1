package import Raft

/// How elections and heartbeats follow measured round trips.
package struct TimingSettings: Hashable, Sendable {
    /// The election time-out stays within these, whatever is measured.
    package var least: Duration = .milliseconds(400)
    package var most: Duration = .milliseconds(5000)
    /// Set by whoever configures it, and not derived.
    package var fixedElectionTimeout: Duration?
    package var fixedHeartbeat: Duration?
    package init() {}
}

/// The pace for a cluster whose round trips are known.
package struct DerivedTiming: Hashable, Sendable {
    private static let millisecond: UInt64 = 1_000_000

    /// The silence that starts an election, in nanoseconds.
    ///
    /// What a silence has to outlast is a lost packet: two heartbeats' time, then a quarter of a round
    /// trip until the sender's system takes it for lost (RFC 8985), and a round trip for its repeat.
    package static func electionTimeout(longest: UInt64, _ settings: TimingSettings) -> UInt64 {
        if let fixed = settings.fixedElectionTimeout { return fixed.nanosecondCount }
        let derived = replyTime(roundTrip: longest)
        let bounded = min(
            max(derived, settings.least.nanosecondCount),
            settings.most.nanosecondCount
        )
        // A heartbeat that is set must fit in four times.
        return max(bounded, 4 * (settings.fixedHeartbeat?.nanosecondCount ?? 0))
    }

    /// A round trip with a margin for queues and disks.
    static func replyTime(roundTrip: UInt64) -> UInt64 {
        100 * millisecond + roundTrip + roundTrip / 4
    }

    /// The round trip to a voter, with a margin for its jitter.
    static func peak(of voter: PeerState) -> UInt64 {
        (voter.meter.least ?? 0) + voter.delays.jitter / 2 * 3
    }

    /// The peers that make the fastest majority with this node, so that a starved minority lengthens no timer.
    ///
    /// Voters with slow disks count last. They answer pings at once, but a new leader only once its term is durable.
    static func fastestMajority(of voters: [PeerState], quorum: Int, at now: Instant) -> [PeerState]
    {
        voters.filter { $0.isReachable(at: now) }
            .map { (order: $0.replyOrder(roundTrip: peak(of: $0)), voter: $0) }
            .sorted { $0.order < $1.order }.prefix(quorum - 1).map(\.voter)
    }

    /// A vote takes two syncs, after the one in progress; a minority has no vote to wait for.
    static func voteSyncs(of fastest: [PeerState], quorum: Int) -> UInt64 {
        guard fastest.count == quorum - 1 else { return 0 }
        return min(3 * (fastest.map(\.slowSyncTime).max() ?? 0), 5000 * millisecond)
    }

    /// Needs neither settings nor all round trips, so it also holds with fixed timers or while a voter is down.
    static func slowestReply(of voters: [PeerState], peak: UInt64) -> UInt64 {
        let trips = voters.compactMap(\.meter.recent)
        // An early sample can include a pause of either process.
        return trips.max().map { min(replyTime(roundTrip: max($0, peak)), 5000 * millisecond) } ?? 0
    }

    /// An eighth of the time-out, from 25 to 150 ms.
    package static func heartbeat(electionTimeout: UInt64, _ settings: TimingSettings) -> UInt64 {
        if let fixed = settings.fixedHeartbeat { return fixed.nanosecondCount }
        let eighth = min(max(electionTimeout / 8, 25 * millisecond), 150 * millisecond)
        return max(1, min(eighth, electionTimeout / 2))
    }

    /// How long a voter lets those before it try, given the round trip of each to its majority.
    ///
    /// Pre-vote and vote are two round trips; disks and processors have the rest.
    package static func turn(after roundTrips: [UInt64]) -> UInt64 {
        roundTrips.reduce(0) { $0 + 2 * $1 + 50 * millisecond }
    }

    /// Sets the timers that follow from the longest round trip; returns false if the change is only noise.
    package static func follow(
        longest: UInt64,
        _ settings: TimingSettings,
        in timing: inout ElectionTiming
    ) -> Bool {
        let (old, new) = (timing.electionTimeout, electionTimeout(longest: longest, settings))
        if timing.isStaggered, max(old, new) - min(old, new) <= old / 20 { return false }
        timing.electionTimeout = new
        timing.heartbeat = heartbeat(electionTimeout: new, settings)
        timing.transfer = max(1000 * millisecond, 2 * new)
        (timing.spread, timing.isStaggered) = (25 * millisecond, true)
        return true
    }
}
