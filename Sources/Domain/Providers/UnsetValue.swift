/// Recognises what a program or a flow builder sends in place of a variable that was never set.
///
/// Such a value is the same for everybody, so as an identity it would merge different calls, attempts or people.
package enum UnsetValue {
    /// Completes a sentence that starts with the field's name.
    package static let problem = "is the placeholder of an unset variable; send the real value"

    /// Fewer zeros can be a real number.
    private static let minZeros = 16
    private static let words = ["null", "NULL", "None", "undefined"]
    private static let wordsAfterPrefix =
        words + ["00000000-0000-0000-0000-000000000000", "00000000000000000000000000000000"]

    /// Whether an ID is a fixed prefix and an unset variable, as in `login-undefined`.
    ///
    /// Only the first separator counts, because `o-1042-None` still names one order. Zeros count only as a whole UUID,
    /// because a padded counter may start at 0.
    package static func followsPrefix(in id: String) -> Bool {
        guard let separator = id.utf8.firstIndex(where: "-_:".utf8.contains) else { return false }
        let rest = id.utf8[separator...].dropFirst()
        return wordsAfterPrefix.contains { rest.elementsEqual($0.utf8) }
    }

    package static func matches(_ text: String) -> Bool {
        let bytes = text.utf8
        switch bytes.first {
        case UInt8(ascii: "$"):
            return bytes.starts(with: "${".utf8) && bytes.last == UInt8(ascii: "}")
        case UInt8(ascii: "{"):
            return bytes.starts(with: "{{".utf8) && bytes.suffix(2).elementsEqual("}}".utf8)
        case UInt8(ascii: "0"), UInt8(ascii: "-"):
            return bytes.allSatisfy { $0 == UInt8(ascii: "0") || $0 == UInt8(ascii: "-") }
                && bytes.count { $0 == UInt8(ascii: "0") } >= minZeros
        case UInt8(ascii: "n"), UInt8(ascii: "N"), UInt8(ascii: "u"): return words.contains(text)
        default: return false
        }
    }
}
