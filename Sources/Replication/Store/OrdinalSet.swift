/// Ordinals seen: a bit each, in chunks made as they are needed.
package struct OrdinalSet: Sendable {
    private static let chunkBits: UInt64 = 16
    static let chunkWords = 1 << (Int(chunkBits) - 6)
    package private(set) var chunks: [[UInt64]] = []

    package init() {}

    /// - Returns: false if it was in already.
    package mutating func insert(_ ordinal: UInt64) -> Bool {
        let (chunk, word, bit) = Self.position(of: ordinal)
        while chunks.count <= chunk { chunks.append([]) }
        if chunks[chunk].isEmpty {
            chunks[chunk] = [UInt64](repeating: 0, count: Self.chunkWords)
        }
        guard chunks[chunk][word] & bit == 0 else { return false }
        chunks[chunk][word] |= bit
        return true
    }

    package func contains(_ ordinal: UInt64) -> Bool {
        let (chunk, word, bit) = Self.position(of: ordinal)
        return chunk < chunks.count && !chunks[chunk].isEmpty && chunks[chunk][word] & bit != 0
    }

    static func position(of ordinal: UInt64) -> (chunk: Int, word: Int, bit: UInt64) {
        // The top bit marks index records; rotating it down keeps the numbers dense.
        let ordinal = ordinal << 1 | ordinal >> 63
        return (
            Int(ordinal >> chunkBits), Int(ordinal & ((1 << chunkBits) - 1)) >> 6,
            1 << (ordinal & 63)
        )
    }
}
