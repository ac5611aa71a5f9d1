/// The digits of a number, without grouping and without zeros that add nothing.
struct DecimalNumber: Equatable {
    private static let maxDigits = 15
    /// The last of each is the Arabic one.
    private static let decimalSeparators = ".,\u{66b}"
    private static let groupSeparators = ".,' \u{66c}"

    let whole: String
    let fraction: String

    /// Every value that a text has in some locale; `decimals` are those of its currency, if that is known.
    ///
    /// The caller's language is no guide, since backends format amounts in their own locale.
    static func readings(of text: Substring, decimals: Int?) -> [DecimalNumber] {
        let integer = DecimalNumber(grouped: text, fraction: "")
        var decimal: DecimalNumber?
        if let mark = text.lastIndex(where: { !$0.isDigit }),
            decimalSeparators.contains(text[mark]),
            !text[..<mark].contains(text[mark])
        {
            let fraction = text[mark...].dropFirst()
            // In 1,250 EUR the separator groups, and so it may in $1'250.000 and 1,0000 JPY.
            let mayGroup =
                text[..<mark] != "0"
                && (fraction.count == 3 || fraction.count > 3 && text[mark] == ",")
            if !mayGroup || decimals == 3 || decimals == nil && integer != nil {
                decimal = DecimalNumber(grouped: text[..<mark], fraction: fraction)
            }
        }
        return [integer, decimal].compactMap(\.self)
    }

    private init?(grouped text: Substring, fraction: Substring) {
        let groups = text.split(omittingEmptySubsequences: false) { !$0.isDigit }
        if let separator = text.first(where: { !$0.isDigit }) {
            let inner = groups.dropFirst().dropLast().map(\.count)
            // India groups in twos above a thousand.
            let size = inner.first == 2 ? 2 : 3
            guard Self.groupSeparators.contains(separator),
                text.allSatisfy({ $0.isDigit || $0 == separator }),
                text.first != "0", groups[0].count <= size, inner.allSatisfy({ $0 == size }),
                groups.last?.count == 3
            else { return nil }
        }
        let digits = String(groups.joined().drop { $0 == "0" })
        guard max(digits.count, fraction.count) <= Self.maxDigits else { return nil }
        whole = digits.isEmpty ? "0" : digits
        self.fraction = String(fraction.reversed().drop { $0 == "0" }.reversed())
    }

    /// A spelling with one reading: it never has exactly three decimals.
    var safeSpelling: String {
        fraction.isEmpty ? whole : "\(whole).\(fraction)\(fraction.count == 3 ? "0" : "")"
    }
}
