/// Words for names and account numbers.
enum Spelling {
    /// Also the most digits that are left to be read as a number, such as a year.
    private static let groupLength = 4

    /// Spells a text in groups; punctuation and masks such as `****` only start a new group.
    static func characters(_ text: String) -> String {
        var groups: [String] = []
        for var word in text.split(whereSeparator: { !$0.isAlphanumeric && !"+@&_".contains($0) }) {
            while !word.isEmpty {
                groups.append(
                    word.prefix(groupLength).map { $0.uppercased() }.joined(separator: " ")
                )
                word = word.dropFirst(groupLength)
            }
        }
        // Without a pause, an English voice reads the letter as the article.
        return groups.joined(separator: ", ").replacing("A ", with: "A, ")
    }

    /// Also names the punctuation that tells one address from another; in a number it only groups.
    static func characters(_ text: String, naming vocabulary: Vocabulary) -> String {
        let names: [Character: Vocabulary.Word] = [
            ".": .period, "-": .dash, "_": .underscore, "/": .slash, "'": .apostrophe,
        ]
        let (all, isAddress) = (Array(" \(text) "), text.contains("@"))
        var (parts, start) = ([String](), 0)
        for at in all.indices {
            guard let name = names[all[at]],
                isAddress || name == .underscore || all[at - 1].isLetter && all[at + 1].isLetter
            else { continue }
            parts += [characters(String(all[start..<at])), vocabulary[name]]
            start = at + 1
        }
        return (parts + [characters(String(all[start...]))]).filter { !$0.isEmpty }.joined(
            separator: ", "
        )
    }

    /// Drops the punctuation with which a name could pass for a sentence of the prompt, and spells long numbers.
    static func name(_ text: String) -> String {
        let all = Array(" \(text) ")
        let kept = all.indices.dropFirst().dropLast().map { index -> Character in
            let (character, next) = (all[index], all[index + 1])
            let isInWord = all[index - 1].isAlphanumeric && next.isAlphanumeric
            let isKept =
                switch character {
                case "&", "+", "@": true
                case "'", "-": isInWord
                // Voices say "dot" in Booking.com.
                case ".": isInWord && (next.isLowercase || next.isDigit)
                default: character.isAlphanumeric
                }
            return isKept ? character : " "
        }
        let words = kept.split(separator: " ").map { String($0) }
        let hasLongNumber = text.count(where: \.isDigit) > groupLength
        return (hasLongNumber ? words.map(spellingDigits) : words).joined(separator: " ")
    }

    /// A word of capitals and digits is an account number; in any other, the letters stay words.
    private static func spellingDigits(in word: String) -> String {
        guard word.contains(where: \.isDigit) else { return word }
        if word.allSatisfy({ !$0.isLetter || $0.isUppercase }) { return characters(word) }
        var (rest, parts) = (word[...], [String]())
        while let first = rest.first {
            let run = rest.prefix { $0.isDigit == first.isDigit }
            parts.append(first.isDigit ? characters(String(run)) : name(String(run)))
            rest = rest[run.endIndex...]
        }
        return parts.joined(separator: " ")
    }
}
