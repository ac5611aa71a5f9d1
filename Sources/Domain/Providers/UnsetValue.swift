/// Recognises what a program or a flow builder sends in place of a variable that was never set.
///
/// Such a value is the same for everybody, so as an identity it would merge different calls, attempts or people.
package enum UnsetValue {
    /// Completes a sentence that starts with the field's name.
    package static let problem = "is the placeholder of an unset variable; send the real value"

    private static let words = ["null", "NULL", "None", "undefined"].map { Array($0.utf8) }
    private static let templates = [("${", "}"), ("{{", "}}")].map {
        (Array($0.utf8), Array($1.utf8))
    }
    /// Fewer zeros can be a real number.
    private static let minZeros = 16

    package static func matches(_ text: String) -> Bool {
        let bytes = text.utf8
        return words.contains { bytes.elementsEqual($0) }
            || templates.contains {
                bytes.starts(with: $0) && bytes.suffix($1.count).elementsEqual($1)
            }
            || bytes.allSatisfy { $0 == UInt8(ascii: "0") || $0 == UInt8(ascii: "-") }
                && bytes.count { $0 == UInt8(ascii: "0") } >= minZeros
    }
}
