/// An `OrdinalSet` that no longer changes, in at most two bytes per member.
///
/// Returning subjects scatter a few members over every chunk, so plain bitmaps would grow with the whole history. A
/// sparse chunk is therefore a sorted list of 16-bit numbers, four to a word.
package struct PackedOrdinals: Sendable {
    /// Where each chunk ends in `words`.
    private(set) var ends: [UInt64]
    private(set) var words: [UInt64]

    package init(ends: [UInt64] = [], words: [UInt64] = []) {
        (self.ends, self.words) = (ends, words)
    }

    /// Adds the next chunk of an `OrdinalSet`.
    package mutating func append(_ chunk: [UInt64]) {
        defer { ends.append(UInt64(words.count)) }
        let count = chunk.reduce(0) { $0 + $1.nonzeroBitCount }
        guard (count + 3) / 4 < OrdinalSet.chunkWords else { return words += chunk }
        var members: [UInt64] = []
        for (at, var word) in chunk.enumerated() {
            while word != 0 {
                members.append(UInt64(at * 64 + word.trailingZeroBitCount))
                word &= word - 1
            }
        }
        for first in stride(from: 0, to: count, by: 4) {
            words.append(
                (0..<4).reduce(0) { $0 | members[min(first + $1, count - 1)] << (16 * $1) }
            )
        }
    }

    package func contains(_ ordinal: UInt64) -> Bool {
        let (chunk, word, bit) = OrdinalSet.position(of: ordinal)
        guard chunk < ends.count else { return false }
        let (start, end) = (chunk == 0 ? 0 : Int(ends[chunk - 1]), Int(ends[chunk]))
        guard end - start < OrdinalSet.chunkWords else { return words[start + word] & bit != 0 }
        let wanted = UInt64(word * 64 + bit.trailingZeroBitCount)
        var (low, high) = (4 * start, 4 * end)
        while low < high {
            let middle = (low + high) / 2
            let member = words[middle / 4] >> (16 * (middle % 4)) & 0xffff
            if member == wanted { return true }
            if member < wanted { low = middle + 1 } else { high = middle }
        }
        return false
    }
}
