/// What a country calls its own currency, where `Currency.names` has no word; all are machine translations.
struct LocalCurrency {
    /// By language, or language and region: the code, and the forms after 1, after 2 to 4, and after other numbers.
    ///
    /// A name that several countries share says whose it is, since a caller can get another country's translation.
    private static let rows = [
        "af": "ZAR rand", "ar-ae": "AED درهم_إماراتي", "ar-bh": "BHD دينار_بحريني",
        "ar-eg": "EGP جنيه",
        "ar-jo": "JOD دينار_أردني",
        "ar-kw": "KWD دينار_كويتي", "ar-ma": "MAD درهم_مغربي", "ar-om": "OMR ريال_عماني",
        "ar-qa": "QAR ريال_قطري",
        "ar-sa": "SAR ريال_سعودي",
        "bg": "EUR евро", "bn-bd": "BDT টাকা", "bn-in": "INR রুপি", "ca": "EUR euro euros",
        "cmn": "CNY 元人民币",
        "cmn-tw": "TWD 新台幣", "cs": "CZK koruna koruny korun", "cy": "GBP punt",
        "da": "DKK krone kroner",
        "el": "EUR ευρώ", "en-ke": "KES shilling shillings", "en-ng": "NGN naira",
        "en-nz": "NZD New_Zealand_dollar New_Zealand_dollars",
        "en-ph": "PHP Philippine_peso Philippine_pesos",
        "en-sg": "SGD Singapore_dollar Singapore_dollars", "en-za": "ZAR rand",
        "es-ar": "ARS peso_argentino pesos_argentinos",
        "es-cl": "CLP peso_chileno pesos_chilenos",
        "es-co": "COP peso_colombiano pesos_colombianos", "es-pe": "PEN sol soles",
        "es-uy": "UYU peso_uruguayo pesos_uruguayos",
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
        let words = row.split(separator: " ").map { String($0.replacing("_", with: " ")) }
        (code, forms, self.language) = (words[0], Array(words.dropFirst()), language.name)
    }

    func code(named name: String) -> String? { forms.map(Currency.key).contains(name) ? code : nil }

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
