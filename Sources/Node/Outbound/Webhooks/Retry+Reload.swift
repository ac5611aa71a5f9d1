package import Verification

/// An item of a flow that the leader does not know yet is kept among the retries, but is never due.
///
/// That needs no new format, and a leader of an older release keeps the item too.
extension WebhookState.Retry {
    /// The start of the year 9999.
    static let never = WallTime(milliseconds: 253_370_764_800_000)

    package var awaitsReload: Bool { dueAt == Self.never }
}
