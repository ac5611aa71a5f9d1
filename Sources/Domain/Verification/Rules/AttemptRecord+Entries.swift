/// What a new callback means to its attempt, before it has changed anything.
struct Classification {
    let check: DigitsCheck?
    /// The state that it claims for the attempt.
    let claim: AttemptState?
    /// It is no guess, so it is heard even if the subject is locked.
    let isFree: Bool
    /// It must move neither the open attempt nor its calls.
    let isOutsider: Bool
    /// Its call's position, if the open attempt knows the call.
    let call: Int?
    /// If it is a wrong code, it locks the subject.
    let isLastGuess: Bool
}

/// Whether an entry counts, and as what: `check` asks the questions in their order of precedence.
extension AttemptRecord {
    func classify(_ callback: Callback, _ standing: SubjectStanding) -> Classification {
        let isSubjectLocked = standing.isLocked
        var compared = check(callback, isLocked: isSubjectLocked)
        if compared == .fraud, !isSubjectLocked,
            LoneFraudKey.isUnconfirmedAtLevel5(callback, in: self)
        {
            compared = .loneFraudKey
        }
        let isFree =
            switch compared {
            case nil, .duplicate, .keyPress, .ignored, .agentKey: true
            case .right, .wrong, .incomplete, .locked, .fraud, .unchecked, .wrongDraw,
                .loneFraudKey:
                false
            }
        let isOutsider = state == .open && isOutsider(callback, compared)
        // Each of these free callbacks would be given the request or the code.
        let isSilenced =
            isSubjectLocked && hidesRequestWhileLocked && !isOutsider && compared != .agentKey
        let isLocked = isSubjectLocked && (!isFree || isSilenced) && compared != .fraud
        let check = isLocked ? .locked : compared
        return Classification(
            check: check,
            claim: isLocked ? .rejected : claim(of: callback, check),
            isFree: isFree,
            isOutsider: isOutsider,
            call: callback.event.isOfCall ? calls.firstIndex { $0.id == callback.call } : nil,
            isLastGuess: standing.isLastGuess && (check != .wrongDraw || standing.countsDraw)
        )
    }

    func dependsOnSubject(_ callback: Callback) -> Bool {
        state == .open && attemptRules.tracksSubjects
            && (callback.event == .digits
                || callback.event == .answered && !callback.isNotification
                    && hidesRequestWhileLocked)
    }

    /// A prompt that only asks for a code reveals nothing, and lets a locked caller reach the agent.
    private var hidesRequestWhileLocked: Bool {
        attemptRules.silencesLockedCalls && (!variables.isEmpty || needsPromptBeforeKey)
    }

    private func isOutsider(_ callback: Callback, _ check: DigitsCheck?) -> Bool {
        guard needsPromptBeforeKey || dialing != nil, callback.event.isOfCall else { return false }
        // An earlier dial's call may have been prompted, and its report counts.
        if check == .fraud, dialing != nil { return false }
        if check == .ignored, callback.call == nil { return true }
        // A code that was typed elsewhere is judged, whichever call its report names.
        return !isEntitled(callback.call)
            && (callback.event != .digits || isKey(callback)
                || dialing != nil && callback.isFromPlatform)
    }

    /// Compares the digits of a new callback; `nil` at level 1, or if there is nothing to compare.
    func check(_ callback: Callback, isLocked: Bool = false) -> DigitsCheck? {
        let check = compare(callback)
        return check == .fraud && LoneFraudKey.needsRepeat(callback, in: self, isLocked: isLocked)
            ? .loneFraudKey : check
    }

    private func compare(_ callback: Callback) -> DigitsCheck? {
        if let reason = callback.reason, attemptRules.takesReasons { return reason.check }
        guard attemptRules.classifiesEntries, callback.event == .digits,
            flow.definition.kind != .confirm
        else {
            return nil
        }
        if flow.definition.checker != nil { return check(entryOf: callback) }
        if isAgentKey(callback) { return .agentKey }
        guard challenge != nil else { return nil }
        if isFraudKey(callback) { return .fraud }
        if isIgnored(callback) { return .ignored }
        if let length = flow.definition.drawnDigits, isKey(callback) {
            return check(callback, drawn: length)
        }
        if isKeyPress(callback) { return .keyPress }
        guard state == .open || mayCompareLate(callback) else { return nil }
        if isRight(callback.digits) { return .right }
        return check(wrongEntry: callback, expecting: codeShape)
    }

    private func check(_ callback: Callback, drawn length: UInt8) -> DigitsCheck {
        let isSpeak = flow.definition.kind == .speak
        let isDrawn = flow.definition.isDrawn(callback)
        if isDrawn == true || readings(to: callback.call) > 0 {
            return isSpeak ? .keyPress : .right
        }
        guard isDrawn != nil else { return .ignored }
        let check = check(wrongEntry: callback, expecting: DigitsShape(rawValue: length))
        return isSpeak && check != .incomplete ? .wrongDraw : check
    }

    private func check(wrongEntry callback: Callback, expecting codeShape: DigitsShape?)
        -> DigitsCheck
    {
        guard state == .open, position(of: callback.key) == nil else { return .wrong }
        // In a `speak` flow, an incomplete entry was meant as drawn digits, and not compared with the code.
        let isSpeak = flow.definition.kind == .speak
        if callbacks.contains(where: {
            $0.isSameEntry(as: callback) && !(isSpeak && $0.check == .incomplete)
        }) {
            return .duplicate
        }
        if callback.isFromPlatform, let shape = callback.shape, let codeShape,
            !shape.fits(codeShape),
            incompleteEntries(before: callbacks.count) < Self.maxIncompleteEntries
        {
            return .incomplete
        }
        return .wrong
    }

    /// How a new entry counts.
    private func check(entryOf callback: Callback) -> DigitsCheck {
        switch callback.entry {
        case .right: return .right
        case .wrong: return .wrong
        default: break
        }
        if isFraudKey(callback) { return .fraud }
        if isIgnored(callback) { return .ignored }
        if callback.entry == .agentKey, callback.call != nil, isEntitled(callback.call) {
            return .agentKey
        }
        guard state == .open, callback.entry == .incomplete || callback.entry == .agentKey else {
            return .unchecked
        }
        let isFree =
            callback.isFromPlatform
            && incompleteEntries(before: callbacks.count) < Self.maxIncompleteEntries
        return isFree ? .incomplete : .wrong
    }

    /// The state that a new callback claims for the attempt; `check` is how its digits compared.
    func claim(of callback: Callback, _ check: DigitsCheck?) -> AttemptState? {
        if check == .fraud { return .rejected }
        return EventTable.claim(
            of: callback.event,
            outcome: callback.outcome,
            digitsAreRight: attemptRules.classifiesEntries
                ? check == .right : isRight(callback.digits)
        )
    }

    /// Whether the attempt serves a call: where keys are no secrets, the open's call is the only one.
    ///
    /// A dialled attempt serves only the call of its newest dial.
    func isEntitled(_ call: String?) -> Bool {
        if let dialing { return call == nil || call == dialing.servedCall }
        return call == nil || namedCall == nil || call == namedCall || !needsPromptBeforeKey
    }

    /// Whether digits ask for the agent.
    ///
    /// A key that could be the whole code is a guess: otherwise the agent's reply would test it for free.
    private func isAgentKey(_ callback: Callback) -> Bool {
        guard keys.agentKey != nil, callback.digits == keys.agentKey, callback.call != nil,
            isEntitled(callback.call)
        else {
            return false
        }
        guard flow.definition.kind == .code else { return isKey(callback) && !isIgnored(callback) }
        if isIgnored(callback) { return false }
        guard let codeShape, let key = flow.definition.agentKey else { return true }
        return DigitsShape(of: key.utf8)?.fits(codeShape) == false
    }

    /// A call that was taken for a machine can still report fraud, since detection can be wrong.
    func isFraudKey(_ callback: Callback) -> Bool {
        guard keys.fraudKey != nil, callback.event == .digits,
            callback.digits == keys.fraudKey || callback.entry == .fraudKey
                || callback.repeatsFraudKey
        else {
            return false
        }
        // A typed code of one digit may be the same digit.
        return !attemptRules.requiresPromptBeforeKey
            || answersPrompt(callback) && (isKey(callback) || !isRight(callback.digits))
    }

    /// Whether a key means nothing: its call was not asked, or is being ended.
    func isIgnored(_ callback: Callback) -> Bool {
        // Its digits use no try, so they must not be compared.
        if dialing != nil, callback.isFromPlatform, !isEntitled(callback.call) { return true }
        if attemptRules.hasEntriesForPeople, isKey(callback), !isEntitled(callback.call) {
            return true
        }
        return isKey(callback)
            && (!answersPrompt(callback) || hangsUp(after: callback)
                || hasUsedUpReadings(callback.call))
    }

    /// Keys in a call that reads the code out only ask for it: the code has to come back by another channel.
    private func isKeyPress(_ callback: Callback) -> Bool {
        flow.definition.kind == .speak && callback.event == .digits && isFromKeypad(callback)
    }

    func mayBeSecret(_ callback: Callback) -> Bool {
        flow.definition.kind == .code || !isKey(callback)
    }

    /// Whether digits count only as the answer to a prompt.
    func isKey(_ callback: Callback) -> Bool {
        needsPromptBeforeKey && callback.event == .digits
            && (flow.definition.kind != .speak || isFromKeypad(callback))
    }

    /// On the JSON API, only a call's single key or drawn digits; others, and those of another channel, are the typed code.
    private func isFromKeypad(_ callback: Callback) -> Bool {
        if callback.isFromPlatform { return true }
        guard let length = callback.shape?.length, length <= flow.definition.drawnDigits ?? 1,
            callback.call != nil
        else { return false }
        if length > 1, length == codeShape?.length,
            attemptRules.reservesFirstKey
                ? callback.draw.agentKeys == 0 : callback.draw.length == 0,
            readings(to: callback.call) > 0
        {
            return false
        }
        return callback.channel == "voice" && codeShape?.length != length
            || callbacks.contains {
                $0.gavePrompt && $0.call == callback.call && $0.channel == callback.channel
                    && $0.provider == callback.provider
            }
    }

    /// A platform's key has a step only if one of Verdict's gathers collected it, and not a menu before it.
    private func answersPrompt(_ callback: Callback) -> Bool {
        guard !callback.isFromPlatform || callback.sequence != nil else { return false }
        return callbacks.contains {
            $0.gavePrompt && $0.call == callback.call && $0.provider == callback.provider
        }
    }

    /// Whether digits match the challenge; a `confirm` flow has none.
    ///
    /// Both sides are keyed digests, so the time a comparison takes tells nothing of the digits.
    func isRight(_ digits: [UInt8]?) -> Bool {
        guard flow.definition.kind != .confirm, let digits, let challenge else { return false }
        return digits == challenge
    }

    /// Late digits use no try, yet the timeline shows how they compared; so only a few are compared.
    private func mayCompareLate(_ callback: Callback) -> Bool {
        guard attemptRules.limitsFreeGuesses, mayBeSecret(callback) else { return true }
        // A subject's PIN may be in many attempts, and no limit counts late entries across them.
        let wasInTime =
            state == .expired && callback.origin.receivedAt.milliseconds < expiryDate.milliseconds
        guard subject.isEmpty || generatedCode != nil || wasInTime else { return false }
        let end = expiryDate.advanced(bySeconds: Self.lateComparisonSeconds)
        let compared = callbacks.filter {
            $0.event == .digits && $0.disposition != .accepted
                && ($0.check == .right || $0.check == .wrong)
        }
        return Set(compared.map(\.digits) + [callback.digits]).count <= Self.maxLateComparisons
            && callback.origin.receivedAt.milliseconds < end.milliseconds
            && !callbacks.contains { $0.check == .locked }
    }
}

extension CallbackRecord {
    /// Whether a callback with another key reports the entry that this line has judged.
    ///
    /// A key press cost no try, so its duplicate would be a free guess.
    fileprivate func isSameEntry(as other: Callback) -> Bool {
        guard disposition == .accepted, check != .keyPress, check != .ignored, check != .wrongDraw,
            call != nil,
            call == other.call,
            digits != nil,
            digits == other.digits
        else { return false }
        guard sequence == nil || other.sequence == nil else { return sequence == other.sequence }
        return provider != Callback.ownProvider || other.isFromPlatform
    }
}
