extension String {
    /// A request's bytes as text to compare, with `?` for each byte outside ASCII.
    ///
    /// Comparing or hashing other text normalizes it first, which takes quadratic time for combining marks.
    init(asciiOnly bytes: ArraySlice<UInt8>) {
        self.init(decoding: bytes.lazy.map { $0 < 0x80 ? $0 : UInt8(ascii: "?") }, as: UTF8.self)
    }
}
