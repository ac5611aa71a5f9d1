extension String {
    /// A request's bytes as text to compare, with `?` for each byte outside ASCII.
    ///
    /// Comparing or hashing other text normalizes it first, which takes quadratic time for combining marks.
    init(asciiOnly bytes: ArraySlice<UInt8>) {
        self = String(decoding: bytes, as: UTF8.self)
        guard !utf8Span.isKnownASCII else { return }
        self = String(decoding: bytes.map { $0 < 0x80 ? $0 : UInt8(ascii: "?") }, as: UTF8.self)
    }
}
