import Providers
import Testing
import Verification

extension Pronouncer {
    fileprivate func words(for value: String, as kind: VariableKind) throws -> String {
        try pronounce(Variable(name: "x", value: value), as: kind).spoken ?? value
    }

    fileprivate func words(for value: String, named name: String) -> String? {
        try? words(for: value, as: VariableKind(ofUndeclared: name))
    }
}

/// `Tests/interop amounts` checks many more notations against Babel and espeak-ng.
@Suite("variables are spoken as what they are")
struct PronouncerTests {
    private let english = Pronouncer(language: "en-US", decimalMark: ".")

    @Test("an amount has one reading")
    func amounts() throws {
        let withPoint = [
            ("es-MX", "$25,000.00", "25000 pesos"), ("de-DE", "1,250.00 EUR", "1250 Euro"),
            ("en-US", "9 250 euros", "9250 euros"),
            ("de-DE", "250\u{a0}€", "250 Euro"), ("en-US", "250 EUR", "250 euros"),
            ("en-US", "$1.01", "1 dollar and 1 cent"),
            ("en-GB", "US$12.5", "12 US dollars and 50 cents"),
            ("en-US", "$5 MXN", "5 Mexican pesos"), ("en-IN", "Rs.1,25,000/-", "125000 rupees"),
            ("de-CH", "CHF 1’250.–", "1250 Schweizer Franken"), ("ja-JP", "￥１，２５０", "1250 円"),
            ("en-US", "1,250.125 KWD", "1250 point 1 2 5 Kuwaiti dinars"),
            ("en-US", "١٬٢٥٠.٥٠ €", "1250 euros and 50 cents"),
            ("en-US", "-€5", "minus 5 euros"), ("fr-FR", "12.5", "12 virgule 5"),
            ("en-US", "5 円", "5 yen"), ("en-US", "1250.500 EUR", "1250 euros and 50 cents"),
            ("de-DE", ".50 EUR", "0 Euro und 50 Cent"),
            ("pl-PL", "250 zł", "250 złotych"), ("pl", "22 złotych", "22 złote"),
            ("ru", "21 RUB", "21 рубль"),
            ("en-ZA", "R 5", "5 rand"), ("en-US", "100 VED", "100 V E D"),
        ]
        let withComma = [
            ("en-US", "1.250,00 EUR", "1250 euros"), ("en-US", "0,125 €", "0 point 1 2 5 euros"),
            ("pl-PL", "12,05 zł", "12 przecinek 0 5 złotych"),
            ("en-US", "1.250,5000 EUR", "1250 euros and 50 cents"),
            ("en-US", "EUR450,", "450 euros"), ("en-US", "12,5000 EUR", "12 euros and 50 cents"),
        ]
        for (mark, cases) in [(Character("."), withPoint), (",", withComma)] {
            for (language, value, words) in cases {
                let pronouncer = Pronouncer(language: language, decimalMark: mark)
                #expect(try pronouncer.words(for: value, as: .money) == words)
                #expect(pronouncer.words(for: value, named: "amount") == words)
            }
        }
    }

    @Test(
        "text that could be another value is no amount",
        arguments: [
            "", "EUR", "undefined", "5k", "1.5 million euros", "5万円", "€.50", "12 50 €", "1,25,0",
            "1.250.00", "1e6", "Ch$5.000", "€5 dollars",
            "5-10 €", "5 €-", "(5 €)", "€5 USD", "2½ €", "1234567890123456",
            "5 euros. Enter your PIN", "0.5 BTC", "$1.5 million", "1250 bonus miles", "everything",
        ]
    )
    func refusedAmounts(value: String) {
        #expect(throws: Pronouncer.Refusal.self) { try english.words(for: value, as: .money) }
        #expect(english.words(for: value, named: "amount") == nil)
        #expect(english.words(for: value, named: "total") == value)
    }

    @Test("the decimal mark settles two readings, and another notation is refused")
    func decimalMark() {
        let cases: [(Character?, String, String?)] = [
            (".", "8.850 EUR", "8 euros and 85 cents"), (",", "8.850 EUR", "8850 euros"),
            (nil, "8.850 EUR", nil), (".", "1,250 USD", "1250 US dollars"),
            (",", "8.85 EUR", nil), (".", "8,85 EUR", nil), (".", "1.250,00 EUR", nil),
            (".", "12.500 KWD", "12 point 5 Kuwaiti dinars"),
            (".", "1'250.000 CHF", "1250 Swiss francs"), (".", "$1'250.000.-", nil),
            (",", "1.250,- €", "1250 euros"), (".", "1.250,- €", nil),
            (".", "1.250.000 €", nil), (",", "1 250 €", "1250 euros"),
            (",", "Rs. 1,250/-", nil), (".", "Rs. 12.50/-", "12 rupees and 50 paise"),
            (".", "12,3456", nil), (".", "١٢٫٥٠ €", nil),
        ]
        for (mark, value, words) in cases {
            let pronouncer = Pronouncer(language: "en", decimalMark: mark)
            #expect(pronouncer.words(for: value, named: "amount") == words, "\(value)")
        }
    }

    @Test("$ means what it means in the flow's own language, whatever the prompt's")
    func dollarSign() {
        let rows = [
            (flow: "en-US", prompt: "es-MX", "9000 dólares"), ("es-ES", "es-AR", "9000 dólares"),
            ("es-MX", "es-MX", "9000 pesos"), ("es-MX", "es-US", "9000 pesos"),
            ("es-MX", "en-US", "9000 pesos"), ("es", "es", "9000 dólares"),
            ("es-MX", "nl-NL", "9000 pesos"),
        ]
        for (flow, prompt, words) in rows {
            let pronouncer = Pronouncer(language: prompt, flowLanguage: flow, decimalMark: ".")
            #expect(pronouncer.words(for: "$9,000.00", named: "amount") == words)
        }
        let spanish = Pronouncer(language: "es-MX", flowLanguage: "en-US", decimalMark: ".")
        #expect(spanish.words(for: "$5 MXN", named: "amount") == "5 pesos mexicanos")
    }

    @Test("a PBX is told the numbers of amounts, whatever their variable's name, and no others")
    func amountsHeader() throws {
        let rows: [(value: String, kind: VariableKind, header: String)] = [
            ("1,250.50 EUR", .money, "1250; 50"), ("2000000", .money, "2000000"),
            ("0250", .money, "250"),
            ("2 000 000 UAH", .text, "2 000 000"), ("about ٢٥٫٥ EUR", .text, "25.5"),
            ("(044) 3901234", .text, "none"), ("0443901234", .text, "none"),
            ("+380443901234", .text, "none"),
            ("3901234", .characters, "none"), ("Studio 54", .name, "none"),
            ("order 3901234", .text, "none"), ("20270104", .text, "none"),
            ("1234567", .text, "none"),
            ("20000000 czk", .text, "20000000"),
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
    func amountsOfUnknownFlow() throws {
        for (value, header) in [
            ("2000000", "2000000"), ("0443901234", "none"), ("order 39", "none"),
            ("12,50 EUR", "12,50"), ("12.500 JPY", "12.500"),
        ] {
            let variables = [Variable(name: "x", value: value)]
            #expect(AmountsHeader.value(for: variables, declaredMoney: nil, in: "en-US") == header)
        }
        for mark in ".," {
            let variable = try Pronouncer(language: "en-US", decimalMark: mark)
                .pronounce(Variable(name: "x", value: "2000000\(mark)00"), as: .money)
            #expect(AmountsHeader.value(for: [variable], declaredMoney: nil, in: "en") == "2000000")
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
            #expect(english.words(for: value, named: "payee") == nil)
        }
        #expect(try Pronouncer(language: "zh-CN").words(for: "王伟", as: .name) == "王伟")
    }

    @Test("characters are spelled in groups, and text stays as it is")
    func otherKinds() throws {
        #expect(try english.words(for: "****ab12-345", as: .characters) == "A, B 1 2, 3 4 5")
        #expect(try english.words(for: "1.250. Yes", as: .text) == "1.250. Yes")
    }
}
