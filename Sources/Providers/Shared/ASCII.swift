extension String {
    /// A request's bytes as text to compare, with `?` for each byte outside ASCII.
    ///
    /// Comparing or hashing other text normalizes it first, which takes quadratic time for combining marks.
    init(asciiOnly bytes: ArraySlice<UInt8>) {
        let isASCII = bytes.allSatisfy { $0 < 0x80 }
        let ascii = isASCII ? bytes : bytes.map { $0 < 0x80 ? $0 : UInt8(ascii: "?") }[...]
        self.init(decoding: ascii, as: UTF8.self)
    }
}
