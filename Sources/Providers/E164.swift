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
    /// Countries whose numbers may begin with a 0 that is no national prefix, such as Italy.
    private static let codesWithLeadingZero = [39, 225, 226, 227, 229, 241, 242, 378, 379]
    private static let codesWithPrefixEight = [370, 375, 993]

    /// A carrier may drop a national prefix, so a number with one would evade blocked prefixes and limits.
    package static func isValid(_ text: String) -> Bool {
        guard text.utf8.count >= 8, isPrefix(text) else { return false }
        let digits = text.utf8.dropFirst().map { Int($0 - UInt8(ascii: "0")) }
        if digits[0] == 1 { return digits.count == 11 && digits[1] > 1 }
        if digits[0] == 7 { return digits.count == 11 && digits[1] != 0 }
        let two = digits[0] * 10 + digits[1]
        let (code, first) =
            twoDigitCodes.contains { $0.contains(two) }
            ? (two, digits[2]) : (two * 10 + digits[2], digits[3])
        if first == 8, codesWithPrefixEight.contains(code) { return false }
        return first != 0 || codesWithLeadingZero.contains(code)
    }

    package static func isPrefix(_ text: String) -> Bool {
        let digits = text.utf8.dropFirst()
        return text.utf8.first == UInt8(ascii: "+") && (1...15).contains(digits.count)
            && digits.allSatisfy(\.isDigit) && digits.first != UInt8(ascii: "0")
    }

    /// The one spelling of a number or prefix that limits and blocks go by.
    package static func canonical(_ text: String) -> String {
        text.hasPrefix("+521") ? "+52" + text.dropFirst(4) : text
    }

    /// Hides all but the last four digits.
    package static func masked(_ number: String) -> String {
        "+" + String(repeating: "*", count: max(0, number.count - 5)) + number.suffix(4)
    }
}
