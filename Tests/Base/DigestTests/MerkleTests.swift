import Digest
import Testing

@Suite("Merkle trees")
struct MerkleTests {
    private static let leaves = (0..<40).map { Merkle.leafHash([UInt8($0)]) }

    /// The recursive definition of RFC 6962 §2.1.
    private func hash(_ range: Range<UInt64>) -> Merkle.Hash {
        if range.count == 1 { return Self.leaves[Int(range.lowerBound)] }
        var left: UInt64 = 1
        while left * 2 < range.count { left *= 2 }
        let middle = range.lowerBound + left
        return SHA256.hash(
            of: [1] + hash(range.lowerBound..<middle) + hash(middle..<range.upperBound)
        )
    }

    @Test("the paths are those of the RFC's example with seven leaves")
    func example() {
        #expect(Merkle.inclusionPath(of: 3, in: 7) == [2..<3, 0..<2, 4..<7])
        #expect(Merkle.inclusionPath(of: 6, in: 7) == [4..<6, 0..<4])
        #expect(Merkle.consistencyPath(from: 3, to: 7) == [2..<3, 3..<4, 0..<2, 4..<7])
        #expect(Merkle.consistencyPath(from: 4, to: 7) == [4..<7])
        #expect(Merkle.consistencyPath(from: 6, to: 7) == [4..<6, 6..<7, 0..<4])
    }

    @Test("every proof holds, and none holds with a changed hash")
    func proofs() {
        var frontiers = [MerkleFrontier()]
        #expect(frontiers[0].root == SHA256.hash(of: [UInt8]()))
        for size in 1...UInt64(Self.leaves.count) {
            var tree = frontiers[Int(size) - 1]
            tree.append(Self.leaves[Int(size) - 1])
            frontiers.append(tree)
            #expect(tree.root == hash(0..<size))
            for leaf in 0..<size {
                let own = Self.leaves[Int(leaf)]
                let path = Merkle.inclusionPath(of: leaf, in: size).map(hash)
                #expect(Merkle.root(of: own, at: leaf, in: size, proof: path) == tree.root)
                #expect(Merkle.root(of: own, at: leaf, in: size, proof: path + [own]) == nil)

                let old = frontiers[Int(leaf) + 1]
                let (before, after) = ((old.size, old.root), (size, tree.root))
                let proof = Merkle.consistencyPath(from: old.size, to: size).map(hash)
                #expect(Merkle.isConsistent(before, with: after, proof: proof))
                #expect(!Merkle.isConsistent((old.size, own.reversed()), with: after, proof: proof))
                for at in proof.indices {
                    var changed = proof
                    changed[at][0] ^= 1
                    #expect(!Merkle.isConsistent(before, with: after, proof: changed))
                }
                guard old.size < size, old.size.nonzeroBitCount > 1 else { continue }
                #expect(
                    MerkleFrontier(size: old.size, provedConsistentWith: size, by: proof) == old
                )
            }
        }
    }

    @Test("sizes from a file cannot overflow")
    func huge() {
        #expect(Merkle.inclusionPath(of: .max - 1, in: .max).count == 63)
        #expect(Merkle.root(of: Self.leaves[0], at: .max, in: .max, proof: []) == nil)
    }
}
