/// What a country calls its own currency, where `Currency.names` has no word; all are machine translations.
struct LocalCurrency {
    /// By language, or language and region: the code, and the forms after 1, after 2 to 4, and after other numbers.
    private static let rows = [
        "af": "ZAR rand", "ar-ae": "AED درهم", "ar-bh": "BHD دينار", "ar-eg": "EGP جنيه",
        "ar-jo": "JOD دينار",
        "ar-kw": "KWD دينار", "ar-ma": "MAD درهم", "ar-om": "OMR ريال", "ar-qa": "QAR ريال",
        "ar-sa": "SAR ريال",
        "bg": "EUR евро", "bn-bd": "BDT টাকা", "bn-in": "INR টাকা", "ca": "EUR euro euros",
        "cmn": "CNY 元",
        "cmn-tw": "TWD 元", "cs": "CZK koruna koruny korun", "cy": "GBP punt",
        "da": "DKK krone kroner",
        "el": "EUR ευρώ", "en-ke": "KES shilling shillings", "en-ng": "NGN naira",
        "en-nz": "NZD dollar dollars",
        "en-ph": "PHP peso pesos", "en-sg": "SGD dollar dollars", "en-za": "ZAR rand",
        "es-ar": "ARS peso pesos",
        "es-cl": "CLP peso pesos", "es-co": "COP peso pesos", "es-pe": "PEN sol soles",
        "es-uy": "UYU peso pesos",
        "et": "EUR euro eurot", "fi": "EUR euro euroa", "fil": "PHP piso", "he": "ILS שקל שקלים",
        "hr": "EUR euro eura", "hu": "HUF forint", "id": "IDR rupiah", "is": "ISK króna krónur",
        "ko": "KRW 원",
        "lv": "EUR eiro", "ms": "MYR ringgit", "nb": "NOK krone kroner", "nl": "EUR euro",
        "pl": "PLN złoty złote złotych", "ro": "RON leu lei", "ru": "RUB рубль рубля рублей",
        "sk": "EUR euro eurá eur", "sv": "SEK krona kronor", "th": "THB บาท", "tr": "TRY lira",
        "uk": "UAH гривня гривні гривень", "vi": "VND đồng", "yue": "HKD 港元",
    ]

    let code: String
    private let forms: [String]
    private let language: String

    init?(_ language: SpokenLanguage) {
        guard let row = Self.rows["\(language.name)-\(language.region)"] ?? Self.rows[language.name]
        else { return nil }
        let words = row.split(separator: " ").map(String.init)
        (code, forms, self.language) = (words[0], Array(words.dropFirst()), language.name)
    }

    func code(named name: String) -> String? { forms.contains(name) ? code : nil }

    func name(after count: String?) -> String {
        var number = count.flatMap { Int($0) } ?? 0
        // In these languages the last digit decides, except in the teens and for a Polish 1.
        if ["pl", "ru", "uk"].contains(language), number % 100 / 10 != 1,
            language != "pl" || number % 10 != 1
        {
            number %= 10
        }
        return forms[min(number == 1 ? 0 : (2...4).contains(number) ? 1 : 2, forms.count - 1)]
    }
}
