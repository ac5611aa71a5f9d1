internal import Verification

/// An amount of money as it was written: one number, and perhaps a currency.
struct Amount {
    private static let malformed = Pronouncer.Refusal(
        "must be one number, with or without a currency, such as 1250.50 EUR"
    )

    private let isNegative: Bool
    private let currency: Currency?
    private let language: SpokenLanguage
    private let value: DecimalNumber

    /// The caller's language is no guide to the value, since backends format amounts in their own locale.
    init(
        _ text: String,
        decimalMark: Character,
        in language: SpokenLanguage,
        dollarSignIsPeso: Bool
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
        (isNegative, self.language) = (sign != nil, language)
        let (before, after) = (Self.joined([String(prefix)]), Self.joined([String(suffix)]))
        currency = Currency(
            before: before,
            after: after,
            in: language,
            dollarSignIsPeso: dollarSignIsPeso
        )
        // Other words could change the value, as in 5k, or add a sentence.
        guard currency != nil || (before + after).isEmpty else {
            throw .init(
                "has an unknown currency or other text; use an ISO 4217 code, as in 1250.50 EUR, or declare the variable as text"
            )
        }
        value = try Self.read(
            number,
            with: decimalMark,
            isWhole: isWhole && currency?.hasThirdDecimal != true,
            of: currency
        )
    }

    /// Refuses a number in another notation, even if it has only one reading.
    ///
    /// A backend that writes `8,85` for a flow with the mark `.` also writes `1.250` for a thousand times what the
    /// caller would hear. Only the first of the two shows the mistake.
    private static func read(
        _ number: Substring,
        with mark: Character,
        isWhole: Bool,
        of currency: Currency?
    ) throws(Pronouncer.Refusal) -> DecimalNumber {
        let (integer, decimal) = DecimalNumber.readings(of: number)
        guard integer != nil || decimal != nil else { throw refusal(of: number) }
        let endsWithMark = number.last { !$0.isDigit } == mark
        if let integer, !endsWithMark { return integer }
        let mayBeGrouped =
            integer != nil
            || DecimalNumber.hasRareGrouping(number, mayGroupByFour: currency?.isEastAsian ?? true)
        guard let decimal, endsWithMark, !(isWhole && mayBeGrouped) else {
            throw .init(
                "does not follow the flow's decimal_mark; write it as in 1250\(mark)50 EUR, or correct that setting"
            )
        }
        // 12.000 JPY has no fraction left, and is as likely to mean thousands as 12.500 JPY.
        if currency?.hasMinorUnit == false, integer != nil || !decimal.fraction.isEmpty {
            throw .init(
                "has a fraction, but its currency has no minor unit; send thousands without a separator"
            )
        }
        return decimal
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

    var words: String {
        let vocabulary = Vocabulary(language)
        func unit(_ count: String?) -> String { currency?.name(in: language, after: count) ?? "" }
        var words = [isNegative ? vocabulary[.minus] : ""]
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
