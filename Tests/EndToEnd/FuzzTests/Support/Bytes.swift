extension String {
    var bytes: [UInt8] { Array(utf8) }

}

extension ArraySlice<UInt8> {
    /// Takes a byte that selects an option; an input that has ended selects the first.
    mutating func takeByte() -> UInt8 { popFirst() ?? 0 }

    mutating func take<Option>(oneOf options: [Option]) -> Option {
        options[Int(takeByte()) % options.count]
    }

    mutating func takeLine() -> ArraySlice<UInt8> {
        let line = prefix { $0 != UInt8(ascii: "\n") }
        self = dropFirst(line.count + 1)
        return line
    }

    /// The bytes as a slow connection would deliver them.
    func pieces(of size: Int) -> [ArraySlice<UInt8>] {
        stride(from: startIndex, to: endIndex, by: size).map { self[$0...].prefix(size) }
    }
}

extension [UInt8] {
    var withoutTrailingZeroes: [UInt8] { Array(prefix((lastIndex { $0 != 0 } ?? -1) + 1)) }

    /// Cuts the bytes off, or fills them up with zeroes.
    func resized(to size: Int) -> [UInt8] {
        prefix(size) + [UInt8](repeating: 0, count: Swift.max(0, size - count))
    }
}
