/// Finds the encoding of a JSON text; Windows tools write UTF-16 and byte order marks.
enum TextEncoding {
    private static let mark: [UInt8] = [0xef, 0xbb, 0xbf]

    /// The text as UTF-8 without a byte order mark; bytes that were UTF-8 already are not validated.
    ///
    /// - Returns: `nil` for broken UTF-16 or UTF-32.
    static func utf8(_ bytes: [UInt8]) -> [UInt8]? {
        guard bytes.prefix(4).contains(0) else {
            return bytes.starts(with: mark) ? Array(bytes.dropFirst(3)) : bytes
        }
        // The first character is ASCII or the mark, so the zeroes tell width and order.
        let isBigEndian = bytes[0] == 0 || bytes[0] == 0xfe
        let head = bytes.prefix(4)
        let width = (isBigEndian ? head.prefix(2) : head.dropFirst(2)) == [0, 0] ? 4 : 2
        guard bytes.count % width == 0 else { return nil }
        let units = stride(from: 0, to: bytes.count, by: width).map { start in
            (0..<width).reduce(UInt32(0)) { unit, index in
                unit << 8 | UInt32(bytes[start + (isBigEndian ? index : width - 1 - index)])
            }
        }.drop { $0 == 0xfeff }
        let text =
            width == 4
            ? String(validating: units, as: UTF32.self)
            : String(validating: units.map { UInt16($0) }, as: UTF16.self)
        return text.map { Array($0.utf8) }
    }
}
