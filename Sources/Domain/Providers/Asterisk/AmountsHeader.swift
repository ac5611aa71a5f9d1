package import Verification

/// Tells `verdict agi` which numbers belong to amounts, so that it holds its voice only to those.
package enum AmountsHeader {
    package static let name = "Verdict-Amounts"
    /// A proxy may drop an empty header, and without the header every number counts.
    private static let noAmounts = "none"
    private static let arabicMarks: [Character: Character] = ["\u{66b}": ".", "\u{66c}": ","]

    /// The numbers as the prompts have them, such as `1250; 50` for 1250 euros and 50 cents.
    package static func value(
        for variables: [Variable],
        declaredMoney: Set<String>?,
        in language: String
    ) -> String {
        let pronouncer = Pronouncer(language: language)
        let numbers = variables.filter { pronouncer.isAmount($0, declaredMoney: declaredMoney) }
            .flatMap { Self.numbers(in: $0.spoken ?? $0.value) }
        return numbers.isEmpty ? noAmounts : numbers.joined(separator: "; ")
    }

    private static func numbers(in words: String) -> [String] {
        let characters = Pronouncer.normalized(words).map { arabicMarks[$0] ?? $0 }
        return characters.split { !$0.isDigit && !"., ".contains($0) }.compactMap { run in
            guard let first = run.firstIndex(where: \.isDigit),
                let last = run.lastIndex(where: \.isDigit)
            else { return nil }
            return String(run[first...last])
        }
    }
}
