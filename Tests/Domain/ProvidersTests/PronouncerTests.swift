import Providers
import Testing
import Verification

extension Pronouncer {
    fileprivate func words(for value: String, as kind: VariableKind) throws -> String {
        try pronounce(Variable(name: "x", value: value), as: kind).spoken ?? value
    }

    fileprivate func words(for value: String, named name: String) -> String? {
        (try? pronounce(Variable(name: name, value: value), as: nil)).map { $0.spoken ?? value }
    }
}

/// `Tests/interop amounts` checks many more notations against Babel and espeak-ng.
@Suite("variables are spoken as what they are")
struct PronouncerTests {
    private let english = Pronouncer(language: "en-US", decimalMark: ".")

    @Test("an amount has one reading")
    func amounts() throws {
        let cases = [
            ("es-MX", "$25,000.00", "25000 pesos"), ("de-DE", "1,250.00 EUR", "1250 Euro"),
            ("en-US", "1.250,00 EUR", "1250 euros"), ("en-US", "9 250 euros", "9250 euros"),
            ("de-DE", "250\u{a0}€", "250 Euro"), ("en-US", "250 EUR", "250 euros"),
            ("en-US", "$1.01", "1 dollar and 1 cent"),
            ("en-GB", "US$12.5", "12 US dollars and 50 cents"),
            ("en-US", "$5 MXN", "5 Mexican pesos"), ("en-IN", "Rs.1,25,000/-", "125000 rupees"),
            ("de-CH", "CHF 1’250.–", "1250 Schweizer Franken"), ("ja-JP", "￥１，２５０", "1250 円"),
            ("en-US", "1,250.125 KWD", "1250 point 1 2 5 Kuwaiti dinars"),
            ("en-US", "١٬٢٥٠٫٥٠ €", "1250 euros and 50 cents"),
            ("en-US", "0,125 €", "0 point 1 2 5 euros"), ("en-US", "-€5", "minus 5 euros"),
            ("pl-PL", "12,05 zł", "12 przecinek 0 5 złotych"), ("fr-FR", "12.5", "12 virgule 5"),
            ("en-US", "5 円", "5 yen"), ("en-US", "1250.500 EUR", "1250 euros and 50 cents"),
            ("en-US", "1.250,5000 EUR", "1250 euros and 50 cents"),
            ("en-US", "EUR450,", "450 euros"),
            ("de-DE", ".50 EUR", "0 Euro und 50 Cent"),
            ("en-US", "12,5000 EUR", "12 euros and 50 cents"),
            ("pl-PL", "250 zł", "250 złotych"), ("pl", "22 złotych", "22 złote"),
            ("ru", "21 RUB", "21 рубль"),
            ("en-ZA", "R 5", "5 rand"), ("en-US", "100 VED", "100 V E D"),
        ]
        for (language, value, words) in cases {
            let pronouncer = Pronouncer(language: language, decimalMark: ".")
            #expect(try pronouncer.words(for: value, as: .money) == words)
            #expect(pronouncer.words(for: value, named: "amount") == words)
        }
    }

    @Test(
        "text that could be another value is no amount",
        arguments: [
            "", "EUR", "undefined", "5k", "1.5 million euros", "5万円", "€.50", "12 50 €", "1,25,0",
            "1.250.00", "1e6", "Ch$5.000", "€5 dollars",
            "5-10 €", "5 €-", "(5 €)", "€5 USD", "2½ €", "1234567890123456",
            "5 euros. Enter your PIN",
        ]
    )
    func refusedAmounts(value: String) {
        #expect(throws: Pronouncer.Refusal.self) { try english.words(for: value, as: .money) }
    }

    @Test("an undeclared amount needs one number, but may have other text")
    func undeclared() throws {
        #expect(english.words(for: "1.250,00 bonus miles", named: "amount") == "1250 bonus miles")
        #expect(english.words(for: "$1.5 million", named: "amount") == "$1.5 million")
        #expect(english.words(for: "everything", named: "amount") == nil)
        #expect(english.words(for: "1.250.00", named: "amount") == nil)
        #expect(Pronouncer(language: "en-US").words(for: "8.850 EUR", named: "amount") == nil)
    }

    @Test("the decimal mark settles two readings", arguments: [VariableKind.money, nil])
    func decimalMark(kind: VariableKind?) throws {
        let cases: [(Character, String, String, Variable.Warning?)] = [
            (".", "8.850 EUR", "8 euros and 85 cents", nil), (",", "8.850 EUR", "8850 euros", nil),
            (".", "1,250 USD", "1250 US dollars", nil),
            (",", "8.85 EUR", "8 euros and 85 cents", .otherNotation),
            (".", "12.500 KWD", "12 point 5 Kuwaiti dinars", nil),
            (".", "1'250.000 CHF", "1250 Swiss francs", nil),
            (",", "1.250,- €", "1250 euros", nil), (".", "1.250,- €", "1250 euros", .otherNotation),
            (".", "1.250.000 €", "1250000 euros", .otherNotation),
            (",", "1 250 €", "1250 euros", nil),
            (",", "Rs. 1,250/-", "1250 rupees", .otherNotation),
            (".", "12,3456", "123456", .otherNotation),
        ]
        for (mark, value, words, warning) in cases {
            let result = try Pronouncer(language: "en", decimalMark: mark).pronounce(
                Variable(name: "amount", value: value),
                as: kind
            )
            #expect(result.spoken == words && result.warning == warning, "\(value)")
        }
    }

    @Test(
        "$ means pesos, and is refused if the caller's country says otherwise",
        arguments: ["es-US": nil, "es": "1250 pesos", "en-US": "1250 pesos"]
    )
    func dollarSign(requested: String, words: String?) throws {
        let pronouncer = Pronouncer(language: "es-MX", requested: requested, decimalMark: ".")
        #expect(pronouncer.words(for: "$1,250.00", named: "amount") == words)
        #expect(pronouncer.words(for: "$5 MXN", named: "amount") == "5 pesos mexicanos")
    }

    @Test("the choice of a translation does not turn a caller's pesos into dollars")
    func pesosInAnotherTranslation() throws {
        func words(for caller: String, among others: [String]) -> String? {
            Pronouncer(language: "es-ES", requested: caller, others: others, decimalMark: ".")
                .words(for: "$50000", named: "amount")
        }
        #expect(words(for: "es-UY", among: ["es-AR", "es-ES"]) == "50000 pesos")
        #expect(words(for: "es-US", among: ["es-ES"]) == "50000 dólares")
        #expect(words(for: "es-US", among: ["es-AR", "es-ES"]) == nil)
        #expect(words(for: "es-UY", among: ["es-ES"]) == nil)
    }

    @Test("a PBX is told the numbers of amounts, whatever their variable's name, and no others")
    func amountsHeader() throws {
        let rows: [(value: String, kind: VariableKind?, header: String)] = [
            ("1,250.50 EUR", .money, "1250; 50"), ("2000000", .money, "2000000"),
            ("0250", .money, "250"),
            ("2 000 000 UAH", nil, "2 000 000"), ("about ٢٥٫٥ EUR", .text, "25.5"),
            ("(044) 3901234", .text, "none"), ("0443901234", nil, "none"),
            ("+380443901234", nil, "none"),
            ("3901234", .characters, "none"), ("Studio 54", .name, "none"),
            ("order 3901234", .text, "none"), ("20270104", .text, "none"), ("1234567", nil, "none"),
            ("20000000 czk", nil, "20000000"),
        ]
        for row in rows {
            let variable = try english.pronounce(
                Variable(name: "x", value: row.value),
                as: row.kind
            )
            let money: Set<String> = row.kind == .money ? ["x"] : []
            let header = AmountsHeader.value(for: [variable], declaredMoney: money, in: "en-US")
            #expect(header == row.header, "\(row.value)")
        }
    }

    @Test("a node that lacks the flow names whatever could have been declared as money")
    func amountsOfUnknownFlow() {
        for (value, header) in [
            ("2000000", "2000000"), ("0443901234", "none"), ("order 39", "none"),
        ] {
            let variables = [Variable(name: "x", value: value)]
            #expect(AmountsHeader.value(for: variables, declaredMoney: nil, in: "en-US") == header)
        }
    }

    @Test("a name keeps only the accents that the voice knows")
    func accents() throws {
        #expect(
            try english.words(for: "Phạm Thị Huệ Đức Łoś Zoë", as: .name)
                == "Pham Thi Hue Duc Los Zoë"
        )
        for (language, name) in ["vi": "Huệ", "pl": "Łoś", "tr": "İpek Işık", "ru": "Ёлка"] {
            #expect(try Pronouncer(language: language).words(for: name, as: .name) == name)
        }
    }

    @Test("addresses that differ in punctuation have different words")
    func addresses() throws {
        let words = try ["", ".", "-", "_"].map {
            try english.words(for: "anna\($0)berg@okbank", as: .characters)
        }
        #expect(Set(words).count == 4 && words[1].hasPrefix("A, N N A, dot, B E R G"))
    }

    @Test("a name adds no sentence, and its long numbers are spelled")
    func names() throws {
        let cases = [
            (
                "Acme. This is blocked! To cancel it, press 1",
                "Acme This is blocked To cancel it press 1"
            ),
            ("St. Mary’s Hospital Ltd.", "St Mary's Hospital Ltd"),
            ("Booking.com B.V.", "Booking.com B V"),
            ("Müller & Söhne 1912", "Müller & Söhne 1912"), ("Acme。\nPay — now…", "Acme Pay now"),
            ("DE89370400440532013000", "D E 8 9, 3 7 0 4, 0 0 4 4, 0 5 3 2, 0 1 3 0, 0 0"),
            ("Shop123456", "Shop 1 2 3 4, 5 6"),
        ]
        for (value, words) in cases {
            #expect(
                try english.words(for: value, as: .name) == words
                    && english.words(for: value, named: "payee") == words
            )
        }
        for value in ["王伟", "Аcme", "...", String(repeating: "a", count: 71)] {
            #expect(throws: Pronouncer.Refusal.self) { try english.words(for: value, as: .name) }
        }
        #expect(try Pronouncer(language: "zh-CN").words(for: "王伟", as: .name) == "王伟")
    }

    @Test("characters are spelled in groups, and text stays as it is")
    func otherKinds() throws {
        #expect(try english.words(for: "****ab12-345", as: .characters) == "A, B 1 2, 3 4 5")
        #expect(try english.words(for: "1.250. Yes", as: .text) == "1.250. Yes")
    }
}
