/// What a new callback has done, as far as its reply depends on that.
enum Effect {
    /// The attempt was decided before.
    case late
    case keptOut
    /// Its call needs no next step.
    case noted
    case askedForStep
    case askedForAgent
    case judged(isCallLive: Bool)
}

/// How a new callback changes an open attempt and its calls.
extension AttemptRecord {
    mutating func move(
        on callback: Callback,
        _ kind: Classification,
        at moment: Moment,
        _ limits: VerificationLimits
    ) -> (Disposition, Effect) {
        guard state == .open else {
            return (EventTable.disposition(ofClaim: kind.claim, decided: state), .late)
        }
        guard !kind.isOutsider else { return (.accepted, .keptOut) }
        let knowsAllCalls = calls.count < limits.callsPerAttempt
        let result = followTable(callback, kind, at: moment)
        if state == .verified, attemptRules.verifiesOneCall {
            let call = callToVerify(by: callback, knowsAllCalls: knowsAllCalls)
            verifiedCall = mayBeAboutAnother(callback, than: call) ? nil : call
        }
        return result
    }

    private mutating func followTable(
        _ callback: Callback,
        _ kind: Classification,
        at moment: Moment
    ) -> (Disposition, Effect) {
        let call = kind.call
        var move = EventTable.move(callback.event, call: call.map { calls[$0].progress } ?? .unseen)
        if let call, isOvertaken(callback, in: calls[call]) { move = .stale }
        if kind.check == .locked { move = .judge }

        switch move {
        case .advance(let progress):
            let call = call ?? addCall(callback.call)
            advance(call, to: progress)
            note(callback.sequence, of: call)
            return (.accepted, progress == .answered ? .askedForStep : .noted)
        case .again:
            if let call { note(callback.sequence, of: call) }
            return (.accepted, .askedForStep)
        case .stale:
            // A live call that asks what to do is told so, however old its question.
            let asks = callback.event == .answered && call.map { calls[$0].progress.isLive } == true
            return (.stale, asks ? .askedForStep : .noted)
        case .judge:
            let call = call ?? addCall(callback.call)
            judge(callback, call: call, kind, at: moment)
            let isLive = state == .open && calls[call].progress.isLive
            // The caller hung up right after the last key.
            if isLive, callback.status != nil, attemptRules.endsCallWithDigits {
                end(call, callback, at: moment)
            }
            return (.accepted, .judged(isCallLive: isLive))
        case .end:
            end(call ?? addCall(callback.call), callback, at: moment)
            return (.accepted, .noted)
        case .transfer:
            advance(call ?? addCall(callback.call), to: .answered)
            return (.accepted, .askedForAgent)
        case .decide:
            // An outcome that names none claims nothing; it is recorded like any other callback.
            if let claim = kind.claim { decide(claim, at: moment, by: callbacks.count) }
            verdict?.isFraud = kind.check == .fraud
            return (.accepted, .noted)
        // The state machine turns polls away before they reach an attempt.
        case .unlogged: return (.stale, .noted)
        }
    }

    /// Whether the platform's own numbers say that a progress event is older than what is known.
    ///
    /// A call's end is never overtaken: nothing of the call comes after it, whatever its number.
    private func isOvertaken(_ callback: Callback, in call: CallRecord) -> Bool {
        switch callback.event {
        case .initiated, .ringing, .answered:
            guard let sequence = callback.sequence, let highest = call.sequence else {
                return false
            }
            return sequence < highest
        case .digits, .ended, .outcome, .cancel, .poll, .agent: return false
        }
    }

    private mutating func addCall(_ id: String?) -> Int {
        calls.append(CallRecord(id: id))
        return calls.count - 1
    }

    private mutating func advance(_ call: Int, to progress: CallProgress) {
        calls[call].progress = progress
        if progress == .answered { calls[call].wasAnswered = true }
        graceEnds = nil
    }

    private mutating func note(_ sequence: UInt64?, of call: Int) {
        guard let sequence else { return }
        calls[call].sequence = max(sequence, calls[call].sequence ?? 0)
    }

    private mutating func judge(
        _ callback: Callback,
        call: Int,
        _ kind: Classification,
        at moment: Moment
    ) {
        calls[call].wasAnswered = true
        if calls[call].progress < .answered { advance(call, to: .answered) }
        if let claim = kind.claim {
            decide(claim, at: moment, by: callbacks.count)
            verdict?.isFraud = kind.check == .fraud
            return
        }
        switch kind.check {
        case .ignored, .agentKey, .unchecked, .incomplete, .duplicate, .loneFraudKey: break
        case .keyPress: if callback.status == nil { graceEnds = nil }
        case .wrongDraw:
            if drawsLeft(after: callbacks.count) == 1 && needsCall || kind.isLastGuess {
                decide(.rejected, at: moment, by: callbacks.count)
                verdict?.locksSubject = kind.isLastGuess
            }
        case _ where flow.definition.kind == .confirm: break
        case _ where !canJudgeDigits: holdsUnjudgedDigits = true
        default:
            triesUsed += 1
            if triesUsed >= maxTries || kind.isLastGuess {
                decide(.rejected, at: moment, by: callbacks.count)
                verdict?.locksSubject = kind.isLastGuess
            }
        }
    }

    private mutating func end(_ call: Int, _ callback: Callback, at moment: Moment) {
        calls[call].progress = .ended
        calls[call].status = callback.status
        note(callback.sequence, of: call)
        lastEnded = call
        // An earlier dial's call may never have reported its end.
        let isOnlyCall = dialing != nil && attemptRules.presumesCallEnds
        guard isOnlyCall || !calls.contains(where: { $0.progress.isLive }), needsCall
        else {
            return
        }
        graceEnds = moment.time.advanced(bySeconds: flow.definition.graceSeconds)
    }
}
