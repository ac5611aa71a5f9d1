import CallPlayback
import CLI
import Providers
import Testing

@Suite("The text for a speech command")
struct SpokenTextTests {
    @Test("a usual prompt is unchanged")
    func usual() {
        let text = "Press 1 to pay 1 250,50 EUR to Müller & Söhne, or 9 to report fraud."
        #expect(SpokenText.of(text) == text)
    }

    @Test("digits of any script are spoken, and brackets start no phonemes")
    func characters() {
        #expect(SpokenText.of("１２．５ ٢٥٫٠ २५० ①") == "12.5 25.0 250 1")
        #expect(SpokenText.of("a[[b］\n\u{1}c") == "a((b)  c")
    }

    @Test(
        "a clause that the voice ends needs no comma",
        arguments: [
            "您好, 这里是示例银行。您正在向北京示例科技有限公司支付98500 元人民币。",
            "Hello and welcome to the payment service of the Example Bank. You are paying 98500 euros to John Smith.",
        ]
    )
    func endedClause(text: String) {
        #expect(SpokenText.of(text.replacing("您好, ", with: "您好，")) == text)
    }

    @Test("a full-width comma between digits does not split their number")
    func fullWidthComma() {
        #expect(SpokenText.of("９８，５００円，费1，500元") == "98,500円, 费1,500元")
        #expect(SpokenText.of("尾号1 2 3 4， 500 元").contains(" 500 元"))
    }

    @Test("the voice gets each number and short name whole", arguments: 1...300)
    func wholeNumbers(seed: Int) {
        var state = UInt64(seed)
        func draw(_ bound: Int) -> Int {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(state >> 33) % bound
        }
        let words = [
            ["pay ", "the ", "etc. and ", "so, ", "Now. Then "], ["您", "正在", "支付", "，", "。"],
            ["お支払い", "は", "、"], ["จ่าย", "ก "], ["ادفع ", "إلى "], ["भुगतान ", "। "],
            ["платите ", "в "], ["😀", "w ", "7 x"],
        ][draw(8)]
        func filler() -> String { (0..<draw(40)).map { _ in words[draw(words.count)] }.joined() }
        let digits = (0...draw(11)).map { _ in "\(draw(10))" }.joined()
        let amount = ["", "-"][draw(2)] + digits + ["", ".50", ",50", " 250", "万8500"][draw(5)]
        let name = " to John Smith "
        let parts = [filler(), name, filler(), "y", amount, "y", filler()]
        let spoken = SpokenText.of(parts.joined())
        #expect(spoken.contains(amount) && spoken.contains("John Smith"), "\(spoken)")
        let letters = spoken.split(separator: /[,.] |。/).map { $0.count(where: \.isLetter) }
        #expect(letters.allSatisfy { $0 <= 100 }, "\(spoken)")
    }

    @Test("numbers are found with their groups and fractions")
    func numbers() {
        let numbers = SpokenNumber.all(in: "Pay 2 000 000 or 12.5, code 1, 2. Call 0 800 500 500.")
        #expect(numbers.map(\.whole) == [2_000_000, 12, 1, 2, 800_500_500])
        #expect(numbers.filter(\.hasFraction).map(\.text) == ["12.5"])
    }

    @Test("espeak-ng is found behind another program, and a script is not cut short")
    func phonemeCommand() {
        let rows: [(speech: [String], command: String?)] = [
            (["espeak-ng", "-v", "cs"], "espeak-ng -v cs --stdin -q -x"),
            (["nice", "/usr/bin/espeak-ng"], "nice /usr/bin/espeak-ng --stdin -q -x"),
            (["sh", "-c", "t=$(mktemp); espeak-ng --stdin -w $t; cat $t; rm $t"], nil),
            (["/opt/espeak-client"], nil),
        ]
        for row in rows {
            #expect(EspeakPhonemes.command(for: row.speech)?.joined(separator: " ") == row.command)
        }
    }

    @Test("Piper is not given a number that it would drop, or say like another")
    func limits() {
        #expect(!PiperLimits(language: "he-IL").says(250, withFraction: false))
        #expect(PiperLimits(language: "uk-UA").says(98500, withFraction: false))
        #expect(!PiperLimits(language: "uk-UA").says(2_000_000, withFraction: false))
        #expect(!PiperLimits(language: "th-TH").says(12, withFraction: true))
        #expect(PiperLimits(language: "en-UK").says(2_000_000, withFraction: true))
    }

    @Test(
        "a long payee ends its clause before the amount",
        arguments: ["777777 ", "7", "ก", "w ", "😀"]
    )
    func longPayee(filler: String) {
        for count in 1...256 / filler.utf8.count {
            let payee = String(repeating: filler, count: count)
            let clauses = SpokenText.of("Pay \(payee) the sum of 9000000 euros").split(
                separator: ", "
            )
            #expect(clauses.contains { $0.contains("9000000") })
            #expect(clauses.allSatisfy { $0.ranges(of: filler).count * filler.count < 220 })
            if filler != "w " {
                #expect(clauses.allSatisfy { $0.ranges(of: filler).count * filler.count < 75 })
            }
        }
    }
}
