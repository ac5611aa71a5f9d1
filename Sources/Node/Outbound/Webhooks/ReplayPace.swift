internal import Raft

/// Slows a webhook that is far behind its feed while calls are in progress, so that they keep the loop and the disk.
struct ReplayPace {
    /// Bounds a turn in which the history has only items that the webhook does not want; new items come on top.
    private static let oldItemsPerStep: UInt64 = 256
    /// The pace of all replays together.
    private static let timePerOldItem = Duration.nanoseconds(1500)
    /// After so long without an open or a callback, a replay runs at full speed.
    private static let quietTime = Duration.milliseconds(250)

    /// Whether the webhook is more than one step behind the feed.
    private(set) var isReplaying = false
    private var knownItems = UInt64.max
    private var knownRequests = UInt64.max
    private var busyUntil = Instant(nanoseconds: 0)
    /// Until then, a replay advances only as fast as the feed grows.
    private var nextStepAt = Instant(nanoseconds: 0)
    /// The end of the items that the feed's growth allows in this step.
    private var oldItemsStart: UInt64 = 0

    /// Returns the sequence before which this turn must stop.
    ///
    /// `items` is the length of the feed, and `requests` counts the cluster's opens and callbacks.
    mutating func beginStep(from next: UInt64, items: UInt64, requests: UInt64, at now: Instant)
        -> UInt64
    {
        if exchange(&knownRequests, with: requests) < requests {
            busyUntil = now.advanced(by: Self.quietTime)
        }
        oldItemsStart = next + items - min(items, exchange(&knownItems, with: items))
        isReplaying = oldItemsStart + Self.oldItemsPerStep < items
        guard isReplaying, now < busyUntil else { return items }
        return oldItemsStart + (now < nextStepAt ? 0 : Self.oldItemsPerStep)
    }

    /// Returns when the next step is due; `replays` counts the webhooks that share the pace.
    mutating func endStep(before next: UInt64, replays: Int, at now: Instant) -> Instant {
        guard isReplaying, now < busyUntil else { return .distantFuture }
        if next > oldItemsStart {
            let items = Int(next - oldItemsStart)
            nextStepAt = now.advanced(by: Self.timePerOldItem * (items * replays))
        }
        return now < nextStepAt ? nextStepAt : .distantFuture
    }
}
