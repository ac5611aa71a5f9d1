/// Who or what picked a call up, as the platform detected it.
package enum AnsweredBy: UInt8, Hashable, Sendable, CaseIterable {
    case human = 1
    case machine = 2
    case fax = 3

    var isMachine: Bool { self != .human }

    /// The name used in timelines.
    package var name: String {
        switch self {
        case .human: "human"
        case .machine: "machine"
        case .fax: "fax"
        }
    }
}

/// The rules on which call gets through.
extension AttemptRecord {
    /// The call that a verifying callback lets through; the callback is not recorded yet.
    ///
    /// Without `knowsAllCalls` there may be live calls that were not recorded.
    func callToVerify(by callback: Callback, knowsAllCalls: Bool) -> String? {
        if let dialing {
            // A call that is still queued or ringing has earned nothing.
            guard let call = dialing.servedCall, isEntitled(callback.call),
                callback.call == call || isOnTheLine(call)
            else { return nil }
            return !needsPromptBeforeKey || callback.event == .outcome || hasHeardRequest(call)
                ? call : nil
        }
        guard needsPromptBeforeKey else {
            return knowsAllCalls
                ? callToVerify(named: callback.call, at: callbacks.count)
                : callback.call ?? namedCall
        }
        if let call = callback.call, isEntitled(call) {
            return callback.event == .outcome || hasHeardRequest(call) ? call : nil
        }
        guard let namedCall else {
            let told = liveCalls(before: callbacks.count).filter(hasHeardRequest)
            return told.count == 1 ? told[0] : nil
        }
        let hasEarned =
            callback.event == .outcome ? callback.call == nil : hasHeardRequest(namedCall)
        return hasEarned && !hangsUp(on: namedCall) ? namedCall : nil
    }

    /// The call that a verifying callback lets through: its own, else the open's, else the only live one.
    ///
    /// `position` is that of the verifying callback, which need not be recorded yet.
    private func callToVerify(named call: String?, at position: Int) -> String? {
        if let call = call ?? namedCall { return call }
        let live = liveCalls(before: position)
        return live.count == 1 ? live[0] : nil
    }

    private func isOnTheLine(_ call: String) -> Bool {
        liveCalls(before: callbacks.count).contains(call)
            && callbacks.contains {
                $0.call == call && ($0.event == .answered || $0.event == .digits)
            }
    }

    private func liveCalls(before position: Int) -> [String] {
        var live: [String] = []
        var ended: [String] = []
        for line in callbacks[..<position] where line.disposition == .accepted {
            guard line.event.isOfCall, let call = line.call else { continue }
            if line.event == .ended || line.status != nil && attemptRules.endsCallWithDigits {
                ended.append(call)
            } else if !live.contains(call) {
                live.append(call)
            }
        }
        // A call's first request has no line yet while its digits are checked.
        for call in checks.requests.compactMap(\.call) where !live.contains(call) {
            live.append(call)
        }
        live.removeAll { ended.contains($0) || hangsUp(on: $0) }
        return live
    }

    /// The one call that may go to the verified target.
    ///
    /// A level-1 record does not store it, so its timeline has to tell. After the retention time there is none.
    var callThatPassed: String? {
        guard !attemptRules.verifiesOneCall, let deciding = verdict?.callback else {
            return verifiedCall
        }
        return callToVerify(named: callbacks[deciding].call, at: deciding)
    }

    /// Whether the platform took a call for a machine, and no key was pressed in it.
    func isMachine(_ call: String?) -> Bool {
        var isDetected = false
        for line in callbacks where line.call == call {
            if line.event == .digits, line.check != .ignored { return false }
            if line.answeredBy?.isMachine == true { isDetected = true }
        }
        return isDetected
    }

    func hangsUp(on call: String?) -> Bool {
        guard flow.definition.call?.hangsUpOnMachine == true else { return false }
        // A tone in a greeting can pass for a key, though not for a code.
        guard needsPromptBeforeKey else { return isMachine(call) }
        return callbacks.contains { $0.call == call && $0.answeredBy?.isMachine == true }
    }

    /// The same for the call of a callback that is not recorded yet.
    func hangsUp(after callback: Callback) -> Bool {
        callback.answeredBy?.isMachine == true && flow.definition.call?.hangsUpOnMachine == true
            || hangsUp(on: callback.call)
    }
}
