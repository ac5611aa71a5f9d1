package import Digest

/// Computes the hashes of subtrees of the feed, and keeps its place while pages are loaded.
package struct SubtreeScan: Sendable {
    package enum Step: Sendable {
        case done([Merkle.Hash])
        case needs(RecordKey)
        /// A page has been deleted after its retention time.
        case forgotten
    }

    private let subtrees: [Range<UInt64>]
    private let leaf: UInt64
    private var hashes: [Merkle.Hash] = []

    /// Scans the subtrees of a proof about `leaf`; no page before that leaf's is read.
    package init(_ subtrees: [Range<UInt64>], around leaf: UInt64) {
        (self.subtrees, self.leaf) = (subtrees, leaf)
    }

    /// Scans the root of the first `size` leaves.
    package init(rootOf size: UInt64) { self.init([0..<size], around: max(size, 1) - 1) }

    /// The feed must have all leaves of the subtrees.
    package mutating func run(_ machine: borrowing StateMachine) -> Step {
        for subtree in subtrees.dropFirst(hashes.count) {
            // The full pages' root is known even when they are forgotten.
            if subtree == 0..<machine.feed.tree.size || subtree.isEmpty {
                hashes.append((subtree.isEmpty ? MerkleFrontier() : machine.feed.tree).root)
                continue
            }
            let page = machine.feed.page(of: max(subtree.upperBound - 1, leaf))
            if let key = machine.unloadedFeedPage(page) { return .needs(key) }
            guard let hash = machine.hash(of: subtree, from: page) else { return .forgotten }
            hashes.append(hash)
        }
        return .done(hashes)
    }
}

extension StateMachine {
    /// A subtree either ends in the page, or is part of the frontier before it.
    fileprivate func hash(of subtree: Range<UInt64>, from page: UInt64) -> Merkle.Hash? {
        let own = feed.sequences(ofPage: page)
        return readFeedPage(page) { head, reader throws(CommandDecodeError) in
            let height = subtree.count.trailingZeroBitCount
            if subtree.upperBound == own.upperBound, subtree.count == 1 << height,
                height < head.completed.count
            {
                return head.completed[height]
            }
            guard let before = MerkleFrontier(size: own.lowerBound, hashes: head.frontier) else {
                throw .invalid(field: "feed")
            }
            var tree = before.suffix(from: subtree.lowerBound)
            guard subtree.upperBound > own.lowerBound else { return tree.hashes[0] }
            let leaves = try leafHashes(
                subtree.clamped(to: own),
                inPageFrom: own.lowerBound,
                from: &reader
            )
            for leaf in leaves { tree.append(leaf) }
            return tree.root
        }
    }
}
