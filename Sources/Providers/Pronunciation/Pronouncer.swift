/// What a prompt's variable holds.
package enum VariableKind: String, CaseIterable, Sendable {
    case money, name, characters, text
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

    private let language: SpokenLanguage

    package init(language tag: String) { language = SpokenLanguage(tag) }

    package func words(for value: String, as kind: VariableKind) throws(Refusal) -> String {
        let text = Self.normalized(value)
        switch kind {
        case .text: return value
        case .money: return try Amount(text).words(in: language)
        case .name:
            guard text.count <= Self.maxNameLength else {
                throw Refusal(
                    "must have at most \(Self.maxNameLength) characters, such as Example Shop"
                )
            }
            try requireSpeakable(text, example: "Wang Wei")
            return Spelling.name(text)
        case .characters:
            try requireSpeakable(text, example: "DE89 3704")
            return Spelling.characters(text)
        }
    }

    /// For a flow that declares no variables, and so refuses no value.
    package func words(for value: String, named name: String) -> String {
        switch name {
        case "amount": (try? Amount(Self.normalized(value)))?.bestWords(in: language) ?? value
        case "payee" where value.contains(where: \.isAlphanumeric):
            Spelling.name(Self.normalized(value))
        default: value
        }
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
    private static func normalized(_ text: String) -> String {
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
