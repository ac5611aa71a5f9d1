/// Rewrites a prompt so that no part of it can keep another from being spoken.
///
/// espeak-ng, which Piper uses too, drops text without an error. A payee could use that to silence the amount.
package enum SpokenText {
    /// A clause is cut off after 1,000 phonemes.
    private static let maxPhonemes = 700

    /// Where a comma may end a clause that is too long, the worst first.
    private enum Gap: Comparable { case inNumber, inWord, beforeNumberOrName, betweenWords }

    package static func of(_ text: String) -> String {
        let scalars = normalized(text)
        var spoken = String.UnicodeScalarView()
        var start = 0
        while start < scalars.count {
            let (end, isForced) = endOfClause(from: start, in: scalars)
            spoken += scalars[start..<end]
            if isForced { spoken += (scalars[end] == " " ? "," : ", ").unicodeScalars }
            start = end
        }
        return String(spoken)
    }

    private static func endOfClause(from start: Int, in text: [Unicode.Scalar])
        -> (end: Int, isForced: Bool)
    {
        var phonemes = 0
        var best = (end: start + 1, gap: Gap.inNumber)
        for index in text.indices[start...] {
            if index > start, case let gap = gap(before: index, in: text), gap >= best.gap {
                best = (index, gap)
            }
            phonemes += mostPhonemes(of: text[index])
            if phonemes > maxPhonemes { return (best.end, true) }
            if endsClause(at: index, in: text) { return (index + 1, false) }
        }
        return (text.count, false)
    }

    /// Whether the voice ends a clause there by itself.
    private static func endsClause(at index: Int, in text: [Unicode.Scalar]) -> Bool {
        if text[index] == "。" { return true }
        guard index > 0, index + 2 < text.count, text[index + 1] == " " else { return false }
        if ",;:!?".unicodeScalars.contains(text[index]) { return true }
        // After a digit a full stop may make an ordinal, and before a lower-case word an abbreviation.
        return text[index] == "." && text[index - 1].properties.isLowercase
            && text[index + 2].properties.isUppercase
    }

    private static func gap(before index: Int, in text: [Unicode.Scalar]) -> Gap {
        func isNumeral(_ at: Int) -> Bool {
            text.indices.contains(at) && text[at].properties.numericType != nil
        }
        func isJoint(_ at: Int) -> Bool {
            guard isNumeral(at - 1), isNumeral(at + 1) else { return false }
            // A space joins only a group of three digits.
            return text[at] == " "
                ? isNumeral(at + 2) && isNumeral(at + 3) && !isNumeral(at + 4)
                : !text[at].properties.isAlphabetic
        }
        if isNumeral(index - 1) && isNumeral(index) || isJoint(index) || isJoint(index - 1) {
            return .inNumber
        }
        guard text[index] == " " else {
            let isSigned = "-−.,".unicodeScalars.contains(text[index - 1])
            return !isNumeral(index) ? .inWord : isSigned ? .inNumber : .beforeNumberOrName
        }
        // A unit belongs to its number.
        if isNumeral(index - 1) { return .inWord }
        let wordStart = text[..<index].lastIndex(of: " ").map { $0 + 1 } ?? 0
        let isInName =
            index + 1 < text.count && text[wordStart].properties.isUppercase
            && text[index + 1].properties.isUppercase
        return isInName ? .beforeNumberOrName : .betweenWords
    }

    private static func normalized(_ text: String) -> [Unicode.Scalar] {
        let written = Array(text.unicodeScalars)
        let scalars = written.map(plain)
        func isDigit(_ at: Int) -> Bool {
            scalars.indices.contains(at) && ("0"..."9").contains(scalars[at])
        }
        return scalars.indices.flatMap { at -> [Unicode.Scalar] in
            let isInNumber = isDigit(at - 1) && isDigit(at + 1)
            // Unlike the full-width marks, the plain ones end a clause only before a space.
            let endsClause = "，！？；：".unicodeScalars.contains(written[at]) && !isInNumber
            return endsClause ? [scalars[at], " "] : [scalars[at]]
        }
    }

    private static func plain(_ scalar: Unicode.Scalar) -> Unicode.Scalar {
        // The digits of other scripts are skipped, and so are full-width forms.
        if scalar.properties.numericType == .decimal || scalar.properties.numericType == .digit,
            let value = scalar.properties.numericValue
        {
            return Unicode.Scalar(UInt8(ascii: "0") + UInt8(value))
        }
        return switch scalar {
        case "\u{ff01}"..."\u{ff5e}": plain(Unicode.Scalar(UInt8(scalar.value - 0xfee0)))
        // The Arabic separators of decimals and thousands.
        case "\u{66b}": "."
        case "\u{66c}": ","
        // What follows `[[` is read as phonemes.
        case "[": "("
        case "]": ")"
        default: max(scalar, " ")
        }
    }

    /// A character that the voice does not know is spelled out by its name.
    private static func mostPhonemes(of scalar: Unicode.Scalar) -> Int {
        switch scalar {
        case " ", "。": 1
        case "a"..."z", "A"..."Z": 7
        case "0"..."9": 14
        case ..<"\u{250}": 20
        default: scalar.properties.isAlphabetic ? 30 : 70
        }
    }
}
