import HTTP

/// BCP 47 tags.
enum LanguageTag {
    static let form = "a language tag such as en-US"

    static func isValid(_ text: String) -> Bool {
        text.utf8.count <= 35
            && text.utf8.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
                .allSatisfy {
                    (1...8).contains($0.count) && $0.allSatisfy { $0.isDigit || $0.isLetter }
                }
    }

    static func primary(_ tag: String) -> String { tag.prefix { $0 != "-" }.lowercased() }
}
