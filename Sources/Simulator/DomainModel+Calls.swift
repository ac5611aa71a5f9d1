internal import Verification

/// The rules of level 2, as `docs/internals/state-machine.md` has them: which call gets through, and which digits are a guess.
extension DomainModel.Attempt {
    /// The answer of the decided attempt to a request that a node at `level` has received.
    func terminalAnswer(
        to call: String?,
        isFallback: Bool = false,
        at level: FeatureLevel,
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
        let isNew = open.level > .one
        let passed = isCompact && !isNew ? nil : passedCall
        if state == .verified, call != nil, call != passed, isNew || level > .one {
            answer.isCallVerified = false
            answer.prompt = .otherCall
            return answer
        }
        if isNew, call != nil { answer.isCallVerified = state == .verified }
        if isFallback {
            answer.prompt = .error
        } else if let target = open.targets.first(where: { $0.state == state }) {
            answer.next = .redirect(url: target.url)
            answer.proof = open.proofKey.map {
                Proof(
                    key: $0,
                    call: call ?? passed,
                    issuedAt: LogTime(milliseconds: decidedAt),
                    expiresAt: LogTime(milliseconds: decidedAt + 300_000)
                )
            }
        } else if isFraud {
            answer.prompt = .fraud
        }
        return answer
    }

    func terminalAnswer(to callback: Callback, isCompact: Bool = false) -> Answer {
        terminalAnswer(
            to: callback.call,
            isFallback: callback.isFallback,
            at: callback.level,
            isCompact: isCompact
        )
    }

    /// The call that a verifying callback lets through.
    func callToPass(_ callback: Callback) -> String? {
        let live = calls.filter { $0.isLive && $0.id != nil && !hangsUp($0.id) }
        return callback.call ?? open.call ?? (live.count == 1 ? live[0].id : nil)
    }

    func isMachine(_ call: String?) -> Bool {
        let own = lines.map(\.callback).filter { $0.call == call }
        return open.level > .one && own.contains { $0.answeredBy == .machine }
            && !own.contains { $0.event == .digits }
    }

    func hangsUp(_ call: String?) -> Bool { flow.call?.hangsUpOnMachine == true && isMachine(call) }

    /// Other digits that a platform sends under a known key have the key with a number.
    func renamed(_ callback: Callback) -> Callback {
        guard callback.isFromPlatform, callback.event == .digits,
            max(open.level, callback.level) > .one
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
        open.level > .one
            && lines.contains {
                $0.disposition == .accepted && $0.callback.call == callback.call
                    && $0.callback.sequence == callback.sequence
                    && $0.callback.digits == callback.digits && !isKeyPress($0.callback)
            }
    }

    func isKeyPress(_ callback: Callback) -> Bool {
        flow.kind == .speak && callback.event == .digits && callback.isFromPlatform
    }

    func isFraudKey(_ callback: Callback) -> Bool {
        flow.kind == .approve && callback.event == .digits && callback.digits == open.fraudKey
    }

    func isIncomplete(_ callback: Callback) -> Bool {
        open.level > .one && incomplete < 3 && callback.shape != nil
            && callback.shape != open.codeShape
    }
}

extension OpenAttempt {
    /// What the client said of the challenge; an empty digest stands for `generate`.
    func statedChallenge(in flow: FlowDefinition) -> [UInt8]? {
        if stated.contains(.generate) { return [] }
        return flow.kind == .code || flow.kind == .confirm ? challenge : nil
    }
}
