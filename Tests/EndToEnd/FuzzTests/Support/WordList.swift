/// A target's dictionary: the fuzzer cannot see into comparisons of strings, so it needs their words.
struct WordList {
    typealias Word = [UInt8]

    private static let lengths = 2...32
    /// How many literals on each side of a word count as next to it.
    private static let reach = 4

    private let words: [Word]
    /// For each word, the words of each source file that has it, and those next to it there.
    private var groupsByWord: [Word: [ArraySlice<Word>]] = [:]

    /// Collects the string literals that have no space and no escape.
    init(for target: any FuzzTarget.Type) throws {
        for path in try target.dictionaryFolders.flatMap(PackageFiles.sources).sorted() {
            let lines = try PackageFiles.read(path).split(separator: UInt8(ascii: "\n"))
            let found = lines.flatMap(Self.literals).filter(Self.isWord)
            for (position, word) in found.enumerated() {
                let nearby = found.prefix(position + Self.reach + 1).suffix(2 * Self.reach + 1)
                groupsByWord[word, default: []] += [found[...], nearby]
            }
        }
        words = groupsByWord.keys.sorted { $0.lexicographicallyPrecedes($1) }
    }

    /// In the format of libFuzzer's option `-dict`.
    var file: [UInt8] { words.flatMap { "\"".bytes + $0 + "\"\n".bytes } }

    /// Code that names `known` probably compares the same input with its other words.
    func word(near known: Word, using random: inout some RandomNumberGenerator) -> Word? {
        let group = groupsByWord[known]?.randomElement(using: &random) ?? words[...]
        return group.randomElement(using: &random)
    }

    private static func literals(in line: ArraySlice<UInt8>) -> [Word] {
        let parts = line.split(separator: UInt8(ascii: "\""), omittingEmptySubsequences: false)
        return stride(from: 1, to: parts.count - 1, by: 2).map { Array(parts[$0]) }
    }

    private static func isWord(_ text: Word) -> Bool {
        lengths.contains(text.count)
            && text.allSatisfy { (0x21...0x7e).contains($0) && $0 != UInt8(ascii: "\\") }
    }
}
