/// A Bloom filter of record hashes; each sets four bits of one word, so that a test misses the cache once.
package struct HashFilter: Sendable {
    /// The number of words; with 0 the filter matches everything.
    package let size: Int
    /// Missing words are zero: hashes come in order, so a large filter grows without a pause.
    package private(set) var words: [UInt64]

    package init(size: Int, words: [UInt64]) {
        self.size = size
        self.words = words
    }

    package init(size: Int) {
        self.init(size: size, words: [])
        words.reserveCapacity(size)
    }

    package mutating func insert(_ hash: UInt64) {
        guard size > 0 else { return }
        let at = position(of: hash)
        while words.count <= at { words.append(0) }
        words[at] |= Self.bits(of: hash)
    }

    package func mayContain(_ hash: UInt64) -> Bool {
        guard size > 0 else { return true }
        let (at, bits) = (position(of: hash), Self.bits(of: hash))
        return at < words.count && words[at] & bits == bits
    }

    private func position(of hash: UInt64) -> Int {
        Int(hash.multipliedFullWidth(by: UInt64(size)).high)
    }

    /// A masking shift uses the lowest six bits of its amount.
    private static func bits(of hash: UInt64) -> UInt64 {
        1 &<< hash | 1 &<< (hash >> 6) | 1 &<< (hash >> 12) | 1 &<< (hash >> 18)
    }
}
