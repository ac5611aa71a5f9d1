/// How far a snapshot or a backup has come.
package struct TransferProgress: Codable, Sendable, CustomStringConvertible {
    private static let megabyte = 1_000_000
    private static let minute = 60

    private let bytes: Int
    private let total_bytes: Int
    private let seconds_left: Int?

    package init(bytes: Int, of total: Int, secondsLeft: Int?) {
        self.bytes = bytes
        total_bytes = total
        seconds_left = secondsLeft
    }

    package var description: String {
        let amount = "\(bytes / Self.megabyte) of \(total_bytes / Self.megabyte) MB"
        guard let seconds_left else { return amount }
        let time =
            seconds_left < 2 * Self.minute
            ? "\(seconds_left) s" : "\(seconds_left / Self.minute) min"
        return "\(amount), about \(time) left"
    }
}
