/// The digits of a number, without grouping and without zeros that add nothing.
struct DecimalNumber: Equatable {
    static let maxDigits = 15
    /// The last of each is the Arabic one.
    private static let decimalSeparators = ".,\u{66b}"
    private static let groupSeparators = ".,' \u{66c}"

    let whole: String
    let fraction: String

    /// The values of a text if its last separator groups thousands, and if it is the decimal mark.
    static func readings(of text: Substring) -> (integer: DecimalNumber?, decimal: DecimalNumber?) {
        let integer = DecimalNumber(grouped: text, fraction: "")
        guard let mark = text.lastIndex(where: { !$0.isDigit }),
            decimalSeparators.contains(text[mark]), !text[..<mark].contains(text[mark])
        else { return (integer, nil) }
        return (integer, DecimalNumber(grouped: text[..<mark], fraction: text[mark...].dropFirst()))
    }

    /// Whether the text may be a whole number: `1'250.000` in Latin America, and `1,0000` in East Asia.
    static func hasRareGrouping(_ text: Substring, mayGroupByFour: Bool) -> Bool {
        let groups = text.split { !$0.isDigit }
        return text.contains("'") && groups.last?.count == 3
            || mayGroupByFour && text.contains(",") && groups.count == 2 && groups[0].count <= 4
                && groups[1].count == 4 && text.first != "0"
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
        whole = digits.isEmpty ? "0" : digits
        self.fraction = String(fraction.reversed().drop { $0 == "0" }.reversed())
        guard max(whole.count, self.fraction.count) <= Self.maxDigits else { return nil }
    }
}
