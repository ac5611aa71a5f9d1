internal import HTTP

/// Phone numbers in the international form.
package enum E164 {
    package static let form =
        "an E.164 number: + and 7 to 15 digits, without a national prefix such as the 0 of +44 (0)20"

    /// Country codes of two digits; 1 and 7 have one, and the others three.
    private static let twoDigitCodes = [
        20...20, 27...27, 30...34, 36...36, 39...41, 43...49, 51...58, 60...66, 81...82, 84...84,
        86...86, 90...95, 98...98,
    ]
    /// Numbers that may begin with a 0 that is no national prefix, such as Italy's.
    private static let withLeadingZero = [
        "+39", "+225", "+226", "+227", "+229", "+241", "+242", "+25006", "+378", "+379", "+992",
    ]
    /// Present and former national prefixes besides 0, by country code.
    private static let nationalPrefixes = [
        1: ["1"], 36: ["06"], 52: ["01", "044", "045"], 370: ["8"], 375: ["80", "8"], 993: ["8"],
    ]

    package static func isValid(_ text: String) -> Bool { formProblem(in: text) == nil }

    /// What is wrong with a number's form; no message quotes it.
    ///
    /// Repeated opens and configured caller IDs pass through this, so it must not become stricter.
    package static func formProblem(in text: String) -> String? {
        guard text.utf8.first == UInt8(ascii: "+") else {
            return "must begin with + and the country code; the character at position 1 is not +"
        }
        let digits = text.utf8.dropFirst().prefix(while: \.isDigit).count
        if let other = text.unicodeScalars.dropFirst(digits + 1).first {
            return "must have only digits after the +, but has another character at position "
                + "\(digits + 2)" + (other.isASCII ? "" : ", which may be invisible")
        }
        if text.hasPrefix("+0") {
            return "has a 0 at position 2, but no country code begins with 0"
        }
        let (code, national) = split(text)
        // A carrier may drop it, so the number would evade blocked prefixes and limits.
        if nationalPrefix(in: text) != nil {
            return "has a national prefix at position \(digits - national.count + 2); leave it out"
        }
        if code == 1 || code == 7 { return lengthProblem(in: text) }
        return (7...15).contains(digits)
            ? nil : lengthProblem(in: text) ?? "must have 7 to 15 digits, but has \(digits)"
    }

    /// Why a number of valid form does not fit its country's numbering plan.
    package static func planProblem(in number: String) -> String? {
        // Elsewhere such a code begins with 0, or makes the number too long.
        number.hasPrefix("+35215")
            ? "has a carrier selection code at position 5; leave it out" : lengthProblem(in: number)
    }

    /// Networks ignore surplus digits, so each would give a phone a new allowance.
    private static func lengthProblem(in number: String) -> String? {
        let (code, national) = split(number)
        guard let lengths = NumberLengths.allowed(for: number, code: code),
            !lengths.contains(national.count)
        else { return nil }
        let from = lengths.count == 1 ? "" : "\(lengths.lowerBound) to "
        return
            "must have \(from)\(lengths.upperBound) digits after its country code, but has \(national.count)"
    }

    package static func isPrefix(_ text: String) -> Bool {
        let digits = text.utf8.dropFirst()
        return text.utf8.first == UInt8(ascii: "+") && (1...15).contains(digits.count)
            && digits.allSatisfy(\.isDigit) && digits.first != UInt8(ascii: "0")
    }

    /// A prefix without its national prefix; `nil` if too little remains to tell which numbers it meant.
    package static func corrected(prefix: String) -> String? {
        // Russia's 8 also begins area codes, but none of these.
        let hasRussianEight = ["+7849", "+788", "+789"].contains(where: prefix.hasPrefix)
        guard let surplus = hasRussianEight ? "8" : nationalPrefix(in: prefix) else {
            return prefix
        }
        let (code, national) = split(prefix)
        let rest = national.dropFirst(surplus.count)
        let corrected = "+\(code)\(rest)"
        // In Belarus, 80 and one digit is a service, not a region.
        return rest.count > (code == 375 ? 1 : 0) && nationalPrefix(in: corrected) == nil
            ? corrected : nil
    }

    /// Hides all but the last four digits.
    package static func masked(_ number: String) -> String {
        "+" + String(repeating: "*", count: max(0, number.count - 5)) + number.suffix(4)
    }

    static func split(_ text: String) -> (code: Int, national: Substring) {
        let digits = text.dropFirst()
        let two = Int(digits.prefix(2)) ?? 0
        let length =
            digits.first == "1" || digits.first == "7"
            ? 1 : twoDigitCodes.contains { $0.contains(two) } ? 2 : 3
        return (Int(digits.prefix(length)) ?? 0, digits.dropFirst(length))
    }

    private static func nationalPrefix(in text: String) -> String? {
        guard !withLeadingZero.contains(where: text.hasPrefix) else { return nil }
        let (code, national) = split(text)
        return (nationalPrefixes[code, default: []] + ["0"]).first { national.hasPrefix($0) }
    }
}
