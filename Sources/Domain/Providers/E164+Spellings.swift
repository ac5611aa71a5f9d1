/// Phones that have more than one international number.
extension E164 {
    /// Prefixes that reach the same phone when so many digits follow.
    private static let aliases: [(prefixes: [String], digits: Int)] = [
        (["+52", "+521"], 10),  // Mexico
        (["+54", "+549"], 10),  // Argentina
        (["+241", "+2410"], 7), (["+241", "+2410"], 8),  // Gabon
        (["+37805498", "+3788", "+3905498"], 5),  // San Marino, also through Italy
        (["+37805499", "+3789", "+3905499"], 5),
    ]

    /// The spelling that limits go by; the log has its digest, so a change needs a feature level.
    package static func canonical(_ number: String) -> String { spellings(of: number)[0] }

    /// All spellings of a number, the canonical one first.
    package static func spellings(of number: String) -> [String] {
        for (prefixes, digits) in aliases {
            let length = number.utf8.count - digits
            if prefixes.contains(where: { $0.utf8.count == length && number.hasPrefix($0) }) {
                return prefixes.map { $0 + number.suffix(digits) }
            }
        }
        // Brazil has put a 9 before its mobile numbers, which began with 6 to 9.
        if number.hasPrefix("+55"), case let line = number.suffix(8), line >= "6" {
            let both = ["\(number.prefix(5))9\(line)", "\(number.prefix(5))\(line)"]
            if both.contains(number) { return both }
        }
        return [number]
    }

    /// Whether a prefix is only the mark of a second spelling, which every number of its country has.
    package static func isMark(_ prefix: String) -> Bool {
        ["+521", "+549", "+2410"].contains(prefix)
    }
}
