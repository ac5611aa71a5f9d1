internal import Verification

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
    private let language: SpokenLanguage
    private var readings: [DecimalNumber] = []
    private(set) var warning: Variable.Warning?

    /// The caller's language is no guide to the value, since backends format amounts in their own locale.
    init(
        _ text: String,
        decimalMark: Character?,
        in language: SpokenLanguage,
        dollarSign: DollarSign
    ) throws(Pronouncer.Refusal) {
        guard let first = text.firstIndex(where: \.isDigit),
            let last = text.lastIndex(where: \.isDigit)
        else {
            throw Self.malformed
        }
        var (prefix, suffix) = (text[..<first], text[last...].dropFirst())
        var number = text[first...last]
        if let mark = prefix.last, ".,\u{66b}".contains(mark) {
            let previous = prefix.dropLast().last ?? " "
            if " -$".contains(previous), number.allSatisfy(\.isDigit) {
                number = "0\(prefix.removeLast())\(number)"[...]
            } else if mark != "." || !previous.isLowercase {
                // Rs.50 means 50, and €.50 can mean that too.
                throw Self.malformed
            }
        }
        // 12,- and 12/- have no cents, nor has SWIFT's 12,
        let isWhole = [",-", ".-", ":-", "/-", ",", ", "].contains(suffix.prefix(2))
        if isWhole {
            let mark = suffix.removeFirst()
            if ".,".contains(mark), DecimalNumber.readings(of: number + "\(mark)0").decimal != nil {
                number += "\(mark)0"
            }
            suffix = suffix.drop { $0 == "-" }
        }
        let sign =
            prefix.first == "-" ? prefix.startIndex : prefix.last == "-" ? prefix.indices.last : nil
        if let sign { prefix.remove(at: sign) }
        (self.text, isNegative, self.number, self.language) = (text, sign != nil, number, language)
        (before, after) = (Self.joined([String(prefix)]), Self.joined([String(suffix)]))
        currency = Currency(before: before, after: after, in: language, dollarSign: dollarSign)
        read(with: decimalMark, isWhole: isWhole && currency?.hasThirdDecimal != true)
        guard !readings.isEmpty || number.allSatisfy({ $0.isDigit || ".,".contains($0) }) else {
            throw number.lowercased().contains("e")
                ? .init("must be one number without an exponent, such as 1250.50 EUR")
                : Self.malformed
        }
        if readings.count != 1 { warning = .unreadable }
        // 12.000 JPY has no fraction left, and is as likely to mean thousands as 12.500 JPY.
        let (integer, decimal) = DecimalNumber.readings(of: number)
        if currency?.hasMinorUnit == false, let decimal, readings == [decimal],
            integer != nil || !decimal.fraction.isEmpty
        {
            warning = warning ?? .noMinorUnit
        }
        if dollarSign == .unclear, before + after == "$" { warning = warning ?? .assumedDollars }
    }

    private mutating func read(with mark: Character?, isWhole: Bool) {
        let (usual, decimal) = DecimalNumber.readings(of: number)
        let rare =
            decimal == nil || currency?.hasThirdDecimal == true
            ? nil : DecimalNumber.rareInteger(number, mayGroupByFour: currency?.isEastAsian ?? true)
        readings = [usual ?? rare, decimal].compactMap(\.self)
        guard let separator = number.last(where: { !$0.isDigit }) else { return }
        if let mark, readings.count == 2 {
            let isDecimal = separator == mark && !isWhole
            readings = [readings[isDecimal ? 1 : 0]]
            if !isDecimal, separator == mark || usual == nil { warning = .otherNotation }
        } else if let mark, (separator == mark) != (decimal != nil) {
            warning = .otherNotation
        } else if let usual, decimal != nil, currency?.hasThirdDecimal == false {
            // This released reading can only overstate.
            (readings, warning) = ([usual], .assumedThousands)
        }
    }

    var hasCurrency: Bool { currency != nil }
    var hasUnknownText: Bool { currency == nil && !(before + after).isEmpty }

    func requireKnownCurrency() throws(Pronouncer.Refusal) {
        // Other words could change the value, as in 5k, or add a sentence.
        guard !hasUnknownText else {
            throw .init(
                "has an unknown currency or other text; use an ISO 4217 code, as in 1250.50 EUR"
            )
        }
    }

    func requireOneReading() throws(Pronouncer.Refusal) {
        guard !readings.isEmpty else {
            throw number.count(where: \.isDigit) > DecimalNumber.maxDigits
                ? .init(
                    "must be one number with at most \(DecimalNumber.maxDigits) digits on each side of its decimal mark; round it"
                )
                : Self.malformed
        }
        guard readings.count == 1 else {
            let spellings = readings.map {
                Self.joined([before, (isNegative ? "-" : "") + $0.safeSpelling, after])
            }
            throw .init(
                "has two readings; write \(spellings.joined(separator: " or ")), or set the flow's decimal_mark"
            )
        }
    }

    /// Unknown text stays as it is, and a number without exactly one reading is spelled with its separators.
    var words: String {
        let vocabulary = Vocabulary(language)
        func spelled(_ digits: some StringProtocol) -> [String] {
            digits.map { $0.isDigit ? String($0) : vocabulary[$0 == "," ? .comma : .dot] }
        }
        func unit(_ count: String?) -> String {
            currency?.name(in: language, after: count) ?? after
        }
        var words = [isNegative ? vocabulary[.minus] : "", currency == nil ? before : ""]
        guard readings.count == 1, let value = readings.first else {
            return Self.joined(words + spelled(number) + [unit(nil)])
        }
        // Voices know phrases such as $1.5 million, which have no grouping to misread.
        if hasUnknownText, text.contains(number), number.hasPrefix(value.whole),
            number.count <= value.whole.count + 3
        {
            return text
        }
        if value.fraction.isEmpty {
            words += [value.whole, unit(value.whole)]
        } else if value.fraction.count <= 2, let cents = Int((value.fraction + "0").prefix(2)),
            let name = currency?.nameOfCents(in: language, isOne: cents == 1)
        {
            words += [
                value.whole, unit(value.whole), vocabulary[.and], "\(cents)", name,
            ]
        } else {
            words +=
                [value.whole, vocabulary.decimalSeparator] + spelled(value.fraction) + [
                    unit(nil)
                ]
        }
        return Self.joined(words)
    }

    private static func joined(_ parts: [String]) -> String {
        parts.flatMap { $0.split(separator: " ") }.joined(separator: " ")
    }
}
