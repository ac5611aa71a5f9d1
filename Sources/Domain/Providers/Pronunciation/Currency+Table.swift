extension Currency {
    /// ISO 4217 without its two placeholders; funds and recently withdrawn codes are last.
    static let codes = """
        AED AFN ALL AMD ANG AOA ARS AUD AWG AZN BAM BBD BDT BGN BHD BIF BMD BND BOB BRL BSD BTN BWP
        BYN BZD CAD CDF CHF CLP CNY COP CRC CUP CVE CZK DJF DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP
        GEL GHS GIP GMD GNF GTQ GYD HKD HNL HTG HUF IDR ILS INR IQD IRR ISK JMD JOD JPY KES KGS KHR
        KMF KPW KRW KWD KYD KZT LAK LBP LKR LRD LSL LYD MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK
        MXN MYR MZN NAD NGN NIO NOK NPR NZD OMR PAB PEN PGK PHP PKR PLN PYG QAR RON RSD RUB RWF SAR
        SBD SCR SDG SEK SGD SHP SLE SOS SRD SSP STN SVC SYP SZL THB TJS TMT TND TOP TRY TTD TWD TZS
        UAH UGX USD UYU UZS VED VES VND VUV WST XAF XCD XCG XOF XPF YER ZAR ZMW ZWG
        BOV CHE CHW CLF COU CUC HRK MXV SLL USN UYI UYW XAD XAG XAU XBA XBB XBC XBD XDR XPD XPT XSU
        XUA ZWL
        """.split(whereSeparator: \.isWhitespace).map(String.init)

    static let withThreeDecimals = [
        "BHD", "IQD", "JOD", "KWD", "LYD", "OMR", "TND", "dinar", "CLF", "UYW", "XAG", "XAU", "XPD",
        "XPT",
    ]

    static let withoutDecimals = [
        "BIF", "CLP", "DJF", "GNF", "ISK", "JPY", "KMF", "KRW", "PYG", "RWF", "UGX", "UYI", "VND",
        "VUV", "XAF", "XOF", "XPF", "yen",
    ]

    /// In the form of `key`.
    static let symbols: [String: String] = [
        "$": "dollar", "€": "EUR", "£": "GBP", "uk£": "GBP", "¥": "yen", "￥": "yen", "元": "yuan",
        "rmb": "CNY", "₹": "INR", "rs": "rupee", "r$": "BRL", "a$": "AUD", "c$": "dollar",
        "s$": "SGD", "nt$": "TWD", "rd$": "DOP", "щд": "USD", "fr": "franc", "sfr": "CHF",
        "kr": "crown", "nkr": "NOK", "dkr": "DKK", "skr": "SEK", "ikr": "ISK", "zł": "PLN",
        "kč": "CZK", "ft": "HUF", "лв": "BGN", "₺": "TRY", "tl": "TRY", "₽": "RUB", "руб": "RUB",
        "₴": "UAH", "грн": "UAH", "₸": "KZT", "₾": "GEL", "₪": "ILS", "nis": "ILS", "₩": "KRW",
        "￦": "KRW", "฿": "THB", "₫": "VND", "₱": "PHP", "rp": "rupiah", "rm": "MYR", "৳": "BDT",
        "₦": "NGN", "r": "ZAR", "ksh": "KES", "s/": "PEN", "e£": "EGP", "kd": "KWD", "دك": "KWD",
        "دإ": "AED", "رس": "SAR", "دب": "BHD", "رع": "OMR", "دأ": "JOD", "دت": "TND", "رق": "QAR",
        "جم": "EGP", "دم": "MAD",
    ]

    static let countriesInSymbols = [
        "ar", "au", "br", "ca", "cl", "cn", "co", "eg", "gb", "hk", "jp", "mx", "nz", "sg", "us",
        "uy",
    ]

    private static let yuan = "yuan|yuan/yuanes|yuan/yuans|Yuan|yuan/yuans|yuan|人民元|युआन"
    private static let yen = "yen|yen/yenes|yen/yens|Yen|iene/ienes|yen|円|येन"
    private static let rupee =
        "rupee/rupees|rupia/rupias|roupie/roupies|Rupie/Rupien|rupia/rupias|rupia/rupie|ルピー|रुपया/रुपये"

    /// Rows of a `Vocabulary`.
    static let names: [String: String] = [
        "yen": yen, "JPY": yen, "rupee": rupee, "INR": rupee,
        "EUR": "euro/euros|euro/euros|euro/euros|Euro|euro/euros|euro|ユーロ|यूरो",
        "dollar":
            "dollar/dollars|dólar/dólares|dollar/dollars|Dollar|dólar/dólares|dollaro/dollari|ドル|डॉलर",
        "USD":
            "US dollar/US dollars|dólar estadounidense/dólares estadounidenses|dollar américain/dollars américains|US-Dollar|dólar americano/dólares americanos|dollaro statunitense/dollari statunitensi|米ドル|अमेरिकी डॉलर",
        "CAD":
            "Canadian dollar/Canadian dollars|dólar canadiense/dólares canadienses|dollar canadien/dollars canadiens|kanadischer Dollar/kanadische Dollar|dólar canadense/dólares canadenses|dollaro canadese/dollari canadesi|カナダドル|कनाडाई डॉलर",
        "AUD":
            "Australian dollar/Australian dollars|dólar australiano/dólares australianos|dollar australien/dollars australiens|australischer Dollar/australische Dollar|dólar australiano/dólares australianos|dollaro australiano/dollari australiani|豪ドル|ऑस्ट्रेलियाई डॉलर",
        "GBP":
            "pound/pounds|libra/libras|livre/livres|Pfund|libra/libras|sterlina/sterline|ポンド|पाउंड",
        "franc":
            "franc/francs|franco/francos|franc/francs|Franken|franco/francos|franco/franchi|フラン|फ़्रैंक",
        "CHF":
            "Swiss franc/Swiss francs|franco suizo/francos suizos|franc suisse/francs suisses|Schweizer Franken|franco suíço/francos suíços|franco svizzero/franchi svizzeri|スイスフラン|स्विस फ़्रैंक",
        "peso": "peso/pesos|peso/pesos|peso/pesos|Peso/Pesos|peso/pesos|peso/pesos|ペソ|पेसो",
        "MXN":
            "Mexican peso/Mexican pesos|peso mexicano/pesos mexicanos|peso mexicain/pesos mexicains|mexikanischer Peso/mexikanische Pesos|peso mexicano/pesos mexicanos|peso messicano/pesos messicani|メキシコペソ|मैक्सिकन पेसो",
        "BRL": "real/reais|real/reales|réal/réaux|Real|real/reais|real|レアル|ब्राज़ीली रियाल",
        "yuan": yuan, "CNY": yuan,
        "crown":
            "crown/crowns|corona/coronas|couronne/couronnes|Krone/Kronen|coroa/coroas|corona/corone|クローネ|क्रोन",
        "dinar":
            "dinar/dinars|dinar/dinares|dinar/dinars|Dinar|dinar/dinares|dinaro/dinari|ディナール|दीनार",
        "KWD":
            "Kuwaiti dinar/Kuwaiti dinars|dinar kuwaití/dinares kuwaitíes|dinar koweïtien/dinars koweïtiens|Kuwait-Dinar|dinar kuwaitiano/dinares kuwaitianos|dinaro kuwaitiano/dinari kuwaitiani|クウェートディナール|कुवैती दीनार",
    ]

    static let cents: [(ids: [String], names: String)] = [
        (
            ["EUR"],
            "cent/cents|céntimo/céntimos|centime/centimes|Cent|cêntimo/cêntimos|centesimo/centesimi|セント|सेंट"
        ),
        (
            ["dollar", "USD", "CAD", "AUD", "peso", "MXN", "BRL"],
            "cent/cents|centavo/centavos|cent/cents|Cent|centavo/centavos|centesimo/centesimi|セント|सेंट"
        ),
        (
            ["GBP"],
            "penny/pence|penique/peniques|penny/pence|Penny/Pence|pêni/pence|penny/pence|ペンス|पेंस"
        ),
        (
            ["CHF"],
            "centime/centimes|céntimo/céntimos|centime/centimes|Rappen|cêntimo/cêntimos|centesimo/centesimi|サンチーム|सेंटीम"
        ),
        (
            ["rupee", "INR"],
            "paisa/paise|paisa/paisas|paisa/paisas|Paisa/Paise|paisa/paisas|paisa/paise|パイサ|पैसा/पैसे"
        ),
    ]

    /// Shared units sort last, so a name that is also a code's stands for them.
    static let idsByName: [String: String] = names.sorted { $0.key < $1.key }.reduce(into: [:]) {
        ids,
        row in
        for name in row.value.split(whereSeparator: "|/".contains) { ids[key(name)] = row.key }
    }
}
