/// An amount of money as it was written: one number, and the text around it.
struct Amount {
    private static let malformed = Pronouncer.Refusal(
        "must be one number, with or without a currency, such as 1250.50 EUR"
    )

    private let text: String
    private let isNegative: Bool
    private let before: String
    private let number: Substring
    private let after: String
    /// `nil` if there is none, or the text around the number is something else.
    private let currency: Currency?
    private let readings: [DecimalNumber]

    init(_ text: String) throws(Pronouncer.Refusal) {
        guard let first = text.firstIndex(where: \.isDigit),
            let last = text.lastIndex(where: \.isDigit)
        else {
            throw Self.malformed
        }
        var (prefix, suffix) = (text[..<first], text[last...].dropFirst())
        // $.50 must not become 50, as Rs.50 does.
        if let mark = prefix.last, ".,\u{66b}".contains(mark),
            mark != "." || prefix.dropLast().last?.isLowercase != true
        {
            throw Self.malformed
        }
        // 12,- and 12/- have no cents.
        if [",-", ".-", ":-", "/-"].contains(suffix.prefix(2)) {
            suffix = suffix.dropFirst().drop { $0 == "-" }
        }
        let sign =
            prefix.first == "-" ? prefix.startIndex : prefix.last == "-" ? prefix.indices.last : nil
        if let sign { prefix.remove(at: sign) }
        (self.text, isNegative, number) = (text, sign != nil, text[first...last])
        (before, after) = (Self.joined([String(prefix)]), Self.joined([String(suffix)]))
        currency = Currency(before: before, after: after)
        readings = DecimalNumber.readings(of: number, decimals: currency?.decimals)
        guard !readings.isEmpty || number.allSatisfy({ $0.isDigit || ".,".contains($0) }) else {
            throw Self.malformed
        }
    }

    private var hasUnknownText: Bool { currency == nil && !(before + after).isEmpty }

    func words(in language: SpokenLanguage) throws(Pronouncer.Refusal) -> String {
        // Other words could change the value, as in 5k, or add a sentence.
        guard !hasUnknownText else {
            throw .init(
                "has an unknown currency or other text; use an ISO 4217 code, as in 1250.50 EUR"
            )
        }
        guard !readings.isEmpty else { throw Self.malformed }
        guard readings.count == 1 else {
            let spellings = readings.map {
                Self.joined([before, (isNegative ? "-" : "") + $0.safeSpelling, after])
            }
            throw .init("has two readings; write \(spellings.joined(separator: " or "))")
        }
        return bestWords(in: language)
    }

    /// Unknown text stays as it is, and a number without exactly one reading is spelled with its separators.
    func bestWords(in language: SpokenLanguage) -> String {
        let vocabulary = Vocabulary(language)
        func spelled(_ digits: some StringProtocol) -> [String] {
            digits.map { $0.isDigit ? String($0) : vocabulary[$0 == "," ? .comma : .dot] }
        }
        func unit(isOne: Bool) -> String { currency?.name(in: language, isOne: isOne) ?? after }
        var words = [isNegative ? vocabulary[.minus] : "", currency == nil ? before : ""]
        guard readings.count == 1, let value = readings.first else {
            return Self.joined(words + spelled(number) + [unit(isOne: false)])
        }
        // Voices know phrases such as $1.5 million, which have no grouping to misread.
        if hasUnknownText, number.hasPrefix(value.whole) { return text }
        if value.fraction.isEmpty {
            words += [value.whole, unit(isOne: value.whole == "1")]
        } else if value.fraction.count <= 2, let cents = Int((value.fraction + "0").prefix(2)),
            let name = currency?.nameOfCents(in: language, isOne: cents == 1)
        {
            words += [
                value.whole, unit(isOne: value.whole == "1"), vocabulary[.and], "\(cents)", name,
            ]
        } else {
            words +=
                [value.whole, vocabulary.decimalSeparator] + spelled(value.fraction) + [
                    unit(isOne: false)
                ]
        }
        return Self.joined(words)
    }

    private static func joined(_ parts: [String]) -> String {
        parts.flatMap { $0.split(separator: " ") }.joined(separator: " ")
    }
}
