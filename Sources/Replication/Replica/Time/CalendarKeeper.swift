import Raft
import Verification

/// Decides when the `ClusterCalendar` is set back, and which date it may trust.
///
/// Followers observe too, so that a change of leader restarts no wait. Spans are in milliseconds.
struct CalendarKeeper {
    /// Longer than the hour for which clocks may be wrong, also on a slewed monotonic clock.
    private static let window: UInt64 = 90 * 60_000
    /// A longer step between two observations is no running time: the monotonic clock may have leapt.
    private static let longestStep: UInt64 = 60_000
    /// Nodes' clocks are not corrected at the same instant.
    private static let settling: UInt64 = 3000
    /// Proofs last longer than this, so setting dates back by less is harmless even if the clocks are wrong.
    private static let harmless: UInt64 = 30_000
    /// Following wrong clocks back ages all data by as much, so a day or more needs an operator.
    private static let mostUnexplained: UInt64 = 86_400_000

    /// How far the date is ahead of a majority's clocks; 0 within `LogClock.slack`.
    private(set) var excess: UInt64 = 0
    private var aheadFor: UInt64 = 0
    private var date = LogTime(milliseconds: 0)
    /// The calendar's `earliest`, plus the time that this node has seen pass without entries.
    private var earliest = LogTime(milliseconds: 0)
    private var confirmed: LogTime?
    private var observedAt: Instant
    /// The earliest date that an observation of the current window implies for now.
    private var least = LogTime(milliseconds: .max)
    private var windowAge: UInt64 = 0
    /// That of the last whole window, in which the clocks were right at least once.
    private var proven = LogTime(milliseconds: 0)
    private var nextCommandAt: Instant

    init(at now: Instant) { (observedAt, nextCommandAt) = (now, now) }

    /// `time` is that of a new entry, and `ceiling` is as in `KnownClocks`.
    mutating func observe(
        agreed: LogTime,
        ceiling: LogTime?,
        time: LogTime,
        in calendar: ClusterCalendar,
        at now: Instant
    ) {
        let elapsed = now.nanoseconds(since: observedAt) / 1_000_000
        observedAt = observedAt.advanced(nanoseconds: elapsed * 1_000_000)
        let step = min(elapsed, Self.longestStep)

        date = time.back(byMilliseconds: calendar.lead)
        let ahead = date.milliseconds(since: ceiling ?? date)
        (excess, aheadFor) = ahead > LogClock.slack ? (ahead, aheadFor + step) : (0, 0)
        if confirmed != calendar.confirmed {
            (confirmed, earliest) = (calendar.confirmed, calendar.earliest)
        }
        let counted = max(calendar.earliest, earliest.advanced(byMilliseconds: min(step, 1000)))
        earliest = min(counted, max(date, agreed))

        (least, proven) = (min(least.advanced(byMilliseconds: step), agreed), min(proven, agreed))
        windowAge += step
        if windowAge >= Self.window { (proven, least, windowAge) = (least, agreed, 0) }
    }

    /// What a leader proposes now, if anything.
    mutating func takeCommand(for calendar: ClusterCalendar, at now: Instant) -> ClockCommand? {
        guard nextCommandAt <= now, let command = command(for: calendar) else { return nil }
        nextCommandAt = now.advanced(by: .seconds(2))
        return command
    }

    private func command(for calendar: ClusterCalendar) -> ClockCommand? {
        guard excess > 0 else {
            return proven > calendar.confirmed ?? proven ? .confirm(proven, request: nil) : nil
        }
        // Clocks that return from a leap are believed at once. Others may themselves be wrong.
        let undoesLeap =
            calendar.confirmed != nil
            && earliest.back(byMilliseconds: Self.harmless)
                <= date.back(byMilliseconds: excess)
        let isDue =
            undoesLeap
            ? aheadFor >= Self.settling : aheadFor >= Self.window && excess < Self.mostUnexplained
        return isDue ? .setBack(lead: calendar.lead + excess) : nil
    }
}
