/// A blocked Bloom filter of record hashes: a hash's bits lie in adjacent words, so that a test misses the cache once.
package struct HashFilter: Sendable {
    /// The number of words; with 0 the filter matches everything.
    package let size: Int
    /// Missing words are zero: hashes come in order, so a large filter grows without a pause.
    package private(set) var words: [UInt64]
    private let bitsPerHash: Int
    private let blockMask: Int

    /// `isNarrow` is the layout in the first version of the index file: four bits in one word.
    package init(size: Int, words: [UInt64], isNarrow: Bool = false) {
        self.size = size
        self.words = words
        (bitsPerHash, blockMask) = isNarrow ? (4, 0) : (8, 3)
    }

    package init(size: Int) {
        self.init(size: size, words: [])
        words.reserveCapacity(size + blockMask)
    }

    package mutating func insert(_ hash: UInt64) {
        guard size > 0 else { return }
        let at = position(of: hash)
        while words.count <= at | blockMask { words.append(0) }
        for i in 0..<bitsPerHash { words[at ^ (i & blockMask)] |= Self.bit(i, of: hash) }
    }

    package func mayContain(_ hash: UInt64) -> Bool {
        guard size > 0 else { return true }
        let at = position(of: hash)
        guard at | blockMask < words.count else { return false }
        for i in 0..<bitsPerHash where words[at ^ (i & blockMask)] & Self.bit(i, of: hash) == 0 {
            return false
        }
        return true
    }

    private func position(of hash: UInt64) -> Int {
        Int(hash.multipliedFullWidth(by: UInt64(size)).high)
    }

    /// The hash's top bits choose the block, so the last four bits come from a product that mixes in the others.
    private static func bit(_ i: Int, of hash: UInt64) -> UInt64 {
        let source = i < 4 ? hash : (hash &* 0x9e37_79b9_7f4a_7c15) >> 40
        // A masking shift uses the lowest six bits of its amount.
        return 1 &<< (source &>> UInt64(truncatingIfNeeded: 6 &* (i & 3)))
    }
}
