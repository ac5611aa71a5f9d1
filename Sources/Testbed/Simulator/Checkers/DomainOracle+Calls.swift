internal import Verification

/// Which calls get through.
extension DomainOracle {
    /// At most one call of an attempt is ever sent to the verified target.
    ///
    /// For an attempt of level 1 that holds only for what a node at level 2 answers for the first time.
    mutating func checkOneCall(
        _ reply: Reply,
        _ request: Request,
        _ plan: AttemptPlan,
        _ attempt: DomainModel.Attempt,
        _ checker: inout ClusterChecker,
        at now: UInt64
    ) {
        let (answer, call, isFirst): (Answer, String?, Bool)
        switch (reply, plan.posts[request.post].post) {
        case (.decided(let decision), .callback(let callback, _)),
            (.late(let decision), .callback(let callback, _)):
            let isReplay = decision.disposition == .repeated || decision.disposition == .mismatched
            (answer, call, isFirst) = (decision.answer, callback.call, !isReplay)
        case (.polled(let polled), .poll(let polling)):
            (answer, call, isFirst) = (polled, polling, true)
        default: return
        }
        if answer.prompt == .otherCall { turnedAway += 1 }
        guard answer.state == .verified, case .redirect = answer.next, let call,
            attempt.open.level > .one || isFirst && request.level > .one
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

    /// Whether a late answer is the one that a node gives alone at either level.
    ///
    /// While the activation spreads, two nodes may take one callback of a level-1 attempt at different levels, and a node
    /// keeps the level of what its intake holds.
    func isAcrossActivation(
        _ answer: Answer,
        _ callback: Callback,
        _ attempt: DomainModel.Attempt,
        _ model: DomainModel
    ) -> Bool {
        guard attempt.open.level == .one, model.level > .one else { return false }
        return [.one, model.level].contains {
            answer == attempt.terminalAnswer(to: callback.call, at: $0)
        }
    }
}
