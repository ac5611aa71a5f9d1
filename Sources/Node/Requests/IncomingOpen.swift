package import Verification

/// A parsed open, as the log gets it.
package struct IncomingOpen: Sendable {
    package var command: OpenAttempt
    /// The log must have it before the command.
    package let flow: FlowDefinition

    /// The attempt gets the level of its flow, and loses what that level cannot record.
    package init(_ stated: consuming OpenAttempt, of flow: FlowDefinition) {
        stated.reduce(to: flow.level)
        command = stated
        self.flow = flow
    }
}

extension OpenAttempt {
    fileprivate mutating func reduce(to level: FeatureLevel) {
        self.level = level
        let rules = level.rules
        if !rules.pronouncesVariables {
            for index in variables.indices { variables[index].spoken = nil }
        }
        if !rules.warnsOfAmounts {
            for index in variables.indices { variables[index].warning = nil }
        }
        if !rules.warnsOfFractions {
            for index in variables.indices where variables[index].warning == .noMinorUnit {
                variables[index].warning = nil
            }
        }
        if !rules.limitsLocks {
            guessLimit.maxLocks = 0
            flowLimits.guessLimit?.maxLocks = 0
        }
        if !rules.limitsDialQueue { dial?.terms.queue = nil }
        if !rules.warnsOfOpens { stated.remove(.missingFlow) }
        if !rules.sparesKeyedCodes { stated.remove(.fraudKeyInSpokenCode) }
        if !rules.toleratesPauses { stated.remove(.fraudKeyAtEdge) }
        if !rules.letsOpensTakeCalls { isClientLimited = false }
        if !rules.limitsPerFlow { flowLimits = FlowLimits() }
        if !rules.tracksSubjects { guessLimit = .unlimited }
        if !rules.recordsCallDetails { origin.client = nil }
        guard !rules.hasCallSettings else { return }
        (call, codeShape, proofKey) = (nil, nil, nil)
        (salt, language, variables) = (.zero, nil, [])
    }
}
