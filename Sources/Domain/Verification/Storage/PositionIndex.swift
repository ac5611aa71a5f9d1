/// Finds the positions of values that are stored elsewhere, by a hash of their keys.
///
/// Unlike a dictionary, it stores no keys and never rehashes all entries at once. The caller compares the keys.
package struct PositionIndex: Sendable {
    private var slots = SettledIndex()

    package init() {}

    /// Calls `body` with each position that was inserted under this hash.
    package func forEach(_ hash: UInt64, _ body: (Int) -> Void) {
        slots.forEachResident(hash, body)
    }

    package mutating func insert(_ hash: UInt64, at position: Int) {
        slots.insertResident(hash, at: position)
    }

    package mutating func remove(_ hash: UInt64, at position: Int) {
        _ = slots.removeResident(hash, at: position)
    }
}
