/// Bytes that wait to be written to a socket.
///
/// Writers append to `bytes`; what the socket took is skipped, and the memory is used again once
/// all is written.
package struct OutputBuffer: Sendable {
    package var bytes: [UInt8] = []
    private var start = 0
    private let keptCapacity: Int

    /// - Parameter keptCapacity: bytes of memory that are kept for the next writes, at most: a rare burst does not hold its
    ///   memory for ever.
    package init(keptCapacity: Int = 1 << 20) { self.keptCapacity = keptCapacity }

    package var count: Int { bytes.count - start }
    package var isEmpty: Bool { count == 0 }

    /// Writes as much as the socket takes.
    ///
    /// - Returns: `nil` if all is written, else what stopped it.
    package mutating func write(to descriptor: borrowing FileDescriptor) -> Transfer? {
        while start < bytes.count {
            switch Socket.write(descriptor, bytes, from: start) {
            case .bytes(let count): start += count
            case let other:
                compact()
                return other
            }
        }
        removeAll()
        return nil
    }

    /// Removes up to `limit` bytes from the front, and shows them to `body`.
    mutating func take(atMost limit: Int, _ body: (ArraySlice<UInt8>) -> Void) {
        let end = min(start + limit, bytes.count)
        body(bytes[start..<end])
        start = end
        if isEmpty { removeAll() } else { compact() }
    }

    /// Forgets what was not written.
    package mutating func removeAll() {
        start = 0
        bytes.removeAll(keepingCapacity: bytes.capacity <= keptCapacity)
    }

    private mutating func compact() {
        guard start > 1 << 16, start > bytes.count / 2 else { return }
        bytes.removeFirst(start)
        start = 0
    }
}
