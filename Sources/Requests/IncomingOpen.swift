package import Verification

/// A parsed open, as the log gets it.
package struct IncomingOpen: Sendable {
    package var command: OpenAttempt
    /// The log must have it before the command.
    package let flow: FlowDefinition

    /// The attempt gets the level of its flow, and loses what that level cannot record.
    package init(_ stated: consuming OpenAttempt, of flow: FlowDefinition) {
        (command, self.flow) = (stated, flow)
        command.level = flow.level
        let rules = flow.rules
        if !rules.pronouncesVariables {
            for index in command.variables.indices { command.variables[index].spoken = nil }
        }
        if !rules.warnsOfAmounts {
            for index in command.variables.indices { command.variables[index].warning = nil }
        }
        if !rules.toleratesPauses { command.stated.remove(.fraudKeyAtEdge) }
        if !rules.letsOpensTakeCalls { command.isClientLimited = false }
        if !rules.limitsPerFlow { command.flowLimits = FlowLimits() }
        if !rules.tracksSubjects { command.guessLimit = .unlimited }
        if !rules.recordsCallDetails { command.origin.client = nil }
        guard !rules.hasCallSettings else { return }
        (command.call, command.codeShape, command.proofKey) = (nil, nil, nil)
        (command.salt, command.language, command.variables) = (.zero, nil, [])
    }
}
