import Text

/// Names of files of one kind: a prefix, 16 lower-case hexadecimal digits, a suffix.
///
/// Made of bytes, since each batch and each read needs one.
package struct NumberedName: Sendable {
    /// The name with the number 0.
    private let blank: [UInt8]
    private let digits: Range<Int>

    package init(_ prefix: String, _ suffix: String = "") {
        blank = Array((prefix + String(repeating: "0", count: 16) + suffix).utf8)
        digits = prefix.utf8.count..<prefix.utf8.count + 16
    }

    package func file(_ number: UInt64) -> String {
        var name = blank
        var (rest, at) = (number, digits.upperBound)
        while rest > 0 {
            let digit = UInt8(rest & 15)
            at -= 1
            name[at] = digit < 10 ? UInt8(ascii: "0") + digit : UInt8(ascii: "a") + digit - 10
            rest >>= 4
        }
        return String(bounded: name)
    }

    /// - Returns: `nil` if the name is that of another kind of file.
    package func number(of file: String) -> UInt64? {
        guard file.utf8.count == blank.count else { return nil }
        var number: UInt64 = 0
        for (at, byte) in file.utf8.enumerated() {
            switch byte {
            case _ where !digits.contains(at): guard byte == blank[at] else { return nil }
            case UInt8(ascii: "0")...UInt8(ascii: "9"):
                number = number << 4 | UInt64(byte - UInt8(ascii: "0"))
            case UInt8(ascii: "a")...UInt8(ascii: "f"):
                number = number << 4 | UInt64(byte - UInt8(ascii: "a") + 10)
            default: return nil
            }
        }
        return number
    }
}
