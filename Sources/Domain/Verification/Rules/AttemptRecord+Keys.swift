/// What a node needs, besides its secret key, to derive a code that Verdict generated.
package struct GeneratedCode: Hashable, Sendable {
    package var salt: Salt
    package var length: UInt8
    /// Set if the client gave the code, which is then decrypted instead.
    package var sealed: [UInt8]?
    /// It ends in none of these.
    package var reservedKeys: String
    /// Nor does it begin with one.
    package var reservesFirstKey: Bool

    package init(salt: Salt, length: UInt8, in flow: FlowDefinition? = nil) {
        reservedKeys = flow?.reservedKeys ?? ""
        reservesFirstKey = !reservedKeys.isEmpty && flow?.rules.reservesFirstKey == true
        self.salt = salt
        self.length = length
    }
}

/// An attempt's keys for fraud and for an agent, as keyed digests, and what has come of them.
struct KeyState: Sendable {
    var fraudKey: [UInt8]?
    var agentKey: [UInt8]?
    /// How long a report locks the subject.
    var fraudLockSeconds: UInt32 = 0
    /// Only at level 3, where it outlasts the retention time; read `fraudReportedAt`.
    var firstFraudReport: LogTime?
}

/// The rules for keys that are no guess at a code, in `speak` and `approve` flows.
extension AttemptRecord {
    /// How often one call can have the code read out.
    static let maxCodeReadings = 10

    var needsPromptBeforeKey: Bool { flow.needsPromptBeforeKey }

    /// Whether the response to a new callback has the flow's first prompt.
    func givesPrompt(_ callback: Callback, _ check: DigitsCheck?, _ reply: Reply) -> Bool {
        // A service that passes typed digits on must not be led to the code by them.
        let asksAgain =
            check == .ignored && (callback.isFromPlatform || flow.definition.kind != .speak)
        return attemptRules.requiresPromptBeforeKey && callback.call != nil
            && !callback.isNotification
            && (callback.event == .answered || asksAgain)
            && reply == (flow.definition.kind == .confirm ? .wait : .gather)
    }

    func hasPrompted(_ call: String?) -> Bool {
        callbacks.contains { $0.gavePrompt && $0.call == call }
    }

    /// Whether a call was told what it takes to verify the attempt: the code, or the request to approve.
    func hasHeardRequest(_ call: String) -> Bool {
        flow.definition.kind == .speak ? readings(to: call) > 0 : hasPrompted(call)
    }

    func hasUsedUpReadings(_ call: String?) -> Bool {
        needsPromptBeforeKey && readings(to: call) >= Self.maxCodeReadings || hasUsedUpDraws
    }

    var hasUsedUpDraws: Bool {
        flow.definition.kind == .speak && drawsLeft(after: callbacks.count) == 0
    }

    /// A `speak` flow counts wrong drawn digits apart, so that a mailbox leaves the person every try for the code.
    func drawsLeft(after lines: Int) -> UInt8 {
        let wrong = callbacks[..<lines].count {
            $0.check == .wrongDraw && $0.disposition == .accepted
        }
        return UInt8(clamping: Int(max(maxTries, 1)) - wrong)
    }

    func readings(to call: String?) -> Int {
        callbacks.count { $0.reply == .speak && $0.call == call && $0.disposition == .accepted }
    }

    func mayReportFraud(_ call: String?) -> Bool { keys.fraudKey != nil && hasPrompted(call) }

    /// Whether a call has pressed the fraud key.
    ///
    /// A client's report does not count here. It can come at any time, so no late callback could be answered without
    /// the log if it changed the answers to others.
    func hasReportedFraud(_ call: String?) -> Bool {
        keys.firstFraudReport != nil
            && callbacks.contains { $0.check == .fraud && $0.event == .digits && $0.call == call }
    }

    /// When the first fraud report was committed, even a late one.
    var fraudReportedAt: LogTime? {
        guard !attemptRules.acknowledgesFraud, keys.fraudKey != nil else {
            return keys.firstFraudReport
        }
        return callbacks.first { $0.check == .fraud }?.at
    }

    /// A person who has heard the code may hang up before typing it, so the call's end starts no grace time.
    var hasSpokenCode: Bool {
        flow.definition.kind == .speak && callbacks.contains { $0.reply == .speak }
    }

    var generatedCode: GeneratedCode? {
        guard stated.contains(.generate) || flow.definition.kind == .speak else { return nil }
        guard let codeShape else { return nil }
        var code = GeneratedCode(salt: salt, length: codeShape.length, in: flow.definition)
        code.sealed = sealedCode
        return code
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
        contains(.generate) || kind == .speak && !contains(.spokenCode) || kind == .approve
            ? nil : digest
    }
}
