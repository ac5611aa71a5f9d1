import Configuration
import Providers
import Verification

/// Checks an open's variables against its flow, and gives each the words that calls will hear.
struct VariableReader {
    let flow: FlowDefinition
    let configured: ConfiguredFlow

    func read(_ variables: [Variable]) throws(Problem) -> [Variable] {
        let used = configured.variables(of: flow)
        if used.isEmpty, variables.isEmpty { return [] }
        let kinds = configured.variableKinds
        func kind(of name: String) -> VariableKind { kinds?[name] ?? .init(ofUndeclared: name) }
        for name in used where !variables.contains(where: { $0.name == name && !$0.value.isBlank })
        {
            let form = kind(of: name) == .money ? "; it is money, such as 250 EUR" : ""
            throw .invalid(field: "variables.\(name)", "is required by the flow's prompts\(form)")
        }
        if variables.contains(where: { $0.name == "payee" && UnsetValue.matches($0.value) }) {
            throw .invalid(field: "variables.payee", UnsetValue.problem)
        }
        // The proof binds every variable, so the payer must hear those that the flow promises to speak.
        let names = variables.map(\.name)
        let unheard =
            flow.kind == .approve || flow.hasFullPrompt || kinds != nil
            ? names.filter { !used.contains($0) } : flow.unheardPaymentVariables(among: names)
        if let name = unheard.first {
            throw .invalid(
                field: "variables.\(name)",
                "is not in the flow's prompt for \(flow.language), so the caller would not hear it; "
                    + "add {\(name)} to that prompt, or leave the variable out"
            )
        }
        guard !used.isEmpty else { return variables }
        let pronouncer = Pronouncer(
            language: flow.language,
            flowLanguage: configured.definition.language,
            decimalMark: configured.decimalMark
        )
        return try variables.map { variable throws(Problem) in
            guard used.contains(variable.name) else { return variable }
            do throws(Pronouncer.Refusal) {
                return try pronouncer.pronounce(variable, as: kind(of: variable.name))
            } catch {
                throw .invalid(field: "variables.\(variable.name)", error.reason)
            }
        }
    }
}

extension Variable {
    /// Repeated opens get these bytes again, so the texts of earlier releases must stay, although new opens get none.
    var warningText: String? {
        guard let warning else { return nil }
        let text =
            switch warning {
            case .assumedThousands:
                "has two readings, and thousands were assumed; set the flow's decimal_mark"
            case .unreadable:
                "is not one number with one reading, so the caller may mishear it; set the flow's decimal_mark, and send a plain number"
            case .otherNotation:
                "does not follow the flow's decimal_mark, so other amounts may be misread; correct one of the two"
            case .assumedDollars:
                "has a $ that could mean pesos, and dollars were assumed; use an ISO 4217 code"
            case .noMinorUnit:
                "has a fraction, but its currency has no minor unit; send thousands without a separator"
            }
        return "variables.\(name) \(text)"
    }
}
