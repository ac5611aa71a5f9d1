/// What each attempt of a machine came to when its state was summed up last, so that the next sum encodes only what has
/// changed since.
package struct CanonicalSums: Sendable {
    /// By position: the sum, and whether it is of the form without details.
    fileprivate var attempts: [(sum: UInt64, isCompact: Bool)?] = []

    package init() {}
}

extension StateMachine {
    /// The same as ``canonicalFingerprint(version:reading:remembering:)``, for a machine that makes no checkpoints, and
    /// so has all attempts in memory.
    ///
    /// Takes the marks of what has changed, by which a checkpoint would go.
    package mutating func canonicalFingerprint(since sums: inout CanonicalSums) -> UInt64 {
        sums.attempts += repeatElement(nil, count: attempts.end - sums.attempts.count)
        for position in takeChanged() { sums.attempts[position] = nil }
        var buffer = canonicalHead
        var total = CanonicalRecords.fingerprint(of: buffer)
        for position in 0..<attempts.end where !retention.isForgotten(attempts[position]) {
            let isCompact = retention.isCompact(attempts[position])
            if sums.attempts[position]?.isCompact != isCompact {
                buffer.removeAll(keepingCapacity: true)
                guard encodeCanonical(attempts[position], into: &buffer) else { continue }
                sums.attempts[position] = (CanonicalRecords.fingerprint(of: buffer), isCompact)
            }
            total &+= sums.attempts[position]?.sum ?? 0
        }
        return total &+ residentIndexFingerprint
    }
}
