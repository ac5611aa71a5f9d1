/// What a node needs, besides its secret key, to derive a code that Verdict generated.
package struct GeneratedCode: Hashable, Sendable {
    package var salt: Salt
    package var length: UInt8

    package init(salt: Salt, length: UInt8) {
        self.salt = salt
        self.length = length
    }
}

/// The rules for keys that are no guess at a code, in `speak` and `approve` flows.
extension AttemptRecord {
    /// The state that a new callback claims for the attempt.
    func claim(of callback: Callback) -> AttemptState? {
        if isKeyPress(callback) { return nil }
        if isFraudKey(callback) { return .rejected }
        return EventTable.claim(
            of: callback.event,
            outcome: callback.outcome,
            digitsAreRight: isRight(callback.digits)
        )
    }

    /// Keys in a call that reads the code out only ask for it: the code has to come back by another channel.
    func isKeyPress(_ callback: Callback) -> Bool {
        flow.definition.kind == .speak && callback.event == .digits && callback.isFromPlatform
    }

    func isFraudKey(_ callback: Callback) -> Bool {
        fraudKey != nil && callback.event == .digits && callback.digits == fraudKey
    }

    /// A person who has heard the code may hang up before typing it, so the call's end starts no grace time.
    var hasSpokenCode: Bool {
        flow.definition.kind == .speak && callbacks.contains { $0.reply == .speak }
    }

    var generatedCode: GeneratedCode? {
        guard stated.contains(.generate) || flow.definition.kind == .speak else { return nil }
        return codeShape.map { GeneratedCode(salt: salt, length: $0.length) }
    }

    /// Whether a repeated open asks for another challenge; the flow's kind may have changed since the first one.
    func hasOtherChallenge(than other: OpenAttempt, of otherKind: FlowKind) -> Bool {
        stated.contains(.generate) != other.stated.contains(.generate)
            || stated.challenge(challenge, in: flow.definition.kind)
                != other.stated.challenge(other.challenge, in: otherKind)
    }
}

extension OpenAttempt.Stated {
    /// The challenge if the client gave it; `nil` for a code or key that Verdict chose.
    fileprivate func challenge(_ digest: [UInt8]?, in kind: FlowKind) -> [UInt8]? {
        contains(.generate) || kind == .speak || kind == .approve ? nil : digest
    }
}
