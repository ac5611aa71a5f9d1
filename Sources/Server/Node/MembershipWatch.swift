/// What the loop has seen of the membership.
struct MembershipWatch {
    private var followedVersion: UInt64?
    private var hasWarned = false
    /// This node stops for good.
    var isLeaving = false

    /// True once.
    mutating func takeWarning() -> Bool {
        defer { hasWarned = true }
        return !hasWarned
    }

    /// Whether the membership has changed since the last call.
    mutating func takeChange(to version: UInt64) -> Bool {
        defer { followedVersion = version }
        return followedVersion != version
    }
}
