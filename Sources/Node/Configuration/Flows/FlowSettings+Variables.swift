import HTTP
import Providers
import Verification

extension FlowSettings {
    mutating func readVariables(_ fields: FieldReader) {
        decimalMark =
            fields.string("decimal_mark", default: "") {
                $0 == "." || $0 == "," ? nil : #"must be "." as in 12.50, or "," as in 12,50"#
            }.first
        if let decimalMark { newerSettings.append("decimal_mark \(decimalMark)") }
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

    /// Call it once all translations are read.
    func checkAmounts(_ fields: FieldReader) {
        let amounts = variableKinds?.filter { $1 == .money }.keys.sorted() ?? ["amount"]
        if decimalMark != nil,
            !PromptTemplate.variables(of: definition).contains(where: amounts.contains)
        {
            fields.document.warn(
                fields.path.appending("decimal_mark"),
                "has no effect, since no prompt speaks money; declare that variable in variables"
            )
        }
        for flow in [definition] + translations {
            let pronouncer = Pronouncer(language: flow.language)
            for name in amounts {
                let words = Prompt.allCases.flatMap {
                    Self.words(beside: name, in: flow.speech($0).text)
                }
                guard let currency = words.first(where: pronouncer.isCurrency) else { continue }
                fields.document.warn(
                    fields.path,
                    "a prompt in \(flow.language) has \(currency) beside {\(name)}, so callers can hear two currencies; "
                        + "send the currency in the variable, as in 250 EUR"
                )
            }
        }
    }

    private static func words(beside name: String, in text: String) -> [String] {
        func first(_ text: some Collection<Character>) -> [Character] {
            Array(text.drop(while: \.isWhitespace).prefix { $0.isLetter || $0.isCurrencySymbol })
        }
        return text.ranges(of: "{\(name)}").flatMap {
            [
                String(first(text[..<$0.lowerBound].reversed()).reversed()),
                String(first(text[$0.upperBound...])),
            ]
        }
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
