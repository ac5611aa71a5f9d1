import Calls
import CLI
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
