package import Raft
package import Verification

/// Keys in clear, which stay in memory until a checker has them; every way of printing them hides them.
package struct EnteredKeys: Sendable, CustomStringConvertible, CustomReflectable {
    /// Without a final `#`.
    package let bytes: [UInt8]

    package init(_ keys: [UInt8]) {
        bytes = keys.last == UInt8(ascii: "#") ? keys.dropLast() : keys
    }

    package var description: String { "<redacted>" }
    package var customMirror: Mirror { Mirror(self, children: []) }
}

/// A request to a checker, whose try the log has reserved.
package struct CheckOrder: Sendable {
    package let permit: CheckPermit
    package let keys: EnteredKeys
    /// Committed with the result in its `entry`.
    package let callback: Callback
    /// Leaves time to commit the result before the platform gives up.
    package let deadline: Instant
}

/// Divides the time for which a request may be held among the steps of a check.
struct CheckSchedule {
    let arrivedAt: Instant
    let endsAt: Instant

    /// The second commit takes about as long as the first did.
    func checkDeadline(at now: Instant) -> Instant {
        let left = now < endsAt ? endsAt.nanoseconds(since: now) : 0
        let commit = max(250_000_000, 2 * now.nanoseconds(since: arrivedAt))
        return now.advanced(nanoseconds: left - min(commit, left / 3))
    }

    /// How long a repeat waits for the result of the first request, whose node may have died.
    func endOfWait(at now: Instant) -> Instant {
        now.advanced(by: min(.seconds(1), endsAt.timeLeft(at: now) / 3))
    }
}
