import Providers
import Verification

extension FlowSettings {
    mutating func readVariables(_ fields: FieldReader) {
        guard let declared = fields.optionalObject("variables") else { return }
        var kinds: [String: VariableKind] = [:]
        for name in declared.names {
            kinds[name] = declared.choice(
                name,
                ["money": .money, "name": .name, "characters": .characters, "text": .text]
            )
            guard !PromptTemplate.isName(name.utf8) else { continue }
            declared.report(name, "a variable's name must be 1–32 of A-Z a-z 0-9 _")
            kinds[name] = nil
        }
        if kinds.count > BodyLimits.variableCount {
            fields.report("variables", "must have at most \(BodyLimits.variableCount) variables")
        }
        variableKinds = kinds
        newerSettings.append("variables \(fields.text("variables"))")
    }

    /// The request must speak every declared variable, and no prompt any other.
    func checkVariables(_ fields: FieldReader) {
        guard let variableKinds else { return }
        let flow = definition
        let requested = PromptTemplate.variables(of: flow, in: [.first])
        for name in variableKinds.keys.sorted() where !requested.contains(name) {
            fields.report("prompt", "must contain {\(name)}, since the flow's variables list it")
        }
        for prompt in Prompt.allCases where fields.has(prompt.setting) {
            for name in PromptTemplate.variables(of: flow, in: [prompt])
            where variableKinds[name] == nil {
                fields.report(
                    prompt.setting,
                    "contains {\(name)}, which the flow's variables do not list"
                )
            }
        }
    }
}
