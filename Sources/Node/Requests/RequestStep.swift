package import Verification

/// What a `RequestHandler` asks of its caller next.
package enum RequestStep {
    /// The attempt can be read from the state: parse the request and call `start`.
    case admitted
    /// A wait that came before parsing is over: serve the request again from `admit`.
    case restart
    /// Call `resume` when the replica reports on the request's context.
    case waiting(RequestWait)
    /// Ask the checker, and call `resume` with the result.
    indirect case check(CheckOrder)
    case reply(RequestReply)
}

package enum RequestWait: Hashable, Sendable {
    /// For the attempt's record to be read from disk.
    case load
    /// For ReadIndex, after which the local state is current.
    case read
    case commit(RequestID)
    /// For the callback to be durable in the intake.
    case intake(RequestID)
    /// For the result of another request's check: call `resume` with `timePassed` until it returns a step.
    case otherCheck
}

package enum RequestReply {
    indirect case opened(AttemptView, isNew: Bool)
    /// The number of the dial that a client has asked for.
    case dialled(AttemptID, UInt8, isNew: Bool)
    /// The log has the callback.
    indirect case decided(Decision)
    /// The callback is durable in the intake; it has a decision if its attempt is terminal already.
    indirect case queued(Decision?)
    /// The call's current step; nothing was recorded.
    indirect case polled(Answer)
    indirect case attempt(AttemptView?)
    case timeline(AttemptID, [TimelineEntry]?)
    /// The state machine refused the committed command.
    case refused(Refusal)
    /// A read found no such attempt, or an erased one; nothing was written.
    case notFound(Refusal)
    /// The attempt belongs to a flow that the sender may not use; nothing was recorded.
    case forbiddenFlow
    /// Another platform or account has placed the call; nothing was recorded.
    case otherAccount
    /// The attempt does not name the required opener; nothing was recorded.
    case notOpener
    case tooLarge(limit: Int)
    /// Nothing is claimed; with `mayHold`, a live call should wait and ask again rather than fail over.
    case unavailable(Unavailability, mayHold: Bool = true)
}

/// Why this node cannot answer now.
package enum Unavailability: Hashable, Sendable {
    /// No commit or ReadIndex came in time; a submitted command may still commit.
    case undecided
    case notServing
    /// The state that gave the decision was found to have diverged; the callback stays queued.
    case decisionWithdrawn
    case overloaded
    case recordUnread
    /// The request's time is over before the data files are read; a repeat continues from there.
    case stillReading
    case diskStalled
    case diskFull
    case intakeFull
    /// Open attempts have used up their memory; see `OpenMemory`.
    case memoryFull
    /// This node lacks the attempt's checker, or cannot reach it while another node can.
    case noChecker
    /// This node has not applied the oldest feature level that it serves.
    case belowFloor
}
