package import Verification

/// What a prompt's variable holds.
package enum VariableKind: String, CaseIterable, Sendable {
    case money, name, characters, text

    /// The kind of a variable in a flow that declares none.
    package init(ofUndeclared name: String) {
        self = name == "amount" ? .money : name == "payee" ? .name : .text
    }
}

/// Rewrites the values of variables as text that has one reading, whatever the voice.
///
/// An open records the result, so a change here does not change the responses of older attempts.
package struct Pronouncer: Sendable {
    /// Completes a sentence that starts with the variable's name.
    package struct Refusal: Error, Equatable {
        package let reason: String

        init(_ reason: String) { self.reason = reason }
    }

    /// As in a SEPA transfer.
    private static let maxNameLength = 70
    private static let pesoCountries = ["ar", "cl", "co", "cu", "do", "mx", "uy"]

    private let language: SpokenLanguage
    private let dollarSignIsPeso: Bool
    private let decimalMark: Character?

    /// `language` is the prompt's, and `flowLanguage` the flow's own, if the prompt is a translation.
    ///
    /// Only the flow's own language says what a bare `$` means. A backend writes the same amount for every customer,
    /// so the customer's language must not change the currency.
    package init(language tag: String, flowLanguage: String? = nil, decimalMark: Character? = nil) {
        (language, self.decimalMark) = (SpokenLanguage(tag), decimalMark)
        dollarSignIsPeso = Self.pesoCountries.contains(SpokenLanguage(flowLanguage ?? tag).region)
    }

    /// Adds the spoken words.
    package func pronounce(_ variable: Variable, as kind: VariableKind) throws(Refusal) -> Variable
    {
        var (variable, words) = (variable, variable.value)
        let text = Self.normalized(words)
        switch kind {
        case .money:
            guard let decimalMark else { throw Refusal("needs the flow's decimal_mark") }
            words = try amount(text, decimalMark: decimalMark).words
        case .name:
            guard text.count <= Self.maxNameLength else {
                throw Refusal(
                    "must have at most \(Self.maxNameLength) characters, such as Example Shop"
                )
            }
            try requireSpeakable(text, example: "Wang Wei")
            words = Spelling.name(language.readable(text))
        case .characters:
            try requireSpeakable(text, example: "DE89 3704")
            words = Spelling.characters(language.readable(text), naming: Vocabulary(language))
        case .text: break
        }
        if words != variable.value { variable.spoken = words }
        return variable
    }

    /// Whether a word of a prompt is a currency; `all` and `try` are none.
    package func isCurrency(_ word: String) -> Bool {
        Currency(word, in: language) != nil
            && (word == word.uppercased() || !Currency.codes.contains(word.uppercased()))
    }

    /// Whether a recorded variable is declared as money, is named `amount`, or has a currency.
    ///
    /// An attempt does not record the kinds, so `declaredMoney` is `nil` if the flow has changed since, or is unknown.
    func isAmount(_ variable: Variable, declaredMoney: Set<String>?) -> Bool {
        let text = Self.normalized(variable.value)
        let words = text.split { !$0.isLetter && !$0.isCurrencySymbol }
        // An attempt does not record the decimal mark either.
        let amount = ".,".compactMap { try? self.amount(text, decimalMark: $0) }.first
        let hasCurrency = amount?.hasCurrency == true || words.contains { isCurrency(String($0)) }
        if variable.name == "amount" || hasCurrency { return true }
        if let declaredMoney { return declaredMoney.contains(variable.name) }
        // Without the declarations, whatever an open would accept as money is checked.
        guard let amount else { return false }
        return variable.spoken != nil || amount.words == text
    }

    private func amount(_ text: String, decimalMark: Character) throws(Refusal) -> Amount {
        try Amount(text, decimalMark: decimalMark, in: language, dollarSignIsPeso: dollarSignIsPeso)
    }

    private func requireSpeakable(_ text: String, example: String) throws(Refusal) {
        guard text.contains(where: \.isAlphanumeric) else {
            throw Refusal("must have a letter or a digit, such as \(example)")
        }
        guard language.canSpeak(text) else {
            throw Refusal(
                "has a script that a voice for \(language.tag) cannot speak; use Latin letters, such as \(example)"
            )
        }
    }

    /// Maps digits, spaces and full-width forms to ASCII, and drops invisible characters.
    static func normalized(_ text: String) -> String {
        let scalars = text.unicodeScalars.compactMap { scalar -> Unicode.Scalar? in
            switch scalar {
            case " "..."~": return scalar
            case "\u{ff01}"..."\u{ff5e}": return Unicode.Scalar(scalar.value - 0xfee0)
            case "’", "ʼ": return "'"
            case "‐"..."―", "−": return "-"
            default: break
            }
            let properties = scalar.properties
            if properties.numericType == .decimal, let digit = properties.numericValue {
                return Unicode.Scalar(UInt8(ascii: "0") + UInt8(digit))
            }
            if properties.isWhitespace || properties.generalCategory == .control { return " " }
            return properties.isDefaultIgnorableCodePoint ? nil : scalar
        }
        return String(String.UnicodeScalarView(scalars))
    }
}

extension Character {
    var isDigit: Bool { isASCII && isNumber }
    var isAlphanumeric: Bool { isLetter || isDigit }
}
