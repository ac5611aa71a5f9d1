/// Why an attempt was not verified.
///
/// The raw values are stored, so a new case goes to the end.
package enum OutcomeCause: UInt8, Hashable, Sendable, CaseIterable {
    case wrongCode = 1
    case locked, fraud, checkFailed, hungUp, noInput, busy, noAnswer, callFailed, machine,
        notPlaced, noCallback, noCall, agent, reported, cancelled, codeNotEntered, notConfirmed,
        unconfirmedFraud, outage, restored

    package var name: String {
        switch self {
        case .wrongCode: "wrong_code"
        case .locked: "locked"
        case .fraud: "fraud"
        case .checkFailed: "check_failed"
        case .hungUp: "hung_up"
        case .noInput: "no_input"
        case .busy: "busy"
        case .noAnswer: "no_answer"
        case .callFailed: "call_failed"
        case .machine: "machine"
        case .notPlaced: "not_placed"
        case .noCallback: "no_callback"
        case .noCall: "no_call"
        case .agent: "agent"
        case .reported: "reported"
        case .cancelled: "cancelled"
        case .codeNotEntered: "code_not_entered"
        case .notConfirmed: "not_confirmed"
        case .unconfirmedFraud: "unconfirmed_fraud"
        case .outage: "outage"
        case .restored: "restored"
        }
    }

    /// The cause of an attempt that has just been decided: the deciding event, or else how far the person got.
    static func of(_ attempt: AttemptRecord) -> OutcomeCause? {
        guard attempt.attemptRules.explainsOutcomes, attempt.state != .verified,
            let verdict = attempt.verdict
        else { return nil }
        let cause = plain(of: attempt, verdict)
        if cause == .locked || cause == .fraud { return cause }
        // The advice for most other causes is to call again.
        if LoneFraudKey.unconfirmed(in: attempt) != nil { return .unconfirmedFraud }
        return verdict.followsOutage ? .outage : cause
    }

    private static func plain(of attempt: AttemptRecord, _ verdict: Verdict) -> OutcomeCause {
        if let deciding = verdict.callback.map({ attempt.callbacks[$0] }) {
            return switch (deciding.event, deciding.check) {
            case (.cancel, _): .cancelled
            case (_, .fraud): .fraud
            case (.outcome, .wrong): .wrongCode
            case (.outcome, _): .reported
            case (_, .locked): .locked
            default: verdict.locksSubject ? .locked : .wrongCode
            }
        }
        let dials = attempt.dialing?.dials ?? []
        if dials.last?.detail == Dial.lockedDetail { return .locked }
        // A stranger's call says nothing about the person, but an earlier dial's call does.
        let lines = attempt.callbacks.filter { line in
            line.disposition != .mismatched
                && (attempt.isEntitled(line.call) || dials.contains { $0.call == line.call })
        }
        return afterEntries(lines, attempt) ?? afterAnswer(lines, attempt)
            ?? beforeAnswer(lines, dials, attempt.attemptRules)
    }

    private static func afterEntries(_ lines: [CallbackRecord], _ attempt: AttemptRecord)
        -> OutcomeCause?
    {
        func has(_ checks: DigitsCheck?...) -> Bool { lines.contains { checks.contains($0.check) } }
        let lastEntry = lines.last { $0.event == .digits && $0.check != .ignored }
        let hasLostCheck =
            attempt.checks.requests.last.map {
                $0.moment.index > lastEntry?.index ?? attempt.opened.index
            } ?? false
        if lastEntry?.check == .unchecked || hasLostCheck { return .checkFailed }
        if lastEntry?.check == .loneFraudKey { return .unconfirmedFraud }
        if attempt.awaitsAgent { return .agent }
        if has(.wrong) { return .wrongCode }
        if attempt.hasSpokenCode { return .codeNotEntered }
        if has(.wrongDraw, .incomplete) { return .wrongCode }
        return attempt.holdsUnjudgedDigits ? .notConfirmed : nil
    }

    private static func afterAnswer(_ lines: [CallbackRecord], _ attempt: AttemptRecord)
        -> OutcomeCause?
    {
        let answered = lines.filter {
            [.answered, .digits, .agent].contains($0.event) || $0.status == .completed
        }
        let people = answered.filter { !attempt.isMachine($0.call) }
        guard let last = people.last else { return answered.isEmpty ? nil : .machine }
        if people.contains(where: \.isFollowedBySilence) { return .noInput }
        let ends = lines.filter { $0.call == last.call && ($0.event == .ended || $0.status != nil) }
        if !ends.isEmpty {
            let counted = attempt.attemptRules.mergesCallReports ? ends[...] : ends.suffix(1)
            return counted.contains { $0.status == .failed } ? .callFailed : .hungUp
        }
        return attempt.flow.definition.kind == .confirm ? .notConfirmed : .noInput
    }

    private static func beforeAnswer(_ lines: [CallbackRecord], _ dials: [Dial], _ rules: Rules)
        -> OutcomeCause
    {
        let results = Set(lines.map(\.call)).map { CallResult(of: $0, in: lines) }
        if results.contains(.unanswered)
            || !rules.mergesCallReports && lines.contains(where: { $0.status == .noAnswer })
        {
            return .noAnswer
        }
        if results.contains(.busy) { return .busy }
        if !lines.isEmpty { return .callFailed }
        if dials.isEmpty { return .noCall }
        return dials.allSatisfy { $0.status == .refused } ? .notPlaced : .noCallback
    }
}
