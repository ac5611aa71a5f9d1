/// The hashes of the last calls that an erasure has taken an attempt from, which may still be going on.
///
/// They are only in this node's memory, and no part of the replicated state.
struct ErasedCalls: Sendable {
    private static let capacity = 4096

    private var hashes: ArraySlice<UInt64> = []

    mutating func insert(_ hash: UInt64) {
        if hashes.count == Self.capacity { hashes.removeFirst() }
        hashes.append(hash)
    }

    func contains(_ hash: UInt64) -> Bool { hashes.contains(hash) }
}
