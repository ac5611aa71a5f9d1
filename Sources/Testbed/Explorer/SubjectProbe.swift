internal import Verification

/// Acts on the subject from outside the scenario's attempts.
enum SubjectProbe: String, Hashable {
    case reportFraud = "the person reports fraud on another attempt"
    case guessWithDelays = "many attempts guess PINs, and the checker answers wrong ones too late"
    case openAtOtherNode = "a node whose definition of the flow has no limit opens another attempt"
    case erase = "va_1 is erased"
    // These need level 11.
    case reportWrongCodes = "an IVR that judges the digits reports a wrong code on many attempts"
    case playRecording = "a recording plays the same digits into many attempts"
    case reportFraudInApp = "the app reports fraud on another attempt, after it has verified it"

    /// - Returns: the rule that was broken.
    func run(_ scenario: Scenario, _ node: inout Node) -> Rule? {
        let before = node.subject
        switch self {
        case .reportFraud:
            let payment = Scenario(.approve, at: scenario.flows[0].level)
            node.commit(.defineFlow(payment.flows[1]))
            node.commit(.open(payment.open(2, by: node.origin())))
            node.report(.answered, for: 2, key: "answered", call: "elsewhere")
            node.report(.digits, digits: "9", for: 2, key: "report", call: "elsewhere")
            return node.isLocked ? nil : .reportNotSent
        case .guessWithDelays:
            return Self.guess(scenario, &node) > 4 * Scenario.maxFailures ? .endlessChecks : nil
        case .openAtOtherNode:
            var flow = scenario.flows[0]
            flow.maxTries += 1
            flow.digest.bytes.reverse()
            var open = scenario.open(3, by: node.origin())
            (open.flow, open.guessLimit, open.flowLimits) = (flow.digest, .unlimited, FlowLimits())
            node.commit(.defineFlow(flow))
            node.commit(.open(open))
            return before.isLocked && !node.isLocked ? .lockLiftedByOpen : nil
        case .erase:
            node.commit(.erase(Erasure([Scenario.ids[0]], request: node.origin().request)))
            let after = node.subject
            return (after.locks, after.failures) == (before.locks, before.failures)
                ? nil : .lockLiftedByErasure
        case .reportWrongCodes:
            let judged = Self.countWrongEntries(scenario, &node) { attempt, node in
                node.send(.outcome, for: attempt) {
                    ($0.outcome, $0.reason) = (.rejected, .wrongCode)
                }
            }
            return judged > Scenario.maxFailures ? .tooManyGuesses : nil
        case .playRecording:
            let judged = Self.countWrongEntries(scenario, &node) { attempt, node in
                node.send(.answered, for: attempt) { _ in }
                node.send(.digits, for: attempt) {
                    ($0.digits, $0.shape) = ([0], DigitsShape(of: "000".utf8))
                }
            }
            return judged > Scenario.maxFailures ? .tooManyGuesses : nil
        case .reportFraudInApp:
            node.commit(.open(scenario.open(3, by: node.origin())))
            node.send(.outcome, for: 3) { $0.outcome = .verified }
            node.send(.outcome, for: 3) { ($0.outcome, $0.reason) = (.rejected, .fraud) }
            return node.isLocked ? nil : .reportNotSent
        }
    }

    /// Opens attempts under the flow's own limit until one is refused, and lets `guess` act on each.
    private static func countWrongEntries(
        _ scenario: Scenario,
        _ node: inout Node,
        guess: (_ attempt: Int, inout Node) -> Void
    ) -> Int {
        var count = 0
        for attempt in 3..<Scenario.ids.count {
            var open = scenario.open(attempt, by: node.origin())
            open.flowLimits.guessLimit = open.guessLimit
            guard case .opened = node.commit(.open(open)) else { break }
            guess(attempt, &node)
            count += node.timeline(attempt).count { $0.check == .wrong || $0.check == .wrongDraw }
        }
        return count
    }

    /// - Returns: how many entries the checker has seen.
    private static func guess(_ scenario: Scenario, _ node: inout Node) -> Int {
        // They are not the witness's attempts.
        defer { node.entries = [] }
        for attempt in 3..<Scenario.ids.count {
            guard case .opened = node.commit(.open(scenario.open(attempt, by: node.origin())))
            else { break }
            for key in 0..<4 {
                for result in [nil, DigitsEntry.failed] {
                    node.report(
                        .digits,
                        digits: Scenario.pin,
                        for: attempt,
                        key: "\(key)",
                        result: result
                    )
                }
            }
        }
        return node.entries.count { if case .reserved = $0.applied { true } else { false } }
    }
}

extension Node {
    /// Commits a callback of an IVR on the JSON API, under a new key.
    fileprivate mutating func send(
        _ event: EventKind,
        for attempt: Int,
        _ adjust: (inout Callback) -> Void
    ) {
        let key = CallbackKey(logged: "verdict/key/\(log.count)")
        let id = Scenario.ids[attempt]
        var callback = Callback(key, event, of: id, from: Callback.ownProvider, origin())
        (callback.call, callback.level) = (Scenario.calls[0], machine.level)
        adjust(&callback)
        commit(.callback(callback))
    }
}
