internal import Verification

/// Which calls get through.
extension DomainOracle {
    /// At most one call of an attempt is ever sent to the verified target.
    mutating func checkOneCall(
        _ reply: Reply,
        _ request: Request,
        _ plan: AttemptPlan,
        _ checker: inout ClusterChecker,
        at now: UInt64
    ) {
        let answer: Answer
        let call: String?
        switch (reply, plan.posts[request.post].post) {
        case (.decided(let decision), .callback(let callback, _)),
            (.late(let decision), .callback(let callback, _)):
            (answer, call) = (decision.answer, callback.call)
        case (.polled(let polled), .poll(let polling)):
            (answer, call) = (polled, polling)
        default: return
        }
        if answer.prompt == .otherCall { turnedAway += 1 }
        guard answer.state == .verified, case .redirect = answer.next, let call
        else { return }
        if let other = facts[request.attempt].passedCall, other != call {
            checker.fail(
                "one call gets through",
                "\(plan.id): both \(other) and \(call) are sent to the verified target",
                at: now
            )
        }
        facts[request.attempt].passedCall = call
    }

}
