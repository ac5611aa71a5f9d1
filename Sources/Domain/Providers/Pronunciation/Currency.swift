/// The currency that a code, a symbol or a name stands for.
struct Currency {
    /// An ISO 4217 code, or the English name of a unit that several countries share, such as `dollar`.
    private var id: String
    private let written: String

    /// Reads the text before and after a number; in `$5 MXN`, the code says what the symbol means.
    init?(before: String, after: String, in language: SpokenLanguage, dollarSignIsPeso: Bool) {
        let texts = [before, after].filter { !$0.isEmpty }
        let found = texts.compactMap { Currency($0, in: language) }
        let specific = found.filter { !$0.isShared }
        guard found.count == texts.count, let best = specific.first ?? found.last,
            found[0].isShared || found.last?.id == best.id
        else { return nil }
        self = best
        if written == "$", dollarSignIsPeso { id = "peso" }
    }

    init?(_ text: String, in language: SpokenLanguage) {
        let key = Self.key(text)
        var id =
            Self.symbols[key] ?? Self.idsByName[key]
            ?? Self.codes.firstIndex(of: key.uppercased()).map { Self.codes[$0] }
        // As in US$, $ MX and JP¥: a code starts with its country.
        if id == nil, key.count == 3, case let country = key.filter({ !"$£¥".contains($0) }),
            Self.countriesInSymbols.contains(country)
        {
            id = Self.codes.first { $0.hasPrefix(country.uppercased()) }
        }
        guard let id = id ?? LocalCurrency(language)?.code(named: key) else { return nil }
        (self.id, written) = (id, text)
    }

    static func key(_ text: some StringProtocol) -> String {
        let key = text.lowercased().filter { $0 != " " && $0 != "." }
        // A final dash is a minus sign, unlike the one in US-Dollar.
        return key.first == "-" || key.last == "-" ? key : key.filter { $0 != "-" }
    }

    private var isShared: Bool { id.first?.isLowercase == true }

    var hasThirdDecimal: Bool { Self.withThreeDecimals.contains(id) }
    var hasMinorUnit: Bool { !Self.withoutDecimals.contains(id) }
    var isEastAsian: Bool { ["CNY", "HKD", "JPY", "KRW", "TWD", "yen", "yuan"].contains(id) }

    /// A currency without a name in the language has its code spelled, since `EUR` can sound like "your".
    ///
    /// `count` is `nil` after a fraction.
    func name(in language: SpokenLanguage, after count: String?) -> String {
        if let local = LocalCurrency(language), local.code == id { return local.name(after: count) }
        let isOne = count == "1"
        let translated = Self.names[id(in: language)].flatMap {
            Vocabulary(language).form(in: $0, isOne: isOne)
        }
        let isWord =
            Self.idsByName[Self.key(written)] != nil && !written.contains(".")
            && language.canSpeak(written)
        if isWord, !isOne || translated == nil { return written }
        // A voice would read the sign as dollars.
        if translated == nil, written == "$", id == "peso" { return isOne ? "peso" : "pesos" }
        return translated ?? (isShared || written == "€" ? written : Spelling.characters(id))
    }

    func nameOfCents(in language: SpokenLanguage, isOne: Bool) -> String? {
        Self.cents.first { $0.ids.contains(id(in: language)) }.flatMap {
            Vocabulary(language).form(in: $0.names, isOne: isOne)
        }
    }

    /// What the currency is called where the language is spoken.
    private func id(in language: SpokenLanguage) -> String {
        id == "USD" && language.region == "us" ? "dollar" : id
    }
}
