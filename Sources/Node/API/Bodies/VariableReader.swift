import Providers
import Verification

/// Checks an open's variables against its flow, and gives each the words that calls will hear.
struct VariableReader {
    let flow: FlowDefinition
    let configured: ConfiguredFlow
    /// The open's, which can differ from that of the flow's nearest translation.
    let language: String?

    func read(_ variables: [Variable]) throws(Problem) -> [Variable] {
        let kinds = configured.variableKinds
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
        let all = ([configured.definition] + configured.translations).map(\.language)
        let pronouncer = Pronouncer(
            language: flow.language,
            requested: language,
            others: flow.language == configured.definition.language ? [] : all,
            decimalMark: configured.decimalMark
        )
        return try variables.map { variable throws(Problem) in
            do throws(Pronouncer.Refusal) {
                return try pronouncer.pronounce(variable, as: kinds?[variable.name])
            } catch {
                throw .invalid(field: "variables.\(variable.name)", error.reason)
            }
        }
    }

    /// An older attempt's open may be repeated, and must pass again.
    private func isBlank(_ value: String) -> Bool {
        flow.rules.refusesBlankVariables ? value.isBlank : value.utf8.allSatisfy { $0 <= 0x20 }
    }
}

extension Variable {
    /// Repeated opens get these bytes again, so a released text must never change.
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
