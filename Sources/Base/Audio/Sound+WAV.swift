extension Sound {
    package static let wavForm = "a mono WAV file with 16-bit PCM at 8 to 48 kHz"

    /// Reads a file of the form `wavForm`; fails for any other.
    package init?(wav bytes: [UInt8]) {
        func number(at offset: Int, size: Int) -> Int {
            bytes[offset..<offset + size].reversed().reduce(0) { $0 << 8 | Int($1) }
        }
        func has(_ tag: String, at offset: Int) -> Bool {
            bytes.dropFirst(offset).starts(with: tag.utf8)
        }
        guard has("RIFF", at: 0), has("WAVE", at: 8) else { return nil }
        var (chunk, rate) = (12, 0)
        while chunk + 8 <= bytes.count {
            let (start, size) = (chunk + 8, number(at: chunk + 4, size: 4))
            if has("fmt ", at: chunk), start + 16 <= bytes.count {
                let (encoding, channels) = (
                    number(at: start, size: 2), number(at: start + 2, size: 2)
                )
                guard encoding == 1, channels == 1, number(at: start + 14, size: 2) == 16 else {
                    return nil
                }
                rate = number(at: start + 4, size: 4)
            } else if has("data", at: chunk) {
                // A program that writes to a pipe cannot go back to fill in the size.
                let isSizeUnknown = size == 0 || size >= 0x7fff_0000
                let end = isSizeUnknown ? bytes.count : start + size
                guard (Self.telephoneRate...48_000).contains(rate), end <= bytes.count else {
                    return nil
                }
                let samples = stride(from: start, to: end - 1, by: 2).map {
                    Int16(truncatingIfNeeded: Int(bytes[$0]) | Int(bytes[$0 + 1]) << 8)
                }
                self.init(rate: rate, samples: samples)
                return
            }
            chunk = start + size + size % 2
        }
        return nil
    }
}
