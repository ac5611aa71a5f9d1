import HTTP

/// Changes that libFuzzer's own mutations rarely make: a whole number to a boundary value, and a whole word.
struct Mutator {
    /// The limits of the integer types, where arithmetic and conversions trap.
    private static let extremes: [UInt128] = [0, 1 << 32 - 1, 1 << 63 - 1, 1 << 63, 1 << 64 - 1]
    private static let boundaryBits: [UInt128] = [0, 7, 8, 15, 16, 31, 32, 53, 56, 60, 62, 63, 64]
    /// Each of those powers of two with its neighbours, and the last numbers of 9, 18 and 19 digits.
    private static let boundaries: [UInt128] =
        boundaryBits.map { 1 << $0 }.flatMap { [$0 - 1, $0, $0 + 1] }
        + [999_999_999, 999_999_999_999_999_999, 9_999_999_999_999_999_999]
    private static let integerSizes = [2, 4, 4, 8, 8]
    private static let maxRepeatedBytes = 20
    private static let maxRepeats = 140

    /// A target's options take up to four bytes; an input with more control bytes counts as binary.
    private static let maxControlBytesOfText = 6

    private enum Change {
        case decimal, hexadecimal, word, integer, smallInteger, varint, optional, repetition

        static let ofText: [Change] = [
            decimal, decimal, hexadecimal, word, word, word, word, repetition,
        ]
        static let ofBinary: [Change] = [
            integer, smallInteger, smallInteger, varint, varint, optional, word, repetition,
        ]
    }

    let dictionary: WordList

    func mutate(_ bytes: inout [UInt8], using random: inout some RandomNumberGenerator) {
        let numbers = Bool.random(using: &random) ? Self.extremes : Self.boundaries
        let isText = bytes.count { $0 < UInt8(ascii: "\n") } <= Self.maxControlBytesOfText
        guard let change = (isText ? Change.ofText : Change.ofBinary).randomElement(using: &random),
            let number = numbers.randomElement(using: &random),
            let place = Self.places(for: change, in: bytes).randomElement(using: &random)
        else { return }
        switch change {
        case .decimal:
            let sign = Int.random(in: 0..<8, using: &random) == 0 ? "-" : ""
            bytes.replaceRun(at: place, of: \.isDigit, with: "\(sign)\(number)".bytes)
        case .hexadecimal:
            bytes.replaceRun(at: place, of: \.isHexDigit, with: String(number, radix: 16).bytes)
        case .integer, .smallInteger:
            let size = Self.integerSizes.randomElement(using: &random) ?? 0
            for offset in 0..<min(size, bytes.count - place) {
                bytes[place + offset] = UInt8(truncatingIfNeeded: number >> (8 * offset))
            }
        case .varint:
            let last = bytes[place...].firstIndex { $0 < 0x80 } ?? place
            bytes.replaceSubrange(place...last, with: Self.varint(number))
        case .optional:
            // An absent number or an empty list gets a value.
            bytes.replaceSubrange(place...place, with: [1] + Self.varint(number))
        case .word:
            let other = Self.places(for: .word, in: bytes).randomElement(using: &random) ?? place
            let start = Bool.random(using: &random) ? place : other
            let known = Array(bytes[start...].prefix(while: Self.isInWord))
            guard let word = dictionary.word(near: known, using: &random) else { return }
            bytes.replaceRun(at: place, of: Self.isInWord, with: word)
        case .repetition:
            // Reaches the limits on lengths, counts and nesting.
            let length = Int.random(in: 1...Self.maxRepeatedBytes, using: &random)
            let count = Int.random(in: 1...Self.maxRepeats, using: &random)
            let copies = repeatElement(Array(bytes[place...].prefix(length)), count: count)
            bytes.insert(contentsOf: copies.joined(), at: place)
        }
    }

    /// Where a field of the change's kind may begin.
    private static func places(for change: Change, in bytes: [UInt8]) -> [Int] {
        func starts(of matches: (UInt8) -> Bool) -> [Int] {
            bytes.indices.filter { matches(bytes[$0]) && ($0 == 0 || !matches(bytes[$0 - 1])) }
        }
        return switch change {
        case .decimal: starts(of: \.isDigit)
        case .hexadecimal: starts(of: \.isHexDigit)
        case .word: starts(of: isInWord)
        case .smallInteger: bytes.indices.dropLast(3).filter { isSmallInteger(bytes[$0..<$0 + 4]) }
        case .optional: bytes.indices.filter { bytes[$0] == 0 }
        case .integer, .varint, .repetition: Array(bytes.indices)
        }
    }

    /// Whether four bytes are a little-endian number from 1 to 65,535, as most counts and lengths are.
    private static func isSmallInteger(_ bytes: ArraySlice<UInt8>) -> Bool {
        let start = bytes.startIndex
        return bytes[start] | bytes[start + 1] != 0 && bytes[start + 2] | bytes[start + 3] == 0
    }

    private static func isInWord(_ byte: UInt8) -> Bool {
        byte.isLetter || byte.isDigit || byte == UInt8(ascii: "-") || byte == UInt8(ascii: "_")
    }

    /// The number in LEB128.
    private static func varint(_ number: UInt128) -> [UInt8] {
        number < 0x80 ? [UInt8(number)] : [UInt8(number & 0x7f) | 0x80] + varint(number >> 7)
    }
}

extension [UInt8] {
    fileprivate mutating func replaceRun(
        at start: Int,
        of matches: (UInt8) -> Bool,
        with replacement: [UInt8]
    ) {
        let end = self[start...].firstIndex { !matches($0) } ?? count
        replaceSubrange(start..<end, with: replacement)
    }
}
