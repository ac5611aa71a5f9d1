/// The numbers that espeak-ng 1.52 says like others, or not at all; Piper takes its phonemes from it.
///
/// `Tests/interop voices` compares these tables with the program.
package struct EspeakLimits {
    /// By language, a number from which on it goes wrong.
    private static let firstWrongNumbers: [String: UInt64] = [
        "be": 5_000_000_000, "chr": 0, "cv": 0, "gn": 11, "haw": 31, "ht": 31, "ia": 2_000_000_000,
        "kl": 0, "la": 1_000_000_000, "lb": 13, "lt": 1_000_000_000, "mk": 3_000_000,
        "mt": 3_000_000_000, "mto": 1000, "nci": 40, "qdb": 1_000_000_000, "quc": 0, "qya": 0,
        "shn": 100, "si": 0, "sjn": 0, "sl": 10_000_000, "uk": 1_000_000, "yue": 1_000_000_000,
    ]
    /// They say 12.5 like 125.
    private static let withoutDecimalMark = [
        "jbo", "mi", "my", "piqd", "py", "qu", "th", "uz", "xex",
    ]

    private let firstWrongNumber: UInt64?
    private let dropsDecimalMark: Bool
    /// It says "Chinese letter" for each kanji.
    package let lacksKanji: Bool

    package init(language: String) {
        let name = SpokenLanguage(language).name
        firstWrongNumber = Self.firstWrongNumbers[name]
        dropsDecimalMark = Self.withoutDecimalMark.contains(name)
        lacksKanji = name == "ja"
    }

    /// What it cannot say; `nil` if it says all numbers.
    package var wrongNumbers: String? {
        guard let firstWrongNumber else { return dropsDecimalMark ? "decimal fractions" : nil }
        return firstWrongNumber == 0 ? "numbers" : "numbers from \(firstWrongNumber) on"
    }

    /// `text` has only the digits 0 to 9.
    package func saysNumbers(in text: String) -> Bool {
        if dropsDecimalMark, text.contains(/[0-9][.,][0-9]/) { return false }
        guard let firstWrongNumber else { return true }
        // A group of three digits may continue a number.
        return text.matches(of: /\+?[0-9]+(?:[., ][0-9]{3})*/).map(\.output).allSatisfy { number in
            // No amount begins like a phone number.
            number.starts(with: /\+|0[0-9 ]/)
                || UInt64(number.filter(\.isNumber)) ?? .max < firstWrongNumber
        }
    }
}
