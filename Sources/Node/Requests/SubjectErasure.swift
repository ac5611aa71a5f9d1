package import Verification

/// Divides the erasure of a subject's attempts into commands, oldest first.
package struct SubjectErasure {
    /// Attempts that the commands so far have erased.
    package private(set) var count: UInt32 = 0
    private var left: ArraySlice<AttemptID>

    /// Reads all that `init` needs.
    package static func query(_ subject: String) -> Query {
        .attempts(.chain(subject), cursor: nil, limit: .max - 1)
    }

    /// Fails while one of the attempts is open.
    package init?(_ newestFirst: [AttemptView]) {
        guard newestFirst.allSatisfy(\.state.isTerminal) else { return nil }
        left = newestFirst.reversed().map(\.attempt)[...]
    }

    /// The next command; commit it before asking for another.
    package mutating func next(as request: RequestID) -> Erasure? {
        guard !left.isEmpty else { return nil }
        defer { left = left.dropFirst(Erasure.maxAttempts) }
        var erasure = Erasure(Array(left.prefix(Erasure.maxAttempts)), request: request)
        erasure.liftsProtections = true
        return erasure
    }

    package mutating func erased(_ more: UInt32) { count += more }
}
