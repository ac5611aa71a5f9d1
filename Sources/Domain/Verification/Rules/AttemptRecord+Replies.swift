/// What a callback is told.
extension AttemptRecord {
    /// The replies in their order of precedence.
    ///
    /// The callback has moved the attempt, but is not recorded yet.
    func reply(
        to callback: Callback,
        _ check: DigitsCheck?,
        after effect: Effect,
        _ standing: SubjectStanding = .good
    ) -> Reply {
        let (call, hasHungUp) = (callback.call, callback.status != nil)
        return switch effect {
        case .keptOut where check == .ignored && call == nil: .gather
        case .keptOut:
            [.answered, .digits, .agent].contains(callback.event) ? .turnedAway : .nothing
        case _ where check == .fraud && attemptRules.acknowledgesFraud: .fraudReceived
        case .late:
            finalReply(
                to: call,
                isEntry: callback.event == .digits,
                isFallback: callback.isFallback,
                at: callback.level
            )
        // From here on, an attempt that is not open was decided by this callback.
        case _
        where state == .verified && attemptRules.verifiesOneCall && call != nil
            && call != verifiedCall:
            .turnedAway
        case _ where state != .open: isEntitled(call) ? .final : .turnedAway
        case .noted: .nothing
        case .askedForStep: step(after: callback)
        case .askedForAgent: transfer(callback) ?? step(after: callback)
        case .judged where check == .ignored: hasHungUp ? .nothing : step(after: callback)
        case .judged(let isCallLive) where check == .agentKey:
            hasHungUp || !isCallLive ? .nothing : transfer(callback) ?? step(after: callback)
        case .judged where check == .keyPress: hasHungUp ? .nothing : .speak
        case .judged where check == .wrongDraw && drawsLeft(after: callbacks.count) == 1: .goodbye
        case .judged where check == .unchecked: reply(toUnchecked: callback, standing)
        case .judged: flow.definition.kind == .confirm || !canJudgeDigits ? .wait : .gather
        }
    }

    /// The step of a call that has been answered; the callback is not recorded yet.
    private func step(after callback: Callback) -> Reply {
        // The agent's URL has failed, and asking again would only lead back there.
        if callback.isFallback, wasTransferred(callback.call) { return .failed }
        if hangsUp(after: callback) { return .hangup }
        let step = currentStep(of: callback.call)
        // Without checks, a call that the agent has sent back would only go there again.
        if step == .failed, attemptRules.endsUncheckableAttempts, wasTransferred(callback.call) {
            return step
        }
        return step == .failed && !callback.isNotification ? replyWithoutChecks(to: callback) : step
    }

    /// What a live call of the open attempt does next.
    func currentStep(of call: String?) -> Reply {
        guard isEntitled(call) else { return .turnedAway }
        if hangsUp(on: call) { return .hangup }
        if hasUsedUpReadings(call) { return .goodbye }
        if hasUsedUpChecks { return .failed }
        return switch flow.definition.kind {
        case .code, .speak, .approve: holdsUnjudgedDigits ? .wait : .gather
        case .confirm: .wait
        }
    }

    /// What a request of a decided attempt is told; `requestLevel` is that of the node that received it.
    ///
    /// A request that names no call only asks for the outcome, unless it is an entry of digits: those are some caller's.
    func finalReply(
        to call: String?,
        isEntry: Bool,
        isFallback: Bool,
        at requestLevel: FeatureLevel
    ) -> Reply {
        guard isEntitled(call) else { return .turnedAway }
        if attemptRules.acknowledgesFraud, hasReportedFraud(call), state == .verified || !isFallback
        {
            return .fraudReceived
        }
        if state == .verified, attemptRules.verifiesOneCall || requestLevel.rules.verifiesOneCall,
            call == nil ? isEntry : call != callThatPassed
        {
            return .turnedAway
        }
        // The target has failed. Retries of this request look alike, so redirects could not be counted.
        return isFallback ? .failed : .final
    }

    /// The reply to a failed check, which is not recorded yet.
    private func reply(toUnchecked callback: Callback, _ standing: SubjectStanding) -> Reply {
        hasUsedUpChecks || failedChecks >= Self.spareChecks || standing.isNearLock
            ? replyWithoutChecks(to: callback) : .gather
    }

    private func replyWithoutChecks(to callback: Callback) -> Reply {
        guard callback.call != nil, callback.status == nil else { return .failed }
        return transfer(callback) ?? .failed
    }
}
