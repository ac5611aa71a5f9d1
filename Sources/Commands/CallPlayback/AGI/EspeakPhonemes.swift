import Text

/// How to ask the espeak-ng in a speech command for phonemes instead of sound.
package enum EspeakPhonemes {
    private static let options = ["--stdin", "-q", "-x"]
    /// Stress and pauses do not tell one number from another.
    private static let ignoredMarks = " _',|!"

    static func isEspeak(_ word: some StringProtocol) -> Bool {
        ["espeak-ng", "espeak"].contains(word.split(separator: "/").last ?? "")
    }

    /// The program and its arguments; `nil` unless espeak-ng is a word of the speech command.
    package static func command(for words: [String]) -> [String]? {
        // It may follow another program, such as `env` or `nice`.
        words.contains(where: isEspeak) ? words + options : nil
    }

    /// An empty line ends a paragraph, so that no number joins the next.
    static func input(for texts: [String]) -> String { texts.map { "\($0)\n\n" }.joined() }

    /// By text; `nil` unless the output has one line for each.
    static func read(_ output: [UInt8], of texts: [String]) -> [String: String]? {
        let lines = output.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        guard lines.count == texts.count + 1, !output.starts(with: "RIFF".utf8) else { return nil }
        let phonemes = lines.map {
            String(bounded: $0).replacing("_:", with: "").filter { !ignoredMarks.contains($0) }
        }
        return Dictionary(zip(texts, phonemes)) { first, _ in first }
    }
}
