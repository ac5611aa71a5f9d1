package import Raft
package import Verification

/// Connects `AgreedTime`, `LogClock` and `CalendarKeeper` to the peers and the log.
extension ReplicaNode {
    /// This node's clock as far as most members' clocks bear it out; `nil` while too few are known.
    package func agreedTime(at now: Instant, wall: WallTime) -> Timestamp? {
        guard raft.membership.quorum == 1 || !clock.hasGap(at: now) else { return nil }
        return AgreedTime.reading(
            own: wall.milliseconds,
            voters: raft.membership.voters.count,
            clocks: KnownClocks(own: wall, peers: peers.all, now: now),
            waitsForAll: now.nanoseconds(since: leaderSince) < ReplicaNode.patienceForClocks
        ).map { Timestamp(milliseconds: $0) }
    }

    /// A new leader knows no more of the time than the last entry's.
    ///
    /// Did it go on from there for a moment, by the one clock that is behind, what it opens then would expire as soon as
    /// it knows better.
    private static var patienceForClocks: UInt64 { 2_000_000_000 }

    /// The other voters' clocks as of the last turn.
    private var knownClocks: KnownClocks {
        KnownClocks(own: lastWall, peers: peers.all, now: lastTurnAt)
    }

    /// The time of what this node, the leader, would propose now; `nil` while it proposes nothing, since too few
    /// clocks are known.
    package func logTime(at now: Instant, wall: WallTime) -> LogTime? {
        agreedTime(at: now, wall: wall).map {
            clock.reading(target: target(for: $0), after: lastLogTime, at: now)
        }
    }

    private var lastLogTime: LogTime { LogTime(milliseconds: raft.lastTime.milliseconds) }

    /// The log time whose date is the agreed time.
    private func target(for agreed: Timestamp) -> LogTime {
        LogTime(milliseconds: agreed.milliseconds).advanced(byMilliseconds: machine.calendar.lead)
    }

    /// How far new dates are ahead of most clocks, in milliseconds; 0 within the tolerance.
    package var dateLead: UInt64 { clock.keeper.excess }

    /// Drops the peers' readings after a gap: a leap of the monotonic clock would move them all alike.
    mutating func noteRunning(at now: Instant) {
        if clock.noteRunning(at: now) { peers.forgetClocks() }
    }

    /// Each voter's clock is known, also of those that are away: half of them being wrong can be told.
    package var knowsAllClocks: Bool {
        knownClocks.reduce(1) { known, _ in known + 1 }
            == raft.membership.voters.count
    }

    /// Enough clocks are known in this turn for something to be proposed.
    ///
    /// What waited for them could be lost in a hand-over, and who proposes a thing once would not do so again.
    var isTimeKnown: Bool { agreedTime(at: lastTurnAt, wall: lastWall) != nil }

    /// How far this node's clock is behind what most voters show, in milliseconds; 0 while no majority shows another
    /// time.
    package var clockCorrection: Int64 { clockCorrection(beyond: AgreedTime.tolerance) }

    /// This node's time, unless most voters show another.
    package func corrected(_ wall: WallTime) -> WallTime {
        guard clock.isDoubted else { return wall }
        return WallTime(
            milliseconds: UInt64(clamping: Int128(wall.milliseconds) + Int128(clockCorrection))
        )
    }

    private func clockCorrection(beyond tolerance: UInt64) -> Int64 {
        func correction(by clocks: some Sequence<UInt64>) -> Int64 {
            AgreedTime.correction(
                own: lastWall.milliseconds,
                voters: raft.membership.voters.count,
                clocks: clocks,
                tolerance: tolerance
            )
        }
        let estimate = correction(by: knownClocks)
        guard estimate < 0, !clock.isDoubted else { return estimate }
        // A pong that waited through a pause shows an old time, which must not make this clock seem ahead.
        let clocks = knownClocks.allowingForPause(until: clock.resumedAt)
        return correction(by: clocks) < 0 ? estimate : 0
    }

    mutating func keepTime(at now: Instant) {
        watchClock()
        guard let agreed = agreedTime(at: now, wall: lastWall) else { return }
        let time =
            raft.role == .leader
            ? clock.advance(to: target(for: agreed), after: lastLogTime, at: now) : machine.time
        clock.keeper.observe(
            agreed: LogTime(milliseconds: agreed.milliseconds),
            ceiling: knownClocks.ceiling(voters: raft.membership.voters.count).map(LogTime.init),
            time: time,
            in: machine.calendar,
            at: now
        )
        guard isCurrentLeader, !isBelowFloor, raft.proposalRefusal == nil,
            let command = clock.keeper.takeCommand(for: machine.calendar, at: now)
        else { return }
        proposer.propose(.clock(command))
    }

    /// Tells when this node's clock begins to be far from most others', and when it is not any more.
    private mutating func watchClock() {
        let tolerance = AgreedTime.tolerance
        let correction = clockCorrection(beyond: clock.isDoubted ? tolerance / 2 : tolerance)
        guard (correction != 0) != clock.isDoubted else { return }
        clock.isDoubted.toggle()
        output.notices.append(
            clock.isDoubted ? .clockDoubted(correction: correction) : .clockAgrees
        )
    }
}
