import Raft

extension Instant {
    /// The time until this deadline; zero once it has passed.
    func timeLeft(at now: Instant) -> Duration {
        now < self ? .nanoseconds(nanoseconds(since: now)) : .zero
    }
}
