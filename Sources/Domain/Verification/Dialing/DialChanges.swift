/// The attempts whose pending dial changed most recently; no part of the replicated state.
package struct DialChanges {
    private static let kept = 4096

    /// Changes so far.
    package private(set) var count: UInt64 = 0
    private var recent: [AttemptID] = []

    mutating func note(_ attempt: AttemptID) {
        if recent.count == 2 * Self.kept { recent.removeFirst(Self.kept) }
        recent.append(attempt)
        count += 1
    }

    /// Returns the changes after the first `seen`, or nil if they are no longer all kept.
    package func attempts(after seen: UInt64) -> ArraySlice<AttemptID>? {
        seen <= count && count - seen <= recent.count ? recent.suffix(Int(count - seen)) : nil
    }
}
