/// How much of a state is fetched from another node at a time.
///
/// Heartbeats go over the same link, behind each piece: where pings show that they wait, pieces get smaller. How long a
/// piece itself takes says nothing: the disk that it comes from may be slow.
package struct PieceSize: Hashable, Sendable {
    package static let largest = 256 * 1024
    package static let least = 16 * 1024

    package private(set) var bytes = PieceSize.largest
    /// What a ping takes where nothing is in its way, in nanoseconds.
    private var idle: UInt64?

    package init() {}

    /// Another node is asked from now on, to whom a ping took so long.
    package mutating func begins(roundTrip: UInt64?) { idle = roundTrip }

    /// A piece has not come in time.
    package mutating func cameTooLate() { bytes = max(PieceSize.least, bytes / 2) }

    /// A ping has come back, in the middle of it all.
    ///
    /// - Parameters:
    ///   - nanoseconds: from the question to the answer.
    ///   - electionTimeout: of this node, in nanoseconds.
    package mutating func pingTook(_ nanoseconds: UInt64, electionTimeout: UInt64) {
        // The way may have become longer for good.
        let least = min(idle.map { $0 + $0 / 32 } ?? nanoseconds, nanoseconds)
        idle = least
        if nanoseconds - least > electionTimeout / 4 {
            bytes = max(PieceSize.least, bytes / 2)
        } else if nanoseconds - least < electionTimeout / 16 {
            bytes = min(PieceSize.largest, bytes * 2)
        }
    }
}
