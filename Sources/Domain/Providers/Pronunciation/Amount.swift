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
    private let value: DecimalNumber
    private(set) var warning: Variable.Warning?

    /// The caller's language is no guide to the value, since backends format amounts in their own locale.
    init(
        _ text: String,
        decimalMark: Character,
        in language: SpokenLanguage,
        dollarSign: DollarSign
    ) throws(Pronouncer.Refusal) {
        // A placeholder may have a digit, or stand for the currency.
        let parts = [text] + text.split(separator: " ").map(String.init)
        if parts.contains(where: UnsetValue.matches) { throw .init(UnsetValue.problem) }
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
        guard dollarSign != .unclear || before + after != "$" else {
            throw .init(
                "has a $ that could mean pesos or dollars; use an ISO 4217 code, as in 1250.50 USD"
            )
        }
        (value, warning) = try Self.read(
            number,
            with: decimalMark,
            isWhole: isWhole && currency?.hasThirdDecimal != true,
            of: currency
        )
        // 12.000 JPY has no fraction left, and is as likely to mean thousands as 12.500 JPY.
        let (integer, decimal) = DecimalNumber.readings(of: number)
        if currency?.hasMinorUnit == false, value == decimal,
            integer != nil || !value.fraction.isEmpty
        {
            warning = warning ?? .noMinorUnit
        }
    }

    /// The decimal mark decides between two readings.
    private static func read(
        _ number: Substring,
        with mark: Character,
        isWhole: Bool,
        of currency: Currency?
    ) throws(Pronouncer.Refusal) -> (DecimalNumber, Variable.Warning?) {
        let (usual, decimal) = DecimalNumber.readings(of: number)
        let rare =
            decimal == nil || currency?.hasThirdDecimal == true
            ? nil : DecimalNumber.rareInteger(number, mayGroupByFour: currency?.isEastAsian ?? true)
        let separator = number.last { !$0.isDigit }
        switch (usual ?? rare, decimal) {
        case (let integer?, let decimal?):
            if separator == mark, !isWhole { return (decimal, nil) }
            return (integer, separator == mark || usual == nil ? .otherNotation : nil)
        case (let integer?, nil): return (integer, separator == mark ? .otherNotation : nil)
        case (nil, let decimal?): return (decimal, separator == mark ? nil : .otherNotation)
        case (nil, nil): throw refusal(of: number)
        }
    }

    private static func refusal(of number: Substring) -> Pronouncer.Refusal {
        if number.lowercased().contains("e") {
            return .init("must be one number without an exponent, such as 1250.50 EUR")
        }
        guard number.allSatisfy({ $0.isDigit || ".,".contains($0) }),
            number.count(where: \.isDigit) > DecimalNumber.maxDigits
        else { return malformed }
        return .init(
            "must be one number with at most \(DecimalNumber.maxDigits) digits on each side of its decimal mark; round it"
        )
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

    /// Unknown text stays as it is.
    var words: String {
        let vocabulary = Vocabulary(language)
        func unit(_ count: String?) -> String {
            currency?.name(in: language, after: count) ?? after
        }
        var words = [isNegative ? vocabulary[.minus] : "", currency == nil ? before : ""]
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
            words += [value.whole, vocabulary.decimalSeparator]
            words += value.fraction.map(String.init) + [unit(nil)]
        }
        return Self.joined(words)
    }

    private static func joined(_ parts: [String]) -> String {
        parts.flatMap { $0.split(separator: " ") }.joined(separator: " ")
    }
}
