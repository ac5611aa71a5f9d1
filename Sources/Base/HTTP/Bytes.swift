extension UInt8 {
    static let tab: UInt8 = 0x09
    static let lineFeed: UInt8 = 0x0a
    static let carriageReturn: UInt8 = 0x0d
    static let space: UInt8 = 0x20

    /// The byte with an ASCII capital made small.
    @inline(__always) var lowercased: UInt8 { self &- 0x41 < 26 ? self | 0x20 : self }

    /// `tchar` of RFC 9110 §5.6.2.
    @inline(__always) var isTokenByte: Bool {
        // One bit a byte for 0x00–0x3f and 0x40–0x7f: `!#$%&'*+-.0-9` and `A-Z^_`a-z|~`.
        let low: UInt64 = 0x03ff_6cfa_0000_0000
        let high: UInt64 = 0x57ff_ffff_c7ff_fffe
        guard self < 0x80 else { return false }
        return (self < 0x40 ? low >> UInt64(self) : high >> UInt64(self &- 0x40)) & 1 == 1
    }

    /// A byte with something to see: no space, no control byte, ASCII.
    @inline(__always) var isVisible: Bool { self > 0x20 && self < 0x7f }

    @inline(__always) package var isDigit: Bool { self &- 0x30 < 10 }

    @inline(__always) package var isLetter: Bool { (self | 0x20) &- 0x61 < 26 }

    /// `unreserved` of RFC 3986 §2.3.
    @inline(__always) var isUnreserved: Bool {
        switch Unicode.Scalar(self) {
        case "-", ".", "_", "~": true
        default: isDigit || isLetter
        }
    }

    package var isHexDigit: Bool { hexValue != nil }

    @inline(__always) var isBlank: Bool { self == .space || self == .tab }

    /// The value of a hexadecimal digit in either case.
    @inline(__always) var hexValue: UInt8? {
        if isDigit { return self &- 0x30 }
        let letter = (self | 0x20) &- 0x61
        return letter < 6 ? letter &+ 10 : nil
    }
}

/// Whether the bytes spell a word given in lower case, without regard to case.
@inline(__always)
func spells(_ bytes: [UInt8], _ range: Range<Int>, _ word: [UInt8]) -> Bool {
    bytes.span.extracting(range).equals(word.span, ignoringCase: true)
}

extension Span<UInt8> {
    /// The first index in `range` of a byte below `limit` (at most 0x80) or equal to `a` or `b`; else the range's end.
    @inline(__always)
    func firstIndex(in range: Range<Int>, below limit: UInt8 = 0, or a: UInt8, _ b: UInt8) -> Int {
        var rest = extracting(range)
        // Eight bytes at a time take a quarter of the instructions.
        while rest.count >= 8 {
            let word = rest.firstWord
            let found = word.marks(below: limit) | word.marks(equalTo: a) | word.marks(equalTo: b)
            if found != 0 { return range.upperBound - rest.count + found.trailingZeroBitCount / 8 }
            rest = rest.extracting(droppingFirst: 8)
        }
        for offset in rest.indices
        where rest[offset] < limit || rest[offset] == a || rest[offset] == b {
            return range.upperBound - rest.count + offset
        }
        return range.upperBound
    }

    @inline(__always)
    func firstIndex(in range: Range<Int>, of byte: UInt8) -> Int {
        firstIndex(in: range, or: byte, byte)
    }

    /// With `ignoringCase`, `other` must be in lower case.
    @inline(__always)
    func equals(_ other: Span<UInt8>, ignoringCase: Bool = false) -> Bool {
        guard count == other.count else { return false }
        var own = self
        var other = other
        while own.count >= 8, other.count >= 8 {
            guard (ignoringCase ? own.firstWord.lowercased : own.firstWord) == other.firstWord
            else { return false }
            own = own.extracting(droppingFirst: 8)
            other = other.extracting(droppingFirst: 8)
        }
        for at in own.indices where (ignoringCase ? own[at].lowercased : own[at]) != other[at] {
            return false
        }
        return true
    }

    @inline(__always)
    private var firstWord: UInt64 {
        var word: UInt64 = 0
        for offset in 0..<8 { word |= UInt64(self[offset]) &<< (8 &* offset) }
        return word
    }

    /// `token` of RFC 9110 §5.6.2.
    var isToken: Bool {
        for index in indices where !(self[index].isLetter || self[index].isTokenByte) {
            return false
        }
        return !isEmpty
    }
}

extension UInt64 {
    private static var ones: UInt64 { 0x0101_0101_0101_0101 }

    /// Sets the top bit of each byte that is below `limit`; only the lowest mark is certain, since borrows spread upwards.
    @inline(__always)
    fileprivate func marks(below limit: UInt8) -> UInt64 {
        (self &- Self.ones &* UInt64(limit)) & ~self & (Self.ones &* 0x80)
    }

    /// Makes each ASCII capital among the eight bytes small.
    @inline(__always)
    fileprivate var lowercased: UInt64 {
        let low = self & (Self.ones &* 0x7f)
        let (fromA, afterZ) = (low &+ Self.ones &* 0x3f, low &+ Self.ones &* 0x25)
        return self | (fromA & ~afterZ & ~self & (Self.ones &* 0x80)) >> 2
    }

    @inline(__always)
    fileprivate func marks(equalTo byte: UInt8) -> UInt64 {
        (self ^ Self.ones &* UInt64(byte)).marks(below: 1)
    }
}

extension String {
    /// As `utf8.contains(where:)`, whose indices make it several times slower.
    @inlinable @inline(__always)
    package func hasByte(where isWanted: (UInt8) -> Bool) -> Bool {
        let bytes = utf8.span
        for index in bytes.indices where isWanted(bytes[index]) { return true }
        return false
    }
}

extension Unicode.Scalar {
    /// Whether it steers a terminal, breaks a line or reorders the text around it.
    package var isControl: Bool {
        switch value {
        case 0..<0x20, 0x7f...0x9f, 0x2028...0x202e, 0x2066...0x2069: true
        default: false
        }
    }
}
