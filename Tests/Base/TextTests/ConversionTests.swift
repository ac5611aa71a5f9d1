import Testing
import Text

@Suite("Bytes become text")
struct ConversionTests {
    private static let joiner: Unicode.Scalar = "\u{34f}"

    private func marks(_ count: Int) -> String {
        String(repeating: "\u{301}", count: count / 2)
            + String(repeating: "\u{316}", count: count - count / 2)
    }

    /// What each conversion that keeps text outside ASCII makes of it.
    private func conversions(_ text: String) -> [[Unicode.Scalar]] {
        let bytes = Array(text.utf8)
        let results = [
            String(bounded: bytes), String(boundedIfUTF8: bytes), String(boundedIfUTF8: bytes.span),
        ]
        return results.map { Array(($0 ?? "").unicodeScalars) }
    }

    /// The longest stretch that normalization would have to sort.
    private func longestRun(in scalars: [Unicode.Scalar]) -> Int {
        let runs = scalars.split { $0.properties.canonicalCombiningClass == .notReordered }
        return runs.map(\.count).max() ?? 0
    }

    @Test("a long run of marks is broken, and no mark is lost", arguments: [129, 256, 257, 30_000])
    func longRun(count: Int) {
        let text = "a\(marks(count))b"
        for scalars in conversions(text) {
            #expect(longestRun(in: scalars) == CombiningMarks.maxRun)
            #expect(scalars.filter { $0 != Self.joiner } == Array(text.unicodeScalars))
            let again = conversions(String(String.UnicodeScalarView(scalars)))
            #expect(again.allSatisfy { $0 == scalars })
        }
    }

    @Test(
        "ordinary text keeps its bytes at any length",
        arguments: [
            "क्षत्रिय श्रीवास्तव ज़्याँ", "น้ำผึ้ง ที่นี่ กิ๊ฟ", "مُحَمَّدٌ عَبْدُ ٱللَّٰهِ", "יִשְׂרָאֵ֑ל בְּרֵאשִׁ֖ית", "Nguy\u{1ec5}n Vi\u{1ec7}t",
            "Nguye\u{302}\u{303}n Vie\u{323}\u{302}t", "👩🏽‍👩🏿‍👧‍👦 🇻🇳 1️⃣", "plain",
        ]
    )
    func ordinary(sample: String) {
        for text in [sample, String(repeating: sample, count: 500)] {
            #expect(conversions(text).allSatisfy { $0 == Array(text.unicodeScalars) })
        }
    }

    @Test("the longest run of a subject or variable is kept, also inside a document")
    func longestValue() {
        let document = #"{"subject":"\#(marks(128))","payee":"\#(marks(128))"}"#
        #expect(conversions(document).allSatisfy { $0 == Array(document.unicodeScalars) })
    }

    @Test("every scalar that normalization reorders counts as a mark")
    func allMarks() {
        let missed = (0...0x1_ffff).compactMap { Unicode.Scalar(UInt32($0)) }.filter {
            $0.properties.canonicalCombiningClass != .notReordered && !$0.isCombiningMark
        }
        #expect(missed.isEmpty)
    }

    @Test("invalid UTF-8 is repaired, refused or replaced")
    func invalid() {
        let latin1: [UInt8] = [0x4a, 0x6f, 0x73, 0xe9]
        #expect(String(bounded: latin1) == "Jos\u{fffd}")
        #expect(String(boundedIfUTF8: latin1) == nil)
        let fromSpan = String(boundedIfUTF8: latin1.span)
        #expect(fromSpan == nil)
        #expect(String(asciiOnly: latin1[...]) == "Jos?")
    }
}
