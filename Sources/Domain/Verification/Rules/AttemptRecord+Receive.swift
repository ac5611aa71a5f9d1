/// What became of a callback that reached its attempt.
enum Receipt {
    /// `isCounted` is false for a command that was proposed twice.
    case decided(Decision, isCounted: Bool)
    case refused(Refusal)
}

extension AttemptRecord {
    /// Takes a callback from the log.
    ///
    /// A new one is classified, admitted, moves the attempt and gets its reply.
    mutating func receive(
        _ callback: Callback,
        at moment: Moment,
        limits: VerificationLimits,
        standing: SubjectStanding = .good
    ) -> Receipt {
        identifyCall(by: callback)
        guard let renamed = identified(callback, limits: limits) else {
            return receive(identified: callback, at: moment, limits, standing)
        }
        return receive(identified: renamed, at: moment, limits, standing)
    }

    private mutating func receive(
        identified callback: Callback,
        at moment: Moment,
        _ limits: VerificationLimits,
        _ standing: SubjectStanding
    ) -> Receipt {
        if let first = position(of: callback.key) {
            return receive(again: callback, after: first, at: moment, limits)
        }
        let kind = classify(callback, standing)
        if let refusal = refusal(toAdmit: callback, kind, limits) { return .refused(refusal) }
        let (disposition, effect) = move(on: callback, kind, at: moment, limits)
        let reply = reply(to: callback, kind.check, after: effect, standing)
        record(callback, disposition: disposition, check: kind.check, reply: reply, at: moment)
        let answer = answer(toCallback: callbacks.count - 1)
        return .decided(Decision(disposition: disposition, answer: answer), isCounted: true)
    }

    private mutating func receive(
        again callback: Callback,
        after first: Int,
        at moment: Moment,
        _ limits: VerificationLimits
    ) -> Receipt {
        var differs = callbacks[first].differences(from: callback)
        if isRefusedByKey(callback, of: first) { differs.insert(.digits) }
        guard differs.isEmpty else {
            return mismatch(callback, with: first, in: differs, at: moment, limits: limits)
        }
        let isCounted = callbacks[first].repeats.add(
            callback.origin,
            after: callbacks[first].origin.request
        )
        if isCounted { counts.repeated += 1 }
        let decision = Decision(disposition: .repeated, answer: answer(toCallback: first))
        return .decided(decision, isCounted: isCounted)
    }

    /// The bound that keeps a new callback out, if any.
    private func refusal(
        toAdmit callback: Callback,
        _ kind: Classification,
        _ limits: VerificationLimits
    ) -> Refusal? {
        // No bound blocks a decision. Tries and incomplete entries have bounds of their own.
        let mayDecide =
            attemptRules.decidesWhenFull && state == .open && (kind.claim != nil || !kind.isFree)
            && !(kind.check == .unchecked && hasUsedUpChecks)
        guard !mayDecide, !isBoundedPerCall(callback, kind.check) else { return nil }
        let movesCall = state == .open && callback.event.isOfCall && !kind.isOutsider
        // Which calls are live decides who gets through. The bound on calls limits these lines.
        let endsCall =
            callback.event == .ended || callback.event == .digits && callback.status != nil
        let changesLiveCalls =
            movesCall && kind.call.map { endsCall && calls[$0].progress.isLive } ?? true
        if !(changesLiveCalls && attemptRules.decidesWhenFull),
            let refusal = refusal(ofLine: callback, limits: limits)
        {
            return refusal
        }
        return movesCall && kind.call == nil && calls.count >= limits.callsPerAttempt
            ? .tooManyCalls(limit: limits.callsPerAttempt) : nil
    }

    /// A call's first fraud report and its readings of the code are recorded even if the attempt is full.
    private func isBoundedPerCall(_ callback: Callback, _ check: DigitsCheck?) -> Bool {
        // No prompt bounds the calls that a client's report may name, so only the attempt's first one is exempt.
        if check == .fraud, callback.event == .outcome {
            return !callbacks.contains { $0.event == .outcome && $0.check == .fraud }
        }
        if check == .fraud {
            return attemptRules.acknowledgesFraud && !hasReportedFraud(callback.call)
        }
        return check == .keyPress && attemptRules.requiresPromptBeforeKey && state == .open
            && callback.status == nil
    }

    /// The first line of a key; its mismatches come after it.
    func position(of key: CallbackKey) -> Int? { callbacks.firstIndex { $0.key == key } }

    func refusal(ofLine callback: Callback, limits: VerificationLimits) -> Refusal? {
        if callbacks.count >= limits.callbacksPerAttempt {
            return .tooManyCallbacks(limit: limits.callbacksPerAttempt)
        }
        if bytes + callback.variableBytes > limits.bytesPerAttempt {
            return .tooManyBytes(limit: limits.bytesPerAttempt)
        }
        return nil
    }

    /// Whether a bound may refuse the next request of a new call, which has under 4 KiB.
    func isFull(_ limits: VerificationLimits) -> Bool {
        calls.count >= limits.callsPerAttempt || callbacks.count >= limits.callbacksPerAttempt
            || bytes + 4096 > limits.bytesPerAttempt
    }

    private mutating func mismatch(
        _ callback: Callback,
        with first: Int,
        in differs: MeaningFields,
        at moment: Moment,
        limits: VerificationLimits
    ) -> Receipt {
        // A platform that repeats its mismatch must not fill the attempt: one line a meaning.
        let same = callbacks.indices.dropFirst(first + 1).first {
            callbacks[$0].key == callback.key
                && callbacks[$0].differences(from: callback).isEmpty
        }
        var decision = Decision(
            disposition: .mismatched,
            answer: answer(toCallback: first),
            differs: differs.names
        )
        let isGuess = differs.contains(.digits) && canExhaustKey(callback, of: first)
        var isCounted = true
        if isGuess,
            callbacks[first].isKeyExhausted
                || same == nil && refusal(ofLine: callback, limits: limits) != nil
        {
            // Nothing is recorded or counted, so that the timeline confirms no guess either.
            callbacks[first].isKeyExhausted = true
            (decision.state, decision.isKeyExhausted) = (state, true)
            return .decided(decision, isCounted: true)
        }
        if let same {
            isCounted = callbacks[same].repeats.add(
                callback.origin,
                after: callbacks[same].origin.request
            )
            if isCounted { counts.mismatched += 1 }
        } else {
            if let refusal = refusal(ofLine: callback, limits: limits) { return .refused(refusal) }
            record(
                callback,
                disposition: .mismatched,
                differs: differs,
                // It costs no try, so the timeline of an open attempt must not judge it. A refused reason does nothing.
                check: state == .open || callback.event == .outcome ? nil : check(callback),
                reply: callbacks[first].reply,
                at: moment
            )
            let guesses = callbacks.count {
                $0.key == callback.key && $0.digits != nil && $0.differs.contains(.digits)
            }
            if isGuess, guesses >= Self.maxRevealingMismatches {
                callbacks[first].isKeyExhausted = true
            }
        }
        if attemptRules.explainsUncountedCallbacks {
            decision.state = state(before: same ?? callbacks.count - 1)
        }
        return .decided(decision, isCounted: isCounted)
    }

    private mutating func record(
        _ callback: Callback,
        disposition: Disposition,
        differs: MeaningFields = [],
        check: DigitsCheck?,
        reply: Reply,
        at moment: Moment
    ) {
        var line = CallbackRecord(
            callback,
            at: moment,
            disposition: disposition,
            differs: differs,
            reply: reply,
            triesUsed: triesUsed
        )
        line.check = check
        if attemptRules.takesReasons { line.reason = callback.reason }
        if attemptRules.recordsCallDetails {
            (line.answeredBy, line.publicOrigin) = (callback.answeredBy, callback.publicOrigin)
        } else {
            line.origin.client = nil
        }
        line.gavePrompt = disposition != .mismatched && givesPrompt(callback, check, reply)
        if attemptRules.acknowledgesFraud, check == .fraud {
            keys.firstFraudReport = keys.firstFraudReport ?? moment.time
        }
        callbacks.append(line)
        bytes += callback.variableBytes
        counts.callbacks += 1
        switch disposition {
        case .accepted: movedIndex = moment.index
        case .repeated: break
        case .mismatched: counts.mismatched += 1
        case .late: counts.late += 1
        case .contradicted: counts.contradicted += 1
        case .stale: counts.stale += 1
        }
    }
}

extension AttemptRecord {
    /// The first answer again, if an identified callback is recorded with the same meaning.
    func repeatedDecision(on callback: Callback) -> Decision? {
        guard let line = position(of: callback.key),
            callbacks.span.read(line, { $0.differences(from: callback).isEmpty }),
            !isRefusedByKey(callback, of: line)
        else { return nil }
        return Decision(disposition: .repeated, answer: answer(toCallback: line))
    }

    /// The decision on a callback of a key that is new, once the attempt is decided: what `receive` will say of
    /// it, or of the first one of its key if that comes into the log before.
    ///
    /// - Returns: nil while the attempt is open, if the key is known, if there is no room for another line, or if a
    ///   fraud report that is still on its way would change the answer.
    func lateDecision(on callback: Callback, limits: VerificationLimits) -> Decision? {
        guard state.isTerminal else { return nil }
        let callback = identified(callback, limits: limits) ?? callback
        guard position(of: callback.key) == nil, refusal(ofLine: callback, limits: limits) == nil
        else { return nil }
        let check = check(callback)
        let reply = reply(to: callback, check, after: .late)
        if reply != .fraudReceived, mayReportFraud(callback.call) {
            return nil
        }
        var answer = terminalAnswer(reply, to: callback.call)
        answer.isIgnored =
            check == .ignored && saysIgnored(to: callback.provider, late: callback.call)
        return Decision(
            disposition: EventTable.disposition(
                ofClaim: claim(of: callback, check),
                decided: state
            ),
            answer: answer
        )
    }
}

extension EventKind {
    /// Whether the event is about the progress of a call.
    var isOfCall: Bool {
        switch self {
        case .initiated, .ringing, .answered, .digits, .ended, .agent: true
        case .poll, .outcome, .cancel: false
        }
    }
}
