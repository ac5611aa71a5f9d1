/// Breaks long runs of combining marks, as Unicode's Stream-Safe Text Process does (UAX #15).
///
/// Nothing is refused, because such text may stand in a field that Verdict never reads.
@usableFromInline
package enum CombiningMarks {
    /// As many as fit into a subject or a variable, so that no accepted value is ever changed.
    @inlinable package static var maxRun: Int { 128 }

    /// It is invisible, and normalization moves no mark across it.
    private static let graphemeJoiner: Unicode.Scalar = "\u{34f}"

    /// The text with a combining grapheme joiner after each `maxRun` marks of a longer run.
    @inlinable @inline(__always)
    package static func bounded(_ text: String) -> String {
        // A mark has at least two bytes.
        text.utf8.count <= 2 * maxRun ? text : breakingRuns(in: text)
    }

    @usableFromInline
    static func breakingRuns(in text: String) -> String {
        guard !text.utf8Span.isKnownASCII else { return text }
        let scalars = text.unicodeScalars
        var result = ""
        var copied = scalars.startIndex
        var run = 0
        for index in scalars.indices {
            let scalar = scalars[index]
            run = scalar != graphemeJoiner && scalar.isCombiningMark ? run + 1 : 0
            guard run > maxRun else { continue }
            result += Substring(scalars[copied..<index])
            result.unicodeScalars.append(graphemeJoiner)
            copied = index
            run = 1
        }
        return result.isEmpty ? text : result + Substring(scalars[copied...])
    }
}

extension Unicode.Scalar {
    /// True for every scalar that normalization may reorder.
    package var isCombiningMark: Bool {
        guard !isASCII else { return false }
        let category = properties.generalCategory
        return category == .nonspacingMark || category == .spacingMark
    }
}
