import Providers
import Verification

/// Checks an open's variables against its flow, and gives each the words that calls will hear.
struct VariableReader {
    let flow: FlowDefinition
    /// `nil` if the flow declares no variables.
    let kinds: [String: VariableKind]?

    func read(_ variables: [Variable]) throws(Problem) -> [Variable] {
        let mustSpeakAll = flow.hasFullPrompt || kinds != nil
        // Prompts that were written before there were variables may have braces for other reasons.
        guard flow.kind == .speak || flow.kind == .approve || mustSpeakAll || !variables.isEmpty
        else { return [] }
        let used = PromptTemplate.variables(of: flow)
        for name in used where !variables.contains(where: { $0.name == name && !isBlank($0.value) })
        {
            let form = kinds?[name] == .money ? "; it is money, such as 250 EUR" : ""
            throw .invalid(field: "variables.\(name)", "is required by the flow's prompts\(form)")
        }
        // The proof binds every variable, so the payer must hear each.
        if mustSpeakAll, let unheard = variables.first(where: { !used.contains($0.name) }) {
            throw .invalid(
                field: "variables.\(unheard.name)",
                "is not in the flow's prompt for \(flow.language), so the caller would not hear it; leave it out"
            )
        }
        guard !used.isEmpty else { return variables }
        let pronouncer = Pronouncer(language: flow.language)
        return try variables.map { variable throws(Problem) in
            var variable = variable
            let words = try words(for: variable, pronouncer)
            if words != variable.value { variable.spoken = words }
            return variable
        }
    }

    /// An older attempt's open may be repeated, and must pass again.
    private func isBlank(_ value: String) -> Bool {
        flow.rules.refusesBlankVariables ? value.isBlank : value.utf8.allSatisfy { $0 <= 0x20 }
    }

    private func words(for variable: Variable, _ pronouncer: Pronouncer) throws(Problem) -> String {
        guard let kind = kinds?[variable.name] else {
            return pronouncer.words(for: variable.value, named: variable.name)
        }
        do { return try pronouncer.words(for: variable.value, as: kind) } catch {
            throw .invalid(field: "variables.\(variable.name)", error.reason)
        }
    }
}
