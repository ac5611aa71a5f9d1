import Text

/// The words of one language that variables need; all but the English ones are machine translations.
struct Vocabulary {
    /// One word for each of `languages`.
    enum Word: String {
        case and = "and|y|et|und|e|e|と|और"
        case minus = "minus|menos|moins|minus|menos|meno|マイナス|माइनस"
        case dot = "point|punto|point|Punkt|ponto|punto|点|दशमलव"
        case comma = "comma|coma|virgule|Komma|vírgula|virgola|カンマ|कॉमा"
        case period = "dot|punto|point|Punkt|ponto|punto|ドット|डॉट"
        case dash = "dash|guion|tiret|Bindestrich|hífen|trattino|ハイフン|डैश"
        case underscore =
            "underscore|guion bajo|tiret bas|Unterstrich|sublinhado|trattino basso|アンダーバー|अंडरस्कोर"
        case slash = "slash|barra|barre oblique|Schrägstrich|barra|barra|スラッシュ|स्लैश"
        case apostrophe =
            "apostrophe|apóstrofo|apostrophe|Apostroph|apóstrofo|apostrofo|アポストロフィ|अपॉस्ट्रफ़ी"
    }

    private static let languages = ["en", "es", "fr", "de", "pt", "it", "ja", "hi"]
    /// For languages that have no other words here.
    private static let decimalSeparators = [
        "ar": "فاصلة", "bg": "запетая", "ca": "coma", "cmn": "点", "cs": "celých", "da": "komma",
        "el": "κόμμα",
        "fi": "pilkku", "he": "נקודה", "hu": "egész", "id": "koma", "is": "komma", "ko": "점",
        "nb": "komma",
        "nl": "komma", "pl": "przecinek", "ro": "virgulă", "ru": "запятая", "sk": "celých",
        "sv": "komma",
        "th": "จุด", "tr": "virgül", "uk": "кома", "vi": "phẩy", "yue": "點",
    ]

    private let language: SpokenLanguage
    private let column: Int?

    init(_ language: SpokenLanguage) {
        (self.language, column) = (language, Self.languages.firstIndex(of: language.name))
    }

    /// In English if the language has no words here.
    subscript(word: Word) -> String {
        form(in: word.rawValue) ?? String(word.rawValue.prefix { $0 != "|" })
    }

    var decimalSeparator: String {
        switch language.name {
        case "es" where ["mx", "us"].contains(language.region): self[.dot]
        case "es", "fr", "de", "pt", "it": self[.comma]
        default: Self.decimalSeparators[language.name] ?? self[.dot]
        }
    }

    /// Picks from a row such as `euro/euros|…`, which has a singular and perhaps a plural for each language.
    func form(in row: String, isOne: Bool = true) -> String? {
        guard let column else { return nil }
        let forms = row.utf8.split(separator: UInt8(ascii: "|"))[column].split(
            separator: UInt8(ascii: "/")
        )
        return String(bounded: forms[isOne ? 0 : forms.count - 1])
    }
}
