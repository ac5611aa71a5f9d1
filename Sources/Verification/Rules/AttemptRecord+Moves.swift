/// How a new callback changes an open attempt and its calls.
extension AttemptRecord {
    /// Carries out the table's move for a new callback; `call` is its call's position, if known.
    mutating func move(
        on callback: Callback,
        claim: AttemptState?,
        check: DigitsCheck?,
        call: Int?,
        at moment: Moment
    ) -> (Disposition, Reply) {
        var move = EventTable.move(
            callback.event,
            call: call.map { calls[$0].progress } ?? .unseen
        )
        if let call, isOvertaken(callback, in: calls[call]) { move = .stale }

        switch move {
        case .advance(let progress):
            let call = call ?? addCall(callback.call)
            advance(call, to: progress)
            note(callback.sequence, of: call)
            return (.accepted, progress == .answered ? step(after: callback) : .nothing)
        case .again:
            if let call { note(callback.sequence, of: call) }
            return (.accepted, step(after: callback))
        case .stale:
            // A live call that asks what to do is told so, however old its question.
            let asks = callback.event == .answered && call.map { calls[$0].progress.isLive } == true
            return (.stale, asks ? step(after: callback) : .nothing)
        case .judge:
            let call = call ?? addCall(callback.call)
            let reply = judge(callback, call: call, claim, check, at: moment)
            // The caller hung up right after the last key.
            if attemptRules.endsCallWithDigits, callback.status != nil, state == .open,
                calls[call].progress.isLive
            {
                end(call, callback, at: moment)
            }
            return (.accepted, reply)
        case .end:
            end(call ?? addCall(callback.call), callback, at: moment)
            return (.accepted, .nothing)
        case .transfer:
            advance(call ?? addCall(callback.call), to: .answered)
            return (.accepted, transfer(callback) ?? step(after: callback))
        case .decide:
            // An outcome that names none claims nothing; it is recorded like any other callback.
            guard let claim else { return (.accepted, .nothing) }
            decide(claim, at: moment, by: callbacks.count)
            return (.accepted, .final)
        case .unlogged:
            // The state machine turns polls away before they reach an attempt.
            return (.stale, .nothing)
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
        _ claim: AttemptState?,
        _ check: DigitsCheck?,
        at moment: Moment
    ) -> Reply {
        calls[call].wasAnswered = true
        if calls[call].progress < .answered { advance(call, to: .answered) }
        if let claim {
            decide(claim, at: moment, by: callbacks.count)
            isFraud = check == .fraud
            return .final
        }
        let hasHungUp = callback.status != nil
        if check == .ignored { return hasHungUp ? .nothing : step(after: callback) }
        if check == .agentKey {
            guard !hasHungUp, calls[call].progress.isLive else { return .nothing }
            return transfer(callback) ?? step(after: callback)
        }
        if check == .keyPress {
            guard !hasHungUp else { return .nothing }
            graceEnds = nil
            return .speak
        }
        guard flow.definition.kind != .confirm else { return .wait }
        if check == .unchecked { return reply(toUnchecked: callback) }
        guard challenge != nil || flow.definition.checker != nil else {
            holdsUnjudgedDigits = true
            return .wait
        }
        if check == .incomplete || check == .duplicate { return .gather }
        triesUsed += 1
        guard triesUsed >= maxTries else { return .gather }
        decide(.rejected, at: moment, by: callbacks.count)
        return .final
    }

    private mutating func end(_ call: Int, _ callback: Callback, at moment: Moment) {
        calls[call].progress = .ended
        calls[call].status = callback.status
        note(callback.sequence, of: call)
        lastEnded = call
        guard !calls.contains(where: { $0.progress.isLive }), !hasSpokenCode, !awaitsAgent else {
            return
        }
        graceEnds = moment.time.advanced(bySeconds: flow.definition.graceSeconds)
    }
}
