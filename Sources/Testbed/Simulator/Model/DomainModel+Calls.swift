internal import Verification

/// The rules as `docs/internals/state-machine.md` has them: which call gets through, and which digits are a guess.
extension DomainModel.Attempt {
    /// The answer of the decided attempt.
    func terminalAnswer(
        to call: String?,
        isFallback: Bool = false,
        hasReported: Bool? = nil,
        isCompact: Bool = false
    ) -> Answer {
        var answer = Answer(
            attempt: open.attempt,
            state: state,
            index: EntryIndex(decidedIndex),
            next: .hangup,
            flow: flow.digest
        )
        if !isCompact { answer.variables = open.variables }
        answer.isFraud = isFraud
        answer.acknowledgesFraud =
            !isCompact && hasReported ?? reporters.contains(call)
            && (state == .verified || !isFallback)
        if call != nil { answer.isCallVerified = state == .verified }
        if answer.acknowledgesFraud, state == .verified {
            (answer.isCallVerified, answer.prompt) = (call == nil ? nil : false, .lateFraud)
        } else if !isCompact && isOtherCall(call)
            || state == .verified && call != nil && call != passedCall
        {
            let isHandled =
                state == .verified && flow.kind != .speak
                && (passedCall == nil || !isCompact && !dials.isEmpty)
            (answer.isCallVerified, answer.prompt) = (false, isHandled ? .handled : .otherCall)
        } else if isFallback {
            answer.prompt = .error
        } else if let target = open.targets.first(where: { $0.state == state }) {
            answer.next = .redirect(url: target.url)
            answer.proof = proof(for: call ?? passedCall, isCompact: isCompact)
        } else if isFraud, flow.fraudKey != nil {
            answer.prompt = .fraud
        }
        if answer.acknowledgesFraud, state != .verified { answer.prompt = .fraud }
        return answer
    }

    private func proof(for call: String?, isCompact: Bool) -> Proof? {
        guard let key = open.proofKey else { return nil }
        var proof = Proof(
            key: key,
            call: call,
            issuedAt: LogTime(milliseconds: decidedAt),
            expiresAt: LogTime(milliseconds: decidedAt + 300_000)
        )
        proof.flow = flow.name
        if !isCompact {
            proof.binding = Proof.Binding(
                open.attempt,
                subject: open.subject,
                variables: open.variables
            )
        }
        return proof
    }

    func terminalAnswer(to callback: Callback, isCompact: Bool = false) -> Answer {
        var answer = terminalAnswer(
            to: callback.call,
            isFallback: callback.isFallback,
            hasReported: isFraudKey(callback) || callback.reason == .fraud ? true : nil,
            isCompact: isCompact
        )
        answer.isIgnored =
            !isCompact && saysIgnored(callback) && !prompts.contains { $0.call == callback.call }
        return answer
    }

    func saysIgnored(_ callback: Callback) -> Bool {
        guard !callback.isFromPlatform else { return false }
        return isIgnored(callback)
            || isKey(callback) && !isFraudKey(callback) && isOtherCall(callback.call)
    }

    /// The call that a verifying callback lets through.
    func callToPass(_ callback: Callback) -> String? {
        // A dialled call must be on the line, unless it verifies the attempt itself.
        guard dials.isEmpty else {
            let events = reports(of: servedCall).map(\.callback.event)
            return callback.call != nil || !events.isEmpty && !events.contains(.ended)
                ? servedCall : nil
        }
        var live = calls.filter { $0.isLive && !hangsUp($0.id) }.compactMap(\.id)
        guard needsPrompt else {
            return callback.call ?? open.call ?? (live.count == 1 ? live[0] : nil)
        }
        let told = (flow.kind == .speak ? readings : prompts).map(\.call)
        if callback.call != nil, !isOtherCall(callback.call) {
            return callback.event == .outcome || told.contains(callback.call) ? callback.call : nil
        }
        guard let named = open.call else {
            live.removeAll { !told.contains($0) }
            return live.count == 1 ? live[0] : nil
        }
        let passes = callback.event == .outcome ? callback.call == nil : told.contains(named)
        return passes && !hangsUp(named) ? named : nil
    }

    /// Whether a key counts only after a prompt.
    var needsPrompt: Bool {
        flow.kind == .approve || flow.kind == .speak || flow.hasFullPrompt
    }

    func isOtherCall(_ call: String?) -> Bool {
        guard dials.isEmpty else { return call != nil && call != servedCall }
        return needsPrompt && call != nil && open.call != nil && call != open.call
    }

    func isKey(_ callback: Callback) -> Bool {
        needsPrompt && callback.event == .digits
            && (flow.kind != .speak || callback.isFromPlatform)
    }

    private func wasAsked(_ callback: Callback) -> Bool {
        prompts.contains { $0.call == callback.call && $0.provider == callback.provider }
            && (callback.sequence != nil || !callback.isFromPlatform)
    }

    func isIgnored(_ callback: Callback) -> Bool {
        if !dials.isEmpty, callback.isFromPlatform, isOtherCall(callback.call) { return true }
        return isKey(callback) && !isFraudKey(callback)
            && (!wasAsked(callback) || hangsUp(after: callback) || drawsLeft == 0)
    }

    private func isDetected(_ call: String?) -> Bool {
        lines.contains { $0.callback.call == call && $0.callback.answeredBy == .machine }
    }

    /// A key that was ignored does not show that a person is there.
    func isMachine(_ call: String?) -> Bool {
        isDetected(call)
            && !lines.contains {
                $0.callback.call == call && $0.callback.event == .digits && !$0.isIgnored
            }
    }

    func hangsUp(_ call: String?) -> Bool {
        flow.call?.hangsUpOnMachine == true && (needsPrompt ? isDetected(call) : isMachine(call))
    }

    func hangsUp(after callback: Callback) -> Bool {
        callback.answeredBy == .machine && flow.call?.hangsUpOnMachine == true
            || hangsUp(callback.call)
    }

    /// Other digits that a platform sends under a known key have the key with a number.
    func renamed(_ callback: Callback) -> Callback {
        guard callback.isFromPlatform, callback.event == .digits
        else { return callback }
        let entries = lines.filter {
            $0.callback.key.text.split(separator: ".")[0] == callback.key.text
        }
        guard !entries.isEmpty else { return callback }
        var renamed = callback
        renamed.key =
            entries.first { $0.callback.digits == callback.digits }?.callback.key
            ?? CallbackKey(logged: "\(callback.key.text).\(entries.count + 1)")
        return renamed
    }

    /// Whether wrong digits were judged before under another key.
    func isRelayed(_ callback: Callback) -> Bool {
        lines.contains {
            $0.disposition == .accepted && $0.callback.call == callback.call
                && $0.callback.sequence == callback.sequence
                && $0.callback.digits == callback.digits && !isKeyPress($0.callback)
                && !$0.isIgnored
        }
    }

    func isKeyPress(_ callback: Callback) -> Bool {
        flow.kind == .speak && callback.event == .digits && callback.isFromPlatform
    }

    func isFraudKey(_ callback: Callback) -> Bool {
        open.fraudKey != nil && callback.event == .digits && callback.digits == open.fraudKey
            && wasAsked(callback)
    }

    func isIncomplete(_ callback: Callback) -> Bool {
        let expected = answersDraw(callback) ? flow.drawnDigits : open.codeShape?.length
        return incomplete < 3 && callback.shape != nil
            && callback.shape?.length != expected
    }
}

extension OpenAttempt {
    /// What the client said of the challenge; an empty digest stands for `generate`.
    func statedChallenge(in flow: FlowDefinition) -> [UInt8]? {
        if stated.contains(.generate) { return [] }
        return flow.kind == .code || flow.kind == .confirm ? challenge : nil
    }
}
