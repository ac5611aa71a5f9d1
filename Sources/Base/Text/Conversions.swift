/// The only ways in which bytes become a `String`; a repository test refuses all others.
///
/// Comparing or hashing a `String` normalizes it, which takes quadratic time for a run of combining
/// marks. These conversions leave no long run, so the code behind them may use `==` on any text.
extension String {
    /// Decodes UTF-8, with U+FFFD for what is invalid.
    @inlinable
    package init(bounded bytes: some Collection<UInt8>) {
        self = CombiningMarks.bounded(String(decoding: bytes, as: UTF8.self))
    }

    /// Decodes UTF-8, or fails if it is invalid.
    @inlinable
    package init?(boundedIfUTF8 bytes: some Collection<UInt8>) {
        guard let text = String(validating: bytes, as: UTF8.self) else { return nil }
        self = CombiningMarks.bounded(text)
    }

    @inlinable
    package init?(boundedIfUTF8 bytes: Span<UInt8>) {
        guard let text = try? UTF8Span(validating: bytes) else { return nil }
        self = CombiningMarks.bounded(String(copying: text))
    }

    /// For a protocol's own words, such as a header's: `?` stands for each byte outside ASCII.
    package init(asciiOnly bytes: ArraySlice<UInt8>) {
        self = String(decoding: bytes, as: UTF8.self)
        guard !utf8Span.isKnownASCII else { return }
        self = String(decoding: bytes.map { $0 < 0x80 ? $0 : UInt8(ascii: "?") }, as: UTF8.self)
    }
}
