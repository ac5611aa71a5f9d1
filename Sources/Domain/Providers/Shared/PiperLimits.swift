/// The numbers that Piper says like others, or not at all; most are faults of espeak-ng 1.52, whose phonemes it takes.
///
/// Piper cannot be asked for its phonemes. `Tests/interop voices` checks these tables.
package struct PiperLimits {
    /// By language, a number from which on it goes wrong.
    private static let firstWrongNumbers: [String: UInt64] = [
        "be": 5_000_000_000, "chr": 0, "cv": 0, "gn": 11, "haw": 31, "he": 0, "ht": 31,
        "ia": 2_000_000_000,
        "kl": 0, "la": 1_000_000_000, "lb": 13, "lt": 1_000_000_000, "mk": 2_000_000,
        "mt": 3_000_000_000, "mto": 1000, "nci": 40, "qdb": 1_000_000_000, "quc": 0, "qya": 0,
        "shn": 100, "si": 0, "sjn": 0, "sl": 10_000_000, "uk": 1_000_000, "yue": 1_000_000_000,
    ]
    /// They say 12.5 like 125.
    private static let withoutDecimalMark = [
        "jbo", "mi", "my", "piqd", "py", "qu", "th", "uz", "xex",
    ]

    /// Here espeak-ng's wrong numbers can sound like no similar number, so asking it does not find them.
    private static let withHiddenFaults = ["quc", "shn"]

    /// By language, where espeak-ng 1.51 goes wrong earlier.
    private static let firstWrongNumbersOfOlderEspeak: [String: UInt64] = [
        "be": 1_000_000_000, "cs": 10_000_000, "ru": 1_000_000, "si": 7, "yue": 1_000_000,
    ]

    package let alsoLimitEspeak: Bool
    private let firstWrongNumberOfOlderEspeak: UInt64?
    private let firstWrongNumber: UInt64?
    private let dropsDecimalMark: Bool

    package init(language: String) {
        let name = SpokenLanguage(language).name
        firstWrongNumber = Self.firstWrongNumbers[name]
        firstWrongNumberOfOlderEspeak = Self.firstWrongNumbersOfOlderEspeak[name]
        alsoLimitEspeak = Self.withHiddenFaults.contains(name)
        dropsDecimalMark = Self.withoutDecimalMark.contains(name)
    }

    /// What it cannot say; `nil` if it says all numbers.
    package var wrongNumbers: String? {
        guard let firstWrongNumber else { return dropsDecimalMark ? "decimal fractions" : nil }
        return firstWrongNumber == 0 ? "numbers" : "numbers from \(firstWrongNumber) on"
    }

    /// Whether some espeak-ng says the number wrongly, although it has numbers in the language.
    package func isDoubtfulInEspeak(_ whole: UInt64, withFraction: Bool) -> Bool {
        if let firstWrongNumberOfOlderEspeak, whole >= firstWrongNumberOfOlderEspeak { return true }
        return firstWrongNumber != 0 && !says(whole, withFraction: withFraction)
    }

    package func says(_ whole: UInt64, withFraction: Bool) -> Bool {
        !(withFraction && dropsDecimalMark) && firstWrongNumber.map { whole < $0 } != false
    }
}
