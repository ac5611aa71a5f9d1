/// Merkle trees as RFC 6962 §2.1 defines them.
///
/// A proof is the hashes of a list of subtrees. Each subtree is named by the range of its leaves, so that the same lists
/// serve to make a proof and to check it.
package enum Merkle {
    package typealias Hash = [UInt8]

    package static func leafHash(_ leaf: [UInt8]) -> Hash { SHA256.hash(of: [0] + leaf) }

    static func parent(_ left: Hash, _ right: Hash) -> Hash {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(1 + 2 * SHA256.byteCount)
        bytes.append(1)
        bytes.append(span: left.span)
        bytes.append(span: right.span)
        return SHA256.hash(of: bytes)
    }

    /// The subtrees that prove a leaf to be in a tree, from the leaf's sibling upwards; `leaf` must be below `size`.
    package static func inclusionPath(of leaf: UInt64, in size: UInt64) -> [Range<UInt64>] {
        descend(0..<size, to: leaf) { $0.count64 == 1 }.siblings
    }

    /// The subtrees that prove a tree to extend an older one, which must not be larger.
    package static func consistencyPath(from old: UInt64, to size: UInt64) -> [Range<UInt64>] {
        guard old > 0 else { return [] }
        let (last, siblings) = descend(0..<size, to: old - 1) { $0.upperBound == old }
        // The verifier has the old root.
        return last.lowerBound == 0 ? siblings : [last] + siblings
    }

    private static func descend(
        _ tree: Range<UInt64>,
        to leaf: UInt64,
        until isReached: (Range<UInt64>) -> Bool
    ) -> (subtree: Range<UInt64>, siblings: [Range<UInt64>]) {
        var (tree, siblings) = (tree, [Range<UInt64>]())
        while !isReached(tree) {
            let middle = tree.lowerBound + 1 << UInt64(63 - (tree.count64 - 1).leadingZeroBitCount)
            let (left, right) = (tree.lowerBound..<middle, middle..<tree.upperBound)
            siblings.append(leaf < middle ? right : left)
            tree = leaf < middle ? left : right
        }
        return (tree, siblings.reversed())
    }

    /// The root that an inclusion proof leads to; `nil` if it cannot be a proof for this position.
    package static func root(of leafHash: Hash, at leaf: UInt64, in size: UInt64, proof: [Hash])
        -> Hash?
    {
        guard leaf < size else { return nil }
        let path = inclusionPath(of: leaf, in: size)
        guard path.count == proof.count else { return nil }
        return zip(path, proof).reduce(leafHash) { hash, sibling in
            sibling.0.lowerBound > leaf ? parent(hash, sibling.1) : parent(sibling.1, hash)
        }
    }

    /// Whether a proof shows that the old tree's leaves are the first ones of the new tree.
    package static func isConsistent(
        _ old: (size: UInt64, root: Hash),
        with new: (size: UInt64, root: Hash),
        proof: [Hash]
    ) -> Bool {
        guard old.size <= new.size else { return false }
        var steps = Array(zip(consistencyPath(from: old.size, to: new.size), proof))[...]
        guard consistencyPath(from: old.size, to: new.size).count == proof.count else {
            return false
        }
        guard old.size > 0 else { return true }
        let start = steps.first?.0.upperBound == old.size ? steps.removeFirst().1 : old.root
        var (oldRoot, newRoot) = (start, start)
        for (range, hash) in steps {
            let isLeft = range.lowerBound < old.size
            if isLeft { oldRoot = parent(hash, oldRoot) }
            newRoot = isLeft ? parent(hash, newRoot) : parent(newRoot, hash)
        }
        return oldRoot == old.root && newRoot == new.root
    }
}

/// The roots of a tree's complete subtrees, largest first: all that it takes to append leaves and compute the root.
package struct MerkleFrontier: Hashable, Sendable {
    package private(set) var size: UInt64 = 0
    package private(set) var hashes: [Merkle.Hash] = []

    package init() {}

    /// - Returns: `nil` unless there is one hash for each bit that is set in `size`.
    package init?(size: UInt64, hashes: [Merkle.Hash]) {
        guard hashes.count == size.nonzeroBitCount,
            hashes.allSatisfy({ $0.count == SHA256.byteCount })
        else { return nil }
        (self.size, self.hashes) = (size, hashes)
    }

    /// The frontier that a consistency proof reveals; `nil` if `size` is a power of two, or the proof does not fit.
    package init?(size: UInt64, provedConsistentWith newSize: UInt64, by proof: [Merkle.Hash]) {
        guard size <= newSize else { return nil }
        let steps = zip(Merkle.consistencyPath(from: size, to: newSize), proof)
        self.init(size: size, hashes: steps.filter { $0.0.upperBound <= size }.map(\.1).reversed())
    }

    /// Adds a leaf; `completed` gets the roots of the subtrees that end with it, smallest first.
    package mutating func append(
        _ leafHash: Merkle.Hash,
        completed: (Merkle.Hash) -> Void = { _ in }
    ) {
        size += 1
        var hash = leafHash
        completed(hash)
        for _ in 0..<size.trailingZeroBitCount {
            hash = Merkle.parent(hashes.removeLast(), hash)
            completed(hash)
        }
        hashes.append(hash)
    }

    package var root: Merkle.Hash {
        guard let last = hashes.last else { return SHA256.hash(of: [UInt8]()) }
        return hashes.dropLast().reversed().reduce(last) { Merkle.parent($1, $0) }
    }

    /// The frontier of the leaves from `start` on, where one of the complete subtrees must begin.
    package func suffix(from start: UInt64) -> MerkleFrontier {
        var rest = MerkleFrontier()
        guard start < size else { return rest }
        rest.size = size - start
        rest.hashes = hashes.suffix(rest.size.nonzeroBitCount)
        return rest
    }
}

extension Range<UInt64> {
    /// `count` traps above `Int.max`, and sizes come from files.
    fileprivate var count64: UInt64 { upperBound - lowerBound }
}
