internal import CCRC32C

extension ArraySlice<UInt8> {
    /// Whether all bytes are zero, as where nothing was ever written.
    package var isBlank: Bool {
        unsafe withUnsafeBytes { unsafe ccrc32c_is_blank($0.baseAddress, $0.count) != 0 }
    }
}

extension [UInt8] {
    private static let zeroes = [UInt8](repeating: 0, count: 4096)

    /// Appends so many zeroes, by the page: `repeatElement` goes byte by byte in a debug build, and slowly.
    package mutating func append(zeroes count: Int) {
        var left = count
        while left > Self.zeroes.count {
            self += Self.zeroes
            left -= Self.zeroes.count
        }
        self += Self.zeroes[..<left]
    }
}
