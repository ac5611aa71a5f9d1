import Foundation

/// The links and anchors of a Markdown page, as GitHub renders it.
struct Markdown {
    /// The targets of `[text](target)` that are not URLs, with their line numbers.
    private(set) var links: [(line: Int, target: String)] = []
    private(set) var anchors: Set<String> = []

    init(_ lines: [Substring]) {
        var isCode = false
        for (offset, line) in lines.enumerated() {
            if line.drop(while: \.isWhitespace).hasPrefix("```") { isCode.toggle() }
            if isCode { continue }
            if line.hasPrefix("#"), let heading = line.wholeMatch(of: /#{1,6} +(.*?)(?: +#+)? */) {
                addAnchor(Markdown.slug(heading.1))
            }
            for target in line.matches(of: /\]\(([^()\s]+)\)/).map(\.1)
            where !target.contains("://") && !target.hasPrefix("mailto:") {
                links.append((offset + 1, String(target)))
            }
        }
    }

    /// A repeated heading gets the first free suffix of `-1`, `-2` and so on.
    private mutating func addAnchor(_ slug: String) {
        var anchor = slug
        var repeats = 0
        while !anchors.insert(anchor).inserted {
            repeats += 1
            anchor = "\(slug)-\(repeats)"
        }
    }

    /// A heading's visible text in lower case, without punctuation and with a hyphen for each space.
    static func slug(_ heading: Substring) -> String {
        heading.replacing(/\]\([^()]*\)/, with: "").lowercased()
            .filter { $0.isLetter || $0.isNumber || " -_".contains($0) }
            .replacing(" ", with: "-")
    }
}
