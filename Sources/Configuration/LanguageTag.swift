import HTTP

/// BCP 47 tags.
package enum LanguageTag {
    package static let form = "a language tag such as en-US"

    package static func isValid(_ text: String) -> Bool {
        text.utf8.count <= 35
            && text.utf8.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
                .allSatisfy {
                    (1...8).contains($0.count) && $0.allSatisfy { $0.isDigit || $0.isLetter }
                }
    }

    package static func primary(_ tag: String) -> String { tag.prefix { $0 != "-" }.lowercased() }
}
