internal import Verification

/// What a callback or a deadline does to one attempt.
extension DomainModel.Attempt {
    mutating func note(_ index: UInt64) {
        history.append(
            .init(
                index: index,
                state: state,
                triesLeft: triesLeft,
                lines: lines.count,
                dials: dials.map(\.status)
            )
        )
    }

    var stateAtDeadline: AttemptState {
        if let checksDeadline, checksDeadline == deadline, checksDeadline < expiresAt {
            return .abandoned
        }
        if graceEnds == nil, dialDeadline ?? .max < expiresAt { return .unreachable }
        guard let graceEnds, graceEnds < expiresAt else { return .expired }
        let call = calls[lastEnded]
        if isMachine(call.id) { return .unreachable }
        return call.wasAnswered || call.status == .completed ? .abandoned : .unreachable
    }

    mutating func decide(_ terminal: AttemptState, _ index: UInt64, _ time: UInt64) {
        state = terminal
        decidedIndex = index
        decidedAt = time
        settleDials()
        graceEnds = nil
        note(index)
    }

    func differences(from other: OpenAttempt, _ otherFlow: FlowDefinition) -> [String] {
        if open.origin.client != other.origin.client { return ["client"] }
        var names: [String] = []
        if open.call != other.call { names.append("call") }
        if open.statedChallenge(in: flow) != other.statedChallenge(in: otherFlow) {
            names.append("challenge")
        }
        if open.expiresInSeconds != other.expiresInSeconds { names.append("expires_in") }
        if flow.name != otherFlow.name { names.append("flow") }
        if open.maxTries != other.maxTries { names.append("max_tries") }
        if open.subject != other.subject { names.append("subject") }
        if open.targets != other.targets { names.append("targets") }
        if open.variables.map({ [$0.name, $0.value] })
            != other.variables.map({ [$0.name, $0.value] })
        {
            names.append("variables")
        }
        return names
    }

    /// What a call on the line does next.
    var step: NextStep {
        if drawsLeft == 0 { return .hangup }
        return flow.kind == .confirm || holdsDigits ? .wait(seconds: flow.waitSeconds) : gather
    }

    private var gather: NextStep {
        .gather(
            digits: flow.digits,
            triesLeft: triesLeft,
            step: UInt32(tries + incomplete + keyPresses + askedAgain + failedChecks + wrongDraws)
                + 1
        )
    }

    private func answer(_ next: NextStep, _ index: UInt64) -> Answer {
        Answer(
            attempt: open.attempt,
            state: .open,
            index: EntryIndex(index),
            next: next,
            flow: flow.digest
        )
    }

    mutating func receive(
        _ callback: Callback,
        of subject: DomainModel.Subject?,
        _ index: UInt64,
        _ time: UInt64
    )
        -> Decision
    {
        identifyCall(by: callback)
        let callback = renamed(callback)
        if let first = first(callback.key) {
            let differs = DomainModel.differences(first.callback, callback)
            guard !differs.isEmpty else {
                return Decision(disposition: .repeated, answer: first.answer)
            }
            let known = lines.first {
                $0.callback.key == callback.key && $0.disposition == .mismatched
                    && DomainModel.differences($0.callback, callback).isEmpty
            }
            if known == nil {
                if state != .open { _ = lateClaim(of: callback) }
                record(callback, .mismatched, first.answer, isIgnored: false, index, time)
            }
            var decision = Decision(
                disposition: .mismatched,
                answer: first.answer,
                differs: differs
            )
            decision.state = known?.state ?? state
            return decision
        }
        if callback.reason == .fraud { isReportedByClient = true }
        let isIgnored = isIgnored(callback)
        let saysIgnored = saysIgnored(callback)
        if state != .open {
            let claim = lateClaim(of: callback)
            let disposition: Disposition =
                claim == nil || claim == state ? .late : .contradicted
            record(
                callback,
                disposition,
                terminalAnswer(to: callback),
                isIgnored: isIgnored,
                index,
                time
            )
            return Decision(disposition: disposition, answer: terminalAnswer(to: callback))
        }
        if var answer = answerToOutsider(callback, index) {
            answer.isIgnored = saysIgnored
            record(callback, .accepted, answer, isIgnored: isIgnored, index, time)
            return Decision(disposition: .accepted, answer: answer)
        }
        let isReport = isFraudKey(callback)
        let isBarred =
            subject?.lock(of: flow.name) != nil && isBarredByLock(callback)
        let claim: AttemptState? = isBarred ? .rejected : claim(of: callback)
        wasLocked = isBarred
        if claim == .verified { passedCall = callToPass(callback) }
        isFraud = isReport || callback.reason == .fraud
        if isReport { reporters.append(callback.call) }
        let before = (incomplete: incomplete, failedChecks: failedChecks, keyPresses: keyPresses)
        let earlier = self
        var (disposition, next) = move(callback, claim, index, time)
        if state == .open, hasGuessed(callback, since: earlier, subject), var subject {
            subject.counts[flow.name, default: .init()].failures += 1
            if subject.lock(of: flow.name) != nil {
                decide(.rejected, index, time)
                next = nil
            }
        }
        let isUnchecked = failedChecks > before.failedChecks
        let dropsMachine = (callback.event == .answered || isIgnored) && hangsUp(after: callback)
        let avoidsLock =
            isUnchecked && subject?.entriesLeft(in: flow.name) ?? .max <= 2
        if dropsMachine || avoidsLock, state == .open, next != NextStep.none { next = .hangup }
        switch next {
        case .gather where isIgnored:
            askedAgain += 1
            next = gather
            prompts.append(callback)
        case .gather where callback.event == .answered && !callback.isNotification:
            prompts.append(callback)
        default: break
        }
        var answer =
            next.map { self.answer($0, index) }
            ?? terminalAnswer(
                to: callback.call,
                hasReported: callback.reason == .fraud ? true : nil
            )
        if state != .open, callback.event == .digits, callback.call == nil {
            answer.isCallVerified = state == .verified
        }
        answer.variables = open.variables
        if state == .open { answer.publicOrigin = callback.publicOrigin }
        if case .gather = answer.next { answer.minDigits = flow.minDigits }
        answer.isUnchecked = isUnchecked
        switch answer.next {
        case .gather where isUnchecked: answer.prompt = .unchecked
        case .hangup where isUnchecked: answer.prompt = .error
        case .hangup where state == .open && !dropsMachine: answer.prompt = .goodbye
        case .gather where isIgnored: answer.prompt = .first
        case .gather where keyPresses > before.keyPresses:
            answer.prompt = .code
            answer.spokenCode = GeneratedCode(salt: open.salt, length: flow.digits, in: flow)
        case .gather where callback.event == .digits:
            answer.prompt = incomplete > before.incomplete ? .incomplete : .retry
        case .gather: answer.prompt = .first
        case .wait: answer.prompt = flow.kind == .code ? .hold : .first
        case .redirect, .hangup, .none: break
        }
        answer.isIgnored = saysIgnored && !isBarred
        skipOpenSteps(after: callback, in: &answer)
        askForDraw(after: callback, in: &answer)
        answer.followsPickup =
            !dials.isEmpty && callback.event == .answered
            && answer.prompt == .first
        record(callback, disposition, answer, isIgnored: isIgnored, index, time)
        return Decision(disposition: disposition, answer: answer)
    }

    /// What a callback gets that an open attempt only records: another call's, or a key without a call.
    private mutating func answerToOutsider(_ callback: Callback, _ index: UInt64) -> Answer? {
        guard needsPrompt || !dials.isEmpty, callback.event != .outcome, callback.event != .cancel
        else { return nil }
        var answer = answer(.none, index)
        (answer.variables, answer.publicOrigin) = (open.variables, callback.publicOrigin)
        if isKey(callback), callback.call == nil {
            askedAgain += 1
            (answer.next, answer.prompt) = (gather, .first)
            return answer
        }
        guard isOtherCall(callback.call),
            callback.event != .digits || isIgnored(callback) && !dials.isEmpty || isKey(callback)
        else {
            return nil
        }
        if callback.event == .answered || callback.event == .digits {
            (answer.next, answer.prompt, answer.isCallVerified) = (.hangup, .otherCall, false)
        }
        return answer
    }

    /// A lock bars guesses, and whatever would be told the request or the code.
    private func isBarredByLock(_ callback: Callback) -> Bool {
        if isChecked(callback) || isGuess(callback) && !isRelayed(callback) { return true }
        guard needsPrompt || !open.variables.isEmpty else { return false }
        return callback.event == .digits && !isFraudKey(callback)
            || callback.event == .answered && !callback.isNotification
    }

    private func isGuess(_ callback: Callback) -> Bool {
        callback.event == .digits && flow.kind != .confirm && open.challenge != nil
            && !isKeyPress(callback) && !isIgnored(callback) && !isFraudKey(callback)
    }

    /// What a callback claims after the decision; notes a fraud report, and counts a comparison.
    private mutating func lateClaim(of callback: Callback) -> AttemptState? {
        if isFraudKey(callback) { reporters.append(callback.call) }
        guard isGuess(callback), flow.kind != .approve else {
            return claim(of: callback)
        }
        let isKnown = lateEntries.contains(callback.digits)
        guard isKnown || lateEntries.count < 3, !wasLocked,
            open.subject.isEmpty || open.stated.contains(.generate) || flow.kind == .speak
                || state == .expired && callback.origin.receivedAt.milliseconds + lead < expiresAt,
            callback.origin.receivedAt.milliseconds + lead < expiresAt + 3_600_000
        else { return nil }
        if !isKnown { lateEntries.append(callback.digits) }
        return claim(of: callback)
    }

    private mutating func record(
        _ callback: Callback,
        _ disposition: Disposition,
        _ answer: Answer,
        isIgnored: Bool,
        _ index: UInt64,
        _ time: UInt64
    ) {
        lines.append(
            .init(
                callback: callback,
                disposition: disposition,
                answer: answer,
                isIgnored: isIgnored,
                state: state,
                time: time
            )
        )
        note(index)
    }

    private func claim(of callback: Callback) -> AttemptState? {
        switch callback.event {
        case .outcome: callback.outcome.map { $0 == .verified ? .verified : .rejected }
        case .cancel: .cancelled
        case .digits where isFraudKey(callback): .rejected
        case .digits where isChecked(callback): callback.entry == .right ? .verified : nil
        case .digits: isGuess(callback) && isRight(callback) ? .verified : nil
        default: nil
        }
    }

    private func isRight(_ callback: Callback) -> Bool {
        if answersDraw(callback) { return hasPassedDraw(callback) }
        return flow.kind != .confirm && callback.digits != nil && callback.digits == open.challenge
    }

    /// - Returns: the disposition and the next step; `nil` stands for the terminal answer.
    private mutating func move(
        _ callback: Callback,
        _ claim: AttemptState?,
        _ index: UInt64,
        _ time: UInt64
    ) -> (Disposition, NextStep?) {
        if let claim {
            decide(claim, index, time)
            return (.accepted, nil)
        }
        let known = calls.firstIndex { $0.id == callback.call }
        switch callback.event {
        case .outcome, .cancel: return (.accepted, NextStep.none)
        case .initiated, .ringing, .answered:
            return progress(callback, known)
        case .digits:
            let call = known ?? addCall(callback)
            calls[call].wasAnswered = true
            if calls[call].rank < 3 {
                calls[call].rank = 3
                graceEnds = nil
            }
            return judge(callback, index, time)
        case .ended:
            let call = known ?? addCall(callback)
            guard calls[call].rank != 4 else { return (.stale, NextStep.none) }
            calls[call].rank = 4
            calls[call].status = callback.status
            lastEnded = call
            if !dials.isEmpty || !calls.contains(where: \.isLive), keyPresses == 0 {
                graceEnds = time + UInt64(flow.graceSeconds) * 1000
            }
            return (.accepted, NextStep.none)
        // No flow of the workload has an agent; the explorer checks those.
        case .poll, .agent:
            return (.stale, NextStep.none)
        }
    }

    private mutating func addCall(_ callback: Callback) -> Int {
        calls.append(.init(id: callback.call))
        return calls.count - 1
    }

    private mutating func progress(_ callback: Callback, _ known: Int?)
        -> (Disposition, NextStep?)
    {
        let rank = callback.event == .initiated ? 1 : callback.event == .ringing ? 2 : 3
        let asks = callback.event == .answered
        if let known {
            let call = calls[known]
            var isStale = call.rank > rank || (call.rank == rank && !asks)
            if let sequence = callback.sequence, let highest = call.sequence,
                sequence < highest
            {
                isStale = true
            }
            if isStale { return (.stale, asks && call.isLive ? step : NextStep.none) }
            if call.rank == rank {
                calls[known].raise(callback.sequence)
                return (.accepted, step)
            }
        }
        let call = known ?? addCall(callback)
        calls[call].rank = rank
        if asks { calls[call].wasAnswered = true }
        graceEnds = nil
        calls[call].raise(callback.sequence)
        return (.accepted, asks ? step : NextStep.none)
    }

    private mutating func judge(_ callback: Callback, _ index: UInt64, _ time: UInt64)
        -> (Disposition, NextStep?)
    {
        if isIgnored(callback) { return (.accepted, step) }
        if isKeyPress(callback), answersDraw(callback), !hasPassedDraw(callback) {
            return (.accepted, stepAfterMissedDraw(callback, index, time))
        }
        if isKeyPress(callback) {
            keyPresses += 1
            readings.append(callback)
            graceEnds = nil
            return (.accepted, gather)
        }
        if isChecked(callback) {
            if let next = stepAfterFreeEntry(callback) { return (.accepted, next) }
        } else if flow.kind == .confirm || open.challenge == nil {
            if flow.kind == .code { holdsDigits = true }
            return (.accepted, .wait(seconds: flow.waitSeconds))
        } else if isRelayed(callback) {
            return (.accepted, gather)
        } else if isIncomplete(callback) {
            incomplete += 1
            return (.accepted, gather)
        }
        tries += 1
        if tries >= max(1, Int(open.maxTries)) {
            decide(.rejected, index, time)
            return (.accepted, nil)
        }
        return (.accepted, gather)
    }
}

extension DomainModel.Call {
    fileprivate mutating func raise(_ sequence: UInt64?) {
        guard let sequence else { return }
        self.sequence = max(sequence, self.sequence ?? 0)
    }
}

extension DomainModel {
    /// Fields in which two callbacks mean something else, as the API spells them, sorted.
    static func differences(_ a: Callback, _ b: Callback) -> [String] {
        var names: [String] = []
        if a.call != b.call { names.append("call") }
        if a.channel != b.channel { names.append("channel") }
        if a.digits != b.digits { names.append("digits") }
        if a.event != b.event { names.append("event") }
        if a.outcome != b.outcome || a.reason != b.reason { names.append("outcome") }
        if a.provider != b.provider { names.append("provider") }
        if a.sequence != b.sequence { names.append("sequence") }
        if a.status != b.status { names.append("status") }
        return names
    }
}
