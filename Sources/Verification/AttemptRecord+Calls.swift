/// Who or what picked a call up, as the platform detected it.
package enum AnsweredBy: UInt8, Hashable, Sendable, CaseIterable {
    case human = 1
    case machine = 2
    case fax = 3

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
    /// The call that a verifying callback lets through: its own, else the open's, else the only live one.
    ///
    /// `position` is that of the verifying callback, which need not be recorded yet.
    func callToVerify(named call: String?, at position: Int) -> String? {
        if let call = call ?? namedCall { return call }
        var live: [String] = []
        var ended: [String] = []
        for line in callbacks[..<position] where line.disposition == .accepted {
            guard line.event.isOfCall, let call = line.call else { continue }
            if line.event == .ended || line.status != nil && level > .one {
                ended.append(call)
            } else if !live.contains(call) {
                live.append(call)
            }
        }
        live.removeAll { ended.contains($0) || hangsUp(on: $0) }
        return live.count == 1 ? live[0] : nil
    }

    /// The one call that may go to the verified target.
    ///
    /// A level-1 record does not store it, so its timeline has to tell. After the retention time there is none.
    private var callThatPassed: String? {
        guard level == .one, let deciding = verdict?.callback else { return verifiedCall }
        return callToVerify(named: callbacks[deciding].call, at: deciding)
    }

    /// What a request of a decided attempt is told; `requestLevel` is that of the node that received it.
    ///
    /// A request that names no call only asks for the outcome, unless it is an entry of digits: those are some caller's.
    func finalReply(
        to call: String?,
        isEntry: Bool,
        isFallback: Bool,
        at requestLevel: FeatureLevel
    ) -> Reply {
        if state == .verified, max(level, requestLevel) > .one,
            call == nil ? isEntry : call != callThatPassed
        {
            return .turnedAway
        }
        // The target has failed. Retries of this request look alike, so redirects could not be counted.
        return isFallback ? .failed : .final
    }

    /// Whether the platform took a call for a machine, and no key was pressed in it.
    func isMachine(_ call: String?) -> Bool {
        var isDetected = false
        for line in callbacks where line.call == call {
            if line.event == .digits { return false }
            if line.answeredBy == .machine || line.answeredBy == .fax { isDetected = true }
        }
        return isDetected
    }

    func hangsUp(on call: String?) -> Bool {
        flow.definition.call?.hangsUpOnMachine == true && isMachine(call)
    }
}
