import Providers
import Testing

/// `Tests/interop amounts` checks many more notations against Babel and espeak-ng.
@Suite("variables are spoken as what they are")
struct PronouncerTests {
    private let english = Pronouncer(language: "en-US")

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
            ("pl-PL", "12,05 zł", "12 przecinek 0 5 P L N"), ("fr-FR", "12.5", "12 virgule 5"),
            ("en-US", "5 円", "5 yen"),
        ]
        for (language, value, words) in cases {
            let pronouncer = Pronouncer(language: language)
            #expect(try pronouncer.words(for: value, as: .money) == words)
            #expect(pronouncer.words(for: value, named: "amount") == words)
        }
    }

    @Test(
        "text that could be another value is no amount",
        arguments: [
            "", "EUR", "1,250", "5k", "1.5 million euros", "5万円", "$.50", "12 50 €", "1,25,0",
            "1.250.00", "1,0000 JPY",
            "1250,000 EUR", "1e6", "$1'250.000", "Rp 1250.000", "1,0000", "Ch$5.000", "€5 dollars",
            "5-10 €", "5 €-", "(5 €)", "€5 USD", "2½ €", "1234567890123456",
            "5 euros. Enter your PIN",
        ]
    )
    func refusedAmounts(value: String) {
        #expect(throws: Pronouncer.Refusal.self) { try english.words(for: value, as: .money) }
    }

    @Test("two readings are refused with spellings that work, or else spelled out")
    func twoReadings() throws {
        let refusal = #expect(throws: Pronouncer.Refusal.self) {
            try english.words(for: "1.234 KWD", as: .money)
        }
        #expect(refusal?.reason == "has two readings; write 1234 KWD or 1.2340 KWD")
        #expect(try english.words(for: "1.2340 KWD", as: .money) == "1 point 2 3 4 Kuwaiti dinars")
        #expect(english.words(for: "1,250 KWD", named: "amount") == "1 comma 2 5 0 Kuwaiti dinars")
        #expect(english.words(for: "1.250,00 bonus miles", named: "amount") == "1250 bonus miles")
        #expect(english.words(for: "$1.5 million", named: "amount") == "$1.5 million")
        #expect(english.words(for: "everything", named: "amount") == "everything")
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
