import HTTP

/// BCP 47 tags.
package enum LanguageTag {
    package static let form = "a language tag such as en-US"
    private static let maxBytes = 35

    package static func isValid(_ text: String) -> Bool {
        text.utf8.count <= maxBytes
            && text.utf8.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
                .allSatisfy {
                    (1...8).contains($0.count) && $0.allSatisfy { $0.isDigit || $0.isLetter }
                }
    }

    /// Phones write a locale as en_US, as zh_CN_#Hans, or without a region as es__#u-ms-metric.
    package static func tag(ofLocale locale: String) -> String? {
        // A regular expression is slow on long text.
        guard locale.utf8.count <= 2 * maxBytes else { return nil }
        let tag = locale.replacing(/__?#|_/, with: "-")
        return isValid(tag) ? tag : nil
    }

    package static func primary(_ tag: String) -> String { tag.prefix { $0 != "-" }.lowercased() }
}
