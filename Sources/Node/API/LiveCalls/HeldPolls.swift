import Raft
import Verification

/// Requests that stay unanswered until their attempt is decided or their time is over.
struct HeldPolls {
    private struct Poll {
        var context: UInt64
        var deadline: Instant
    }

    private var polls: [AttemptID: [Poll]] = [:]

    var isEmpty: Bool { polls.isEmpty }

    mutating func hold(_ context: UInt64, for attempt: AttemptID, until deadline: Instant) {
        polls[attempt, default: []].append(Poll(context: context, deadline: deadline))
    }

    mutating func remove(_ context: UInt64, for attempt: AttemptID) {
        polls[attempt]?.removeAll { $0.context == context }
        if polls[attempt]?.isEmpty == true { polls[attempt] = nil }
    }

    /// Removes the polls of attempts that have been decided, and returns their contexts.
    mutating func take(decided attempts: [AttemptID]) -> [UInt64] {
        attempts.flatMap { polls.removeValue(forKey: $0)?.map(\.context) ?? [] }
    }

    /// Removes the polls whose deadline is not after `time`, and returns their contexts.
    mutating func take(dueBy time: Instant) -> [UInt64] {
        var due: [UInt64] = []
        polls = polls.compactMapValues { waiting in
            due += waiting.filter { $0.deadline <= time }.map(\.context)
            let left = waiting.filter { $0.deadline > time }
            return left.isEmpty ? nil : left
        }
        return due
    }
}
