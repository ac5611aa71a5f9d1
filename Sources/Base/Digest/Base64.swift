import Text

/// Base64 with the standard alphabet and padding (RFC 4648 §4).
package enum Base64 {
    package static func encode(_ bytes: [UInt8]) -> [UInt8] {
        encode(bytes, alphabet: standardAlphabet)
    }

    private static func encode(_ bytes: [UInt8], alphabet: [UInt8]) -> [UInt8] {
        [UInt8](atMost: (bytes.count + 2) / 3 * 4) { text in
            for index in stride(from: 0, to: bytes.count, by: 3) {
                let left = bytes.count - index
                let a = Int(bytes[index])
                let b = left > 1 ? Int(bytes[index + 1]) : 0
                let c = left > 2 ? Int(bytes[index + 2]) : 0
                text.append(alphabet[a >> 2])
                text.append(alphabet[(a & 3) << 4 | b >> 4])
                text.append(left > 1 ? alphabet[(b & 15) << 2 | c >> 6] : padding)
                text.append(left > 2 ? alphabet[c & 63] : padding)
            }
        }
    }

    package static func string(_ bytes: [UInt8]) -> String {
        String(bounded: encode(bytes))
    }

    /// With the URL-safe alphabet and no padding (RFC 4648 §5), as JWTs have it.
    package static func urlString(_ bytes: [UInt8]) -> String {
        var text = encode(bytes, alphabet: urlAlphabet)
        while text.last == padding { text.removeLast() }
        return String(bounded: text)
    }

    /// Strict decoding of the URL-safe alphabet without padding.
    package static func decodeURL(_ text: ArraySlice<UInt8>) -> [UInt8]? {
        guard !text.contains(where: "+/=".utf8.contains) else { return nil }
        let standard = text.map {
            $0 == UInt8(ascii: "-")
                ? UInt8(ascii: "+") : $0 == UInt8(ascii: "_") ? UInt8(ascii: "/") : $0
        }
        return decode((standard + repeatElement(padding, count: (4 - text.count % 4) % 4))[...])
    }

    /// Strict decoding, so that one value has one spelling.
    ///
    /// - Returns: `nil` for a foreign byte (white space too), wrong padding, or unused bits that are
    ///   not zero.
    package static func decode(_ text: ArraySlice<UInt8>) -> [UInt8]? {
        guard text.count % 4 == 0 else { return nil }
        var isValid = false
        let bytes = [UInt8](atMost: text.count / 4 * 3) { isValid = decode(text.span, into: &$0) }
        return isValid ? bytes : nil
    }

    private static func decode(_ text: Span<UInt8>, into bytes: inout OutputSpan<UInt8>) -> Bool {
        let values = Self.values
        var group: UInt32 = 0
        var digits = 0
        var paddings = 0
        for index in text.indices {
            let character = text[index]
            if character == padding {
                paddings += 1
                guard paddings <= 2 else { return false }
                group <<= 6
            } else {
                let value = values[Int(character)]
                guard paddings == 0, value < 64 else { return false }
                group = group << 6 | UInt32(value)
            }
            digits += 1
            guard digits == 4 else { continue }
            bytes.append(UInt8(truncatingIfNeeded: group >> 16))
            if paddings < 2 {
                bytes.append(UInt8(truncatingIfNeeded: group >> 8))
            } else if group & 0xff00 != 0 {
                return false
            }
            if paddings < 1 {
                bytes.append(UInt8(truncatingIfNeeded: group))
            } else if group & 0xff != 0 {
                return false
            }
            group = 0
            digits = 0
        }
        return true
    }

    package static func decode(_ text: some StringProtocol) -> [UInt8]? {
        decode(Array(text.utf8)[...])
    }

    private static let padding = UInt8(ascii: "=")
    private static let sharedDigits =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
    private static let standardAlphabet = Array("\(sharedDigits)+/".utf8)
    private static let urlAlphabet = Array("\(sharedDigits)-_".utf8)

    /// By digit; 64 for a byte that is none.
    private static let values = (0...UInt8.max).map { byte in
        UInt8(standardAlphabet.firstIndex(of: byte) ?? 64)
    }
}
