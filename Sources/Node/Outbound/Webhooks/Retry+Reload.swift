package import Verification

/// An item of a flow that the leader does not know yet is kept among the retries, but is never due.
///
/// That needs no new format, and a leader of an older release keeps the item too.
extension WebhookState.Retry {
    /// The start of the year 9999.
    static let never = WallTime(milliseconds: 253_370_764_800_000)

    package var awaitsReload: Bool { dueAt == Self.never }
}

extension WebhookState {
    /// The items that wait for a leader that knows their flow; none of them has failed.
    package var waitingCount: Int { retries.count(where: \.awaitsReload) }

    /// Whether so many items are kept that no new one is tried.
    package var isCursorStopped: Bool { retries.count >= WebhookDispatcher.maxKeptItems }
}
